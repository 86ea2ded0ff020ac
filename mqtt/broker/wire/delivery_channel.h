// A delivery channel carries publications from one loop to the clients of another node. It lasts
// until the liveness epoch of either node ends.
//
// A channel's publications are numbered from 1 and arrive in order, exactly once, for as long as
// both epochs last. The network may lose, duplicate and reorder frames. The sender resends
// unacknowledged publications, and the receiver drops duplicates.
//
// Each loop's broker owns one object for each direction. Neither does any I/O:
//
// * DeliverySender keeps publications until the other node has handed them to its sessions. It
//   reports which publishers may then be acknowledged.
// * DeliveryReceiver determines which publications of a batch are new.
//
// A publisher's ack waits for the other node's answer. If that node is completely silent for
// kSilentUs, the ack is sent anyway, so that a stopped node cannot block all publishers (design.md
// section 5, PUBLISH). The publications stay buffered, and are resent when the node responds again.
//
// A channel that buffers more than DeliveryChannelOptions::crowded_bytes is *crowded*. The sending
// loop then pauses the publishers that add to it, until the receiving node has caught up. This
// keeps the data in flight small enough for the CPU caches, and the delay within milliseconds. A
// node that makes no progress blocks publishers only for timing::kStuckUs.
//
// Deliveries of QoS 0 must not hold up anybody for long (design.md section 15). They do not count
// for the pauses of others, no ack waits for them while the channel *lags* (timing::kLagUs), and
// they are dropped once it is far behind (sheds_qos0()).
//
// The buffered bytes count for their tenants. add() refuses the publications of a tenant that has
// no room, and the caller counts the refusals.
#pragma once

#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "kv/timing.h"
#include "mqtt/access/tenant/budget.h"
#include "mqtt/broker/wire/delivery_item.h"

namespace skald::wire {

/// A batch of `count` consecutive publications of a channel, starting at number `first`.
struct DeliveryBatch {
  LivenessEpoch from;
  LivenessEpoch to;
  std::uint16_t channel = 0;  ///< the sender's loop
  std::uint64_t first = 1;
  std::uint32_t count = 0;
  /// The encoded publications, to be read with an ItemReader. This points into `held`, or into the
  /// frame that the batch was decoded from.
  std::string_view items;
  std::shared_ptr<const std::string> held{};
};

/// Confirms that all publications up to `through` were dispatched. `gap` means that the next one is
/// missing and must be resent.
struct DeliveryAck {
  LivenessEpoch from;  ///< the channel's sender
  /// The receiver's current epoch, which may be newer than the epoch that the batch was sent to.
  LivenessEpoch to;
  std::uint16_t channel = 0;
  std::uint64_t through = 0;
  bool gap = false;
};

/// Lists the publishers that must pause because their subscribers cannot keep up. Each loop of the
/// receiving node sends its own list. It resends the whole list on every change and every tick, so
/// a lost frame does no harm.
struct HeldList {
  LivenessEpoch from;  ///< the channel's sender
  LivenessEpoch to;
  std::uint16_t channel = 0;
  std::uint16_t loop = 0;  ///< the loop of the receiving node that sends this list
  std::vector<std::uint64_t> sessions{};
  std::vector<std::uint64_t> for_qos0{};  ///< see dispatch::PauseReason::qos0_behind
};

/// Everything that loops of two nodes send each other.
using LoopFrame = std::variant<DeliveryBatch, DeliveryAck, HeldList>;

struct DeliveryChannelOptions {
  /// While a channel makes progress, its publishers wait instead of losing messages. It then takes
  /// this many bytes even without room.
  std::uint64_t passing_bytes = 64 << 20;
  std::uint64_t crowded_bytes = 1 << 20;
  std::uint64_t window_bytes = 4 << 20;  ///< sending pauses at this many unacknowledged bytes
  /// The size at which a batch is full. It is large enough to amortise the overhead of a batch, and
  /// small enough for the L2 cache.
  std::uint64_t batch_bytes = 64 << 10;
  /// Timeout for resending unacknowledged batches; it doubles with each retry.
  std::uint64_t repeat_us = timing::kDeliveryRepeatUs;
  std::uint64_t repeat_max_us = timing::kDeliveryRepeatMaxUs;
  bool waits_for_qos0 = false;  ///< treat those deliveries like all others
};

/// True if further deliveries of QoS 0 are dropped while `bytes` wait for a link, the oldest of
/// them for `age_us`.
constexpr bool sheds_qos0(std::uint64_t bytes, std::uint64_t age_us) {
  return bytes > (age_us >= timing::kShedUs  ? 128U << 10
                  : age_us >= timing::kLagUs ? 4U << 20
                                             : 32U << 20);
}

/// Returns `silent_us` if another node's silence is certainly that node's fault, and 0 otherwise.
/// `silent_us` is how long the node has been silent. A majority last answered this node at most
/// `majority_us` ago.
///
/// This node could itself be the one that is cut off. Its publishers must then keep waiting,
/// because their messages may never get out. So the other node is blamed only if it is not
/// connected at all, or if a majority still answered when it had been silent for kSilentUs. (An
/// idle connection is pinged after timing::kPingControlUs.)
constexpr std::uint64_t certain_silence_us(std::uint64_t silent_us, std::uint64_t majority_us) {
  // ~0 means that the node is not connected, for example because its process has ended.
  const bool is_broken = silent_us == ~std::uint64_t{0};
  return is_broken || silent_us >= majority_us + timing::kSilentUs ? silent_us : 0;
}

class DeliverySender {
 public:
  /// `memory` must outlive this object.
  DeliverySender(LivenessEpoch self, std::uint16_t channel, tenant::Budget& memory,
                 const DeliveryChannelOptions& options = {})
      : self_(self), channel_(channel), options_(options), memory_(memory) {}

