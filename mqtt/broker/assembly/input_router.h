// Passes what stores and other nodes send to a loop on to the parts that handle it. Frames and
// wills wait in the LeaseBarrier while the node has no lease.
//
// Owned by the broker. It has no state of its own.
#pragma once

#include "mqtt/broker/assembly/broker_parts.h"

namespace skald::broker {

class InputRouter {
 public:
  explicit InputRouter(BrokerParts& parts) : parts_(parts) {}

  void on_inbox_replies(const Replies& replies);
  void on_inbox_batch(const InboxBatch& inbox_batch);
  void on_fetched(const MessagesFetched& fetched);
  void on_frame(const wire::LoopFrame& frame);
  /// Passes on the frames and wills that need not wait any longer.
  void release_held();
  /// Sends the pending inbox requests, and passes each completed one to the part that made it.
  /// Repeats until no completions are left, because they may lead to new requests.
  void send_requests();

 private:
  void hear(const wire::LoopFrame& frame);

  // These overloads choose the part that handles an inbox's reply, by the type of the request.
  Attachments& requester(const AttachWait&) { return parts_.attachments; }
  Departures& requester(const DetachWait&) { return parts_.departures; }
  Subscriptions& requester(const SubscribeWait&) { return parts_.subscriptions; }
  Subscriptions& requester(const UnsubscribeWait&) { return parts_.subscriptions; }
  HeldPublishes& requester(const AcceptWait&) { return parts_.held; }
  InboxInserts& requester(const InsertWait&) { return parts_.inserts; }
  QueueCalls& requester(const QueueWait&) { return parts_.queues; }
  PersistentSessions& requester(const ReceivedWait&) { return parts_.sessions; }
  PersistentSessions& requester(const ReleaseWait&) { return parts_.sessions; }
  RetainedFeeds& requester(const FeedWait&) { return parts_.feeds; }

  BrokerParts& parts_;
  LoopState& loop_ = parts_.loop;
};

}  // namespace skald::broker
