// An indexed view of the history, built once and read by every check. It holds each message's
// outcome and deliveries, each subscription's lifetime, and the times at which each session may
// have ended.
//
// When the exact time of a change is unknown, the model stores the bound that cannot cause a false
// alarm. For example, a subscription must get messages only from its SUBACK to its UNSUBSCRIBE, but
// may get them from its SUBSCRIBE to its UNSUBACK.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "tests/chaos/checker/check.h"
#include "tests/chaos/checker/history.h"
#include "tests/chaos/checker/report.h"

namespace skald::checker {

/// Times are in microseconds.
constexpr std::uint64_t kSecond = 1'000'000;

enum class Outcome : std::uint8_t { kUnknown, kOk, kFailed };

struct Message {
  std::uint32_t first = kNone;  // index of the `pub` event, or for a will of the `connect` event
  std::uint32_t ack = kNone;    // event that decided the outcome
  std::uint32_t topic = kNone;
  std::uint32_t expiry_s = kNone;
  std::uint32_t last_sent = kNone;  // index of the last `pub` or `repub` event
  std::uint32_t sends = 1;
  std::uint8_t qos = 0;
  bool retain = false;
  bool empty = false;
  bool will = false;
  Outcome outcome = Outcome::kUnknown;
  std::uint8_t reason = 0;
};

struct Subscription {
  std::uint32_t session = kNone;
  std::uint32_t filter = kNone;  // index into Model::filters
  std::uint32_t sub = kNone;     // `sub`, `suback` and `read_end` are indexes into History::events.
  std::uint32_t suback = kNone;
  std::uint32_t read_end = kNone;
  std::uint8_t qos = 0;  // the granted QoS, or the requested one if none was granted
  bool accepted = false;
  bool retain_as_published = false;
  bool no_local = false;
  std::uint8_t retain_handling = 0;
  bool resubscribe = false;  // true if the session may already have had this filter
  std::uint64_t sure_from = kForever;
  std::uint64_t sure_until = kForever;
  std::uint64_t may_from = 0;
  std::uint64_t may_until = kForever;
};

struct Filter {
  // The filter as subscribed, including any share prefix, as an index into History::texts.
  std::uint32_t text = kNone;
  std::string match;
  std::string group;  // empty: not shared
  std::vector<std::uint32_t> subscriptions;
};

struct Drained {
  std::uint64_t from = 0;  // messages acked before this time should have arrived
  std::uint64_t time = 0;
  std::uint32_t event = kNone;
};

struct SessionInfo {
  std::vector<std::uint32_t> connections;
  // The subscriptions that had not ended at the session's latest SUBSCRIBE, including the new one.
  std::vector<std::uint32_t> open;
  std::vector<std::uint64_t> possible_ends;  // times at which the session may have ended, sorted
  std::vector<Drained> drained;              // sorted by `from`
  std::uint64_t reported_drops = 0;
};

struct ConnectionInfo {
  std::uint32_t connack = kNone;
  std::uint32_t disconnect = kNone;
  std::uint32_t close = kNone;
  std::uint32_t incarnation = kNone;  // changes when the client gets a new session
  std::uint64_t ended_by_kill = kForever;
  bool accepted = false;
  int unanswered = 0;  // SUBSCRIBE and UNSUBSCRIBE packets without an ack
};

/// One delivery of a message to a session. Deliveries are sorted by (message, session, event).
struct Delivery {
  std::uint32_t message = kNone;
  std::uint32_t session = kNone;
  std::uint32_t event = kNone;
};

struct BrokerEvent {
  std::uint64_t time = 0;
  std::uint32_t event = kNone;
  Kind kind = Kind::kKill;
  std::uint32_t node = kNone;  // kNone: the whole broker
};

/// A period in which a node was frozen.
struct Standstill {
  std::uint64_t from = 0;
  std::uint64_t until = kForever;
  std::uint32_t node = kNone;
};

class Model {
 public:
  Model(const History& history, const Options& options, Report& report);

  const History& history;
  const Options& options;
  std::vector<Message> messages;  // indexed like History::nonces
  std::vector<Subscription> subscriptions;
  std::vector<Filter> filters;
  std::vector<SessionInfo> sessions;        // indexed like History::sessions
  std::vector<ConnectionInfo> connections;  // indexed like History::connections
  std::vector<Delivery> deliveries;         // without the repeats of retained values
  std::vector<BrokerEvent> broker;
  std::vector<Standstill> standstills;
  std::vector<Silence> partitions;  // from `apart` to `joined`; slow and lossy links count, too
  std::vector<Silence> silences;    // from both the options and the history
  std::vector<std::pair<std::uint32_t, std::uint32_t>> named_drops;  // (message, session), sorted
  std::vector<std::pair<std::uint32_t, std::uint32_t>> excusing_drops;  // those that excuses()
  std::uint64_t global_drops = 0;
  /// Indexed by event. True for a delivery that a correct client would hand to its application as a
  /// new message.
  std::vector<bool> new_flow;
  std::uint64_t end_us = 0;

