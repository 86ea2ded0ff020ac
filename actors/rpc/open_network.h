// Creates the Network to other nodes from the `[cluster]` settings, without exposing its RPC
// implementation.
#pragma once

#include <openssl/ssl.h>

#include <caf/actor_system.hpp>
#include <memory>

#include "actors/process/clock.h"
#include "actors/process/shared_counters.h"
#include "actors/state/network.h"
#include "config/base/result.h"
#include "config/options.h"

namespace skald::actors {

/// Starts listening and dialling the seeds. Fails if the port is taken. `tls` may be null. `clock`
/// and `counters` must outlive the network, which may set `clock` to the time of nodes that already
/// serve. Destroying the network says goodbye to all nodes, which takes a second at most.
Result<std::unique_ptr<Network>> open_network(caf::actor_system& system,
                                              const config::Options& options, NodeId node,
                                              Clock& clock, SharedCounters& counters,
                                              std::shared_ptr<SSL_CTX> tls);

}  // namespace skald::actors
