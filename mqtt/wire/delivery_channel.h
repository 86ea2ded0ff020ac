// A delivery channel: the publications of one loop for the clients of another node, between two
// liveness epochs.
//
// A channel is one loop of one node to one other node. Its publications are numbered from 1 and
// arrive in order, each once, for as long as both epochs last. The network in between may lose,
// repeat and reorder frames; the sender repeats publications without an acknowledgement, the
// receiver drops those that it has seen.
//
// Two pure cores, both owned by a loop's broker:
//
//   DeliverySender    keeps publications until the other node has handed them to its sessions,
//                     and says whose publishers may be acknowledged.
//   DeliveryReceiver  says which publications of a batch are new.
//
// A publisher waits until the other node has answered, or until nothing at all has come from that
// node for kSilentUs: a stopped node must not hold up everybody's acknowledgements (design.md
// section 5, PUBLISH). Its publications are repeated all the same.
//
// A sender that keeps more than DeliveryChannelOptions::crowded_bytes for one node is crowded: its
// loop reads no further publishes for that node until the node has caught up. So what is on its way
// stays in the fast caches, and waits for milliseconds. A node that takes nothing holds up nobody
// for long.
//
// Bounds: DeliveryChannelOptions::bytes_max for each node. A publication beyond that is refused,
// and its caller counts it.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "kv/timing.h"
#include "mqtt/wire/delivery_item.h"

namespace skald::wire {

/// Publications `first`, `first` + 1, ... of a channel.
struct DeliveryBatch {
  LivenessEpoch from;
  LivenessEpoch to;
  std::uint16_t channel = 0;  ///< the sender's loop
  std::uint64_t first = 1;
  std::uint32_t count = 0;
  /// As next_item() reads them; a part of `held`, or of the frame that the batch was read from.
  std::string_view items;
  std::shared_ptr<const std::string> held{};
};

/// All up to `through` have been handed out. `gap`: the next one is missing, send it again.
struct DeliveryAck {
  LivenessEpoch from;  ///< the channel's sender
  /// The receiver's epoch as it is now: the one that the batch was for may be over.
  LivenessEpoch to;
  std::uint16_t channel = 0;
  std::uint64_t through = 0;
  bool gap = false;
};

/// The publishers of a channel that wait for receivers on one loop of the other node. That loop
/// tells the whole list when it changes and with each tick, so that a lost frame harms nobody.
struct HeldList {
  LivenessEpoch from;  ///< the channel's sender
  LivenessEpoch to;
  std::uint16_t channel = 0;
  std::uint16_t loop = 0;  ///< of the receivers
  std::vector<std::uint64_t> sessions{};
};

/// Everything that loops of two nodes send each other.
using LoopFrame = std::variant<DeliveryBatch, DeliveryAck, HeldList>;

struct DeliveryChannelOptions {
  std::uint64_t bytes_max = 64 << 20;  ///< kept for one node
  std::uint64_t crowded_bytes = 1 << 20;
  std::uint64_t window_bytes = 4 << 20;  ///< sent and not acknowledged
  /// Large enough that a batch costs little beside its publications, and small enough for the
  /// second-level cache of a core.
  std::uint64_t batch_bytes = 64 << 10;
  /// Without an answer; each repetition waits twice as long.
  std::uint64_t repeat_us = timing::kDeliveryRepeatUs;
  std::uint64_t repeat_max_us = timing::kDeliveryRepeatMaxUs;
};

/// How long the other node has certainly been silent. A node that is cut off hears nobody; its
/// publishers must go on waiting, because what they have sent may never leave it. So silence counts
/// only if a majority has answered this node, `majority_us` ago at the latest, when the other one
/// had been silent for kSilentUs already: idle nodes hear each other every 300 ms.
constexpr std::uint64_t certain_silence_us(std::uint64_t silent_us, std::uint64_t majority_us) {
  const bool is_broken = silent_us == ~std::uint64_t{0};  // as when its process has ended
  return is_broken || silent_us >= majority_us + timing::kSilentUs ? silent_us : 0;
}

class DeliverySender {
 public:
  DeliverySender(LivenessEpoch self, std::uint16_t channel,
                 const DeliveryChannelOptions& options = {})
      : self_(self), channel_(channel), options_(options) {}