  /// Queues `count` consecutive `items`, one sequence of an ItemWriter. take_done() later returns
  /// `waiter`, an id that the caller chooses (0: nobody waits). Returns false and queues nothing if
  /// `tenant` has no room, the epoch has ended, or they are shed. `qos0`: all their receivers there
  /// get QoS 0.
  bool add(LivenessEpoch to, std::string_view tenant, std::string_view items, std::uint32_t count,
           std::uint64_t waiter, bool qos0 = false);
  /// Returns and clears a flag that add() sets when its channel buffers more than `crowded_bytes`.
  /// If it is true, the publisher must pause.
  bool take_crowded(bool qos0 = false) { return std::exchange(added_to_crowded_[qos0], false); }
  /// Returns how many bytes can be added before any channel exceeds `crowded_bytes`; 0 if one
  /// already does. Channels to silent or stuck nodes are ignored (see holds_up()).
  std::uint64_t room(bool qos0 = false) const;
  void on_ack(const DeliveryAck& ack);
  /// Call this after a reconnect to the node, because batches in flight may have been lost.
  void connected(NodeId node);
  /// Call this when another node's `epoch` has ended. Drops the publications queued for that epoch
  /// or an earlier one, and releases their waiters.
  void end(LivenessEpoch epoch);
  /// Extends the timeouts for this node by LinkState::delay_us.
  void set_delay(NodeId node, std::uint64_t delay_us) { channels_.at(node).delay_us = delay_us; }
  /// Releases the publishers that wait for silent nodes, and schedules overdue batches for
  /// resending. `silent_us(node)` must return how long that node has been silent, or ~0 if it is
  /// not connected.
  template <class SilentUs>
  void tick(std::uint64_t now_us, SilentUs silent_us) {
    now_us_ = now_us;
    const bool is_first = !std::exchange(has_ticked_, true);
    for (auto& [node, channel] : channels_) {
      if (is_first) channel.sent_us = channel.moved_us = now_us;
      tick_channel(channel, silent_us(node));
    }
  }

  /// Returns the batches to send, in order. A batch that the network refuses is resent later. With
  /// `only_full`, a batch that still has room is held back.
  std::vector<DeliveryBatch> take_batches(bool only_full = false);
  /// True if take_batches(true) may return a batch.
  bool has_full_batch() const { return has_full_batch_; }
  /// Returns the waiters whose publications were delivered, or whose node is silent or gone.
  std::vector<std::uint64_t> take_done() { return std::exchange(done_, {}); }
  bool has_done() const { return !done_.empty(); }

  /// The target epochs of the channels, except those that have ended.
  std::vector<LivenessEpoch> epochs() const;
  std::uint64_t waiting_bytes() const { return bytes_; }
  std::uint64_t repeats() const { return repeats_; }

