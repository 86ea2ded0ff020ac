#include "kv/store/write_cache.h"

#include <absl/hash/hash.h>
#include <absl/strings/string_view.h>

#include <algorithm>
#include <array>
#include <span>

namespace skald::store {
namespace {

std::size_t size_of_value(const WriteView& write) { return write.value ? write.value->size() : 0; }

/// Rounds as an allocator does, so that a value of nearly the same size fits into the same place.
std::size_t room_for(std::size_t bytes) { return (bytes + 15) / 16 * 16; }

}  // namespace

WriteCache::Key::Key(std::string_view of)
    : text(of), hash(absl::Hash<absl::string_view>()({of.data(), of.size()})) {}

WriteCache::Entry::Entry(const WriteView& write, std::size_t key_hash, bool is_new_key)
    : hash(key_hash),
      key_size(static_cast<std::uint32_t>(write.key.size())),
      value_size(static_cast<std::uint32_t>(size_of_value(write))),
      is_new(is_new_key),
      text(std::make_unique_for_overwrite<char[]>(room_for(std::size_t{key_size} + value_size))) {
  write.key.copy(text.get(), key_size);
  overwrite(write);
}

bool WriteCache::Entry::overwrite(const WriteView& write) const {
  const std::size_t size = size_of_value(write);
  if (room_for(key_size + size) != room_for(std::size_t{key_size} + value_size)) return false;
  value_size = static_cast<std::uint32_t>(size);
  is_delete = !write.value;
  if (write.value) write.value->copy(text.get() + key_size, size);
  return true;
}

WriteView WriteCache::Entry::view() const {
  const std::string_view key(text.get(), key_size);
  if (is_delete) return {key, std::nullopt};
  return {key, std::string_view(text.get() + key_size, value_size), is_new};
}

std::size_t WriteCache::Entry::bytes() const {
  constexpr std::size_t kOverheadBytes = 128;  // the table, the allocator, and sorted()
  return kOverheadBytes + key_size + value_size;
}

void WriteCache::add(const Key& key, const WriteView& write) {
  bool is_new = write.is_new;
  if (const auto earlier = entries_.find(key); earlier != entries_.end()) {
    // Only the first cached write tells what the database has. A key that is new after a cached
    // delete is still in the database.
    is_new = earlier->is_new;
    bytes_ -= earlier->bytes();
    if ((write.value || !is_new) && earlier->overwrite(write)) {
      bytes_ += earlier->bytes();
      return;
    }
    entries_.erase(earlier);
  }
  if (is_new && !write.value) {
    ++cancelled_deletes_;
  } else {
    bytes_ += entries_.insert(Entry(write, key.hash, is_new)).first->bytes();
  }
}

/// The cache is larger than the processor's nearer caches. So for a few writes at a time, this
/// first fetches their slots, and then the texts that those point to. Without `flatten`, GCC drops
/// the call of prefetch(), because it has no visible effect.
[[gnu::flatten]] void WriteCache::add_all(const std::vector<WriteView>& writes) {
  std::array<Key, 32> keys;
  for (std::span<const WriteView> rest(writes); !rest.empty();) {
    const std::size_t count = std::min(rest.size(), keys.size());
    for (std::size_t i = 0; i < count; ++i) entries_.prefetch(keys[i] = Key(rest[i].key));
    for (std::size_t i = 0; i < count; ++i) {
      if (rest[i].is_new) continue;
      const auto earlier = entries_.find(HashOnly{keys[i].hash});
      if (earlier != entries_.end()) __builtin_prefetch(earlier->text.get());
    }
    for (std::size_t i = 0; i < count; ++i) add(keys[i], rest[i]);
    rest = rest.subspan(count);
  }
}

std::optional<WriteView> WriteCache::find(std::string_view key) const {
  const auto found = entries_.find(Key(key));
  if (found == entries_.end()) return std::nullopt;
  return found->view();
}

std::vector<WriteView> WriteCache::sorted() const {
  std::vector<WriteView> all;
  all.reserve(entries_.size());
  for (const Entry& entry : entries_) all.push_back(entry.view());
  std::ranges::sort(all, {}, &WriteView::key);
  return all;
}

void WriteCache::clear() {
  entries_.clear();
  bytes_ = 0;
}

}  // namespace skald::store
