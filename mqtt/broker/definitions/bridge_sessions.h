// Gives each bridge of the cluster its session and its routes (docs/internals/set-up.md).
//
// A part of the first loop's broker. Every core node does this, and no step disturbs a connection
// that has the session. So it does not matter where a bridge runs, or whether it does.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>
#include <vector>

#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/connectors/bridge/routes.h"
#include "mqtt/setup/stored.h"

namespace skald::broker {

class BridgeSessions {
 public:
  BridgeSessions(LoopState& loop, InboxCalls& inbox, QueueCalls& calls, const TenantLimits& limits)
      : loop_(loop), inbox_(inbox), calls_(calls), limits_(limits) {}

  /// Begins the next step, and calls `done` after it. Returns true while routes are to be awaited.
  /// Requires: the node has its serve lease.
  bool follow(const records::Table& table, const QueueCalls::Done& done);
  /// True if the bridges that follow() has last seen have exactly their routes.
  bool are_set() const;

 private:
  /// A change takes two steps, or more if a bridge connects meanwhile. After this many, a limit is
  /// in the way, and the further ones are neither awaited nor taken at once.
  static constexpr unsigned kAwaitedSteps = 8;
  static constexpr mqtt::TimeMs kRetryMs = 1000;

  dist::RouteSnapshot routes() const;
  void open_session(const bridge::Routes& wanted, const QueueCalls::Done& done);
  void set_routes(const bridge::Routes& wanted, inbox::Incarnation incarnation, bool is_new,
                  const QueueCalls::Done& done);
  void subscribe(const inbox::Subscribe& subscription, const QueueCalls::Done& done);

  LoopState& loop_;
  InboxCalls& inbox_;
  QueueCalls& calls_;
  const TenantLimits& limits_;
  std::pair<setup::Definitions, std::uint32_t> read_;  // the definitions and level of `wanted_`
  std::vector<bridge::Routes> wanted_;
  std::size_t open_ = 0;  // bridges whose step is under way
  unsigned steps_ = 0;    // since all routes were last set
  mqtt::TimeMs retry_ms_ = 0;
};

}  // namespace skald::broker
