#pragma once

// What tests of real replicas in one process need.

#include <gtest/gtest.h>
#include <unistd.h>

#include <caf/io/all.hpp>
#include <chrono>
#include <filesystem>
#include <string>
#include <thread>

#include "examples/lock_service/free_port.hpp"
#include "kiwi/errors.hpp"

namespace kiwi::test {

using locks::free_port;

struct Config : caf::actor_system_config {
  explicit Config(bool network) {
    if (network)
      load<caf::io::middleman>();
    set("scheduler.policy", caf::atom("sharing"));
    set("logger.inline-output", true);
    register_errors(*this);
  }
};

/// Does not exist at first, nor afterwards.
struct Folder {
  Folder() { std::filesystem::remove_all(path); }
  ~Folder() { std::filesystem::remove_all(path); }
  std::string path = testing::TempDir() + "kiwi-replicas-" + std::to_string(::getpid());
};

template <class Condition>
bool eventually(Condition holds) {
  const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (!holds()) {
    if (std::chrono::steady_clock::now() > end)
      return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(20));
  }
  return true;
}

}  // namespace kiwi::test
