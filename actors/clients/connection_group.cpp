#include "actors/clients/connection_group.hpp"

#include <algorithm>
#include <exception>
#include <utility>

#include "actors/clients/client_connection.hpp"
#include "server/instruments/shown_command.hpp"

namespace kiwi {

namespace {
// Of messages that wait to be matched against patterns.
constexpr std::uint64_t kMaxUndeliveredBytes = 128u << 20;
// Of lines that wait for the monitors. Making them holds up the thread that sends heartbeats.
constexpr std::uint64_t kMaxMonitorBytes = 4u << 20;
// A timeout can be longer than the clock can count.
constexpr std::uint64_t kLongestTimerMs = 60'000;
}  // namespace

template <class Do>
void ConnectionGroup::with_connection(std::uint64_t client, Do&& what) {
  const auto found = connections_.find(client);
  if (found == connections_.end())
    return;
  auto& connection = *found->second;
  try {
    what(connection);
  } catch (const std::exception& e) {
    connection.fail(e);
  }
}

template <class Do>
void ConnectionGroup::change(std::uint64_t client, Do&& what) {
  with_connection(client, std::forward<Do>(what));
  if (to_pump_.empty() || to_pump_.back() != client)
    to_pump_.push_back(client);
}

void ConnectionGroup::answered(Answers& answers, std::uint64_t now_ms) {
  review_logins();
  take_effects(answers.effects);
  const auto now_us = answers.answers.empty() ? 0 : shared_.now_us();
  for (auto& answer : answers.answers)
    change(answer.client, [&](ClientConnection& c) { c.answered(answer, now_us); });
  settle(now_ms);
}

void ConnectionGroup::review_logins() {
  const auto changes = shared_.options.environment->acl->changes();
  if (std::exchange(seen_user_changes_, changes) == changes)
    return;
  for (const auto& [client, unused] : shared_.registry->all())
    change(client, [](ClientConnection& c) { c.review_login(); });
}

void ConnectionGroup::take_effects(ApplyEffects& effects) {
  if (effects.all_ready)
    waiters_.all_ready();
  for (const auto& key : effects.ready) waiters_.ready(key);
  if (effects.messages_lost)
    drop_subscribers("messages_lost");
  else if (deliveries_.bytes() > kMaxUndeliveredBytes)
    drop_subscribers("delivery_backlog");
  if (!subscribers_.empty())
    for (auto& message : effects.messages) deliveries_.add(std::move(message));
}

void ConnectionGroup::settle(std::uint64_t now_ms) {
  review_logins();
  if (!deliveries_.empty())
    deliver();
  for (start_what_is_due(now_ms); !to_pump_.empty(); start_what_is_due(now_ms)) {
    std::swap(to_pump_, pumping_);
    for (const auto client : pumping_) with_connection(client, [](ClientConnection& c) { c.pump(); });
    pumping_.clear();
  }
}

void ConnectionGroup::start_what_is_due(std::uint64_t now_ms) {
  while (const auto client = waiters_.next_timed_out(now_ms)) unblock(*client, Reply::nil_array());
  while (const auto attempt = waiters_.next_attempt(now_ms))
    with_connection(attempt->client, [&](ClientConnection& c) { c.attempt(attempt->key); });
  if (!paused_.empty() && now_ms >= pause_until_ms_)
    for (const auto client : std::exchange(paused_, {}))
      change(client, [](ClientConnection& c) { c.resume(); });
  if (!monitor_lines_.empty())
    feed_monitors();
}

void ConnectionGroup::feed_monitors() {
  if (const auto skipped = std::exchange(skipped_lines_, 0); skipped != 0)
    show(0, "kiwi", std::vector{"... (" + std::to_string(skipped) + " more commands)"});
  monitor_bytes_ = 0;
  const auto lines = std::exchange(monitor_lines_, {});
  for (const auto client : std::set(monitors_))
    change(client, [&](ClientConnection& c) {
      if (std::ranges::all_of(lines, [&c](const Reply& line) { return c.deliver(line); }))
        return;
      if (const auto& log = shared_.options.log)
        log->warn("event=monitor_disconnected client={} addr={} help=\"it reads too slowly\"", client,
                  c.info().address);
      c.give_up();
    });
}

void ConnectionGroup::deliver() {
  const auto slice = deliveries_.next_slice(shared_.registry->subscriptions());
  for (const auto client : slice.skipped) drop_subscriber(client, "pattern_too_slow");
  std::set<std::uint64_t> reached;
  for (const auto& push : slice.pushes)
    for (const auto client : push.clients)
      with_connection(client, [&](ClientConnection& c) {
        if (c.deliver(push.reply))
          reached.insert(client);
        else
          drop_subscriber(client, "output_limit");
      });
  to_pump_.insert(to_pump_.end(), reached.begin(), reached.end());
  for (const auto& count : slice.counts)
    change(count.place.client, [&](ClientConnection& c) { c.counted(count); });
}

void ConnectionGroup::drop_subscriber(std::uint64_t client, const char* reason) {
  with_connection(client, [&](ClientConnection& c) {
    ++shared_.registry->totals().subscriber_disconnections;
    if (const auto& log = shared_.options.log)
      log->warn("event=subscriber_disconnected client={} addr={} reason={} help=\"it would miss messages\"",
                client, c.info().address, reason);
    c.give_up();
  });
}

void ConnectionGroup::drop_subscribers(const char* reason) {
  for (const auto client : std::exchange(subscribers_, {})) drop_subscriber(client, reason);
}

std::optional<std::uint64_t> ConnectionGroup::next_due_ms() const {
  if (!deliveries_.empty())
    return 0;
  const auto due = waiters_.next_due_ms();
  return paused_.empty() ? due : std::min(due.value_or(pause_until_ms_), pause_until_ms_);
}

std::optional<std::chrono::milliseconds> ConnectionGroup::timer_to_set(std::uint64_t now_ms) {
  const auto due = next_due_ms();
  if (!due)
    return std::nullopt;
  const auto at = std::clamp(*due, now_ms, now_ms + kLongestTimerMs);
  if (!timers_.empty() && timers_.back() <= at)
    return std::nullopt;
  timers_.push_back(at);
  return std::chrono::milliseconds(at - now_ms);
}

void ConnectionGroup::leave(std::uint64_t client) {
  connections_.erase(client);
  subscribers_.erase(client);
  paused_.erase(client);
  set_monitor(client, false);
}

void ConnectionGroup::set_monitor(std::uint64_t client, bool is_one) {
  if (is_one ? monitors_.insert(client).second : monitors_.erase(client) != 0)
    shared_.options.environment->instruments->monitored()->store(has_monitors(), std::memory_order_relaxed);
}

bool ConnectionGroup::skip_line() {
  if (monitor_bytes_ < kMaxMonitorBytes)
    return false;
  ++skipped_lines_;
  return true;
}

void ConnectionGroup::show(std::uint8_t database, std::string_view client,
                           std::span<const std::string> arguments) {
  const auto& instruments = *shared_.options.environment->instruments;
  if (!has_monitors())
    return;
  monitor_lines_.push_back(
      Reply::simple(monitor_line(instruments.unix_time_us(), database, client, arguments)));
  monitor_bytes_ += monitor_lines_.back().text.size();
}

void ConnectionGroup::set_subscriber(std::uint64_t client, bool is_one) {
  if (is_one)
    subscribers_.insert(client);
  else
    subscribers_.erase(client);
}

void ConnectionGroup::kill(std::uint64_t client) {
  with_connection(client, [](ClientConnection& c) { c.give_up(); });
}

bool ConnectionGroup::unblock(std::uint64_t client, Reply reply) {
  bool was_blocked = false;
  change(client, [&](ClientConnection& c) { was_blocked = c.unblock(std::move(reply)); });
  return was_blocked;
}

void ConnectionGroup::pause(PauseClients pause, std::uint64_t now_ms) {
  // As in Redis, a further pause neither shortens nor loosens the one in force.
  pause_writes_only_ = pause.writes_only && pauses_writes_only(now_ms).value_or(true);
  pause_until_ms_ = std::max(pause_until_ms_, now_ms + pause.duration_ms);
}

std::optional<bool> ConnectionGroup::pauses_writes_only(std::uint64_t now_ms) const {
  return now_ms < pause_until_ms_ ? std::optional(pause_writes_only_) : std::nullopt;
}

}  // namespace kiwi
