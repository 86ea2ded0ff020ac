// Publications for the clients of other nodes, and those of other nodes for the clients of this
// loop.
//
// A part of the loop's broker. The dispatch core says which nodes get a publication; it travels on
// this loop's delivery channel to each of them (mqtt/wire/delivery_channel.h). A publish of QoS 1
// or 2 is acknowledged when every one of them has handed it to its sessions.
//
// A publisher that adds to a crowded channel waits until the other node has caught up:
// burst_done().
//
// Nobody waits for the answer to messages of QoS 0. It leaves with the next one that somebody waits
// for, when much has come, or with the next tick: each answer wakes two threads of both nodes.
//
// While other loops of this node lag by more than `publisher_credit` with what came from other
// nodes, no answers leave: the channels become crowded.
//
// Messages that a full channel refuses are dropped and counted.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"
#include "mqtt/codec/types.h"
#include "mqtt/wire/delivery_channel.h"

namespace skald::broker {

class Connection;

class NodeDeliveries final : public ReceiverKind {
 public:
  /// Credit::publisher of batches with publications of other nodes.
  static constexpr std::uint64_t kChannels = ~std::uint64_t{0};

  NodeDeliveries(LoopState& loop, OpenPublishes& open);

  void send(const Outgoing& outgoing) override;
  void send_rest() override { put_on_channels(0); }

  void on_batch(const wire::DeliveryBatch& batch);
  void on_ack(const wire::DeliveryAck& ack) {
    sender_.on_ack(ack);
    release();
    settle();
  }
  /// Tells the publishes that other nodes have answered, or that wait for a silent one.
  void settle();
  void on_credit(const dispatch::Credit& credit);
  void connected(NodeId node) { sender_.connected(node); }
  void tick(std::uint64_t now_us);
  /// After the read burst of a publisher: full batches leave at once, so that the other node can
  /// begin, and the publisher may have to wait.
  void burst_done(Connection& publisher);
  /// At the end of a round: what is to be sent goes into the Ready.
  void flush(bool only_full = false);

  std::uint64_t waiting_bytes() const { return sender_.waiting_bytes(); }
  std::uint64_t dropped() const { return dropped_; }

 private:
  /// An answer that may wait.
  struct Owed {
    wire::DeliveryAck ack;
    std::size_t bytes = 0;  ///< of the messages that it is for
  };

  std::uint32_t put_on_channels(std::uint64_t publish);
  void trace_dropped(std::string_view items);
  std::uint32_t run_from(std::size_t first) const;
  void release();
  bool hand_out(const wire::DeliveryBatch& batch);
  void answer(const wire::DeliveryBatch& batch, bool is_awaited);
  void pay(const wire::DeliveryAck& ack);
  void pay_owed();
  void send_to_loops();
  bool loops_lag() const { return lent_bytes_ > loop_.node.options.mqtt.publisher_credit; }

  LoopState& loop_;
  OpenPublishes& open_;
  wire::DeliverySender sender_;
  wire::DeliveryReceiver receiver_;
  std::vector<Owed> owed_;  // one a channel
  /// Bytes for each other loop since a batch has last asked for its credit back.
  std::vector<std::uint64_t> unasked_bytes_;
  std::uint64_t lent_bytes_ = 0;
  dispatch::ToNodes to_send_;
  std::deque<std::uint64_t> held_;  // sessions that wait for a crowded channel
  std::uint64_t dropped_ = 0;
};

}  // namespace skald::broker
