// Random numbers from the system, for ids and seeds. All other code uses a seeded Random.
#pragma once

#include <sys/random.h>

#include <cstdint>

#include "config/base/assert.h"

namespace skald::actors {

inline std::uint64_t random_u64() {
  std::uint64_t number = 0;
  SKALD_ASSERT(getrandom(&number, sizeof number, 0) == sizeof number);
  return number;
}

}  // namespace skald::actors
