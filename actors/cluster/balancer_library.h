// A user's own balancer, from a shared library (balancers/skald_balancer.h).
//
// Each call of the library gets a thread of its own, because the control loop must go on whatever
// the library does. The loop waits a moment for the answer; a later one counts at the next look.
// A library that fails, throws, answers nonsense or not at all is switched off, with a line in the
// log; the node goes on.
#pragma once

#include <string>

#include "balancers/balancer.h"
#include "config/base/result.h"

namespace skald::actors {

/// A call may last for so many looks, about a second each. A time would run out while the whole
/// process stands still.
inline constexpr unsigned kBalancerPatienceLooks = 10;

/// `kind`: "dist", "inbox" or "retain". An Error says why the library cannot be used.
Result<balancers::Balancer> open_balancer(const std::string& path, const std::string& kind);

}  // namespace skald::actors
