// Replies that the connection completes after the replica has answered: those of EXEC and PUBLISH.

#include <utility>

#include "actors/clients/client_connection.hpp"
#include "messages/limits.hpp"
#include "statemachine/commands/connection_requests.hpp"

namespace kiwi {

void ClientConnection::exec(std::uint64_t slot, ExecTransaction step, Terms terms) {
  auto& detail = details_[slot];
  detail.queued = std::move(step.sequel.queued);
  detail.local = step.sequel.local;
  if (!step.request)
    return complete_exec(slot, Reply::array({}), step.sequel, Index());
  if (terms == Terms::exempt && admission_weight(*step.request) > kExemptWeight)
    terms = Terms::charged;  // it came in small pieces
  if (!send(slot, *step.request, step.route, terms))
    return end_watcher(step.watcher);
  // The requests come last, after EXEC's own arguments.
  auto& args = step.request->args;
  args.erase(args.begin(), args.end() - (std::ssize(detail.queued) - std::ssize(detail.local)));
  detail.requests = std::move(args);
  if (!step.sequel.local.empty())
    hold_until(slot);
  sequels_[slot] = [this, slot, watcher = std::move(step.watcher),
                    sequel = std::move(step.sequel)](Answer& a) {
    if (a.kind != AnswerKind::done)
      end_watcher(watcher);
    if (a.kind == AnswerKind::done && a.reply.type == Reply::Type::array)
      complete_exec(slot, std::move(a.reply), sequel, a.index);
    else
      pass_on(a);
  };
}

void ClientConnection::complete_exec(std::uint64_t slot, Reply replies, const ExecSequel& sequel,
                                     Index index) {
  const auto missing = sequel.local.size() + sequel.publications.size();
  if (missing == 0)
    return fill(slot, std::move(replies));
  assemblies_.emplace(slot, Assembly{sequel.spread(std::move(replies.elements)), missing});
  for (const auto& publication : sequel.publications) count_receivers(slot, publication, index);
  for (const auto& local : sequel.local) {
    if (assemblies_.at(slot).bytes > kMaxReplyBytes) {
      fill_part({slot, local.position},
                Reply::error("ERR the reply of the transaction is too large; this command was not done"));
      continue;
    }
    auto step = session_.run_queued(local.command, transport_.now_ms());
    const auto own_slot = add_slot(true);
    parts_.emplace(own_slot, Part{slot, local.position});
    take_step(own_slot, local.command, step, Terms::charged);
  }
  if (assemblies_.contains(slot) && !sequel.local.empty())
    hold_until(slot);
}

void ClientConnection::fill_part(Part part, Reply reply) {
  const auto found = assemblies_.find(part.slot);
  if (found == assemblies_.end())
    return fill(part.slot, std::move(reply));  // a PUBLISH by itself
  auto& assembly = found->second;
  assembly.bytes += weight_bytes(reply);
  assembly.reply.elements.at(part.position) = std::move(reply);
  if (--assembly.missing == 0)
    fill(part.slot, std::move(assemblies_.extract(found).mapped().reply));
}

void ClientConnection::count_receivers(std::uint64_t slot, const Publication& publication, Index index) {
  shared_->group.deliveries().add_count({index, publication.channel, {}, publication.sharded},
                                        {id(), slot, publication.position});
}

void ClientConnection::counted(const Deliveries::Count& count) {
  fill_part({count.place.slot, count.place.position}, Reply::of(static_cast<std::int64_t>(count.receivers)));
}

void ClientConnection::end_watcher(const std::string& watcher) {
  if (watcher.empty())
    return;
  shared_->requests.add(id(), kNoSlot, CommandMode::write, unwatch_request(watcher), false, 0, true);
  requests_made_ = true;
}

}  // namespace kiwi
