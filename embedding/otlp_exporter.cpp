#include "embedding/otlp_exporter.hpp"

#include <fcntl.h>
#include <httplib.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdlib>
#include <mutex>
#include <nlohmann/json.hpp>
#include <utility>
#include <vector>

#include "messages/hex.hpp"

namespace kiwi {

namespace {

constexpr std::chrono::milliseconds kExportInterval{200};
constexpr std::chrono::seconds kCollectorTimeout{5};
constexpr std::size_t kSpansPerRequest = 512;

nlohmann::json otlp_attribute(const char* key, const std::string& value) {
  return {{"key", key}, {"value", {{"stringValue", value}}}};
}

/// Ids are hexadecimal and 64-bit numbers are strings, as OTLP/JSON wants.
nlohmann::json otlp_span(const Span& span, std::uint64_t offset_us) {
  constexpr int kStatusError = 2;
  nlohmann::json json = {{"traceId", hex(span.id.trace_high) + hex(span.id.trace_low)},
                         {"spanId", hex(span.id.span)},
                         {"name", span.name},
                         {"kind", static_cast<int>(span.kind)},
                         {"startTimeUnixNano", std::to_string((span.start_us + offset_us) * 1000)},
                         {"endTimeUnixNano", std::to_string((span.end_us + offset_us) * 1000)}};
  if (span.parent != 0)
    json["parentSpanId"] = hex(span.parent);
  else
    json["attributes"] = {otlp_attribute("db.system.name", "redis"),
                          otlp_attribute("db.operation.name", span.name)};
  if (span.failed)
    json["status"]["code"] = kStatusError;
  return json;
}

std::unique_ptr<httplib::ClientImpl> make_http_client(const OtlpEndpoint& endpoint) {
  const auto& [host, port] = endpoint.collector;
  if (endpoint.tls)
    return std::make_unique<httplib::SSLClient>(host, port);
  return std::make_unique<httplib::ClientImpl>(host, port);
}

}  // namespace

class OtlpExporter::Worker {
 public:
  explicit Worker(Options options)
      : options_(std::move(options)), client_(make_http_client(options_.endpoint)) {
    client_->set_keep_alive(true);
    client_->set_tcp_nodelay(true);
    client_->set_decompress(false);
    client_->set_connection_timeout(kCollectorTimeout);
    client_->set_read_timeout(kCollectorTimeout);
    client_->set_write_timeout(kCollectorTimeout);
    client_->set_socket_options([this](int socket) { watch(::fcntl(socket, F_DUPFD_CLOEXEC, 0)); });
  }
  ~Worker() { watch(-1); }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  void run() {
    // The library does not suppress SIGPIPE, and an embedding application may not ignore it.
    sigset_t pipe;
    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
    pthread_setname_np(pthread_self(), "kiwi.otlp");
    for (bool last = false; !last;) {
      last = reaches(Phase::stopping, kExportInterval);
      while (export_batch()) {
      }
    }
    enter(Phase::finished);
  }

  /// False: the thread hangs where it cannot be interrupted, as in a name lookup.
  bool stop() {
    constexpr std::chrono::milliseconds kLastExport{50};
    constexpr std::chrono::milliseconds kPause{10};
    constexpr int kInterruptions = 10;
    enter(Phase::stopping);
    bool finished = reaches(Phase::finished, kLastExport);
    for (int i = 0; !finished && i < kInterruptions; ++i) {
      interrupt();
      finished = reaches(Phase::finished, kPause);
    }
    return finished;
  }

 private:
  enum class Phase { running, stopping, interrupted, finished };

  /// True: more may wait.
  bool export_batch() {
    if (reaches(Phase::interrupted, {}))
      return false;
    const auto spans = options_.tracer->take(kSpansPerRequest);
    bool accepted = false;
    try {
      accepted = !spans.empty() && post(encode(spans));
    } catch (const std::exception&) {
      accepted = false;  // for want of memory, say
    }
    options_.tracer->note_export(spans.size(), accepted);
    return accepted && spans.size() == kSpansPerRequest;
  }

  std::string encode(const std::vector<Span>& spans) {
    // Follows steps of the clock, but not the jitter between two readings: that would shift the spans of one
    // trace against each other.
    constexpr std::int64_t kToleranceUs = 20'000;
    const auto offset_us = options_.unix_clock_us() - options_.steady_clock_us();
    if (std::abs(static_cast<std::int64_t>(offset_us - offset_us_)) > kToleranceUs)
      offset_us_ = offset_us;
    nlohmann::json request;
    auto& resource = request["resourceSpans"][0];
    resource["resource"]["attributes"] = {otlp_attribute("service.name", "kiwi"),
                                          otlp_attribute("service.instance.id", options_.instance),
                                          otlp_attribute("service.version", options_.version)};
    auto& scope = resource["scopeSpans"][0];
    scope["scope"]["name"] = "kiwi";
    for (const auto& span : spans) scope["spans"].push_back(otlp_span(span, offset_us_));
    return request.dump();
  }

  bool post(std::string body) {
    constexpr std::uint64_t kMaxResponseBytes = 64u << 10;
    httplib::Request request;
    request.method = "POST";
    request.path = options_.endpoint.path;
    request.set_header("Content-Type", "application/json");
    request.body = std::move(body);
    std::uint64_t received = 0;
    request.content_receiver = [&received](const char*, std::size_t size, std::uint64_t, std::uint64_t) {
      return (received += size) <= kMaxResponseBytes;
    };
    const auto result = client_->send(request);
    return result && result->status / 100 == 2;
  }

  void enter(Phase phase) {
    const std::lock_guard lock(mutex_);
    phase_ = std::max(phase_, phase);
    changed_.notify_all();
  }

  bool reaches(Phase phase, std::chrono::milliseconds within) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, within, [&] { return phase_ >= phase; });
  }

  /// httplib::Client::stop() would wait for a connect in progress.
  void interrupt() {
    enter(Phase::interrupted);
    const std::lock_guard lock(mutex_);
    if (socket_ >= 0)
      ::shutdown(socket_, SHUT_RDWR);
  }

  void watch(int duplicate) {
    const std::lock_guard lock(mutex_);
    if (socket_ >= 0)
      ::close(socket_);
    socket_ = duplicate;
    // After a name lookup that has outlasted stop().
    if (socket_ >= 0 && phase_ == Phase::interrupted)
      ::shutdown(socket_, SHUT_RDWR);
  }

  Options options_;
  std::unique_ptr<httplib::ClientImpl> client_;
  std::uint64_t offset_us_ = 0;  // from the steady clock to Unix time
  std::mutex mutex_;
  std::condition_variable changed_;
  Phase phase_ = Phase::running;
  int socket_ = -1;  // a duplicate of the client's latest one, so that its number is not reused under us
};

OtlpExporter::OtlpExporter(Options options)
    : worker_(std::make_shared<Worker>(std::move(options))), thread_([worker = worker_] { worker->run(); }) {}

OtlpExporter::~OtlpExporter() {
  if (worker_->stop())
    thread_.join();
  else
    thread_.detach();
}

}  // namespace kiwi
