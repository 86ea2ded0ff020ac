// The facts that a store (store.h) reads from its node while it works: clocks, network and disk.
//
// The code that runs the store implements this interface. It only provides information; the store's
// side effects all go through its Ready.
#pragma once

#include <cstdint>
#include <vector>

#include "config/base/ids.h"
#include "config/base/link_state.h"
#include "kv/host/disk_health.h"
#include "kv/host/disk_room.h"
#include "kv/range/descriptor.h"

namespace skald::host {

class Environment {
 public:
  /// A monotonic clock that keeps running while the process is paused.
  virtual std::uint64_t now_us() const = 0;
  /// Node time, counted from the Unix epoch. It may be anything until has_time().
  virtual std::uint64_t wall_us() const = 0;
  /// False until node time is settled (mqtt/node/start_clock.h); the store stamps nothing so long.
  virtual bool has_time() const = 0;
  /// The time since the node last answered; ~0 if it is unreachable. Called only in a cluster.
  virtual std::uint64_t silent_us(NodeId node) const = 0;
  /// Called only in a cluster.
  virtual LinkState link(NodeId /*node*/) const { return {}; }
  /// True while all nodes answer and there is no traffic on the bulk connections. Called only in a
  /// cluster.
  virtual bool network_is_idle() const = 0;
  virtual DiskRoom disk_room() const = 0;
  virtual DiskHealth disk_health() const = 0;
  /// DiskHealth::is_apart(). A store asks for each frame, so a shell should answer without a lock.
  virtual bool is_apart() const { return disk_health().is_apart(); }
  /// The initial ranges for a store with an empty disk. If there are none, the store waits for
  /// replicas from other nodes.
  virtual std::vector<range::Descriptor> first_ranges() = 0;

 protected:
  ~Environment() = default;
};

}  // namespace skald::host
