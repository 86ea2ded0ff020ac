// Publications for the clients of other nodes, and those of other nodes for the clients of this
// loop.
//
// A part of the loop's broker. The dispatch core says which nodes get a publication; it travels on
// this loop's delivery channel to each of them (mqtt/wire/delivery_channel.h). A publish of QoS 1
// or 2 is acknowledged when every one of them has handed it to its sessions; what it waits for in
// inboxes besides is joined here (park).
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
// Messages that a full channel refuses are dropped and counted; those for a member of a shared
// group go to another one. So do those whose node has gone or says nothing: see take_orphans().
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/sessions/inbox_calls.h"
#include "mqtt/codec/types.h"
#include "mqtt/wire/delivery_channel.h"

namespace skald::broker {

class Connection;

class NodeDeliveries {
 public:
  struct Settled {
    InsertWait wait;
    codec::ReasonCode reason = codec::ReasonCode::success;
  };

  /// Credit::publisher of batches with publications of other nodes.
  static constexpr std::uint64_t kChannels = ~std::uint64_t{0};

  explicit NodeDeliveries(LoopState& loop);

  /// Puts what the dispatch core has for other nodes on its channels. The name of the wait for
  /// them, or 0: nobody waits, or nothing went. If the wait `open` still is, that one goes on until
  /// these nodes have answered, too.
  std::uint64_t send(bool awaited, std::uint64_t open = 0);
  /// A publish like the last one that was parked: of the same read burst, for transient subscribers
  /// only. If it waits for nothing but other nodes, both become one wait, so that a publisher that
  /// sends many costs little more than one that sends few.
  bool join(const InsertWait& wait, std::size_t lent);
  /// The parked publish may be joined, until the end of its burst.
  void may_be_joined(std::uint64_t name) { joinable_ = name; }
  /// All but other nodes is done. False: they are, too, and the caller goes on at once.
  bool park(const InsertWait& wait, codec::ReasonCode reason);
  /// Parked publishes that other nodes have answered for since the last call.
  std::vector<Settled> take_settled();

  /// Publications that other members of their groups must get. A waiter of one is the name of a
  /// wait, which goes on until placed().
  std::vector<wire::Orphan> take_orphans() { return sender_.take_orphans(); }
  /// Another member has it, or, with an error, nobody.
  void placed(std::uint64_t name, codec::ReasonCode reason);

  void on_batch(const wire::DeliveryBatch& batch);
  void on_ack(const wire::DeliveryAck& ack) {
    sender_.on_ack(ack);
    release();
  }
  void on_credit(const dispatch::Credit& credit);
  void on_open(const wire::OpenList& list) { sender_.on_open(list); }
  void connected(NodeId node) {
    sender_.connected(node);
    open_.connected(node);
  }
  void tick(std::uint64_t now_us);
  /// After the read burst of a publisher: full batches leave at once, so that the other node can
  /// begin, and the publisher may have to wait.
  void burst_done(Connection& publisher);
  /// At the end of a round: what is to be sent goes into the Ready.
  void flush(bool only_full = false);

  std::size_t size() const { return open_waits_; }
  std::uint64_t waiting_bytes() const { return sender_.waiting_bytes(); }
  std::uint64_t dropped() const { return dropped_; }

 private:
  struct Wait {
    std::uint32_t nodes = 0;  ///< that have not answered; 0: it is over
    std::optional<Settled> parked;
    codec::ReasonCode reason = codec::ReasonCode::success;
  };

  /// An answer that may wait.
  struct Owed {
    wire::DeliveryAck ack;
    std::size_t bytes = 0;  ///< of the messages that it is for
  };

  Wait* find(std::uint64_t name);
  std::uint32_t put_on_channels(std::uint64_t name);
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
  wire::DeliverySender sender_;
  wire::DeliveryReceiver receiver_;
  wire::OpenItems open_;
  std::vector<Owed> owed_;  // one a channel
  /// Bytes for each other loop since a batch has last asked for its credit back.
  std::vector<std::uint64_t> unasked_bytes_;
  std::uint64_t lent_bytes_ = 0;
  dispatch::ToNodes to_send_;
  std::deque<Wait> waits_;  // by name, which rises; those that are over go from the front
  std::uint64_t first_wait_ = 1;
  std::size_t open_waits_ = 0;
  std::uint64_t joinable_ = 0;
  std::vector<std::uint64_t> placed_;  // names, since the last take_settled()
  std::deque<std::uint64_t> held_;     // sessions that wait for a crowded channel
  std::uint64_t dropped_ = 0;
};

}  // namespace skald::broker
