#include "actors/exporter/exporter.hpp"

#include <atomic>
#include <chrono>
#include <exception>
#include <optional>

#include "actors/runtime/thread_name.hpp"
#include "statemachine/commands/acl/passwords.hpp"
#include "statemachine/redis/rdb_export.hpp"
#include "statemachine/redis/redis_machine.hpp"

namespace kiwi {
namespace {

constexpr std::size_t kEndMarkBytes = 40;

/// What the exports of one state machine share.
struct ExportSource {
  std::shared_ptr<DatabaseSlot> database;
  ExporterOptions options;
  std::uint64_t started = 0;
  std::atomic<int> running = 0;
};

/// Counts as running for as long as it lives.
class ExportJob {
 public:
  ExportJob(std::shared_ptr<ExportSource> source, std::uint64_t client, RdbContent content)
      : source_(std::move(source)),
        client_(client),
        content_(content),
        mark_(hash_password(source_->options.secret + ":" + std::to_string(++source_->started))
                  .substr(0, kEndMarkBytes)) {
    ++source_->running;
  }
  ExportJob(const ExportJob&) = delete;
  ExportJob& operator=(const ExportJob&) = delete;
  ~ExportJob() { --source_->running; }

  /// Hands out all parts but the final one, which it gives.
  ExportPart run(caf::blocking_actor& self) {
    name_background_thread(self, "kiwi.export", source_->options.on_background_thread);
    auto& log = *source_->options.log;
    log.info("event=export_started client={} functions_only={}", client_, content_ == RdbContent::functions);
    const auto began = self.clock().now();
    const auto summary = send_file(self);
    if (!summary) {
      log.warn("event=export_failed client={} cause=\"{}\"", client_, summary.error());
      return {ExportPart::Kind::failed, Bytes::copy_of(summary.error())};
    }
    log.info("event=export_finished client={} index={} keys={} bytes={} ms={}", client_, summary->index.value,
             summary->keys, summary->bytes,
             std::chrono::duration_cast<std::chrono::milliseconds>(self.clock().now() - began).count());
    return {ExportPart::Kind::last, Bytes::copy_of(mark_)};
  }

  /// Waits until the connection asks for it, or has ended.
  static bool hand_out(caf::blocking_actor& self, ExportPart part) {
    bool asked = false;
    self.receive(
        [&](caf::get_atom) {
          asked = true;
          return std::move(part);
        },
        [](const caf::exit_msg&) {});
    return asked;
  }

  bool abandoned() const { return abandoned_; }

 private:
  struct Abandoned : std::exception {
    const char* what() const noexcept override { return "the connection has ended"; }
  };

  tl::expected<RdbSummary, std::string> send_file(caf::blocking_actor& self) {
    // It goes with the first part, so that an early failure is an ordinary error reply.
    auto head = "$EOF:" + mark_ + "\r\n";
    try {
      return export_rdb(source_->database, content_,
                        [&](std::string_view part) {
                          auto bytes = std::exchange(head, {});
                          bytes += part;
                          abandoned_ = !hand_out(self, {ExportPart::Kind::more, Bytes(std::move(bytes))});
                          if (abandoned_)
                            throw Abandoned();
                        })
          .map_error([](const StorageError& error) { return error.cause; });
    } catch (const std::exception& thrown) {
      return tl::unexpected(thrown.what());
    }
  }

  std::shared_ptr<ExportSource> source_;
  std::uint64_t client_;
  RdbContent content_;
  std::string mark_;
  bool abandoned_ = false;
};

class Exporter final : public caf::blocking_actor {
 public:
  Exporter(caf::actor_config& config, std::shared_ptr<ExportSource> source, std::uint64_t client,
           RdbContent content)
      : caf::blocking_actor(config), job_(std::in_place, std::move(source), client, content) {}

  const char* name() const override { return "exporter"; }

  void act() override {
    auto final_part = job_->run(*this);
    const bool abandoned = job_->abandoned();
    job_.reset();  // a client that has its file may begin the next export at once
    if (!abandoned)
      ExportJob::hand_out(*this, std::move(final_part));
  }

 private:
  std::optional<ExportJob> job_;
};

}  // namespace

StartExport exports_of(caf::actor_system& system, const StateMachine& machine, ExporterOptions options) {
  const auto* redis = dynamic_cast<const RedisMachine*>(&machine);
  if (redis == nullptr)
    return {};
  auto source = std::make_shared<ExportSource>();
  source->database = redis->database();
  source->options = std::move(options);
  return [&system, source](std::uint64_t client, bool functions_only) -> std::unique_ptr<Export> {
    if (source->running >= kMaxExports)
      return nullptr;
    const auto content = functions_only ? RdbContent::functions : RdbContent::everything;
    return std::make_unique<Export>(
        caf::actor_cast<ExporterActor>(system.spawn<Exporter>(source, client, content)));
  };
}

}  // namespace kiwi
