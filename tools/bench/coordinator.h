// Drives a benchmark run through its phases: connect, warm up, measure, drain, and check the
// results.
#pragma once

#include "config/base/result.h"
#include "tools/bench/options.h"
#include "tools/bench/outcome.h"

namespace skald::bench {

/// Blocks until the run is over. An error means that the run could not take place (no such host, no
/// such broker process). Failures during the run are reported in the outcome.
Result<Outcome> run(const Options& options);

}  // namespace skald::bench
