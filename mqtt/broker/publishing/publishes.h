// Hands a publication to the receivers that answer asynchronously (receiver_kind.h). A publish of
// QoS 1 or 2 is acknowledged once each of them has taken it, or has dropped and counted it.
//
// A part of the loop's broker.
#pragma once

#include <vector>

#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"

namespace skald::broker {

class Publishes {
 public:
  /// All arguments must outlive this object.
  Publishes(LoopState& loop, OpenPublishes& open, std::vector<ReceiverKind*> kinds)
      : loop_(loop), open_(open), kinds_(std::move(kinds)) {}

  /// Sends the publish that was just received to other nodes, inboxes and queues. `result` comes
  /// from Dispatch::publish().
  void send(session::Session& from, const dispatch::PublishResult& result);
  /// Dispatches a publication whose delivery was postponed. `publisher` is null for wills and
  /// presence messages, and if the session is gone.
  void hand_out(mqtt::PublicationView& publication, session::Session* publisher,
                const Publish& publish);
  /// Dispatches a resent QoS 2 publish again. It was accepted on an earlier connection, but may not
  /// have reached all receivers.
  void hand_out_again(session::Session& from);
  /// Call this after the packets of one socket read.
  void burst_done() { joinable_ = 0; }
  /// Makes each kind of receiver send the messages that it has batched.
  void send_rest() {
    for (ReceiverKind* kind : kinds_) kind->send_rest();
  }

 private:
  void send(Outgoing outgoing, const dispatch::PublishResult& result);

  LoopState& loop_;
  OpenPublishes& open_;
  const std::vector<ReceiverKind*> kinds_;
  // The id of the previous publish, if the next one may be merged into it (OpenPublishes::join());
  // otherwise 0. Publishes to inboxes or queues are never merged, because each may be refused
  // separately.
  std::uint64_t joinable_ = 0;
};

}  // namespace skald::broker
