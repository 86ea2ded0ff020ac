// Replays each client as a correct MQTT receiver, to find out which deliveries it would pass to its
// application as new messages. Also checks packet ids and the Receive Maximum (I13).
#include <algorithm>
#include <unordered_map>

#include "tests/chaos/checker/model.h"

namespace skald::checker {
namespace {

struct InFlight {
  std::uint32_t message = kNone;
  std::uint32_t event = kNone;  // event index of the message's latest delivery
  std::uint8_t qos = 0;
};

/// The receiving state of one client, keyed by packet id. A message is `in_flight` from its
/// delivery until PUBACK (QoS 1) or PUBCOMP (QoS 2). A QoS 2 message is also `unreleased` until
/// PUBREL.
struct Receiver {
  std::unordered_map<std::uint16_t, InFlight> in_flight;
  std::unordered_map<std::uint16_t, InFlight> unreleased;
  std::uint32_t connection = kNone;
  std::uint32_t count = 0;  // number of messages in flight on `connection`
};

class Players {
 public:
  Players(Model& model, Report& report)
      : model_(model), report_(report), receivers_(model.sessions.size()) {
    model_.new_flow.assign(model.history.events.size(), false);
  }

  void play(std::uint32_t i) {
    const Event& e = model_.event(i);
    if (e.connection == kNone) return;
    Receiver& r = receivers_[model_.session_of(e.connection)];
    if (e.kind == Kind::kConnack) {
      connack(r, e);
      return;
    }
    // A late message on a connection that was taken over still updates the client's state, but does
    // not count against the new connection.
    if (r.connection != e.connection) {
      // A node that was frozen may write pending messages before it learns that the client has
      // moved to another node. Nobody reads them.
      const std::uint32_t connack =
          r.connection == kNone ? kNone : model_.connections[r.connection].connack;
      if (connack != kNone &&
          model_.still_until(e.connection, model_.time(connack), e.time_us) != 0) {
        return;
      }
      if (e.kind == Kind::kDeliver) model_.new_flow[i] = is_new(r, e, i);
      if (e.kind == Kind::kRel) r.unreleased.erase(e.packet_id);
      return;
    }
    switch (e.kind) {
      case Kind::kDeliver:
        deliver(r, e, i);
        break;
      case Kind::kAck:
        end(r, e.packet_id);
        break;
      case Kind::kRec:
        if (e.refused()) r.unreleased.erase(e.packet_id);
        if (e.refused()) end(r, e.packet_id);
        break;
      case Kind::kRel:
        r.unreleased.erase(e.packet_id);
        break;
      case Kind::kComp:
        end(r, e.packet_id);
        break;
      default:
        break;
    }
  }

 private:
  void connack(Receiver& r, const Event& e) {
    if (!model_.connections[e.connection].accepted) return;
    r.connection = e.connection;
    r.count = 0;
    if (!e.has(kSessionPresent)) {
      r.in_flight.clear();
      r.unreleased.clear();
      return;
    }
    std::erase_if(r.in_flight, [this](const auto& one) { return has_returned(one.second); });
    // Forget in-flight messages if their session may have ended since. Despite Session Present,
    // this may be a new session, created by an earlier CONNECT that got no answer.
    std::erase_if(r.in_flight, [&](const auto& one) {
      return model_.may_have_ended(model_.session_of(e.connection), sent_from(one.second.event),
                                   e.time_us);
    });
  }

  /// True if the unacknowledged delivery may have gone back to a shared group. That is allowed for
  /// QoS 1 when the connection breaks (MQTT 5, 4.8.2).
  bool has_returned(const InFlight& open) const {
    const Event& e = model_.event(open.event);
    return open.qos == 1 && std::ranges::any_of(model_.filters_for(e.text), [&](std::uint32_t f) {
             return !model_.filters[f].group.empty() &&
                    !model_.subscriptions_of(f, model_.session_of(e.connection)).empty();
           });
  }

  /// Returns the earliest time at which the broker can have sent a delivery, which is just after
  /// the connection's CONNACK. We cannot use the arrival time, because a delivery may arrive after
  /// its session has ended.
  std::uint64_t sent_from(std::uint32_t delivery) const {
    return model_.time(model_.connections[model_.event(delivery).connection].connack) + 1;
  }

  void end(Receiver& r, std::uint16_t id) {
    const auto it = r.in_flight.find(id);
    if (it == r.in_flight.end()) return;
    if (model_.event(it->second.event).connection == r.connection && r.count > 0) --r.count;
    r.in_flight.erase(it);
  }

  void deliver(Receiver& r, const Event& e, std::uint32_t i) {
    if (e.qos() == 0) {
      model_.new_flow[i] = true;
      return;
    }
    report_.judge(Invariant::kFlow);
    bool same_connection = false;
    const auto it = r.in_flight.find(e.packet_id);
    if (it != r.in_flight.end()) {
      const InFlight& old = it->second;
      same_connection = model_.event(old.event).connection == e.connection;
      if (old.message != e.message) {
        report_.violate(Invariant::kFlow, "a packet id in flight is given to another message",
                        {old.event, i});
      }
    }
    model_.new_flow[i] = is_new(r, e, i);
    r.in_flight[e.packet_id] = {e.message, i, e.qos()};
    if (!same_connection) ++r.count;
    const std::uint32_t limit = model_.history.connections[e.connection].receive_maximum;
    if (r.count > limit) {
      report_.violate(Invariant::kFlow,
                      "more in flight than the receive maximum of " + std::to_string(limit), {i});
    }
  }

  bool is_new(Receiver& r, const Event& e, std::uint32_t i) const {
    if (e.qos() < 2) return !e.has(kDup);
    const auto known = r.unreleased.find(e.packet_id);
    const bool fresh = known == r.unreleased.end() || known->second.message != e.message;
    r.unreleased[e.packet_id] = {e.message, i, 2};
    return fresh;
  }

  Model& model_;
  Report& report_;
  std::vector<Receiver> receivers_;
};

}  // namespace

void play_receivers(Model& model, Report& report) {
  Players players(model, report);
  for (std::uint32_t i = 0; i < model.history.events.size(); ++i) players.play(i);
}

}  // namespace skald::checker
