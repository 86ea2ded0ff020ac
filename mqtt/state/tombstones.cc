#include "mqtt/state/tombstones.h"

#include "config/base/fields.h"
#include "config/base/release.h"

namespace skald::mqtt {

constexpr Format kTombstone{1, "tombstone"};

bool Tombstones::outdates(std::string_view key, std::uint64_t number) const {
  const auto found = highest_.find(key);
  return found != highest_.end() && number <= found->second.number;
}

void Tombstones::add(const std::string& key, std::uint64_t number, const range::Boundary& boundary,
                     std::uint64_t until_ms) {
  if (outdates(key, number) || !boundary.contains(key)) return;
  set(key, {number, until_ms});
  changed_.insert(key);
  while (highest_.size() > kMax || bytes_ > kBytesMax) {
    auto next = by_age_.begin();
    // Those that never expire come last in `by_age_`, and must not crowd out the others.
    const auto lasting = by_age_.lower_bound({UINT64_MAX, 0, {}});
    if (lasting != by_age_.end() && std::get<1>(*lasting) < std::get<1>(*next)) next = lasting;
    const std::string oldest = std::get<std::string>(*next);
    forget(oldest);
    changed_.insert(oldest);
  }
}

void Tombstones::expire(std::uint64_t now_ms) {
  for (std::size_t left = kExpiredAtOnce; left > 0 && !by_age_.empty(); --left) {
    const auto [until_ms, number, key] = *by_age_.begin();
    if (until_ms > now_ms) return;
    if (until_ms == 0) {
      set(key, {number, now_ms + kKeepMs});
    } else {
      forget(key);
    }
    changed_.insert(key);
  }
}

void Tombstones::take_writes(std::vector<range::Write>& writes) {
  for (const std::string& key : std::exchange(changed_, {})) {
    const auto found = highest_.find(key);
    if (found == highest_.end()) {
      writes.push_back({range::Write::Kind::erase, key, {}});
      continue;
    }
    const std::uint32_t level =
        found->second.until_ms == 0 ? kOldestLevel : rule_of(Feature::tombstone_expiry).level;
    writes.push_back({range::Write::Kind::put, key, kTombstone.encode(level, found->second)});
  }
}

void Tombstones::set(const std::string& key, Tombstone tombstone) {
  forget(key);
  highest_.emplace(key, tombstone);
  bytes_ += key.size();
  by_age_.emplace(tombstone.until_ms, tombstone.number, key);
}

void Tombstones::forget(const std::string& key) {
  const auto found = highest_.find(key);
  if (found == highest_.end()) return;
  bytes_ -= key.size();
  by_age_.erase({found->second.until_ms, found->second.number, key});
  highest_.erase(found);
}

void Tombstones::boundary_changed(const range::Boundary& boundary) {
  for (const auto& [key, tombstone] : std::map(highest_)) {
    if (!boundary.contains(key)) forget(key);
  }
}

Status Tombstones::load(const range::Record& record) {
  Tombstone tombstone;
  SKALD_RETURN_IF_ERROR(kTombstone.read(record.value, tombstone));
  set(std::string(record.key), tombstone);
  return {};
}

}  // namespace skald::mqtt
