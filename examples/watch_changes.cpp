// Subscribes to a node's leader and applied writes, and prints them.
//
//   watch_changes [DIR]     exit code 0: it heard its own write

#include <chrono>
#include <iostream>
#include <kiwi/node.hpp>
#include <kiwi/redis_commands.hpp>
#include <variant>

namespace {

/// Ends after the first write.
caf::behavior watcher(caf::event_based_actor* self) {
  return {[self](const kiwi::NodeEvents& batch) {
    for (const auto& event : batch.events) {
      if (const auto* change = std::get_if<kiwi::LeaderChanged>(&event))
        std::cout << "leader " << change->leader.value << '\n';
      if (const auto* entry = std::get_if<kiwi::EntryApplied>(&event)) {
        std::cout << "applied " << kiwi::arguments_of(entry->payload).at(0).view() << '\n';
        self->quit();
      }
    }
  }};
}

}  // namespace

int main(int argc, char** argv) try {
  caf::actor_system_config config;
  kiwi::register_errors(config);
  caf::actor_system system(config);

  kiwi::NodeOptions options;
  options.dir = argc > 1 ? argv[1] : "watch_changes.data";
  options.bootstrap = true;
  options.request_timeout_ms = 60'000;
  const auto node = kiwi::Node::open(system, options);
  if (!node) {
    std::cerr << system.render(node.error()) << '\n';
    return 1;
  }

  const auto subscriber = caf::actor_cast<kiwi::EventSubscriber>(system.spawn(watcher));
  node->call(kiwi::AddSubscriber{.subscriber = subscriber, .leadership = true, .entries = true});
  if (!node->call(kiwi::Propose{kiwi::make_command({"SET", "greeting", "hello"}).value()}))
    return 1;
  const caf::scoped_actor self{system};
  self->wait_for(subscriber);
  return node->stop() ? 1 : 0;
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
