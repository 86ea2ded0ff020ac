// If we cannot reach a node directly, this finds a relay: a third node that both sides can reach
// (design.md section 5, delivery channels). So a single broken link does not cut a node off from
// the cluster.
//
// A pure core. The RPC thread drives one RelayPath for each other node. It sends a probe to the
// node through a neighbour, and an answer proves that this path works in both directions.
//
// Once a relay works, the silent direct connection is closed after a timeout, so that its old
// frames cannot arrive after newer ones. To avoid closing a merely slow link again and again, that
// timeout doubles with each close. It is reset after kRelayStableUs without a close.
//
// When a direct connection loses frames, both ends find out. Callers rely on this, so a relayed
// path must give the same guarantee. A relay that may have lost frames tells the sender. We call
// such a loss, or a change of relay, a *gap*. With each probe, the sender reports its latest gap to
// the other end.
//
// At most kAskedMax neighbours are probed at a time. After kRelayTiredUs without success, as when
// the node is dead, they are probed only once a second.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "config/base/ids.h"
#include "kv/timing.h"

namespace skald::gossip {

class RelayPath {
 public:
  static constexpr std::size_t kAskedMax = 3;

  struct Step {
    std::vector<NodeId> probes;  ///< send a probe through each of these neighbours
    /// The node is alive but its direct connection is dead: close the connection.
    bool is_broken = false;
    /// The id of the latest possible loss of our frames, or 0 if there is none to report. The
    /// caller sends it to the other node through the relay.
    std::uint64_t gap = 0;
    /// Frames from or to the node may have been lost. Notify the code that uses the connection,
    /// just as after a reconnect.
    bool has_lost_frames = false;
  };

  /// Call it about every 100 ms. `silent_us` is the time since the node last answered directly, or
  /// nullopt without a connection. `neighbours` are the other nodes that answer directly.
  Step tick(std::optional<std::uint64_t> silent_us, const std::vector<NodeId>& neighbours,
            std::uint64_t now_us);
  /// Records that the node has answered a probe sent through `via`.
  void answered(NodeId via, std::uint64_t now_us) { answered_us_[via] = now_us; }
  /// Called when data from the node arrives through the relay `via`, which means that the node has
  /// closed the direct connection. If this returns true, close our end at once and send through
  /// via(), so that our replies are not lost in the dead connection.
  /// Returns false if a direct connection works again, or if a relay is already in use.
  bool relayed(NodeId via, std::optional<std::uint64_t> silent_us, std::uint64_t now_us);
  /// Called when the relay `via` may have lost our frames to the node.
  void lost_by(NodeId via, std::uint64_t now_us);
  /// Called when the other node reports that some of its frames may have been lost (see Step::gap).
  void heard_of_gap(std::uint64_t gap);
  /// The current relay, or 0 if none is known. Use it only while there is no direct connection.
  NodeId via() const { return via_; }

 private:
  void choose(std::uint64_t now_us);
  bool take_loss(std::uint64_t now_us);

  // The time of the last answer through each relay. Entries expire after kRelayFreshUs.
  std::map<NodeId, std::uint64_t> answered_us_;
  NodeId via_;
  std::optional<std::uint64_t> since_us_;  // time at which the node stopped answering directly
  std::optional<std::uint64_t> asked_us_;
  std::size_t next_ = 0;  // index of the next neighbour to probe
  std::uint64_t timeout_us_ = timing::kRelayBrokenUs;
  std::uint64_t broken_us_ = 0;  // last time that a connection was found broken
  std::uint64_t gap_ = 0;        // time of our last possible frame loss; also used as its id
  std::uint64_t their_gap_ = 0;
  bool has_lost_frames_ = false;  // frames were lost, and tick() has yet to report it
  // The earliest time at which tick() may set Step::has_lost_frames again.
  std::uint64_t repeat_us_ = 0;
};

}  // namespace skald::gossip
