#include "statemachine/simple/simple_state_machine.hpp"

#include <map>
#include <type_traits>
#include <utility>

#include "statemachine/simple/machine_core.hpp"
#include "statemachine/simple/simple_builder.hpp"
#include "storage/fs/real_env.hpp"
#include "storage/snapshot/snapshot_files.hpp"

namespace kiwi::simple {
namespace {

constexpr std::size_t kKeptDigests = 16;

class SimpleStateMachine final : public StateMachine {
 public:
  explicit SimpleStateMachine(std::shared_ptr<MachineCore> core) : core_(std::move(core)) {}

  /// Waits for a write that is under way and forbids later ones: the folder may get another owner.
  ~SimpleStateMachine() override {
    const std::lock_guard file_lock(core_->file_mutex);
    const std::lock_guard lock(core_->mutex);
    core_->failure = {StorageSubject::state_machine, StorageVerb::read, StorageKind::unavailable,
                      "the state machine is closed", StorageOutcome::not_written};
    core_->state = {};
  }

  MachineTraits traits() const override {
    const auto reject = [check = core_->definition.check](const Bytes& payload) -> std::optional<Reply> {
      if (const auto checked = check(payload.view()); !checked)
        return Reply::error("ERR the command cannot be decoded: " + checked.error());
      return std::nullopt;
    };
    return {.reject = reject, .has_sessions = true, .persists_state = true};
  }

  AppliedState applied_state() const override {
    const std::lock_guard lock(core_->mutex);
    return core_->state.applied();
  }

  Result<ApplyResult> apply(const std::vector<Entry>& entries) override {
    return with_state([&](ReplicatedState& state) -> Result<ApplyResult> {
      ApplyResult result;
      result.replies.reserve(entries.size());
      for (const auto& entry : entries) {
        auto reply = state.apply(entry, result.effects);
        if (reply && entry.kind == EntryKind::digest)
          reply = state.digest().map([this](StateDigest made) { return keep(std::move(made)); });
        if (!reply)
          return tl::unexpected(reply.error());
        result.replies.push_back(std::move(*reply));
      }
      totals_.entries_applied += entries.size();
      ++totals_.batches_applied;
      return result;
    });
  }

  Result<StateAnswer> query(const StateQuery& query) override {
    ++totals_.queries;
    return with_state([&](const ReplicatedState& state) -> Result<StateAnswer> {
      return StateAnswer{.token = query.token, .reply = state.query(query.payload)};
    });
  }

  Result<Index> flush() override {
    return save_if_changed()
        .and_then([this](const Unwritten& saved) { return saved ? core_->store(*saved) : Result<void>{}; })
        .map([this] { return durable_applied(); });
  }

  Index durable_applied() override {
    const std::lock_guard lock(core_->mutex);
    return core_->stored.meta.last_log_id.index;
  }

  Result<void> request_flush() override {
    if (!in_memory_.expired())
      return {};
    return save_if_changed().map([this](const Unwritten& saved) { in_memory_ = to_write_ = saved; });
  }

  std::function<void()> work_aside() override {
    if (!to_write_)
      return {};
    // The machine's next call reports a failure.
    return [core = core_, saved = std::move(to_write_)]() mutable {
      if (const auto taken = std::move(saved))
        static_cast<void>(core->store(*taken));
    };
  }

  std::optional<StateDigest> digest(Index index) const override {
    const auto found = digests_.find(index);
    return found == digests_.end() ? std::nullopt : std::optional(found->second);
  }

  Result<std::optional<StateDigest>> digest_now() override {
    return with_state([](const ReplicatedState& state) { return state.digest(); });
  }

  StateStats stats() const override {
    const std::lock_guard lock(core_->mutex);
    auto stats = totals_;
    stats.disk_bytes = core_->stored.bytes();
    stats.durable_applied = core_->stored.meta.last_log_id.index;
    return stats;
  }

  Result<std::unique_ptr<SnapshotBuilder>> get_snapshot_builder() override { return make_builder(core_); }

  Result<std::optional<SnapshotMeta>> get_current_snapshot() override {
    const std::lock_guard lock(core_->mutex);
    return core_->stored.files.empty() ? std::nullopt : std::optional(core_->stored.meta);
  }

