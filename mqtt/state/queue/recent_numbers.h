// Remembers recently seen numbers for the queues of a range. Publishers' sequence numbers are kept
// to detect duplicates. The incarnations of members that have left are kept to reject late Joins.
//
// Owned by the queue machine. Each key is stored as a record (records.h), and expires kKeepMs after
// its last change.
//
// Bounds: kMaxKeys keys, kMaxBytes in total, and kMaxRuns intervals of consecutive numbers per key.
// Beyond that, the oldest entry is evicted and counted, and a publish may be appended twice.
#pragma once

#include <absl/container/btree_set.h>

#include <map>
#include <optional>
#include <set>
#include <string>

#include "mqtt/state/queue/records.h"

namespace skald::queue {

class RecentNumbers {
 public:
  static constexpr std::uint64_t kKeepMs = 10 * 60 * 1000;
  static constexpr std::size_t kMaxKeys = 1'000'000;
  static constexpr std::size_t kMaxBytes = 128 << 20;
  static constexpr std::size_t kMaxRuns = 1024;

  bool has(const std::string& key, std::uint64_t number) const;
  /// Adds `number`, and all numbers below `all_below`.
  void add(const std::string& key, std::uint64_t number, std::uint64_t all_below,
           std::uint64_t now_ms);
  /// Writes changed records, and erases expired keys until there are `writes_max` writes.
  void write(Writes& writes, std::size_t writes_max, std::uint64_t now_ms, std::uint32_t level);
  std::optional<std::uint64_t> next_due_ms() const;

  bool load(const range::Record& record);
  void boundary_changed(const range::Boundary& boundary);
  std::size_t size() const { return keys_.size(); }
  /// The number of entries that were evicted before they expired, since startup.
  std::uint64_t forgotten() const { return forgotten_; }

 private:
  using Keys = std::map<std::string, Recent, std::less<>>;

  Keys::iterator forget(Keys::iterator at);

  Keys keys_;
  // The string_views point into keys_.
  absl::btree_set<std::pair<std::uint64_t, std::string_view>> by_time_;
  std::set<std::string_view> changed_;
  std::size_t bytes_ = 0;
  std::uint64_t forgotten_ = 0;
};

}  // namespace skald::queue