 private:
  /// Publications that are always sent and resent together.
  struct Frame {
    std::uint64_t first = 1;
    std::uint32_t count = 0;
    bool closed = false;  ///< already sent, so nothing more may be added
    std::shared_ptr<std::string> items;
    std::optional<std::uint64_t> since_us;  ///< set by the next tick
    std::uint64_t qos0_bytes = 0;
    std::vector<std::uint64_t> waiters[2];                                          ///< by `qos0`
    absl::InlinedVector<std::pair<tenant::Pool::Holder*, std::size_t>, 1> charges;  ///< in bytes

    std::uint64_t last() const { return first + count - 1; }
  };
  struct DeliveryChannel {
    LivenessEpoch to;
    std::uint64_t next = 1;      ///< the number of the next publication
    std::size_t sent = 0;        ///< frames at the front of `kept` that were sent
    std::uint64_t bytes = 0;     ///< total size of `kept`
    std::uint64_t window = 0;    ///< bytes sent and not yet acknowledged
    std::uint64_t sent_us = 0;   ///< time of the last send, or of the last ack that made progress
    std::uint64_t moved_us = 0;  ///< last time the node made progress or the channel was empty
    std::uint64_t timeout_us = 0;
    std::uint64_t delay_us = 0;
    std::uint64_t qos0_bytes = 0;  ///< a part of `bytes`
    std::uint64_t lags_until_us = 0;
    std::uint64_t sheds_until_us = 0;  ///< until then, no publisher is paused for QoS 0
    /// The number of the first missing publication in the last gap that triggered a resend.
    std::uint64_t gap_at = 0;
    bool silent = false;
    bool ended = false;
    std::deque<Frame> kept;
    std::optional<tenant::Pool> memory;  ///< set together with `to`
  };

  /// True if publishers can be made to wait for this channel. They never wait for a node that is
  /// silent or makes no progress.
  bool holds_up(const DeliveryChannel& channel) const {
    return !channel.silent && !channel.ended &&
           now_us_ < channel.moved_us + timing::kStuckUs + channel.delay_us;
  }
  std::uint64_t crowding_bytes(const DeliveryChannel& channel, bool qos0) const;
  std::uint64_t age_us(const DeliveryChannel& channel) const {
    return channel.kept.empty() ? 0 : now_us_ - channel.kept.front().since_us.value_or(now_us_);
  }
  Frame& open_frame(DeliveryChannel& channel);
  std::shared_ptr<std::string> fresh_buffer();
  void tick_channel(DeliveryChannel& channel, std::uint64_t silent_us);
  void rewind(DeliveryChannel& channel);
  void take_front(DeliveryChannel& channel);
  void let_go(DeliveryChannel& channel, bool qos0);
  void end(DeliveryChannel& channel);
  void fill(DeliveryChannel& channel, bool only_full, std::vector<DeliveryBatch>& batches);

  const LivenessEpoch self_;
  const std::uint16_t channel_;
  const DeliveryChannelOptions options_;
  tenant::Budget& memory_;
  std::map<NodeId, DeliveryChannel> channels_;
  std::vector<std::uint64_t> done_;
  std::vector<std::shared_ptr<std::string>> spare_;  ///< buffers of old frames, for reuse
  bool has_full_batch_ = false;
  bool added_to_crowded_[2] = {};  ///< by `qos0`
  std::uint64_t now_us_ = 0;
  bool has_ticked_ = false;  ///< the first tick() initialises the channels' time stamps
  std::uint64_t bytes_ = 0;
  std::uint64_t repeats_ = 0;
};

class DeliveryReceiver {
 public:
  explicit DeliveryReceiver(LivenessEpoch self) : self_(self) {}

  /// Records the batch as received, and returns how many of its first items to skip as duplicates.
  /// All items are to be skipped if the batch follows a gap or belongs to the wrong liveness epoch.
  std::size_t accept(const DeliveryBatch& batch);
  /// Fills `ack`; call it after dispatching the batch. Returns false if no ack is to be sent.
  bool answer(const DeliveryBatch& batch, DeliveryAck& ack) const;

 private:
  struct DeliveryChannel {
    LivenessEpoch from;
    std::uint64_t through = 0;
  };

  const LivenessEpoch self_;
  std::map<std::pair<NodeId, std::uint16_t>, DeliveryChannel> channels_;
};

}  // namespace skald::wire
