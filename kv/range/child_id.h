// The id of the range that a split creates. Pure.
#pragma once

#include <cstdint>

#include "config/base/ids.h"
#include "config/base/random.h"

namespace skald::range {

/// Every split raises `boundary_ver`, so successive splits get different ids. A retried command
/// gets the same id, so it cannot create a second range.
inline RangeId child_of(RangeId range, std::uint64_t boundary_ver) {
  return RangeId{Random(Random(range.value).next() ^ boundary_ver).next()};
}

}  // namespace skald::range
