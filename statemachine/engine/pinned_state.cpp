#include "statemachine/engine/pinned_state.hpp"

#include <mutex>
#include <utility>

#include "statemachine/engine/database.hpp"
#include "statemachine/engine/storage_failure.hpp"

namespace kiwi {
namespace {

constexpr std::uint64_t kKeyBatchBytes = 256u << 10;
constexpr std::uint64_t kRecentPageBytes = 1u << 20;

[[noreturn]] void throw_closed() {
  throw StorageFailure(state_machine_error(StorageVerb::read, StorageKind::unavailable,
                                           "the data database was closed, or replaced by a snapshot"));
}

void write_back_applied(DatabaseSlot& slot) {
  const std::lock_guard lock(slot.write_back_mutex);
  if (!slot.write_back)
    throw_closed();
  if (auto written = slot.write_back(); !written)
    throw StorageFailure(written.error());
}

data_format::Record record_from(std::string value) {
  const Bytes bytes(std::move(value));
  data_format::Meta meta;
  std::string_view payload;
  if (!data_format::decode_record(bytes.view(), meta, payload))
    throw_corruption("the record of a key cannot be decoded");
  return {meta, bytes.window(payload)};
}

}  // namespace

template <class Read>
auto PinnedState::with_database(Read read) {
  const std::lock_guard lock(slot_->mutex);
  if (slot_->db == nullptr || slot_->generation != generation_)
    throw_closed();
  rocksdb::ReadOptions options;
  options.snapshot = snapshot_;
  options.fill_cache = false;
  return read(*slot_->db, options);
}

PinnedState::PinnedState(std::shared_ptr<DatabaseSlot> slot) : slot_(std::move(slot)) {
  write_back_applied(*slot_);
  {
    const std::lock_guard lock(slot_->mutex);
    if (slot_->db == nullptr)
      throw_closed();
    generation_ = slot_->generation;
    auto& pin = slot_->pins.emplace_back();
    snapshot_ = pin = slot_->db->GetSnapshot();
  }
  try {
    const auto state = data_format::decode_state(get(data_format::kStateRow).value_or(""));
    if (!state)
      throw_corruption("the applied state cannot be decoded");
    state_ = *state;
  } catch (...) {
    unpin();
    throw;
  }
}

PinnedState::~PinnedState() { unpin(); }

void PinnedState::unpin() {
  const std::lock_guard lock(slot_->mutex);
  if (slot_->generation == generation_ && std::erase(slot_->pins, snapshot_) != 0)
    slot_->db->ReleaseSnapshot(snapshot_);
}

std::optional<std::string> PinnedState::get(std::string_view row) {
  std::string value;
  const auto status = with_database([&](rocksdb::DB& db, const rocksdb::ReadOptions& options) {
    return db.Get(options, {row.data(), row.size()}, &value);
  });
  if (status.IsNotFound())
    return std::nullopt;
  if (!status.ok())
    throw StorageFailure(state_machine_error(StorageVerb::read, status, slot_->options.dir));
  return value;
}

std::optional<data_format::Record> PinnedState::find(std::uint8_t database, std::string_view key) {
  auto value = get(data_format::key_row(data_format::key_hash(key), key, state_.databases[database].id));
  return value ? std::optional(record_from(std::move(*value))) : std::nullopt;
}

std::vector<PinnedState::Key> PinnedState::take_keys(data_format::RowRange& rest) {
  return with_database([&](rocksdb::DB& db, rocksdb::ReadOptions& options) {
    const rocksdb::Slice end(rest.end);
    options.iterate_upper_bound = &end;
    const std::unique_ptr<rocksdb::Iterator> rows(db.NewIterator(options));
    std::vector<Key> keys;
    std::uint64_t bytes = 0;
    for (rows->Seek(rest.begin); rows->Valid() && bytes < kKeyBatchBytes; rows->Next()) {
      const auto row = data_format::parse_key_row(rows->key().ToStringView());
      if (!row)
        throw_corruption("the row of a key cannot be decoded");
      keys.push_back({std::string(row->key), record_from(rows->value().ToString())});
      bytes += sizeof(Key) + rows->key().size() + rows->value().size();
    }
    if (!rows->status().ok())
      throw StorageFailure(state_machine_error(StorageVerb::read, rows->status(), slot_->options.dir));
    rest.begin = rows->Valid() ? rows->key().ToString() : rest.end;
    return keys;
  });
}

void PinnedState::walk(std::uint8_t database, const std::function<void(const std::vector<Key>&)>& visit) {
  for (auto rest = data_format::key_rows(state_.databases[database].id); rest.begin != rest.end;)
    visit(take_keys(rest));
}

Bytes PinnedState::read_page(const data_format::PageId& id) {
  std::string row(data_format::page_row(id).view());
  if (const auto recent = recent_pages_.find(row); recent != recent_pages_.end())
    return recent->second;
  auto value = get(row);
  if (!value)
    throw_corruption("a page of a collection is missing");
  if (recent_bytes_ > kRecentPageBytes) {
    recent_pages_.clear();
    recent_bytes_ = 0;
  }
  recent_bytes_ += row.size() + value->size();
  return recent_pages_.emplace(std::move(row), Bytes(std::move(*value))).first->second;
}

}  // namespace kiwi
