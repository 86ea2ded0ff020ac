// A client's story: its last connects, disconnects and refusals, as `client` (clients.h) shows
// them.
#pragma once

#include <cstdint>
#include <string>
#include <tuple>
#include <vector>

#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

/// The number of events in an answer; the newest are kept.
inline constexpr std::uint64_t kStoryEventsMax = 50;

/// The traffic of one connection. Bytes are those of all packets.
struct ClientCounts {
  std::uint64_t received = 0;        ///< messages from the client
  std::uint64_t received_bytes = 0;  ///< bytes of all packets from the client
  std::uint64_t sent = 0;            ///< messages to the client
  std::uint64_t sent_bytes = 0;      ///< bytes of all packets to the client
  SKALD_RECORD(received, received_bytes, sent, sent_bytes)
};

struct StoryEvent {
  std::uint64_t at_ms = 0;  ///< when it happened, in ms since 1970, by the clock of `node`
  std::string event;        ///< one of "connected", "disconnected" or "refused"
  NodeId node;              ///< the node that had the connection
  std::string address;      ///< the client's address
  std::string user;         ///< its user name; empty: anonymous
  std::string reason{};     ///< why it ended or was refused, such as "keepalive_timeout"
  std::string detail{};     ///< more about the reason, if there is any
  /// The time of the connect, or of the first of several equal refusals, in ms since 1970.
  std::uint64_t began_ms = 0;
  std::uint64_t times = 1;  ///< the number of those refusals
  ClientCounts counts{};    ///< the traffic of a connection that has ended
  SKALD_RECORD(at_ms, event, node, address, user, reason, detail, began_ms, times, counts)
};

inline std::string counts_text(const ClientCounts& counts) {
  return std::to_string(counts.received) + " messages (" + size_text(counts.received_bytes) +
         ") from it, " + std::to_string(counts.sent) + " (" + size_text(counts.sent_bytes) +
         ") to it";
}

/// Sorts the newest first. Within one millisecond, a connection ends after its own beginning, and
/// before that of the next.
inline void join_stories(std::vector<StoryEvent>& to, std::vector<StoryEvent>& from) {
  const auto newest_first = [](const StoryEvent& one) {
    return std::tuple(~one.at_ms, ~one.began_ms, one.event == "connected");
  };
  join(to, from, newest_first, kStoryEventsMax);
}

inline std::string story_text(const std::vector<StoryEvent>& story, const ClusterStatus& status) {
  if (story.empty()) return {};
  Rows rows = {{"TIME (UTC)", "EVENT", "NODE", "ADDRESS", "USER", "REASON"}};
  for (const StoryEvent& one : story) {
    std::string why = with_remote_text(one.reason, one.detail);
    if (one.times > 1)
      why += " (" + std::to_string(one.times) + " times since " + time_text(one.began_ms) + ")";
    rows.push_back({time_text(one.at_ms), or_dash(one.event), name_of(status, one.node),
                    or_dash(one.address), or_dash(one.user), or_dash(why)});
  }
  return "\n" + table(rows);
}

}  // namespace skald::admin
