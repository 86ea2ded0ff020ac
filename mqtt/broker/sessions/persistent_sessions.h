// Connects this loop's persistent sessions to their inboxes: delivers queued messages to the
// clients, and reports the clients' acks to the inboxes.
//
// A part of the loop's broker. A client's PUBREC or PUBREL must be recorded in its inbox before we
// answer it. Less urgent reports are sent when a batch is full, or on a tick. session::Session
// decides the order of messages, and when to read the queue (mqtt/broker/session/stored.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "mqtt/broker/direct/direct_messages.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/retained/retained_feeds.h"
#include "mqtt/broker/retained/retained_repeats.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/sessions/leader_changes.h"
#include "mqtt/broker/sessions/read_ahead.h"

namespace skald::broker {

class Connection;
class Consumers;

class PersistentSessions {
 public:
  PersistentSessions(LoopState& loop, InboxCalls& inbox, RetainedFeeds& feeds,
                     RetainedRepeats& repeats, DirectMessages& direct, Consumers& consumers)
      : loop_(loop),
        inbox_(inbox),
        feeds_(feeds),
        repeats_(repeats),
        direct_(direct),
        consumers_(consumers) {}

  void deliver(const inbox::Deliver& delivery);
  void heard_of(const inbox::Waiting& waiting);
  void on_fetched(Connection& connection, const MessagesFetched& fetched);

  /// Reports acknowledged messages to the inbox, and fetches more from the queue if the session has
  /// room.
  void collect(Connection& connection);
  /// Call when a QoS 2 publish of the client has reached all its receivers.
  void handed_out(Connection& connection, std::uint16_t packet_id, std::uint64_t sequence);
  /// Call this to refuse a QoS 2 publish whose packet id the inbox has already recorded. The id is
  /// removed before the refusal is sent. Otherwise the client's next message with this id would
  /// count as a duplicate.
  void forget(const session::Session& session, std::uint16_t packet_id,
              std::optional<std::uint32_t> ticket, codec::ReasonCode reason);
  /// Call when the connection ends. Sends all pending reports to its inbox.
  void leave(Connection& connection);
  /// Removes all pointers to the connection.
  void drop(Connection& connection);
  void drop_read_ahead(const Connection& connection) { ahead_.erase(connection.session_id); }
  void tick();
  const LeaderChanges& leader_changes() const { return leader_changes_; }

  void completed(const ReceivedWait& wait, const inbox::Completion& completion);
  void completed(const ReleaseWait& wait, const inbox::Completion& completion);

 private:
  void deliver_unlogged(session::Session& session, const inbox::Deliver& delivery);
  inbox::Seq send_fetched(Connection& connection, const MessagesFetched& fetched,
                          std::span<const inbox::Message> messages);
  void read_on(Connection& connection);
  void try_later(Connection& connection);
  bool set_aside(Connection& connection, const inbox::Message& message);
  void tell_sometime(Connection& connection);
  void tell(Connection& connection);
  void mark_raised(std::uint64_t session_id, const std::string& answer);

  LoopState& loop_;
  InboxCalls& inbox_;
  RetainedFeeds& feeds_;
  RetainedRepeats& repeats_;
  DirectMessages& direct_;
  Consumers& consumers_;
  std::vector<Connection*> lazy_;  // connections whose reports go to their inboxes on the next tick
  std::vector<Connection*> behind_;  // connections that try to read their queues on the next tick
  session::WireForms forms_;
  LeaderChanges leader_changes_;
  tenant::Pool memory_{loop_.transit_memory};
  std::map<std::uint64_t, ReadAhead> ahead_;  // by session; only in a cluster
};

}  // namespace skald::broker