  const Event& event(std::uint32_t i) const { return history.events[i]; }
  std::uint64_t time(std::uint32_t i) const { return history.events[i].time_us; }
  std::uint32_t session_of(std::uint32_t connection) const {
    return history.connections[connection].session;
  }
  std::uint32_t publisher(const Message& m) const { return session_of(event(m.first).connection); }
  const std::string& tenant(std::uint32_t session) const {
    return history.sessions[session].tenant;
  }

  std::span<const Delivery> deliveries_of(std::uint32_t message) const;
  std::span<const Delivery> deliveries_of(std::uint32_t message, std::uint32_t session) const;
  /// The filters that match `topic`, which is an index into History::texts.
  const std::vector<std::uint32_t>& filters_for(std::uint32_t topic) const;
  /// True if the session may have legitimately ended in [from, until].
  bool may_have_ended(std::uint32_t session, std::uint64_t from, std::uint64_t until) const;
  /// Finds the session's first `drained` event that covers all messages acked before the time
  /// `promised`.
  const Drained* drained_after(std::uint32_t session, std::uint64_t promised) const;
  /// The subscriptions of one session to one filter, in order of time.
  std::span<const std::uint32_t> subscriptions_of(std::uint32_t filter,
                                                  std::uint32_t session) const;
  bool drop_reported(std::uint32_t message, std::uint32_t session) const;
  /// True if the reason of this `drop` line excuses the loss of an acknowledged message.
  bool excuses(const Event& drop) const;
  /// The first kill or stop at or after `time`, or null. If `node` is given, only events that
  /// affect it count.
  const BrokerEvent* next_down(std::uint64_t time, std::uint32_t node = kNone) const;
  /// The first `up` at or after `time`; kForever when there is none.
  std::uint64_t next_up(std::uint64_t time) const;
  bool killed_between(std::uint64_t from, std::uint64_t until) const;
  /// True if the server closed a transient connection of the session in [from, until], during or
  /// shortly after a freeze of that connection's node.
  bool ended_by_standstill(std::uint32_t session, std::uint64_t from, std::uint64_t until) const;
  /// Returns the earliest time at which other nodes may have regarded the connection as ended. This
  /// is `close`, the time at which it was closed, unless its node was frozen then or shortly
  /// before.
  std::uint64_t ended_elsewhere(std::uint32_t connection, std::uint64_t close) const;
  /// True if one of `silences` overlaps [from, until].
  bool was_silent(std::uint64_t from, std::uint64_t until) const;
  /// If the connection's node was frozen during [from, until], returns the end of the last such
  /// freeze. Otherwise returns 0.
  std::uint64_t still_until(std::uint32_t connection, std::uint64_t from,
                            std::uint64_t until) const;
  /// True if Options::weak_transients excuses the session's deliveries of `m` up to `until`.
  bool is_weak(const Message& m, std::uint32_t session, std::uint64_t until) const;

 private:
  void collect_messages();
  void collect_return(std::uint32_t event);
  void collect_connections();
  void collect_silences();
  void collect_subscriptions();
  void subscribe(std::uint32_t event);
  void suback(std::uint32_t event);
  void unsubscribe(std::uint32_t event);
  void unsuback(std::uint32_t event);
  void session_gone(std::uint32_t event);
  void collect_deliveries();
  void erase_repeats();
  bool is_surely_downgraded(const Delivery& delivery) const;
  void collect_drops();

  using OpKey = std::uint64_t;  // connection << 32 | the operation number `s` of the history line
  std::unordered_map<OpKey, std::uint32_t> sub_ops_;
  std::unordered_map<OpKey, std::vector<std::uint32_t>> unsub_ops_;
  std::unordered_map<std::uint32_t, std::uint32_t> filter_index_;
  std::unordered_map<std::uint64_t, std::vector<std::uint32_t>> by_filter_and_session_;
  mutable std::unordered_map<std::uint32_t, std::vector<std::uint32_t>> topic_filters_;
  std::vector<std::uint32_t> wildcard_filters_;
  std::unordered_map<std::string, std::vector<std::uint32_t>> exact_filters_;
  // For each message, the index in `deliveries` at which its deliveries begin.
  std::vector<std::uint32_t> first_delivery_;
};

/// Walks each session through connects, takeovers, expiries and kills. Fills possible_ends and
/// incarnations, and reports wrong Session Present flags (I6, I7, I12).
void walk_sessions(Model& model, Report& report);

/// Replays each client as a correct receiver. Fills Model::new_flow, and checks the packet ids of
/// deliveries (I13).
void play_receivers(Model& model, Report& report);

void check_obligations(const Model& model, Report& report);     // I1, I1b, I1c
void check_deliveries(const Model& model, Report& report);      // I7, I10, I11, I12
void check_order(const Model& model, Report& report);           // I2, I3
void check_retained(const Model& model, Report& report);        // I4, I5
void check_connections(const Model& model, Report& report);     // I6
void check_wills(const Model& model, Report& report);           // I8
void check_shared(const Model& model, Report& report);          // I9
void check_presence(const Model& model, Report& report);        // I14
void check_retained_first(const Model& model, Report& report);  // I4
void check_room(const Model& model, Report& report);            // I15, I16

}  // namespace skald::checker
