// Joins the declarations of all commands into one table, and finds a name in it.

#include <algorithm>
#include <array>
#include <vector>

#include "messages/assert.hpp"
#include "statemachine/commands/command_rows_connection.hpp"
#include "statemachine/commands/command_rows_instruments.hpp"
#include "statemachine/commands/command_rows_node.hpp"
#include "statemachine/commands/command_rows_sentinel.hpp"
#include "statemachine/commands/command_rows_session.hpp"
#include "statemachine/commands/command_rows_sync.hpp"
#include "statemachine/commands/command_table.hpp"
#include "statemachine/commands/common/command_groups.hpp"
#include "statemachine/commands/common/text.hpp"

namespace kiwi {
namespace {

struct Group {
  std::span<const CommandSpec> commands;
  std::uint16_t level = kBaseFeatureLevel;
};

std::vector<CommandSpec> declared_commands() {
  const Group groups[] = {
      {command_rows::kTransactions},
      {command_rows::kSubscriptions},
      {command_rows::kConnection},
      {command_rows::kNode},
      {command_rows::kSentinel},
      {command_rows::kInstruments},
      {command_rows::kSync},
      {string_write_commands()},
      {string_read_commands()},
      {number_commands()},
      {key_write_commands()},
      {key_read_commands()},
      {expire_commands()},
      {database_commands(), kFeatureLevel3},
      {acl_commands(), kFeatureLevel3},
      {script_commands(), kFeatureLevel3},
      {function_commands(), kFeatureLevel3},
      {compare_commands(), kFeatureLevel3},
      {bit_field_commands(), kFeatureLevel3},
      {bit_range_commands(), kFeatureLevel3},
      {hyperloglog_commands(), kFeatureLevel3},
      {publish_commands(), kFeatureLevel3},
      {hash_write_commands(), kFeatureLevel3},
      {hash_read_commands(), kFeatureLevel3},
      {list_queue_commands(), kFeatureLevel3},
      {list_blocking_commands(), kFeatureLevel3},
      {list_element_commands(), kFeatureLevel3},
      {set_member_commands(), kFeatureLevel3},
      {set_combine_commands(), kFeatureLevel3},
      {sorted_set_member_commands(), kFeatureLevel3},
      {sorted_set_range_commands(), kFeatureLevel3},
      {sorted_set_pop_commands(), kFeatureLevel3},
      {sorted_set_algebra_commands(), kFeatureLevel3},
      {geo_position_commands(), kFeatureLevel3},
      {geo_search_commands(), kFeatureLevel3},
      {stream_write_commands(), kFeatureLevel3},
      {stream_read_commands(), kFeatureLevel3},
      {stream_pending_commands(), kFeatureLevel3},
      {xgroup_commands(), kFeatureLevel3},
      {xinfo_commands(), kFeatureLevel3},
      {dump_commands(), kFeatureLevel3},
      {sort_commands(), kFeatureLevel3},
      {memory_commands(), kFeatureLevel3},
      {import_commands(), kFeatureLevel3},
  };
  std::vector<CommandSpec> all;
  for (const auto& group : groups)
    for (const auto& spec : group.commands) all.emplace_back(spec).level = group.level;
  std::ranges::sort(all, {}, &CommandSpec::name);
  return all;
}

constexpr std::size_t kLongestName = 24;

/// A name in lower case, packed so that it is hashed and compared in three steps: the hot path of every
/// command.
struct PackedName {
  std::uint64_t words[kLongestName / 8] = {};
  std::size_t size = 0;
  friend constexpr bool operator==(const PackedName&, const PackedName&) = default;
};

/// Requires name.size() <= kLongestName.
constexpr PackedName pack(std::string_view name) {
  PackedName out;
  out.size = name.size();
  for (std::size_t i = 0; i < name.size(); ++i)
    out.words[i / 8] |= static_cast<std::uint64_t>(static_cast<std::uint8_t>(to_lower(name[i])))
                        << (i % 8 * 8);
  return out;
}

constexpr unsigned kBucketBits = 10;
constexpr std::size_t kBuckets = std::size_t{1} << kBucketBits;
constexpr std::uint16_t kNone = 0xffff;

/// Multiplicative hashing with odd constants; the top bits are the mixed ones.
constexpr std::size_t bucket_of(const PackedName& name) {
  const auto mixed = (name.words[0] * 0x9e3779b97f4a7c15u) ^ (name.words[1] * 0xc2b2ae3d27d4eb4fu) ^
                     (name.words[2] * 0x165667b19e3779f9u);
  return mixed >> (64 - kBucketBits);
}

/// With an index by open addressing.
struct Registry {
  std::vector<CommandSpec> commands = declared_commands();
  std::vector<PackedName> names;
  std::array<std::uint16_t, kBuckets> positions{};  // in `commands`, or kNone

  Registry() {
    KIWI_ASSERT(commands.size() * 3 < kBuckets, "the index stays sparse");
    positions.fill(kNone);
    for (const auto& spec : commands) {
      KIWI_ASSERT(spec.name.size() <= kLongestName, "a name fits a PackedName");
      KIWI_ASSERT(spec.has_subcommands || (spec.handler != nullptr) == is_for_machine(spec),
                  "the commands of the state machine have handlers");
      const auto name = pack(spec.name);
      const auto bucket = probe(name);
      KIWI_ASSERT(positions[bucket] == kNone, "command names are unique");
      positions[bucket] = static_cast<std::uint16_t>(names.size());
      names.push_back(name);
    }
  }

  /// The bucket that holds the name, or the free one where it belongs.
  std::size_t probe(const PackedName& name) const {
    auto bucket = bucket_of(name);
    while (positions[bucket] != kNone && names[positions[bucket]] != name) bucket = (bucket + 1) % kBuckets;
    return bucket;
  }
};

const Registry& registry() {
  static const Registry instance;
  return instance;
}

}  // namespace

std::span<const CommandSpec> all_commands() { return registry().commands; }

std::span<const CommandSpec> subcommands_of(std::string_view container) {
  struct Container {
    std::string_view name;
    std::span<const CommandSpec> subcommands;
  };
  static const Container kContainers[] = {
      {"acl", acl_subcommands()},
      {"client", command_rows::kClientSubcommands},
      {"cluster", command_rows::kClusterSubcommands},
      {"command", command_rows::kCommandSubcommands},
      {"config", command_rows::kConfigSubcommands},
      {"import", import_subcommands()},
      {"latency", command_rows::kLatencySubcommands},
      {"slowlog", command_rows::kSlowlogSubcommands},
      {"memory", memory_subcommands()},
      {"function", function_subcommands()},
      {"object", object_subcommands()},
      {"pubsub", command_rows::kPubsubSubcommands},
      {"raft.cluster", command_rows::kRaftClusterSubcommands},
      {"raft.digest", command_rows::kRaftDigestSubcommands},
      {"raft.node", command_rows::kRaftNodeSubcommands},
      {"raft.snapshot", command_rows::kRaftSnapshotSubcommands},
      {"script", script_subcommands()},
      {"xgroup", xgroup_subcommands()},
      {"xinfo", xinfo_subcommands()},
      {"sentinel", command_rows::kSentinelSubcommands},
  };
  for (const auto& c : kContainers)
    if (is_word(container, c.name))
      return c.subcommands;
  return {};
}

const CommandSpec* find_command_name(std::string_view name) {
  if (name.empty() || name.size() > kLongestName)
    return nullptr;
  const auto& all = registry();
  const auto position = all.positions[all.probe(pack(name))];
  return position == kNone ? nullptr : &all.commands[position];
}

}  // namespace kiwi
