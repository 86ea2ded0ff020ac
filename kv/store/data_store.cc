#include "kv/store/data_store.h"

#include <absl/container/fixed_array.h>

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "config/base/coding.h"
#include "config/base/hex.h"
#include "config/base/reuse.h"

namespace skald::store {
namespace {

/// Writes physical_key() to `at`, and returns it.
std::string_view put_physical_key(char* at, Space space, std::string_view key) {
  for (std::size_t i = 0; i < sizeof space; ++i)
    at[i] = static_cast<char>(space >> 8 * (sizeof space - 1 - i));
  return {at, sizeof space + key.copy(at + sizeof space, key.size())};
}

/// Like physical_key(), but usual keys need no allocation.
class PhysicalKey {
 public:
  PhysicalKey(Space space, std::string_view key) : bytes_(sizeof space + key.size()) {
    put_physical_key(bytes_.data(), space, key);
  }
  std::string_view view() const { return {bytes_.data(), bytes_.size()}; }

 private:
  absl::FixedArray<char> bytes_;
};

}  // namespace

DataStore::DataStore(std::unique_ptr<Engine> engine) : engine_(std::move(engine)) {}

Result<std::unique_ptr<DataStore>> DataStore::open(std::unique_ptr<Engine> engine) {
  std::unique_ptr<DataStore> store(new DataStore(std::move(engine)));
  SKALD_RETURN_IF_ERROR(store->load());
  return store;
}

Status DataStore::load() {
  Catalog catalog;
  {
    Result<std::unique_ptr<EngineCursor>> cursor = engine_->cursor(nullptr);
    SKALD_RETURN_IF_ERROR(cursor);
    EngineCursor& at = **cursor;
    const std::string end = physical_end(0, std::nullopt);
    for (at.seek(physical_key(0, {})); at.valid() && at.key() < end; at.next()) {
      const std::string_view key = at.key().substr(sizeof(Space));
      SKALD_RETURN_IF_ERROR(catalog.load(key, at.value()));
    }
    if (!at.status().ok()) return at.status();
  }
  catalog.recycle_pending();
  const std::lock_guard lock(mutex_);
  catalog_ = std::move(catalog);
  flushed_batches_ = counters_.batches;
  flushed_.clear();
  for (const auto& [range, applied] : catalog_.applied()) {
    const auto replica = catalog_.replicas().find(range);
    if (replica == catalog_.replicas().end()) {
      return Error{"the data store has an applied index of range " + hex_id(range.value) +
                   " but no replica of it"};
    }
    flushed_[range] = {replica->second.replica, applied};
  }
  counters_.garbage_intervals = catalog_.garbage().size();
  return {};
}

Status DataStore::reopen() {
  {
    const std::lock_guard lock(mutex_);
    for (const auto& weak : snapshots_) {
      if (const auto snapshot = weak.lock()) snapshot->end();
    }
    snapshots_.clear();
  }
  SKALD_RETURN_IF_ERROR(engine_->reopen());
  return load();
}

/// Applies `writes_` and the catalog's pending changes to the engine in one batch. Requires:
/// `order_` is held, so nobody changes the catalog, and the catalog is already updated.
Status DataStore::commit() {
  for (const auto& [key, value] : catalog_.changes()) writes_.push_back({key, value});
  {
    const std::lock_guard lock(mutex_);
    ++counters_.batches;
    counters_.writes += writes_.size();
    counters_.garbage_intervals = catalog_.garbage().size();
  }
  Status applied = engine_->apply(writes_);
  reuse(writes_, keys_);
  catalog_.forget_changes();
  return applied;
}

Status DataStore::write(const DataBatch& batch) {
  const std::lock_guard order(order_);
  SKALD_RETURN_IF_ERROR(engine_->status());
  std::size_t key_bytes = 0;
  for (const DataWrite& write : batch.writes) key_bytes += sizeof(Space) + write.key.size();
  keys_.resize(key_bytes);
  writes_.reserve(batch.writes.size() + batch.applied.size());
  char* at = keys_.data();
  for (const DataWrite& write : batch.writes) {
    SKALD_ASSERT(write.space >= kFirstSpace);
    WriteView& view = writes_.emplace_back();
    view.key = put_physical_key(at, write.space, write.key);
    if (write.value) view.value.emplace(*write.value);
    view.is_new = write.is_new;
    at += view.key.size();
  }
  {
    const std::lock_guard lock(mutex_);
    catalog_.apply(batch);
    for (const RangeId range : batch.removed) flushed_.erase(range);
  }
  return commit();
}

Result<std::optional<std::string>> DataStore::get(Space space, std::string_view key) {
  return engine_->get(PhysicalKey(space, key).view());
}

void DataStore::get_each(std::span<const std::pair<Space, std::string>> keys, EachValue each) {
  std::string all;  // the physical keys
  for (const auto& [space, key] : keys) {
    put_be32(all, space);
    all.append(key);
  }
  std::vector<std::string_view> views;
  views.reserve(keys.size());
  for (std::string_view rest = all; const auto& [space, key] : keys) {
    views.push_back(rest.substr(0, sizeof(space) + key.size()));
    rest.remove_prefix(views.back().size());
  }
  engine_->get_each(views, each);
}

Result<DataCursor> DataStore::iterate(const Extents& extents) {
  Result<std::unique_ptr<EngineCursor>> cursor = engine_->cursor(nullptr);
  SKALD_RETURN_IF_ERROR(cursor);
  return DataCursor(std::move(*cursor), extents);
}

std::vector<ReplicaRecord> DataStore::replicas() const {
  const std::lock_guard lock(mutex_);
  std::vector<ReplicaRecord> all;
  for (const auto& [range, record] : catalog_.replicas()) all.push_back(record);
  return all;
}

std::optional<ReplicaRecord> DataStore::replica(RangeId range) const {
  const std::lock_guard lock(mutex_);
  const auto found = catalog_.replicas().find(range);
  if (found == catalog_.replicas().end()) return std::nullopt;
  return found->second;
}

std::optional<Applied> DataStore::applied(RangeId range) const {
  const std::lock_guard lock(mutex_);
  const auto found = catalog_.applied().find(range);
  if (found == catalog_.applied().end()) return std::nullopt;
  return found->second;
}

std::optional<Applied> DataStore::flushed(RangeId range) const {
  const std::lock_guard lock(mutex_);
  const auto found = flushed_.find(range);
  const auto replica = catalog_.replicas().find(range);
  if (found == flushed_.end() || replica == catalog_.replicas().end()) return std::nullopt;
  // Ignore a flush that belongs to an earlier replica of this range.
  if (found->second.first != replica->second.replica) return std::nullopt;
  return found->second.second;
}

Status DataStore::flush() {
  // Here it keeps pace with the writes. It comes first, so that the flush covers those made
  // meanwhile.
  SKALD_RETURN_IF_ERROR(engine_->collect_blobs());
  std::map<RangeId, std::pair<ReplicaId, Applied>> covered;
  std::uint64_t batches = 0;
  {
    // Hold order_, so that the catalog and the engine contain the same writes.
    const std::lock_guard order(order_);
    SKALD_RETURN_IF_ERROR(engine_->status());
    const std::lock_guard lock(mutex_);
    batches = counters_.batches;
    if (batches == flushed_batches_) return {};
    for (const auto& [range, applied] : catalog_.applied()) {
      covered[range] = {catalog_.replicas().at(range).replica, applied};
    }
  }
  SKALD_RETURN_IF_ERROR(engine_->flush());
  const std::lock_guard lock(mutex_);
  flushed_ = std::move(covered);
  flushed_batches_ = batches;
  ++counters_.flushes;
  return {};
}

Space DataStore::allocate_space() {
  const std::lock_guard order(order_);
  const std::lock_guard lock(mutex_);
  return catalog_.allocate_space();
}

Status DataStore::abandon_space(Space space) {
  const std::lock_guard order(order_);
  SKALD_RETURN_IF_ERROR(engine_->status());
  {
    const std::lock_guard lock(mutex_);
    catalog_.abandon_space(space);
  }
  return commit();
}

std::uint64_t DataStore::approximate_bytes(const Extents& extents) {
  std::uint64_t bytes = 0;
  for (const Extent& extent : extents) {
    bytes += engine_->approximate_bytes(physical_key(extent.space, extent.interval.begin),
                                        physical_end(extent.space, extent.interval.end));
  }
  return bytes;
}

std::uint64_t DataStore::approximate_bytes(const Garbage& first, const Garbage& last) {
  return engine_->approximate_bytes(physical_key(first.space, first.interval.begin),
                                    physical_end(last.space, last.interval.end));
}

std::uint64_t DataStore::stored_bytes(Space space, std::string_view key, bool exists) {
  return engine_->stored_bytes(PhysicalKey(space, key).view(), exists);
}

bool DataStore::has_snapshots() const {
  const std::lock_guard lock(mutex_);
  return std::ranges::any_of(snapshots_, [](const auto& one) { return !one.expired(); });
}

Result<std::shared_ptr<DataSnapshot>> DataStore::snapshot(RangeId range) {
  const std::lock_guard order(order_);
  SKALD_RETURN_IF_ERROR(engine_->status());
  const std::lock_guard lock(mutex_);
  const auto record = catalog_.replicas().find(range);
  const auto applied = catalog_.applied().find(range);
  if (record == catalog_.replicas().end() || applied == catalog_.applied().end()) {
    return std::shared_ptr<DataSnapshot>();
  }
  auto snapshot = std::make_shared<DataSnapshot>(*engine_, record->second, applied->second);
  std::erase_if(snapshots_, [](const std::weak_ptr<DataSnapshot>& s) { return s.expired(); });
  snapshots_.push_back(snapshot);
  return snapshot;
}

Result<DataStore::GarbageStep> DataStore::collect_garbage(std::uint64_t max_keys) {
  const std::lock_guard order(order_);
  SKALD_RETURN_IF_ERROR(engine_->status());
  std::uint64_t number = 0;
  Garbage garbage;
  {
    const std::lock_guard lock(mutex_);
    if (catalog_.garbage().empty()) return GarbageStep{};
    number = catalog_.garbage().begin()->first;
    garbage = catalog_.garbage().begin()->second;
  }
  Result<DataCursor> at = iterate({{garbage.interval, garbage.space}});
  SKALD_RETURN_IF_ERROR(at);
  std::vector<std::string> keys;
  for (; at->valid() && keys.size() < max_keys; at->next()) {
    keys.push_back(physical_key(garbage.space, at->key()));
  }
  if (!at->status().ok()) return at->status().error();
  std::optional<Garbage> left;
  if (at->valid()) left = {garbage.space, {std::string(at->key()), garbage.interval.end}};
  GarbageStep step;
  if (!left.has_value()) step.emptied = garbage;
  {
    const std::lock_guard lock(mutex_);
    catalog_.note_deleted(number, left);
    counters_.garbage_keys_deleted += keys.size();
    step.more = !catalog_.garbage().empty();
  }
  for (const std::string& key : keys) writes_.push_back({key, std::nullopt});
  SKALD_RETURN_IF_ERROR(commit());
  return step;
}

Status DataStore::compact(Space space, const Interval& interval) {
  return compact({space, interval}, {space, interval});
}

Status DataStore::compact(const Garbage& first, const Garbage& last) {
  return engine_->compact(physical_key(first.space, first.interval.begin),
                          physical_end(last.space, last.interval.end));
}

Result<std::optional<Garbage>> DataStore::compact_some(const Garbage& all) {
  const std::string begin = physical_key(all.space, all.interval.begin);
  const std::string end = physical_end(all.space, all.interval.end);
  const std::string until = engine_->slice_end(begin, end);
  const bool has_rest = until != end && until.starts_with(physical_key(all.space, {}));
  SKALD_RETURN_IF_ERROR(engine_->compact(begin, has_rest ? until : end));
  if (!has_rest) return std::optional<Garbage>();
  return std::optional(Garbage{all.space, {until.substr(sizeof(Space)), all.interval.end}});
}

DataCounters DataStore::counters() const {
  const std::lock_guard lock(mutex_);
  return counters_;
}

}  // namespace skald::store
