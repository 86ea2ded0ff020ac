// Loads a custom balancer from a shared library (balancers/skald_balancer.h).
//
// Each call of the library runs on its own thread, so that the library cannot block the control
// loop. The loop waits briefly for the answer; a late answer is used in the next balancer run. A
// library that fails, throws, hangs or gives an invalid answer is switched off with a log line, and
// the node keeps running.
#pragma once

#include <string>

#include "balancers/balancer.h"
#include "config/base/result.h"

namespace skald::actors {

/// The timeout of a library call, counted in balancer runs (about one per second). It is not
/// measured by the clock, because a pause of the whole process would then look like a hung library.
inline constexpr unsigned kBalancerTimeoutRounds = 10;

/// Loads the library at `path` as a balancer for the store `kind` ("dist", "inbox" or "retain"). An
/// Error says why the library cannot be used.
Result<balancers::Balancer> open_balancer(const std::string& path, const std::string& kind);

}  // namespace skald::actors
