// Kinds of events about clients and messages, with BifroMQ's names.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "mqtt/broker/session/session.h"

namespace skald::broker {

enum class EventKind : std::uint8_t {
  // connections that end before they are accepted
  unauthenticated_client,
  not_authorized_client,
  channel_error,
  connect_timeout,
  identifier_rejected,
  protocol_error,
  // connects and disconnects of clients
  client_connected,
  bad_packet,
  by_client,
  by_server,
  server_busy,
  resource_throttled,
  client_channel_error,
  idle,
  kicked,
  no_pub_permission,
  protocol_violation,
  exceed_receiving_limit,
  oversize_packet,
  client_id_shared,
  // refused requests
  pub_action_disallow,
  sub_action_disallow,
  out_of_tenant_resource,
  publish_timeout,
  // outcomes of subscription changes, retained publishes and wills
  sub_acked,
  unsub_acked,
  msg_retained,
  retain_msg_cleared,
  msg_retained_error,
  will_disted,
  will_dist_error,
  // dropped messages; at most one event per second and tenant
  overflowed,
  qos0_dropped,
  oversize_packet_dropped,
  no_sub_permission,
  expired,
  // clients that need attention, and sessions that ended without their client
  message_stuck,
  client_stalled,
  session_expired,
  session_replaced,
  // the state of the node's disk
  disk_failing,
  disk_recovered,
  count_,
};
inline constexpr std::size_t kEventKinds = static_cast<std::size_t>(EventKind::count_);
using EventCounts = std::array<std::uint64_t, kEventKinds>;

/// The event's name, as BifroMQ writes it.
std::string_view event_name(EventKind kind);
/// Returns the event to report for the end of a connection. `was_client` is true if the
/// connection's CONNECT had been accepted.
EventKind event_of(session::End end, bool was_client);

}  // namespace skald::broker
