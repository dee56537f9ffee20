#include "lab/run/fuzz_patterns.hpp"

#include <algorithm>
#include <utility>

#include "lab/run/selectors.hpp"
#include "lab/script/values.hpp"

namespace kiwi::lab {
namespace {

/// Removes `count` of `from` by chance and returns them, ascending. Requires so many.
std::vector<NodeId> take_some(ChanceStream& chance, std::vector<NodeId>& from, std::size_t count) {
  std::vector<NodeId> taken;
  while (taken.size() < count) {
    const auto at = from.begin() + static_cast<std::ptrdiff_t>(below(chance.next(), from.size()));
    taken.push_back(*at);
    from.erase(at);
  }
  std::sort(taken.begin(), taken.end());
  return taken;
}

std::vector<NodeId> ids_except(const std::vector<NodeView>& nodes, NodeId left_out) {
  std::vector<NodeId> ids;
  for (const NodeView& view : nodes) {
    if (view.id != left_out) {
      ids.push_back(view.id);
    }
  }
  return ids;
}

script::Action action_on(std::string verb, std::vector<NodeId> nodes, std::vector<NodeId> to,
                         std::vector<std::string> words) {
  script::Action action;
  action.verb = std::move(verb);
  action.nodes = std::move(nodes);
  action.to = std::move(to);
  action.words = std::move(words);
  return action;
}

/// Until the links are healed.
script::Action hold_all(std::vector<NodeId> from, std::vector<NodeId> to, std::string kind) {
  script::Action action = action_on("hold", std::move(from), std::move(to), {std::move(kind)});
  action.options["count"] = "100000";
  return action;
}

DrawnFault draw_clock_step(ChanceStream& chance, const std::vector<NodeView>& nodes) {
  std::vector<NodeId> voters = voters_of(nodes);
  auto ahead = happens(chance.next(), 0.5) ? ids_except(nodes, NodeId{})
                                           : take_some(chance, voters, voters.size() / 2 + 1);
  const Time most = happens(chance.next(), 0.5) ? Time(std::chrono::minutes(1)) : std::chrono::hours(48);
  DrawnFault fault;
  fault.action = action_on("clock-offset", std::move(ahead), {},
                           {script::write_duration(draw_time(chance, std::chrono::seconds(10), most))});
  return fault;
}

/// Pre-votes pass, so the candidate does campaign. A voter outside the group can still win.
std::optional<DrawnFault> draw_short_election(ChanceStream& chance, const std::vector<NodeView>& nodes,
                                              std::size_t room) {
  const NodeId leader = leader_of(nodes);
  std::vector<NodeId> rest = voters_of(nodes);
  const std::size_t one_short = rest.size() / 2;
  // A group of one has only its own vote, which does not travel.
  if (!leader || room == 0 || one_short < 2) {
    return std::nullopt;
  }
  std::erase(rest, leader);
  const std::vector<NodeId> group = take_some(chance, rest, one_short);
  DrawnFault fault;
  fault.away = {leader};
  fault.action = action_on("cut", {leader}, ids_except(nodes, leader), {});
  fault.action.both_ways = true;
  fault.with = {hold_all(group, rest, "vote"), action_on("duplicate", group, group, {"100%"})};
  return fault;
}

std::optional<DrawnFault> draw_stalled_transfer(ChanceStream& chance, const std::vector<NodeView>& nodes) {
  const NodeId leader = leader_of(nodes);
  std::vector<NodeId> others = voters_of(nodes);
  std::erase(others, leader);
  if (!leader || others.empty()) {
    return std::nullopt;
  }
  const NodeId target = take_some(chance, others, 1).front();
  DrawnFault fault;
  fault.action = hold_all({leader}, {target}, "timeout-now");
  fault.with = {action_on("do", {leader}, {}, {"RAFT.TRANSFER_LEADER", to_string(target)})};
  fault.with.front().options = {{"as", "transfers"}, {"reply", "whatever"}};
  return fault;
}

}  // namespace

std::optional<DrawnFault> draw_pattern(const std::string& name, ChanceStream& chance,
                                       const std::vector<NodeView>& nodes, std::size_t room) {
  if (name == "clock-step") {
    return draw_clock_step(chance, nodes);
  }
  if (name == "short-election") {
    return draw_short_election(chance, nodes, room);
  }
  return name == "stalled-transfer" ? draw_stalled_transfer(chance, nodes) : std::nullopt;
}

}  // namespace kiwi::lab
