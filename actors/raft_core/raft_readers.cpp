// Hands reads to the state machine, and those that it defers (statemachine/state_view.hpp) to the readers.
//
// A deferred read's place in the order is fixed already, so nothing waits for it but its own client: no
// apply, no inline call, no ReadIndex round. Until a reader answers it stays in `reading`, and times out
// or is rejected at a stop like any other.

#include <algorithm>
#include <iterator>
#include <utility>

#include "actors/raft_core/raft_actor.hpp"
#include "messages/assert.hpp"

namespace kiwi {

bool RaftState::note_queries(int more) {
  queries_out += more;
  KIWI_ASSERT(queries_out >= 0, "each batch of queries is answered once");
  const bool round_may_begin = queries_out == 0 && core->round_waits();
  core->serving_reads(queries_out > 0);
  return round_may_begin;
}

void RaftState::run_queries(std::vector<StateQuery> queries, QueryKind kind) {
  // More go in slices: the first replies are written while the state machine looks up the next.
  constexpr std::ptrdiff_t kSlice = 1024;
  if (std::ssize(queries) <= kSlice)
    return ask_machine({{}, std::move(queries)}, kind);
  for (auto first = queries.begin(); first != queries.end();) {
    const auto last = first + std::min(kSlice, queries.end() - first);
    ask_machine(
        {{}, {std::make_move_iterator(first), std::make_move_iterator(last)}, first != queries.begin()},
        kind);
    first = last;
  }
}

void RaftState::ask_machine(StateQueryBatch batch, QueryKind kind) {
  // Stale ones ask for no round: they may come without end and must not hold up those that do.
  const bool counted = kind == QueryKind::linearizable;
  if (counted)
    note_queries(1);
  const auto asked_us = tracer ? now_us() : 0;
  const bool continues = batch.continues;
  allow_deferral(batch.queries);
  self->request(storage, caf::infinite, std::move(batch))
      .then(
          [this, counted, asked_us, continues](StateAnswers& m) {
            if (tracer)
              tracer->machine_answered(asked_us);
            const bool round_may_begin = note_queries(counted ? -1 : 0);
            if (!continues)
              reader_pool.begin_batch();
            queries_answered(m);
            if (!deliver_answers() && round_may_begin)
              schedule_drive();
          },
          [this](const caf::error& e) { fail(e, StorageSubject::state_machine, StorageVerb::read); });
}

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
    const auto asked_us = now_us();
    const bool is_long = job->queries.front()->is_long;
    self->request(readers[job->reader], caf::infinite, ReadBatch{std::move(job->queries)})
        .then(
            [this, reader = job->reader, asked_us, is_long](StateAnswers& m) {
              if (tracer)
                tracer->machine_answered(asked_us);
              reader_pool.finished(reader);
              if (!is_long)
                reader_pool.measured(m.answers.size(), now_us() - asked_us);
              queries_answered(m);
              deliver_answers();
            },
            [this](const caf::error& e) { fail(e, StorageSubject::state_machine, StorageVerb::read); });
  }
}

}  // namespace kiwi
