// The Cluster core's interface to its environment, and its output (see cluster.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "balancers/range_bootstrap.h"
#include "balancers/view.h"
#include "config/base/link_state.h"
#include "config/base/notice.h"
#include "config/base/store_kind.h"
#include "config/problems/symptoms.h"
#include "gossip/gossip.h"
#include "gossip/node_time.h"
#include "kv/host/disk_health.h"
#include "kv/host/disk_room.h"
#include "kv/landscape/node_status.h"

namespace skald::cluster {

using landscape::Introduction;
using landscape::KnownNode;

/// The operators' settings (controls.h), by name.
using Settings = std::map<std::string, std::string>;

inline constexpr const char* kPermitSetting = "rebuild";  ///< see rebuilds.h

/// Gives Cluster access to the clocks, the state of the network and the operators' settings. The
/// cluster actor and the simulator implement it.
class Environment {
 public:
  virtual std::uint64_t now_us() const = 0;   ///< monotonic
  virtual std::uint64_t wall_us() const = 0;  ///< node time
  virtual gossip::TimeReading time() const { return {}; }
  /// The time since a connected node last answered.
  virtual std::uint64_t silent_us(NodeId node) const = 0;
  virtual LinkState link(NodeId /*node*/) const { return {}; }
  /// True if a connected node is reached only by way of a third one.
  virtual bool is_relayed(NodeId /*node*/) const { return false; }
  /// The number of MQTT connections to this node.
  virtual std::uint64_t clients() const { return 0; }
  /// The reason that another node last gave for refusing our connection. Empty if no node has
  /// refused us, or if one has accepted us since.
  virtual std::string refusal() const = 0;
  /// The latest gossip::Verdict::clones since the last call; empty if there was none.
  virtual std::string take_clones() const { return {}; }
  /// True if the wall clock precedes this node's certificate.
  virtual bool is_early() const { return false; }
  /// True since a gossip::Verdict::must_end.
  virtual bool has_met_original() const { return false; }
  /// True if dialling this endpoint has reached this node itself.
  virtual bool is_own(const std::string& /*endpoint*/) const { return false; }
  /// True if a peer has refused this node because an operator has removed this node.
  virtual bool is_refused_as_removed() const = 0;
  /// The settings in this node's copy of the dist range.
  virtual Settings settings() const { return {}; }
  /// True if this node's replica of the dist range holds a lease, which guarantees that settings()
  /// includes every acknowledged change.
  virtual bool are_settings_current() const { return true; }
  /// The highest data format version (level) of any range that this node's stores know.
  virtual std::uint32_t level() const = 0;
  virtual host::DiskHealth disk_health() const { return {}; }
  virtual host::DiskRoom disk_room() const { return {}; }
  /// The duration so far of the log's present write.
  virtual std::uint64_t writing_us() const { return 0; }
  /// An id that no node has ever had.
  virtual NodeId new_node_id() const { return {}; }

 protected:
  ~Environment() = default;
};

/// The voter counts of a range that this node leads, for metrics.
struct RangeVoters {
  const char* store = "";
  RangeId range;
  std::size_t voters = 0;
  std::size_t alive = 0;  ///< live voters
  std::size_t wanted = 0;
};

/// A range's size, load and planned change of voters, for operators.
struct RangeState {
  landscape::Weight weight{};
  std::vector<NodeId> incoming{};  ///< about to become voters
  std::vector<NodeId> outgoing{};
  std::uint64_t compared = 0;  ///< the replicas whose digests the last scrub has compared
  bool differs = false;
};

/// Changes for the node's Lifecycle and its data directory. An absent field has not changed.
struct Changes {
  std::optional<std::vector<KnownNode>> members;  ///< the other nodes, to be stored
  std::optional<std::vector<KnownNode>> removed;  ///< the removed nodes, to be stored
  std::optional<landscape::NodeStatus> status;

  bool empty() const { return !members && !removed && !status; }
};

/// The core's output. The shell carries it out in field order.
struct Ready {
  gossip::Steering steering;  ///< for gossip::NodeTime::steer()
  /// To be sent at once, for Clocks::hear() of those nodes.
  std::vector<std::pair<NodeId, std::string>> clock_frames;
  std::vector<Notice> notices;
  std::optional<std::string> waits_for;  ///< tells operators why the node is not ready yet

  std::optional<Introduction> introduction;  ///< to be sent to all connected nodes
  bool is_urgent = false;                    ///< send the introduction at once, without batching
  std::vector<gossip::Outgoing> gossip;
  std::vector<KnownNode> gone;  ///< removed nodes that the network must forget
  std::vector<NodeId> lapsed;   ///< dead edge nodes, likewise; but these may come back
  /// Settings to commit, on condition that none of them exists. Repeated until they do.
  Settings first_settings;
  /// The setting kPermitSetting is to change from the first value to the second. Repeated likewise.
  std::optional<std::pair<std::string, std::string>> permit;
  std::optional<host::ScrubOrder> scrub;  ///< for DiskHealth::ask()
  /// For node::State::with_bad_disk(). It must not pass the main thread, which may wait for the
  /// disk.
  std::optional<bool> sheds_clients;

  /// The input of RangeBootstrap, whose plan goes to Cluster::decide().
  std::optional<balancers::BootstrapView> bootstrap;
  /// Changed landscapes for the stores of this node.
  std::vector<std::pair<StoreKind, std::shared_ptr<const landscape::Landscape>>> landscapes;
  /// One view per kind of store. The shell passes it to the enabled balancers (Controls::is_on).
  std::vector<std::pair<StoreKind, std::shared_ptr<const balancers::View>>> views;
  std::optional<std::vector<RangeVoters>> voters;
  /// The number of further node failures that all ranges can survive (Cluster::margin()). Set
  /// together with `voters`, and on every tick while this node is stopping.
  std::optional<std::int64_t> margin;
  std::optional<std::vector<problem::Symptom>> symptoms;  ///< all present ones, once a second

  /// True if other nodes' gossip entries, or the set of reachable nodes, may have changed.
  bool registry_changed = false;
  Changes news;
};

}  // namespace skald::cluster
