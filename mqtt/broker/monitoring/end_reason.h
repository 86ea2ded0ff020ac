// Translates the end of a session into the reason that presence events and stories show.
#pragma once

#include "mqtt/broker/session/session.h"
#include "mqtt/state/inbox/types.h"

namespace skald::broker {

inline inbox::EndReason reason_of(session::End end) {
  using inbox::EndReason;
  using session::End;
  switch (end) {
    case End::by_client:
      return EndReason::normal;
    case End::none:
    case End::connection_closed:
      return EndReason::tcp_closed;
    case End::keep_alive:
      return EndReason::keepalive_timeout;
    case End::taken_over:
      return EndReason::takenover;
    case End::malformed:
    case End::protocol_error:
    case End::receive_maximum:
    case End::packet_too_large:
    case End::topic_alias:
      return EndReason::protocol_error;
    case End::quota:
      return EndReason::quota_exceeded;
    case End::not_authorized:
    case End::bad_credentials:
      return EndReason::not_authorized;
    case End::shutting_down:
      return EndReason::server_shutting_down;
    case End::administrative:
      return EndReason::kicked;
    default:
      return EndReason::internal_error;
  }
}

}  // namespace skald::broker
