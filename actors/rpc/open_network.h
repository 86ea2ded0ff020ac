// The network of `[cluster]`, for users that need nothing of its inside.
#pragma once

#include <openssl/ssl.h>

#include <caf/actor_system.hpp>
#include <memory>

#include "actors/clock.h"
#include "actors/rpc/network.h"
#include "actors/shared_counters.h"
#include "config/base/result.h"
#include "config/options.h"

namespace skald::actors {

/// Listens, and begins to call the seeds. Fails when the port is taken. `tls`: null for none.
/// `clock` and `counters` outlive it; the clock takes over the time of
/// nodes that serve. Its end says goodbye to all nodes; that takes a second at most.
Result<std::unique_ptr<Network>> open_network(caf::actor_system& system,
                                              const config::Options& options, NodeId node,
                                              Clock& clock, SharedCounters& counters,
                                              std::shared_ptr<SSL_CTX> tls);

}  // namespace skald::actors
