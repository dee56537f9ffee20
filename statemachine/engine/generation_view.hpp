#pragma once

// A write buffer as it was at one moment, for other threads, while its own thread goes on changing it.
//
// Entries are only appended and stay where they are; their hash, key, keyspace and number never change. So a
// view ignores those that came after it. Before the writer touches the slot of an older entry, it gives each
// view a copy (Generation::preserve), and the view never looks at that slot again. Both hold the generation's
// mutex for that, and so does the growth of the index. Nobody holds it for longer than such a step, and the
// writer does not take it while there is no view.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "statemachine/engine/generation.hpp"

namespace kiwi {

/// Made by the thread that fills the generation, while no change is half done. Used and destroyed on any.
class GenerationView {
 public:
  struct Key {
    Generation::Position position;
    std::optional<data_format::Meta> meta;  // nothing: the key does not exist
  };
  using Cursor = Generation::Order::const_iterator;

  explicit GenerationView(std::shared_ptr<Generation> generation);
  GenerationView(const GenerationView&) = delete;
  GenerationView& operator=(const GenerationView&) = delete;
  ~GenerationView();

  bool erased_all() const { return generation_->erased_all; }
  /// Nothing: the generation did not know the key.
  std::optional<Generation::Slot> find(std::uint64_t hash, std::string_view key) const;
  /// Sorts the keys that no earlier walk has sorted, so that only those who scan pay for it.
  Cursor seek(const Generation::Position& from) const;
  /// The first key at or after the cursor, which it passes. Nothing: the keyspace has no more.
  std::optional<Key> next(Cursor& cursor, data_format::KeyspaceId keyspace) const;

 private:
  friend struct Generation;
  /// These require the generation's mutex.
  void keep(const Generation::Entry& entry);
  const Generation::Slot& slot_of(const Generation::Entry& entry) const;
  bool covers(const Generation::Entry& entry) const;

  std::shared_ptr<Generation> generation_;
  std::size_t entries_;
  std::unordered_map<const Generation::Entry*, Generation::Slot> kept_;
  std::uint64_t kept_bytes_ = 0;
};

}  // namespace kiwi
