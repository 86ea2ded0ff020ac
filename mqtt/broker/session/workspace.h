// The Workspace that all sessions of a loop share, and the Counters that each of them adds to.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/problems/symptoms.h"
#include "mqtt/access/auth/decision.h"
#include "mqtt/access/tenant/budget.h"
#include "mqtt/broker/session/delivery.h"
#include "mqtt/broker/session/limits.h"
#include "mqtt/broker/session/most_affected.h"
#include "mqtt/broker/session/output.h"
#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/drops.h"

namespace skald::trace {
class Tracer;
}

namespace skald::session {

/// The counters of one tenant on one loop, or of connections that have no tenant yet.
struct Counters {
  std::uint64_t bytes_received = 0;  // the socket's owner counts this and bytes_sent
  std::uint64_t bytes_sent = 0;
  std::uint64_t packets_received = 0;
  std::uint64_t packets_sent = 0;
  std::uint64_t payload_bytes_received = 0;
  std::uint64_t payload_bytes_sent = 0;
  std::uint64_t publishes_received = 0;
  std::uint64_t publishes_refused = 0;   // publishes that failed Session::judge()
  std::uint64_t deliveries = 0;          // PUBLISH packets written
  std::uint64_t deliveries_queued = 0;   // messages put into a session's in-memory queue
  std::uint64_t feeds_stepped_back = 0;  // times that live messages passed a retained feed
  std::uint64_t unknown_packet_ids = 0;  // acks that match no publish in flight
  mqtt::Drops dropped;
};

/// Why a session drops a message, with the text for traces.
struct Loss {
  mqtt::Drop reason;
  const char* words;
};
inline constexpr Loss kNotAuthorized{mqtt::Drop::not_authorized,
                                     "the client has no right to the topic"};
inline constexpr Loss kWithheld = kNotAuthorized;  // the same for a stored message
inline constexpr Loss kOutside{mqtt::Drop::not_authorized,
                               "the topic is outside the client's mount point"};
inline constexpr Loss kQos0Slow{mqtt::Drop::qos0_slow,
                                "the client takes messages too slowly, and this has QoS 0"};
inline constexpr Loss kTooLarge{mqtt::Drop::too_large,
                                "larger than the client's Maximum Packet Size"};
inline constexpr Loss kQueueFull{mqtt::Drop::queue_full, "the client's queue is full"};
inline constexpr Loss kNoShare{mqtt::Drop::queue_full,
                               "the client's queue has its share of the memory"};
inline constexpr Loss kExpired{mqtt::Drop::expired, "it has expired"};

inline constexpr const char* kReservedTopic = "the topic is reserved";

class Session;

/// Authorises each message to a restricted session (Session::set_restricted). One per loop;
/// outlives the sessions.
class ReceiveRights {
 public:
  virtual ~ReceiveRights() = default;
  /// If this returns `unknown`, the session should ask again after Session::rights_known() is
  /// called.
  virtual auth::Decision decide_delivery(const Session& session, std::string_view topic) = 0;
  /// See Session::allowed_qos().
  virtual codec::QoS limit_qos(const Session&, std::string_view /*topic*/,
                               std::string_view /*group*/, codec::QoS qos) {
    return qos;
  }
  /// Tells that a stored message of QoS 1 or 2 is dropped, because decide_delivery() has denied it.
  virtual void report_withheld(const Session& session, std::string_view topic) = 0;
  /// Tells that an MQTT 3 client has published to a reserved topic with QoS 1 or 2. Returns true if
  /// that is acknowledged, and false if it closes the connection.
  virtual bool acks_reserved(const Session& session, std::string_view topic) = 0;
};

/// Takes the acks of claims (Session::send_claim). One per loop; outlives the sessions.
class ClaimAcks {
 public:
  virtual ~ClaimAcks() = default;
  /// Called within Session::receive(), so it must not send or close.
  virtual void acknowledged(Session& session, const Claim& claim, bool negatively) = 0;
};

/// State that all sessions of a loop share: limits, spare buffers, counters, and the contents of
/// the last event. Outlives the sessions.
struct Workspace {
  Limits limits;                            // apply until the client's tenant is known
  ReceiveRights* receive_rights = nullptr;  // set before a session is restricted
  std::string_view ack_words;               // the Reason String, while `claim_acks` is called
  ClaimAcks* claim_acks = nullptr;          // set before a claim is sent
  trace::Tracer* tracer = nullptr;          // null: nobody traces anything on this loop
  bool closes_when_full = false;            // the level allows Feature::closes_for_loss
  BufferPool pool;
  Counters counters;           // used by sessions until they call use_counters()
  MostAffected most_affected;  // the receiver hit hardest by full queues since the last report
  problem::Symptoms symptoms;  // of the whole loop, since the last report
  mqtt::PublicationView publication;  // set by the last Event::publish on this loop
  codec::PublishView publish;         // set together with `publication`
  codec::ControlPacket control;       // set by the last subscribe, unsubscribe or auth event
  // The last DISCONNECT from a client that has presence events, with the sender's Session::number.
  std::pair<std::uint64_t, codec::Disconnect> disconnect;
  tenant::Budget delivery_memory;   // bytes in the sessions' queues and in their unread output
  tenant::SharedPayloads payloads;  // the messages that count in `delivery_memory`
  WireForms queue_forms;            // for messages sent from a session's queue
  std::uint64_t last_place = 0;     // the last Place in any session's queue
  std::string properties_scratch;
  std::string encode_scratch;
  std::string topic_scratch;  // the topic of `publish`, if its client has a mount point
  mqtt::TimeMs now_ms = 0;    // the loop's time, for the pauses of publishers
};

}  // namespace skald::session
