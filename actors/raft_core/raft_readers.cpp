// Reads that the state machine has deferred (statemachine/state_view.hpp). Their place in the order is fixed
// already, so nothing waits for them but their own clients: no apply, no inline call, no ReadIndex round.
// Until a reader answers they stay in `reading`, and time out or are rejected at a stop like any other.

#include <utility>

#include "actors/raft_core/raft_actor.hpp"

namespace kiwi {

void RaftState::watch_readers() {
  reader_pool = ReaderPool(readers.size());
  for (const auto& reader : readers) self->monitor(reader);
  self->set_down_handler(
      [this](const caf::down_msg& m) { fail(m.reason, StorageSubject::state_machine, StorageVerb::read); });
}

void RaftState::allow_deferral(std::vector<StateQuery>& queries) const {
  for (auto& query : queries) query.may_defer = !readers.empty();
}

void RaftState::ask_readers() {
  while (auto job = reader_pool.next_job()) {
    const auto asked_us = tracer ? now_us() : 0;
    self->request(readers[job->reader], caf::infinite, ReadBatch{std::move(job->queries)})
        .then(
            [this, reader = job->reader, asked_us](StateAnswers& m) {
              if (tracer)
                tracer->machine_answered(asked_us);
              reader_pool.finished(reader);
              queries_answered(m);
              deliver_answers();
            },
            [this](const caf::error& e) { fail(e, StorageSubject::state_machine, StorageVerb::read); });
  }
}

}  // namespace kiwi
