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

#include "mqtt/inbox/types.h"
#include "mqtt/session/session.h"
#include "mqtt/session/stuck_messages.h"

namespace skald::broker {

/// One entry of a SUBSCRIBE or UNSUBSCRIBE whose ack waits under number `pending`.
struct AckEntry {
  std::uint64_t pending = 0;
  std::uint32_t entry = 0;
};

/// A change of one subscription that a client has asked for.
struct SubscriptionChange {
  AckEntry ack;
  bool remove = false;
  session::Session::Subscription subscription{};  // unless it is removed
};

struct DurableSession {
  std::string user;  // whose it is; empty: anonymous
  inbox::Incarnation birth = 0;
  inbox::Deliver::Leader leader;  // who sent the last message of QoS 0
  session::Stuck stuck;           // what earlier connections ended behind
  bool asks_why_stalled = false;  // the next answer of the store is for StalledClients
  /// Changes of one filter that wait for the first, which is under way: an inbox and its route do
  /// not change in one step, so two of them at once could leave one without the other.
  using Changes = std::map<std::string, std::deque<SubscriptionChange>>;
  static constexpr std::size_t kMaxChanges = 1000;  // of one filter

  absl::btree_map<std::string, inbox::Subscription> subscriptions;  // by filter as subscribed
  std::vector<inbox::Seq> finished;                                 // to be told sometime
  std::vector<std::pair<std::uint16_t, std::uint64_t>> handed_out;  // likewise: id, sequence
  std::unique_ptr<Changes> changes;  // null: none, which is nearly always so
  bool feeding = false;              // part of a feed is on its way to the queue
};

}  // namespace skald::broker
