// Extents describe where a replica's keys are stored. An extent is an interval of keys, plus the
// *space* (a numeric key prefix) under which the store keeps them.
//
// A physical key is `space` + logical key. Spaces are local to a store, never replicated, never
// reused. A split divides the extents of the parent, so no data moves. A snapshot is installed into
// a fresh space, and one batch switches the extents (design.md section 6).
//
// Invariant: the extents in a list are sorted, disjoint and not empty. They may be in different
// spaces.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skald::store {

/// A numeric key prefix in the database. Space 0 holds the store's metadata; replicas get spaces
/// from kFirstSpace up.
using Space = std::uint32_t;
constexpr Space kFirstSpace = 16;

/// The keys with begin <= key < end. If `end` is absent, there is no upper bound.
struct Interval {
  std::string begin;
  std::optional<std::string> end;

  bool contains(std::string_view key) const {
    return key >= begin && (!end.has_value() || key < *end);
  }
  bool empty() const { return end.has_value() && *end <= begin; }
  bool operator==(const Interval&) const = default;
  void fields(auto& f) { f(begin, end); }
};

Interval intersection(const Interval& a, const Interval& b);

struct Extent {
  Interval interval;
  Space space = 0;

  bool operator==(const Extent&) const = default;
  void fields(auto& f) { f(interval, space); }
};

using Extents = std::vector<Extent>;

/// The space that holds `key`, if the extents cover it.
std::optional<Space> find_space(const Extents& extents, std::string_view key);

/// Divides the extents at `key`. Returns the part below `key`, and the part from `key` on.
std::pair<Extents, Extents> split_extents(const Extents& extents, std::string_view key);

/// The part of the extents inside `interval`.
Extents clip_extents(const Extents& extents, const Interval& interval);

/// Asserts that the extents are sorted, disjoint and not empty.
void check_extents(const Extents& extents);

}  // namespace skald::store
