#include "mqtt/tombstones.h"

#include "config/base/coding.h"

namespace skald::mqtt {

namespace {

constexpr std::uint8_t kVersion = 1;

}  // namespace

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
    std::string value;
    put_u8(value, kVersion);
    put_varint(value, found->second);
    writes.push_back({range::Write::Kind::put, key, std::move(value)});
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
  Reader reader(record.value);
  if (reader.version(kVersion) != kVersion && reader.newer_version() != 0) {
    return Error{"a tombstone is of a newer version"};
  }
  const std::uint64_t number = reader.varint();
  if (!reader.done()) return Error{"a tombstone is damaged"};
  set(std::string(record.key), number);
  return {};
}

}  // namespace skald::mqtt
