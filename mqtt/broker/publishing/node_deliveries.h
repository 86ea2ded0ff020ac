// Sends publications to the clients of other nodes, and hands publications from other nodes to the
// clients of this loop.
//
// A part of the loop's broker. Dispatch decides which nodes get a publication. The publication then
// travels on this loop's delivery channel to each of those nodes
// (mqtt/broker/wire/delivery_channel.h). A publish of QoS 1 or 2 is acknowledged once all of those
// nodes have passed it to their sessions.
//
// Batches follow the rules of the commit interval (kv/route/commit_interval.h) with a shorter
// period, because a frame costs less than a commit.
//
// A channel is *crowded* when too many of its bytes are unacknowledged. A publisher that adds to it
// then waits until the other node has caught up (burst_done()).
//
// Acks for QoS 0 messages are delayed, because nobody waits for them and each ack wakes two threads
// on both nodes. A delayed ack is sent when a publisher waits for a later one, when many bytes are
// unacknowledged, or on the next tick.
//
// While more than `publisher_credit` bytes from other nodes wait for this node's other loops, no
// acks are sent. That puts back-pressure on the sending nodes.
//
// If a channel has no room, a publish of QoS 1 or 2 is refused. Any other message is dropped and
// counted.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"
#include "mqtt/broker/wire/delivery_channel.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::broker {

class NodeDeliveries final : public ReceiverKind {
 public:
  /// The value of Credit::publisher in batches that carry publications from other nodes.
  static constexpr std::uint64_t kChannels = ~std::uint64_t{0};

  NodeDeliveries(LoopState& loop, OpenPublishes& open);

  void send(const Outgoing& outgoing) override {
    send(outgoing.publisher, outgoing.publish.publication.info.qos, outgoing.id);
  }
  void send(const session::Session* publisher, codec::QoS qos, std::uint64_t id);
  void send_rest() override { put_on_channels(0); }

  void on_batch(const wire::DeliveryBatch& batch);
  void on_ack(const wire::DeliveryAck& ack) {
    sender_.on_ack(ack);
    resume_publishers();
    settle();
  }
  /// Tells OpenPublishes about finished deliveries: the other node has either acked them or stopped
  /// responding.
  void settle();
  void on_credit(const dispatch::Credit& credit);
  void connected(NodeId node) { sender_.connected(node); }
  void tick(std::uint64_t now_us);
  /// Call this after handling the packets of one socket read. Sends full batches at once, so that
  /// the other node can start on them, and pauses the publisher if necessary.
  void burst_done(session::Session& publisher);
  /// See CommitInterval::release(). With `at_once`, the batches leave out of turn.
  std::uint64_t release(std::uint64_t node_us, bool at_once) {
    if (at_once) period_.flush();
    return period_.release(node_us);
  }
  bool holds() const { return period_.holds(); }
  /// Moves the full frames to LoopState::ready for sending, and the others unless they are held.
  void flush();

  std::uint64_t waiting_bytes() const { return sender_.waiting_bytes(); }
  std::uint64_t dropped() const { return dropped_; }

 private:
  /// An ack that may be delayed.
  struct Owed {
    wire::DeliveryAck ack;
    std::size_t bytes = 0;  ///< size of the messages that it acks
  };

  std::uint32_t put_on_channels(std::uint64_t publish);
  bool refuse(std::uint64_t publish, LivenessEpoch to);
  void trace_dropped(std::string_view items);
  void resume_publishers();
  bool hand_out(const wire::DeliveryBatch& batch);
  void answer(const wire::DeliveryBatch& batch, bool is_awaited);
  void pay(const wire::DeliveryAck& ack);
  void pay_owed();
  void send_to_loops();
  bool loops_lag() const { return lent_bytes_ > loop_.node.options.mqtt.publisher_credit; }

  LoopState& loop_;
  OpenPublishes& open_;
  route::CommitInterval period_;
  wire::DeliverySender sender_;
  wire::DeliveryReceiver receiver_;
  std::vector<Owed> owed_;  // delayed acks, at most one for each incoming channel
  /// For each other loop, the bytes sent to it since we last asked it for a confirmation.
  std::vector<std::uint64_t> unasked_bytes_;
  std::uint64_t lent_bytes_ = 0;
  // Publishers paused because a channel has too many unacked bytes, oldest first: for QoS 1 and 2,
  // and for QoS 0. The second kind of pause may not hold, so a set prevents further ones.
  std::deque<std::pair<std::uint64_t, dispatch::PausePtr>> pauses_[2];
  std::set<std::uint64_t> paused_for_qos0_;
  std::uint64_t dropped_ = 0;
};

}  // namespace skald::broker
