// Describes a publish in progress: its publisher, and the ack to send once all receivers have the
// message.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <variant>

#include "config/base/ids.h"
#include "mqtt/broker/access/storage_accounts.h"
#include "mqtt/codec/types.h"

namespace skald::broker {

struct ClientPublish {
  /// The flow-control credit that a publication takes from its publisher: its bytes, plus 256 for
  /// bookkeeping.
  static constexpr std::size_t credit_for(std::size_t bytes) { return bytes + 256; }

  std::uint64_t session = 0;
  std::optional<std::uint32_t> ticket{};  ///< identifies the deferred ack; absent for QoS 0
  /// The packet id if this is a QoS 2 publish of a persistent session, and 0 for all other
  /// publishes.
  std::uint16_t accepted = 0;
  std::uint64_t sequence = 0;  ///< the publish's sequence number, if `accepted` is set
  std::size_t lent = 0;        ///< bytes charged to the publisher's flow-control credit
  std::uint32_t joined = 0;    ///< number of following publishes that are acked with this one
  bool is_copy = false;  ///< a copy made by the broker (Sparkplug); its refusal is not reported
  StorageAccounts::Reservation reservation{};
};

/// A will, identified by the pending task (intent) that its inbox range has recorded for it.
struct WillPublish {
  RangeId range;
  std::uint64_t intent = 0;
};

/// A presence message.
struct PresencePublish {
  std::uint32_t* open = nullptr;  ///< a counter to decrement when the publish is settled
};

/// A delayed message that is due.
struct DelayedPublish {
  /// Is emptied and called, unless the epoch has ended. False: each receiver has dropped it.
  std::function<void(bool)>* settled = nullptr;
  std::uint64_t done_below = 0;  ///< see inbox::Insert
  StorageAccounts::Reservation reservation{};
};

using Publish = std::variant<ClientPublish, WillPublish, PresencePublish, DelayedPublish>;

/// True if the publish is repeated after a failure: a will, a presence or delayed message, or QoS 2
/// from a persistent session. Receivers must deduplicate such a publish, and it never times out.
inline bool may_come_again(const Publish& publish) {
  const auto* client = std::get_if<ClientPublish>(&publish);
  return client == nullptr || client->accepted != 0;
}

/// The result of a publish that a range has rejected because this node's liveness epoch has ended.
/// A client is disconnected without an ack, so that it publishes again on another node. A will
/// stays pending in its range, and is published again.
inline constexpr codec::ReasonCode kEpochEnded = codec::ReasonCode::server_shutting_down;
/// The answer of a receiver that has dropped and counted the message. It is never sent to a client.
inline constexpr codec::ReasonCode kDropped = codec::ReasonCode::no_subscription_existed;

}  // namespace skald::broker
