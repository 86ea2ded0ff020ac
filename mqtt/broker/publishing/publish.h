// A publish that is not settled yet: whom it came from, and what is due when all receivers have it.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>

#include "config/base/ids.h"
#include "mqtt/codec/types.h"

namespace skald::broker {

struct ClientPublish {
  /// A publication costs its publisher's credit its bytes, and 256 for its command and its wait.
  static constexpr std::size_t credit_for(std::size_t bytes) { return bytes + 256; }

  std::uint64_t session = 0;
  std::optional<std::uint32_t> ticket{};  ///< of its ack; absent: QoS 0
  std::uint16_t accepted = 0;             ///< QoS 2 of a persistent session: its packet id
  std::uint64_t sequence = 0;             ///< and its sequence
  std::size_t lent = 0;                   ///< of the publisher's credit
  std::uint32_t joined = 0;               ///< further tickets that are settled with it
  bool is_copy = false;  ///< that the broker has made: the client hears of no refusal
};

/// The intent of a will.
struct WillPublish {
  RangeId range;
  std::uint64_t intent = 0;
};

/// A message of presence.
struct PresencePublish {
  std::uint32_t* open = nullptr;  ///< is counted down when it is settled
};

using Publish = std::variant<ClientPublish, WillPublish, PresencePublish>;

/// It comes again after a failure, so receivers must know it; and no deadline can refuse it.
inline bool may_come_again(const Publish& publish) {
  const auto* client = std::get_if<ClientPublish>(&publish);
  return client == nullptr || client->accepted != 0;
}

/// The liveness epoch of this node has ended, so ranges take nothing from it. The client's
/// connection closes without an ack, so that it publishes again elsewhere. The intent of a will
/// stays open.
inline constexpr codec::ReasonCode kEpochEnded = codec::ReasonCode::server_shutting_down;

}  // namespace skald::broker
