// The parts of operators' answers that are about the process: its actors, sockets, threads and log
// (admin::Host::part_of_process()).
//
// Runs on the control loop. A call works for a few milliseconds at most.
#pragma once

#include <cstdint>
#include <map>

#include "actors/state/node_state.h"
#include "mqtt/operations/admin/operations/debugging.h"
#include "mqtt/operations/admin/operations/erasure.h"
#include "mqtt/operations/admin/operations/maintenance.h"

namespace skald::actors {

class ProcessParts {
 public:
  explicit ProcessParts(NodeState& node) : node_(node) {}

  admin::Answer query(const admin::Question& question);
  /// Detects stuck actors. Call it once a second.
  void tick(std::uint64_t now_us);

 private:
  struct Progress {
    std::uint64_t handled = 0;
    // When `handled` was first seen at this value with messages waiting.
    std::uint64_t since_us = 0;
  };

  admin::Answer part(const admin::ListActors&);
  admin::Answer part(const admin::ListBalancers&);
  admin::Answer part(const admin::ListWaits&);
  admin::Answer part(const admin::ListListeners&);
  admin::Answer part(const admin::ListBridges&);
  admin::Answer part(const admin::SkipBlockingMessage& command);
  admin::Answer part(const admin::ListSinks&) { return admin::Sinks{{}, node_.sinks.all()}; }
  admin::Answer part(const admin::ForgetClients& erasure);
  admin::Answer part(const admin::ListBackups&);
  admin::Answer part(const admin::SetLogLevel& command);
  admin::Answer part(const admin::RestartNode& command);
  admin::Answer part(const admin::SetFailPoints& command);

  NodeState& node_;
  std::map<std::uint64_t, Progress> progress_;  // keyed by the number of the actor's ActorStats
};

}  // namespace skald::actors