  /// `items`: as put_item() wrote them, `count` one after the other. `waiter`: the caller's name
  /// for whoever waits; 0: nobody. False: the channel is full, or the epoch has ended; nothing was
  /// taken.
  bool add(LivenessEpoch to, std::string_view items, std::uint32_t count, std::uint64_t waiter);
  /// Whether something was added to a crowded channel since the last call: its publisher is to
  /// wait.
  bool take_crowded() { return std::exchange(added_to_crowded_, false); }
  /// How many bytes may come before a channel is crowded; 0: one is.
  std::uint64_t room() const;
  void on_ack(const DeliveryAck& ack);
  /// A connection to the node stands again: what was under way may be lost.
  void connected(NodeId node);
  /// The epoch has ended, and perhaps others before it: nobody waits for it any more, its
  /// publications go.
  void end(LivenessEpoch epoch);
  /// `silent_us(node)`: how long nothing has come from it; ~0: not connected.
  template <class SilentUs>
  void tick(std::uint64_t now_us, SilentUs silent_us) {
    now_us_ = now_us;
    const bool is_first = !std::exchange(has_ticked_, true);
    for (auto& [node, channel] : channels_) {
      if (is_first) channel.sent_us = channel.moved_us = now_us;
      tick_channel(channel, silent_us(node));
    }
  }

  /// To be sent, in order. What the network refuses is repeated later. `only_full`: a batch that
  /// has room yet stays.
  std::vector<DeliveryBatch> take_batches(bool only_full = false);
  /// Whether take_batches(true) may have something.
  bool has_full_batch() const { return has_full_batch_; }
  /// Waiters whose publication is with its receivers, as far as it can be.
  std::vector<std::uint64_t> take_done() { return std::exchange(done_, {}); }
  bool has_done() const { return !done_.empty(); }

  /// The epochs that the channels lead to, but for ended ones.
  std::vector<LivenessEpoch> epochs() const;
  std::uint64_t waiting_bytes() const { return bytes_; }
  std::uint64_t repeats() const { return repeats_; }

 private:
  /// Publications that are sent together, each time they are.
  struct Frame {
    std::uint64_t first = 1;
    std::uint32_t count = 0;
    bool closed = false;  ///< it was sent: nothing is added
    std::shared_ptr<std::string> items;
    std::vector<std::uint64_t> waiters;

    std::uint64_t last() const { return first + count - 1; }
  };
  struct DeliveryChannel {
    LivenessEpoch to;
    std::uint64_t next = 1;      ///< the number of the next publication
    std::size_t sent = 0;        ///< of `kept`, from its front
    std::uint64_t bytes = 0;     ///< of `kept`
    std::uint64_t window = 0;    ///< bytes of those sent
    std::uint64_t sent_us = 0;   ///< when it last sent or heard something
    std::uint64_t moved_us = 0;  ///< when the node last took something, or nothing waited
    std::uint64_t patience_us = 0;
    std::uint64_t gap_at = 0;  ///< the last gap that was answered by sending again
    bool silent = false;
    bool ended = false;
    std::deque<Frame> kept;
  };

  /// A node that says nothing, or takes nothing, holds up nobody.
  bool holds_up(const DeliveryChannel& channel) const {
    return !channel.silent && !channel.ended && now_us_ < channel.moved_us + timing::kStuckUs;
  }
  Frame& open_frame(DeliveryChannel& channel);
  std::shared_ptr<std::string> fresh_buffer();
  void tick_channel(DeliveryChannel& channel, std::uint64_t silent_us);
  void rewind(DeliveryChannel& channel);
  void take_front(DeliveryChannel& channel);
  void let_go(DeliveryChannel& channel);
  void end(DeliveryChannel& channel);
  void fill(DeliveryChannel& channel, bool only_full, std::vector<DeliveryBatch>& batches);

  const LivenessEpoch self_;
  const std::uint16_t channel_;
  const DeliveryChannelOptions options_;
  std::map<NodeId, DeliveryChannel> channels_;
  std::vector<std::uint64_t> done_;
  std::vector<std::shared_ptr<std::string>> spare_;  ///< buffers of frames that are done with
  bool has_full_batch_ = false;
  bool added_to_crowded_ = false;
  std::uint64_t now_us_ = 0;
  bool has_ticked_ = false;  ///< what was sent before counts as sent at the first tick
  std::uint64_t bytes_ = 0;
  std::uint64_t repeats_ = 0;
};

class DeliveryReceiver {
 public:
  explicit DeliveryReceiver(LivenessEpoch self) : self_(self) {}

  /// How many items at the front of the batch are to be left out: they were handed out before, or
  /// cannot be yet because one before them is missing.
  std::size_t accept(const DeliveryBatch& batch);
  /// After the batch has been handed out. False: there is no answer.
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
