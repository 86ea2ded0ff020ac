// Runs workers with failing handlers on a declared queue, and delayed messages, while nodes crash,
// freeze and are cut off.
//
// It checks that each job is done unless it is a bad one, that exactly the bad ones become dead
// letters, that retries pause, and that each delayed QoS 2 message comes once and not early.
#pragma once

#include <cstdint>

#include "tests/sim/engine/outcome.h"

namespace skald::sim {

struct WorkersOptions {
  std::uint64_t seed = 0;
  std::uint32_t nodes = 1;
  Reduction less;
};

Outcome run_workers(const WorkersOptions& options, bool loud);

}  // namespace skald::sim