  Result<void> install_snapshot(const SnapshotMeta& meta, const std::string& folder) override {
    const auto saved = read_received(core_->env, meta, folder);
    if (!saved)
      return tl::unexpected(saved.error());
    auto loaded = ReplicatedState::load(core_->definition, *saved);
    if (!loaded)
      return tl::unexpected(loaded.error());
    return core_->store(*saved).map([&] {
      const std::lock_guard lock(core_->mutex);
      core_->state = std::move(*loaded);
    });
  }

 private:
  /// Null: the file holds what is applied.
  using Unwritten = std::shared_ptr<const SavedState>;

  /// The first error is the answer to every later call.
  template <class Use>
  std::invoke_result_t<Use, ReplicatedState&> with_state(const Use& use) {
    const std::lock_guard lock(core_->mutex);
    if (core_->failure)
      return tl::unexpected(*core_->failure);
    auto result = use(core_->state);
    if (!result)
      core_->failure = result.error();
    return result;
  }

  Result<Unwritten> save_if_changed() {
    return with_state([this](const ReplicatedState& state) -> Result<Unwritten> {
      if (state.applied().applied == core_->stored.meta.last_log_id)
        return nullptr;
      return state.save().map(
          [](SavedState saved) { return std::make_shared<const SavedState>(std::move(saved)); });
    });
  }

  /// Gives the marker's reply.
  Reply keep(StateDigest made) {
    digests_[made.index] = std::move(made);
    if (digests_.size() > kKeptDigests)
      digests_.erase(digests_.begin());
    return Reply::nil();
  }

  std::shared_ptr<MachineCore> core_;
  Unwritten to_write_;                         // saved, and not yet given to work_aside()
  std::weak_ptr<const SavedState> in_memory_;  // until it is written: one copy of the state at a time
  std::map<Index, StateDigest> digests_;
  StateStats totals_;
};

/// Whether the folder holds the snapshot file. It is made if need be, and cleared of an unfinished one.
Result<bool> prepare_folder(rocksdb::Env& env, const std::string& dir) {
  const auto files = storage::snapshot_files(&env);
  // The sync: a killed process may have left a rename that is not durable yet, and the log is purged by it.
  auto names = files->make_folder(dir)
                   .and_then([&] { return files->remove(dir + "/" + kSnapshotFileName + ".tmp"); })
                   .and_then([&] { return files->sync_folder(dir); })
                   .and_then([&] { return files->list(dir); });
  if (!names)
    return tl::unexpected(names.error());
  if (names->files.empty() || names->files.contains(kSnapshotFileName))
    return !names->files.empty();
  return tl::unexpected(
      StorageError{StorageSubject::state_machine, StorageVerb::open, StorageKind::mismatch,
                   dir + " belongs to another kind of state machine: it holds " + names->files.begin()->first,
                   StorageOutcome::not_written});
}

Result<ReplicatedState> open_state(MachineCore& core, const Membership& initial) {
  return prepare_folder(core.env, core.dir).and_then([&](bool has_file) {
    if (!has_file)
      return ReplicatedState::create(core.definition, initial);
    return read_snapshot_file(core.env, core.dir).and_then([&](SnapshotFileContent content) {
      core.stored = std::move(content.manifest);
      return ReplicatedState::load(core.definition, std::move(content.saved));
    });
  });
}

}  // namespace
}  // namespace kiwi::simple

namespace kiwi {

Result<std::unique_ptr<StateMachine>> open_simple_machine(MachineDefinition definition, rocksdb::Env* env,
                                                          const std::string& dir, const Membership& initial) {
  auto core = std::make_shared<simple::MachineCore>(std::move(definition), storage::env_or_real(env), dir);
  auto state = simple::open_state(*core, initial);
  if (!state)
    return tl::unexpected(state.error());
  core->state = std::move(*state);
  return std::make_unique<simple::SimpleStateMachine>(std::move(core));
}

MachineDefinition::operator MachineFactory() const {
  return [definition = *this](const std::string& dir, const Membership& initial) {
    return open_simple_machine(definition, nullptr, dir, initial);
  };
}

}  // namespace kiwi
