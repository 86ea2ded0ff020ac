// Hands a publication to the receivers that answer asynchronously (receiver_kind.h). A publish of
// QoS 1 or 2 is acknowledged once each of them has taken it, or has dropped and counted it.
//
// A part of the loop's broker.
#pragma once

#include <vector>

#include "mqtt/broker/publishing/node_deliveries.h"
#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"

namespace skald::broker {

class Publishes {
 public:
  /// All arguments must outlive this object.
  Publishes(LoopState& loop, OpenPublishes& open, NodeDeliveries& nodes,
            std::vector<ReceiverKind*> kinds)
      : loop_(loop), open_(open), nodes_(nodes), kinds_(std::move(kinds)) {}

  /// Dispatches an admitted publish to all its receivers. `publisher` is its session, if that
  /// exists.
  void hand_out(Publish& publish, session::Session* publisher);
  /// Sends a client's publish that needed no room, and that Dispatch::publish() has not finished.
  void send_dispatched(Publish& publish, session::Session& from,
                       const dispatch::PublishResult& result);
  /// The same for one that awaits only other nodes, if it can be acked with the one before.
  bool join(session::Session& from, const mqtt::PublicationView& publication);
  /// Call this after the packets of one socket read.
  void burst_done() { joinable_ = 0; }
  /// Makes each kind of receiver send the messages that it has batched.
  void send_rest() {
    for (ReceiverKind* kind : kinds_) kind->send_rest();
  }

 private:
  std::uint64_t send(Publish& publish, session::Session* publisher,
                     const dispatch::PublishResult& result);

  LoopState& loop_;
  OpenPublishes& open_;
  NodeDeliveries& nodes_;
  const std::vector<ReceiverKind*> kinds_;
  // The id of the previous publish, if the next one may be merged into it (OpenPublishes::join());
  // otherwise 0. Publishes to inboxes or queues are never merged, because each may be refused
  // separately.
  std::uint64_t joinable_ = 0;
};

}  // namespace skald::broker
