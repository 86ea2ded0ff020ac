#include "mqtt/broker/monitoring/events.h"

#include <iterator>

namespace skald::broker {

using session::End;

std::string_view event_name(EventKind kind) {
  static constexpr std::string_view kNames[] = {
      "UNAUTHENTICATED_CLIENT",
      "NOT_AUTHORIZED_CLIENT",
      "CHANNEL_ERROR",
      "CONNECT_TIMEOUT",
      "IDENTIFIER_REJECTED",
      "PROTOCOL_ERROR",
      "CLIENT_CONNECTED",
      "BAD_PACKET",
      "BY_CLIENT",
      "BY_SERVER",
      "SERVER_BUSY",
      "RESOURCE_THROTTLED",
      "CLIENT_CHANNEL_ERROR",
      "IDLE",
      "KICKED",
      "NO_PUB_PERMISSION",
      "PROTOCOL_VIOLATION",
      "EXCEED_RECEIVING_LIMIT",
      "OVERSIZE_PACKET",
      "CLIENT_ID_SHARED",
      "PUB_ACTION_DISALLOW",
      "SUB_ACTION_DISALLOW",
      "OUT_OF_TENANT_RESOURCE",
      "PUBLISH_TIMEOUT",
      "SUB_ACKED",
      "UNSUB_ACKED",
      "MSG_RETAINED",
      "RETAIN_MSG_CLEARED",
      "MSG_RETAINED_ERROR",
      "WILL_DISTED",
      "WILL_DIST_ERROR",
      "OVERFLOWED",
      "QOS0_DROPPED",
      "OVERSIZE_PACKET_DROPPED",
      "NO_SUB_PERMISSION",
      "EXPIRED",
      "MESSAGE_STUCK",
      "CLIENT_STALLED",
      "SESSION_EXPIRED",
      "SESSION_REPLACED",
      "DISK_FAILING",
      "DISK_RECOVERED",
  };
  static_assert(std::size(kNames) == kEventKinds);
  return kNames[static_cast<std::size_t>(kind)];
}

EventKind event_of(End end, bool was_client) {
  switch (end) {
    case End::by_client:
      return EventKind::by_client;
    case End::none:
    case End::connection_closed:
      return was_client ? EventKind::client_channel_error : EventKind::channel_error;
    case End::keep_alive:
      return EventKind::idle;
    case End::connect_timeout:
      return EventKind::connect_timeout;
    case End::taken_over:
      return EventKind::kicked;
    case End::malformed:
      return was_client ? EventKind::bad_packet : EventKind::protocol_error;
    case End::protocol_error:
    case End::topic_alias:
      return was_client ? EventKind::protocol_violation : EventKind::protocol_error;
    case End::receive_maximum:
      return EventKind::exceed_receiving_limit;
    case End::packet_too_large:
      return EventKind::oversize_packet;
    case End::quota:
      return EventKind::resource_throttled;
    case End::not_authorized:
      return was_client ? EventKind::no_pub_permission : EventKind::not_authorized_client;
    case End::bad_credentials:
      return EventKind::unauthenticated_client;
    case End::client_id_invalid:
      return EventKind::identifier_rejected;
    case End::server_busy:
      return EventKind::server_busy;
    case End::shutting_down:
    case End::administrative:
    case End::internal:
      return EventKind::by_server;
  }
  return EventKind::by_server;
}

}  // namespace skald::broker
