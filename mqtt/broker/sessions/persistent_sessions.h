// The exchange between the connected persistent sessions of this loop and their inboxes: messages
// of the queues, and acknowledgements of the clients.
//
// A part of the loop's broker. Some of what a client does its inbox must know before we answer;
// nobody waits for the rest, which goes along when there is enough of it, or on a tick. In what
// order messages are sent, and when a session reads its queue, the session core decides
// (mqtt/session/stored.h).
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/publishing/publish.h"
#include "mqtt/broker/sessions/inbox_calls.h"
#include "mqtt/broker/subscriptions/retained_feeds.h"
#include "mqtt/session/session.h"

namespace skald::broker {

class Connection;

class PersistentSessions {
 public:
  PersistentSessions(LoopState& loop, InboxCalls& inbox, RetainedFeeds& feeds)
      : loop_(loop), inbox_(inbox), feeds_(feeds) {}

  void deliver(const inbox::Deliver& delivery);
  void heard_of(const inbox::Waiting& waiting);
  void on_fetched(Connection& connection, const MessagesFetched& fetched);

  /// Tells the inbox of messages that the client has acknowledged, and reads on in the queue when
  /// the session has room.
  void collect(Connection& connection);
  /// A QoS 2 publish of the client is with all its receivers.
  void handed_out(Connection& connection, const ClientPublish& publish);
  /// One was refused after it was accepted: the inbox forgets it before `ticket` is answered, or
  /// the next message with this id would be taken for it.
  void forget(const session::Session& session, std::uint16_t packet_id,
              std::optional<std::uint32_t> ticket, codec::ReasonCode reason);
  /// The connection is over: all that is to be told leaves now.
  void leave(Connection& connection);
  /// Nothing here points to the connection any more.
  void drop(Connection& connection);
  void tick();

  void completed(const ReceivedWait& wait, const inbox::Completion& completion);
  void completed(const ReleaseWait& wait, const inbox::Completion& completion);

 private:
  void deliver_unlogged(session::Session& session, const inbox::Deliver& delivery);
  void try_later(Connection& connection);
  bool set_aside(Connection& connection, const inbox::Message& message);
  void tell_sometime(Connection& connection);
  void tell(Connection& connection);

  LoopState& loop_;
  InboxCalls& inbox_;
  RetainedFeeds& feeds_;
  std::vector<Connection*> lazy_;    // with something to tell their inbox that nobody waits for
  std::vector<Connection*> behind_;  // with a queue to read when they have room
  session::WireForms forms_;
};

}  // namespace skald::broker
