// Maps keys to ranges. It learns the ranges from store announcements and from replies.
//
// Descriptors may be learned repeatedly and in any order. For each range, the table keeps the one
// with the newest epoch. Two ranges overlap only if one descriptor predates a split, so the higher
// boundary_ver wins. A key may temporarily belong to no known range.
//
// Bound: kRangesMax descriptors; more are refused.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kv/range/descriptor.h"

namespace skald::route {

inline constexpr std::size_t kRangesMax = 100'000;

class RouteTable {
 public:
  /// Stores the descriptor if its range is unknown, or if it is newer than the stored one. Returns
  /// true if it was stored.
  bool learn(const range::Descriptor& descriptor);

  /// Returns the range that contains the key, or null if no known range does.
  const range::Descriptor* find(std::string_view key) const;
  const range::Descriptor* range(RangeId id) const;
  const std::map<RangeId, range::Descriptor>& ranges() const { return ranges_; }
  /// Grows whenever a range is added or a boundary changes.
  std::uint64_t version() const { return version_; }
  /// Returns the key intervals that are not covered by any known range.
  std::vector<range::Boundary> gaps() const;

 private:
  struct Segment {
    std::optional<std::string> end;
    RangeId range;
  };

  void paint();

  std::map<RangeId, range::Descriptor> ranges_;
  std::map<std::string, Segment, std::less<>> segments_;  ///< disjoint segments, by start key
  std::uint64_t version_ = 0;
};

}  // namespace skald::route
