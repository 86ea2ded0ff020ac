// Adds up the workers' counters, and reports the delivery guarantees that the broker has violated.
#pragma once

#include <memory>
#include <vector>

#include "tools/bench/outcome.h"
#include "tools/bench/worker.h"

namespace skald::bench {

/// Adds the workers' results to `outcome`, and lists the checks that failed. Requires: the workers
/// have returned.
///
/// Fails on: loss at QoS 1 and 2, duplicates at QoS 0 and 2, reordering (except in a shared group),
/// corruption, foreign messages, a wrong QoS, unacknowledged or refused messages, unexpected acks,
/// protocol errors, lost or refused connections. MQTT allows loss at QoS 0 and duplicates at QoS 1,
/// so these are only reported.
void judge(const Options& options, const Plan& plan,
           const std::vector<std::unique_ptr<Worker>>& workers, const Control& control,
           Outcome& outcome);

}  // namespace skald::bench
