// The state that the loop keeps for a connected persistent session.
//
// Owned by the connection, and by the pending changes of its subscriptions, which may outlive the
// connection.
#pragma once

#include <absl/container/btree_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/broker/session/session.h"
#include "mqtt/broker/session/stuck_messages.h"
#include "mqtt/state/inbox/types.h"

namespace skald::broker {

/// Identifies one filter of a SUBSCRIBE or UNSUBSCRIBE. `pending` is the key of the packet's
/// pending ack.
struct AckEntry {
  std::uint64_t pending = 0;
  std::uint32_t entry = 0;
};

/// A change of one subscription that a client has asked for.
struct SubscriptionChange {
  AckEntry ack;
  bool remove = false;
  session::Session::Subscription subscription{};  // unused in a removal
};

struct PersistentSession {
  std::string user;  // the user who owns the session; empty if anonymous
  inbox::Incarnation birth = 0;
  inbox::Incarnation routed_after = 0;  // see inbox::SessionState
  inbox::Deliver::Leader leader;        // the newest inbox leader that has sent QoS 0
  std::uint64_t retain_number = 0;      // the highest that this connection has been sent
  session::Stuck stuck;                 // the message on which earlier connections got stuck
  bool was_cut_off = false;             // when this connection began
  bool asks_why_stalled = false;        // the next fetch result goes to StalledClients
  /// Queued subscription changes, by filter. Each filter has only one change in flight, because a
  /// change takes two steps: it updates the inbox and the route. Interleaved changes could leave
  /// those two inconsistent.
  using Changes = std::map<std::string, std::deque<SubscriptionChange>>;
  // The maximum number of queued changes per filter.
  static constexpr std::size_t kMaxChanges = 1000;

  // The session's subscriptions, keyed by the full filter, including any `$share` prefix.
  absl::btree_map<std::string, inbox::Subscription> subscriptions;
  // How far it has read streams, by full filter, as the inbox has been told.
  absl::btree_map<std::string, stream::Position> positions;
  // Messages that the client is done with, not yet reported to the inbox.
  std::vector<inbox::Seq> finished;
  std::vector<inbox::Unacknowledged> unacknowledged;
  // The client's QoS 2 publishes (packet id, sequence) that have reached all receivers, not yet
  // reported to the inbox.
  std::vector<std::pair<std::uint16_t, std::uint64_t>> handed_out;
  std::unique_ptr<Changes> changes;  // null unless changes are pending, which is rare
  bool feeding = false;              // an insert of retained messages is in flight
};

}  // namespace skald::broker
