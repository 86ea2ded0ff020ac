// The reasons for which a connection ends, as shown in presence events and to operators. The
// numeric values are stored on disk.
#pragma once

#include <cstdint>
#include <string_view>

namespace skald::inbox {

/// The values are explained in docs/guides/presence.md.
enum class EndReason : std::uint8_t {
  unknown,
  normal,
  tcp_closed,
  keepalive_timeout,
  takenover,
  discarded,
  kicked,
  not_authorized,
  protocol_error,
  quota_exceeded,
  server_shutting_down,
  internal_error,
  node_down,
};
constexpr EndReason highest(EndReason) { return EndReason::node_down; }

/// Returns the reason's name, or an empty string for `unknown`.
constexpr std::string_view word_for(EndReason reason) {
  constexpr std::string_view kWords[] = {"",
                                         "normal",
                                         "tcp_closed",
                                         "keepalive_timeout",
                                         "takenover",
                                         "discarded",
                                         "kicked",
                                         "not_authorized",
                                         "protocol_error",
                                         "quota_exceeded",
                                         "server_shutting_down",
                                         "internal_error",
                                         "node_down"};
  return kWords[static_cast<std::size_t>(reason)];
}

}  // namespace skald::inbox
