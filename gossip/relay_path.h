// The way to a node that this one does not reach itself: by a third node that both reach (design.md
// section 5, delivery channels). So one broken link takes no node out of the cluster.
//
// Pure. One for each other node, driven by the RPC thread. Nobody says whom it reaches: a question
// goes to the node by way of a neighbour, and its answer shows that this way works in both
// directions. A connection that leads nowhere is ended when the node answers by another way; then
// nothing that was sent over it can arrive after newer messages. A link that is only slow would be
// ended again and again; therefore each time within kRelayStableUs waits twice as long.
//
// Users of a connection rely on this: when it loses frames, both ends hear of it. A relay keeps
// that rule. The node in the middle tells the sender when it may have lost frames. Then, and when
// it takes another way, the sender has a *gap*, which it names to the other end with each question.
//
// Bounds: kAskedMax neighbours are tried at a time, and only once a second when none has led there
// for kRelayTiredUs, as when the node is dead.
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
    std::vector<NodeId> probes;  ///< a question is to go by way of each
    /// The connection to the node does not work, though the node does: end it.
    bool is_broken = false;
    /// Tell the node of this gap, by way of via(); 0: there is nothing to tell.
    std::uint64_t gap = 0;
    /// Frames from or to the node may be lost: tell the users, as if a connection were new.
    bool has_lost_frames = false;
  };

  /// Call it about every 100 ms. `silent_us`: how long the node has not answered over its own
  /// connection; none: there is no connection. `neighbours`: other nodes that answer directly.
  Step tick(std::optional<std::uint64_t> silent_us, const std::vector<NodeId>& neighbours,
            std::uint64_t now_us);
  /// The node has answered a question that went by way of `via`.
  void answered(NodeId via, std::uint64_t now_us) { answered_us_[via] = now_us; }
  /// The node has sent data by way of `via`, so it has ended its connection. True: this end must
  /// follow at once, and via() is the way. Otherwise answers would be lost in that connection after
  /// the node has repeated its requests. False: the data is older than a connection that works.
  bool relayed(NodeId via, std::optional<std::uint64_t> silent_us, std::uint64_t now_us);
  /// `via` may have lost frames that this node gave it for the other one.
  void lost_by(NodeId via, std::uint64_t now_us);
  /// The node has named its latest gap (Step::gap).
  void heard_of_gap(std::uint64_t gap);
  /// 0: no way is known. Only for when there is no connection.
  NodeId via() const { return via_; }

 private:
  void choose(std::uint64_t now_us);
  bool take_loss(std::uint64_t now_us);

  std::map<NodeId, std::uint64_t> answered_us_;  // by way; of the last kRelayFreshUs
  NodeId via_;
  std::optional<std::uint64_t> since_us_;  // the node has not answered itself
  std::optional<std::uint64_t> asked_us_;
  std::size_t next_ = 0;  // neighbour to be tried
  std::uint64_t patience_us_ = timing::kRelayBrokenUs;
  std::uint64_t broken_us_ = 0;  // when a connection was last found to be
  std::uint64_t gap_ = 0;        // the latest one of this end, named by its time
  std::uint64_t their_gap_ = 0;
  bool has_lost_frames_ = false;  // and the users have not heard of it
  std::uint64_t repeat_us_ = 0;   // they are not told before
};

}  // namespace skald::gossip
