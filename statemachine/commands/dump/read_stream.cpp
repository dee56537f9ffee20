#include <algorithm>
#include <limits>
#include <span>

#include "messages/limits.hpp"
#include "statemachine/commands/common/text.hpp"
#include "statemachine/commands/dump/rdb_stream.hpp"
#include "statemachine/commands/streams/read_progress.hpp"
#include "statemachine/types/stream_group.hpp"

namespace kiwi::rdb {
namespace {

/// What the budget charges for an Unowned in a vector that grows.
constexpr std::uint64_t kUnownedBytes = 64;

/// Goes through the elements of a node's listpack.
class NodeElements {
 public:
  explicit NodeElements(std::span<const std::string> elements) : rest_(elements) {}

  std::size_t left() const { return rest_.size(); }
  std::span<const std::string> take(std::uint64_t count, std::size_t each = 1) {
    require(count <= left() / each, "a node of a stream ends too early");
    const auto taken = rest_.first(count * each);
    rest_ = rest_.subspan(taken.size());
    return taken;
  }
  /// A negative one wraps around.
  std::uint64_t number() {
    const auto number = parse_integer(take(1)[0]);
    require(number.has_value(), "a node of a stream lacks a number");
    return static_cast<std::uint64_t>(number.value_or(0));
  }

 private:
  std::span<const std::string> rest_;
};

class StreamLoader {
 public:
  StreamLoader(Reader& in, Type type, Collection& collection) : in_(in), type_(type), stream_(collection) {}

  void load() {
    for (auto nodes = in_.length(); nodes > 0; --nodes) read_node();
    read_history();
    for (auto groups = in_.length(); groups > 0; --groups) read_group();
  }

 private:
  /// Pending in a group, before the consumers tell whose it is.
  struct Unowned {
    StreamId id;
    Delivery delivery;
  };

  StreamId read_id() { return {in_.length(), in_.length()}; }
  StreamId read_raw_id() { return StreamId::from_bytes(in_.take(StreamId::kBytes)); }
  std::uint64_t read_time() {
    const auto time_ms = in_.little_endian(8);
    require(time_ms <= std::uint64_t{std::numeric_limits<std::int64_t>::max()}, "a time is negative");
    return time_ms;
  }

  void read_node() {
    const auto base = in_.string();
    require(base.size() == StreamId::kBytes, "a node of a stream has no ID");
    WorkingMemory memory(in_.budget());
    const auto elements = in_.packed(Packing::listpack, memory);
    NodeElements node(elements);
    const auto live = node.number();
    const auto deleted = node.number();
    const auto common = node.take(node.number());
    require(node.number() == 0, "a node of a stream has a wrong header");
    const auto size_before = stream_.size();
    std::uint64_t all = 0;
    for (; node.left() > 0; ++all) read_entry(node, StreamId::from_bytes(base), common);
    require(live == stream_.size() - size_before && deleted == all - live,
            "a node of a stream has wrong counts");
  }

  void read_entry(NodeElements& node, StreamId base, std::span<const std::string> common) {
    const auto left_before = node.left();
    const auto flags = node.number();
    const StreamId id{base.ms + node.number(), base.sequence + node.number()};
    const bool has_common = (flags & kCommonFields) != 0;
    const auto own = has_common ? node.take(common.size()) : node.take(node.number(), 2);
    const auto taken = left_before - node.left();
    require(node.number() == taken && !own.empty(), "an entry of a stream has a wrong size");
    if ((flags & kDeletedEntry) != 0)
      return;
    require(id > top_id_, "the IDs of a stream are out of order");
    top_id_ = id;
    std::vector<std::string_view> pairs;
    for (std::size_t i = 0; i < own.size(); ++i) {
      if (has_common)
        pairs.emplace_back(common[i]);
      pairs.emplace_back(own[i]);
    }
    require_addable(pairs);
    stream_.put(id, pairs);
  }

  /// No entry is larger than an XADD can make it.
  static void require_addable(std::span<const std::string_view> pairs) {
    std::uint64_t bytes = 0;
    for (const auto text : pairs) bytes += text.size();
    require(pairs.size() <= kMaxArguments && bytes <= kMaxRequestBytes, "an entry of a stream is too large");
  }

  void read_history() {
    require(in_.length() == stream_.size(), "a stream has a wrong length");
    StreamHistory history{read_id(), {}, stream_.size()};
    if (type_ != Type::stream) {
      read_id();  // of the first entry, which tells it itself
      history.max_deleted_id = read_id();
      history.entries_added = in_.length();
    }
    require(history.last_id >= top_id_, "a stream has an entry after its last ID");
    require(history.entries_added >= stream_.size(), "a stream has more entries than were added");
    stream_.set_history(history);
  }

  void read_group() {
    const auto name = in_.string();
    const auto last_id = read_id();
    const auto entries_read =
        type_ == Type::stream ? streams::ReadProgress(stream_).added_up_to(last_id) : in_.length();
    auto group = StreamGroup::create(stream_, name, {last_id, entries_read});
    if (!group)
      throw Malformed("a stream has a group twice");
    WorkingMemory memory(in_.budget());
    std::vector<Unowned> pending;
    for (auto count = in_.length(); count > 0; --count) {
      const Unowned entry{read_raw_id(), {read_time(), in_.length()}};
      require(pending.empty() || pending.back().id < entry.id, "pending entries are out of order");
      memory.hold(kUnownedBytes);
      pending.push_back(entry);
    }
    for (auto count = in_.length(); count > 0; --count) read_consumer(*group, pending);
    require(group->pending_count() == pending.size(), "a pending entry has no consumer");
  }

  void read_consumer(StreamGroup& group, std::span<const Unowned> pending) {
    const auto name = in_.string();
    require(!group.consumer(name), "a group has a consumer twice");
    const auto consumer = group.put_consumer(name, read_time());
    if (type_ == Type::stream_3)
      in_.take(8);  // Redis 7.0 has no time of activity
    for (auto count = in_.length(); count > 0; --count) {
      const auto id = read_raw_id();
      const auto found = std::ranges::lower_bound(pending, id, {}, &Unowned::id);
      require(found != pending.end() && found->id == id, "a consumer has an entry that is not pending");
      require(!group.pending(id), "a pending entry has two consumers");
      group.put_pending(id, consumer, found->delivery);
    }
  }

  Reader& in_;
  Type type_;
  Stream stream_;
  StreamId top_id_;
};

}  // namespace

void read_stream(Reader& in, Type type, Collection& collection) { StreamLoader(in, type, collection).load(); }

}  // namespace kiwi::rdb
