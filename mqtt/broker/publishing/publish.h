// A publish: one message on its way through the loop's broker, with its author, its room, and the
// answer that it owes. Each origin makes one, and passes it to Ingress (docs/internals/publish.md).
//
// It is moved from part to part, and its completion is settled exactly once (OpenPublishes).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "mqtt/access/auth/owners.h"
#include "mqtt/broker/dispatch/match_cache.h"
#include "mqtt/broker/room/demand.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/state/queue/envelope.h"

namespace skald::broker {

/// The result of a publish that a range has rejected because this node's liveness epoch has ended.
/// A client is disconnected without an ack, so that it publishes again on another node. A will
/// stays pending in its range, and is published again.
inline constexpr codec::ReasonCode kEpochEnded = codec::ReasonCode::server_shutting_down;
/// The answer of a receiver that has dropped and counted the message. It is never sent to a client.
inline constexpr codec::ReasonCode kDropped = codec::ReasonCode::no_subscription_existed;

/// The answer of one receiver, or of all together.
struct PublishOutcome {
  codec::ReasonCode reason = codec::ReasonCode::success;
  RefusalRef refusal{};  ///< for kDropped, and for each error but kEpochEnded

  static PublishOutcome refused(RefusalRef why) {
    return {codec::ReasonCode::quota_exceeded, std::move(why)};
  }
};

/// The completion of a publish that has come over a connection.
struct DeferredAck {
  /// The flow-control credit that a publication takes from its publisher: its bytes, plus 256 for
  /// bookkeeping.
  static constexpr std::size_t credit_for(std::size_t bytes) { return bytes + 256; }

  std::uint64_t session = 0;
  std::optional<std::uint32_t> ticket{};  ///< identifies the ack; absent if none is owed
  std::uint64_t sequence = 0;             ///< the publish's sequence number, if `accepted` is set
  std::size_t lent = 0;                   ///< bytes charged to the publisher's flow-control credit
  std::uint32_t joined = 0;  ///< number of following publishes that are acked with this one
  /// The packet id of a QoS 2 publish that the publisher's inbox records; otherwise 0.
  std::uint16_t accepted = 0;
  Origin origin = Origin::client;
};
/// The completion of any other publish. It is not called once the liveness epoch has ended.
using Settled = std::function<void(const PublishOutcome&)>;
using Completion = std::variant<DeferredAck, Settled>;

struct Author {
  std::string_view client_id{};    ///< empty for a presence message
  std::string_view user{};         ///< empty: anonymous
  bool is_rule = false;            ///< its messages enter no rule again
  std::uint32_t most_delayed = 0;  ///< auth::UserLimits::delayed_messages
  auth::Generation generation = 0;
};

struct Publish {
  /// This and the author point into the caller's memory until keep() is called.
  mqtt::PublicationView publication;
  Origin origin = Origin::client;
  Author author{};
  /// The number of the session that is paused for it. 0 for wills and presence messages.
  std::uint64_t session = 0;
  /// Publishes with the same line keep their order while they are held. Stand-ins share one.
  std::uint64_t line = session;
  Completion completion{};
  /// The packet id of a QoS 2 publish of a persistent session; otherwise 0.
  std::uint16_t packet_id = 0;
  bool is_resent = false;  ///< see Session::accepted_before()
  /// True if it is to be stored as retained. Receivers see its RETAIN flag in any case.
  bool retains = publication.info.retain;
  // For deduplication; see the same fields of inbox::Insert.
  bool once = false;
  std::uint64_t done_below = 0;
  mqtt::TimeMs due_ms = 0;  ///< of a will; see retain::Store::Will
  // Its only receiver, whatever its topic: for an import.
  std::shared_ptr<const dist::InboxMatches> only_inbox{};
  /// The receivers of its topic, if they were matched just now. keep() forgets them.
  const dispatch::MatchEntry* match = nullptr;
  Grant grant{};                         ///< set by PublishAdmission
  std::unique_ptr<std::string> names{};  ///< holds the author's names after keep()

  /// True if it is refused as a whole. Otherwise each part that lacks room is dropped and counted.
  bool is_refusable() const {
    return publication.info.qos != codec::QoS::at_most_once && rules_of(origin).waits;
  }
  std::size_t author_bytes() const { return author.client_id.size() + author.user.size(); }
  /// The size of its copy in a queue of this kind.
  std::size_t bytes_in(queue::Kind kind) const {
    return publication.size_bytes() + (kind == queue::Kind::group ? 0 : author_bytes()) +
           (queue::has_envelopes(kind) ? queue::kEnvelopeBytes : 0);
  }
  /// Copies all that it points to, so that it can wait.
  void keep() {
    match = nullptr;
    if (names) return;
    publication = mqtt::PublicationView::of(publication.share());
    names = std::make_unique<std::string>(author.client_id);
    const std::string_view both = names->append(author.user);
    author.user = both.substr(author.client_id.size());
    author.client_id = both.substr(0, author.client_id.size());
  }
};

}  // namespace skald::broker
