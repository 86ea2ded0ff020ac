// Stats about the connections to one other node, for metrics.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>

#include "config/base/ids.h"

namespace skald::actors {

inline constexpr std::size_t kChannels = 2;

struct ChannelStats {
  std::uint64_t frames_sent = 0;
  std::uint64_t bytes_sent = 0;
  std::uint64_t messages_sent =
      0;  ///< of RPC: the calls that carry frames, with returns and finishes
  std::uint64_t frames_received = 0;
  std::uint64_t bytes_received = 0;
  std::uint64_t refused = 0;        ///< frames refused for a full send queue or excessive size
  std::uint64_t waiting_bytes = 0;  ///< bytes that are queued, or sent but not acknowledged
};

struct PeerStats {
  NodeId node;
  std::string name;
  bool connected = false;
  bool by_relay = false;  ///< reached only by way of a third node
  std::uint64_t connects = 0;
  std::uint64_t round_trip_us = 0;  ///< the least of the last three pings
  std::uint64_t delay_us = 0;       ///< see LinkState
  std::array<ChannelStats, kChannels> channels;
};

}  // namespace skald::actors
