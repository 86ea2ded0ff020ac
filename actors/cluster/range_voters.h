// How many voters the ranges have that this node leads, for metrics.
#pragma once

#include <cstddef>

#include "config/base/ids.h"

namespace skald::actors {

struct RangeVoters {
  const char* store = "";
  RangeId range;
  std::size_t voters = 0;
  std::size_t alive = 0;  ///< of the voters
  std::size_t wanted = 0;
};

}  // namespace skald::actors
