// Carries messages between the two sides of a bridge without storing any of them.
//
// Pure. A forwarded message keeps its packet id, and its PUBACK, PUBREC, PUBREL and PUBCOMP are
// forwarded, too. The bridge itself acks only dead letters, copies, and downgraded messages. So
// the two brokers do one handshake with each other, and their sessions hold all of its state. If
// the bridge dies between two steps, the sender repeats the last step and the receiver knows the
// packet id: nothing is lost, and no QoS 2 message is duplicated.
//
// If a sender has lost its session, stale_ids.h makes the receiver forget the old packet ids.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "mqtt/connectors/bridge/pending_requests.h"
#include "mqtt/connectors/bridge/retained_copies.h"
#include "mqtt/connectors/bridge/retained_sync.h"
#include "mqtt/connectors/bridge/settings.h"
#include "mqtt/connectors/bridge/side.h"
#include "mqtt/connectors/bridge/subscriber.h"
#include "mqtt/connectors/bridge/topic_map.h"
#include "mqtt/protocol/client/client.h"

namespace skald::bridge {

/// Counters for the messages of one direction.
struct DirectionCounters {
  std::uint64_t passed = 0;
  std::uint64_t dropped = 0;       // of QoS 0
  std::uint64_t dead_letters = 0;  // of QoS 1 and 2
  // Those of both that have made the receiving broker close the connection.
  std::uint64_t set_aside = 0;
};

/// A message of QoS 1 or 2 that can never be forwarded.
struct DeadLetter {
  /// Has its topic at the local node, if there is one. Its expiry_ms is a duration.
  mqtt::PublicationRef message;
  std::string reason;
  // Its sender awaits the ack of this id, on the connection that began at this time.
  Side from = Side::local;
  std::uint16_t packet_id = 0;
  std::uint64_t connection_ms = 0;
};

class Relay {
 public:
  /// While more bytes than this wait for a side, QoS 0 messages to it are dropped.
  static constexpr std::size_t kOutputHigh = 4 << 20;

  explicit Relay(const Settings& settings);

  /// Forgets which packet ids the brokers hold, and assumes that any id may be in use. Call it if
  /// another process may have run the bridge meanwhile.
  void forget();
  /// Call this before the first take() of a connection.
  void begin(std::uint64_t now_ms);
  /// True while the bridge awaits the PUBCOMP of a QoS 1 message that `side` has answered with
  /// PUBREC. During this time, do not call take() with messages bound for that side.
  bool is_releasing(Side side) const { return releasing_[side].any(); }
  /// Stops waiting for a broker that does not send that PUBCOMP.
  void give_up_releasing(Side side) { releasing_[side].reset(); }

  using Ids = std::bitset<65536>;
  /// The ids of the QoS 2 messages that `side` may have received and not yet released.
  Ids& held(Side side) { return held_[side]; }

  struct Outcome {
    /// The packet may not be forwarded yet (PendingRequests::admits). Offer it again later.
    bool waits = false;
    /// If not empty, both connections must close for this reason. The message is not acknowledged,
    /// so the sender repeats it.
    std::string trouble{};
  };
  /// Handles a PUBLISH, PUBACK, PUBREC, PUBREL or PUBCOMP. If `may_wait` is false, the packet is
  /// always handled at once.
  Outcome take(Side from, const client::Event& event, bool may_wait, std::uint64_t now_ms);

  client::Client& client(Side side) { return clients_[side]; }
  const client::Client& client(Side side) const { return clients_[side]; }
  Both<Link> links() const { return {link_to(Side::local), link_to(Side::remote)}; }
  /// The counters for messages from this side.
  const DirectionCounters& passage(Side from) const { return passages_[from]; }
  std::vector<DeadLetter> take_dead_letters() { return std::exchange(dead_letters_, {}); }
  /// Acknowledges the message to its sender. If its connection has ended, that waits for its
  /// repeat: Mosquitto 2.0.11 closes right after each negative ack.
  void stored(const DeadLetter& letter, bool is_connected);
  /// Returns and clears the reason why the last message was given up; empty if there is none. QoS 0
  /// messages that are dropped because of a full output buffer leave no reason.
  std::string take_refusal() { return std::exchange(refusal_, {}); }

  /// Tracks the unanswered requests to `side`.
  PendingRequests& pending(Side side) { return watches_[side]; }
  const PendingRequests& pending(Side side) const { return watches_[side]; }
  Subscriber& subscriber(Side side) { return subscribers_[side]; }
  const Subscriber& subscriber(Side side) const { return subscribers_[side]; }
  TopicMap& topics() { return topics_; }
  /// When the other broker last sent a message of an earlier version of `topics`, or else when the
  /// connection began.
  std::uint64_t former_ms() const { return former_ms_; }
  RetainedCopies& copies() { return copies_; }
  RetainedSync& retained() { return retained_; }

 private:
  /// The source and arrival time of the packet that take() is handling, and whether it may wait.
  struct Arrival {
    Side from = Side::local;
    bool may_wait = true;
    std::uint64_t now_ms = 0;
  };

  const Link& link_to(Side side) const { return clients_[side].link; }
  Outcome publish(const Arrival& arrival, const client::Event& event);
  Outcome pass_on(const Arrival& arrival, const codec::PublishView& message,
                  const TopicMap::Translation& name);
  bool is_known_copy(const codec::PublishView& message, std::string_view local_topic) const;
  void remember_retained(Side from, const codec::PublishView& message,
                         const TopicMap::Translation& name);
  mqtt::PublicationRef copy_of(const codec::PublishView& message, std::string_view topic) const;
  void give_up(Side from, const codec::PublishView& message, std::string_view topic,
               const std::string& why);
  void add_dead_letter(Side from, std::uint16_t id, mqtt::PublicationRef message,
                       const std::string& why);
  void acknowledge(Side from, codec::QoS qos, std::uint16_t id);
  Outcome released(const Arrival& arrival, std::uint16_t id);
  void completed(Side from, std::uint16_t id);
  void accepted(Side from, const client::Event& ack);
  void refused(const Arrival& arrival, const client::Event& ack);

  TopicMap topics_;
  std::uint64_t began_ms_ = 0;
  std::uint64_t former_ms_ = 0;
  const std::string tenant_;
  const decltype(Settings::retained) stored_;
  const decltype(Settings::was_erased) was_erased_;
  const std::string state_topic_;  // the bridge's state topic at this node
  Both<PendingRequests> watches_;
  Both<Subscriber> subscribers_;
  RetainedSync retained_;
  RetainedCopies copies_;  // of the other broker
  Both<client::Client> clients_{client::Client("the bridge"), client::Client("the bridge")};
  Both<DirectionCounters> passages_;
  std::string refusal_;
  std::vector<DeadLetter> dead_letters_;
  Both<std::map<std::uint16_t, mqtt::PublicationRef>> unacked_;  // stored ones, by their sender
  Both<Ids> held_{};
  Both<Ids> releasing_;
  /// For each receiving side, one bit per packet id. It is set if the last message with that id
  /// reached the bridge with QoS 2.
  Both<Ids> of_qos_2_;
  /// For each receiving side, the ids of QoS 2 messages that were given up or downgraded.
  /// The receiving broker expects no PUBREL for them, so the bridge sends the PUBCOMP itself.
  Both<Ids> lowered_;
  /// For each receiving side, the topics of the QoS 2 messages that are between PUBREC and PUBREL,
  /// by packet id. They name the message in log lines about its PUBREL.
  Both<std::map<std::uint16_t, std::string>> received_;
};

}  // namespace skald::bridge
