#include "server/deliveries.hpp"

#include <utility>

#include "statemachine/commands/common/glob.hpp"
#include "statemachine/transaction/key_event.hpp"

namespace kiwi {

namespace {

/// For a lookup, or for the bookkeeping of one receiver.
constexpr std::uint64_t kVisitSteps = 64;

std::uint64_t memory_of(const PublishedMessage& message) {
  return kMessageOverheadBytes + message.channel.size() + message.payload.size();
}

Reply push_of(TopicKind kind, const std::string& topic, const PublishedMessage& message) {
  std::vector<Reply> parts{Reply::bulk(prefix_of(kind) + "message")};
  if (kind == TopicKind::pattern)
    parts.push_back(Reply::bulk(topic));
  parts.push_back(Reply::bulk(message.channel));
  parts.push_back(Reply::bulk(message.payload));
  return Reply::push(std::move(parts));
}

}  // namespace

void Deliveries::enqueue(Job job) { bytes_ += memory_of(jobs_.emplace_back(std::move(job)).message); }

Deliveries::Slice Deliveries::next_slice(const Subscriptions& subscriptions) {
  Slice slice;
  steps_ = 0;
  while (!jobs_.empty() && steps_ < kSliceSteps && work_on(jobs_.front(), subscriptions, slice)) {
    const auto& job = jobs_.front();
    if (job.count)
      slice.counts.push_back(*job.count);
    bytes_ -= memory_of(job.message);
    jobs_.pop_front();
  }
  return slice;
}

bool Deliveries::work_on(Job& job, const Subscriptions& subscriptions, Slice& slice) {
  const auto channel = job.message.channel.view();
  if (!job.next_pattern) {
    steps_ += kVisitSteps;
    const auto kind = job.message.sharded ? TopicKind::shard_channel : TopicKind::channel;
    if (const auto topic = subscriptions.topics(kind).find(channel);
        topic != subscriptions.topics(kind).end())
      reach(job, kind, *topic, slice);
  }
  if (job.message.sharded)
    return true;
  const auto& patterns = subscriptions.topics(TopicKind::pattern);
  for (auto at = patterns.lower_bound(job.next_pattern.value_or("")); at != patterns.end(); ++at) {
    if (steps_ >= kSliceSteps) {
      job.next_pattern = at->first;
      return false;
    }
    const auto steps = match_steps(at->first, channel);
    steps_ += kVisitSteps + steps;
    if (steps <= kMaxMatchSteps) {
      if (glob_matches(at->first, channel))
        reach(job, TopicKind::pattern, *at, slice);
    } else if (!job.count) {
      for (const auto& [client, after] : at->second)
        if (after < job.message.index)
          slice.skipped.push_back(client);
    }
  }
  return true;
}

void Deliveries::reach(Job& job, TopicKind kind, const Subscriptions::Topics::value_type& topic,
                       Slice& slice) {
  std::vector<std::uint64_t> clients;
  for (const auto& [client, after] : topic.second)
    if (after < job.message.index)
      clients.push_back(client);
  steps_ += kVisitSteps * topic.second.size();
  if (job.count) {
    job.count->receivers += clients.size();
    return;
  }
  steps_ += clients.size() * memory_of(job.message);
  slice.pushes.push_back({push_of(kind, topic.first, job.message), std::move(clients)});
}

}  // namespace kiwi
