#include "mqtt/tombstones.h"

#include "config/base/fields.h"

namespace skald::mqtt {

constexpr Format kTombstone{1, "tombstone"};

bool Tombstones::outdates(std::string_view key, std::uint64_t number) const {
  const auto found = highest_.find(key);
  return found != highest_.end() && number <= found->second;
}

void Tombstones::add(const std::string& key, std::uint64_t number,
                     const range::Boundary& boundary) {
  if (outdates(key, number) || !boundary.contains(key)) return;
  set(key, number);
  changed_.insert(key);
  while (highest_.size() > kMax || bytes_ > kBytesMax) {
    const std::string oldest = by_number_.begin()->second;
    forget(oldest);
    changed_.insert(oldest);
  }
}

void Tombstones::take_writes(std::vector<range::Write>& writes) {
  for (const std::string& key : std::exchange(changed_, {})) {
    const auto found = highest_.find(key);
    if (found == highest_.end()) {
      writes.push_back({range::Write::Kind::erase, key, {}});
      continue;
    }
    writes.push_back({range::Write::Kind::put, key, kTombstone.encode(kNoLevel, found->second)});
  }
}

void Tombstones::set(const std::string& key, std::uint64_t number) {
  forget(key);
  highest_.emplace(key, number);
  bytes_ += key.size();
  by_number_.emplace(number, key);
}

void Tombstones::forget(const std::string& key) {
  const auto found = highest_.find(key);
  if (found == highest_.end()) return;
  bytes_ -= key.size();
  by_number_.erase({found->second, key});
  highest_.erase(found);
}

void Tombstones::boundary_changed(const range::Boundary& boundary) {
  for (const auto& [key, number] : std::map(highest_)) {
    if (!boundary.contains(key)) forget(key);
  }
}

Status Tombstones::load(const range::Record& record) {
  std::uint64_t number = 0;
  if (Status read = kTombstone.read(record.value, number); !read) return read;
  set(std::string(record.key), number);
  return {};
}

}  // namespace skald::mqtt
