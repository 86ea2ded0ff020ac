// Checks shared groups [MQTT-4.8.2-4..6]:
// * I9: each message goes to one member, and must have arrived once all members are drained. It may
//   go to a second member only after the first one's connection has ended, and never at QoS 2.
// * I3: an ordered group as a whole gets each topic's messages in order.
//
// While a group has members, a message may be lost in only two ways. Either the broker has reported
// a drop that P1 allows, or it was in flight at QoS 2 to a member whose session ended.
#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "tests/chaos/checker/match.h"
#include "tests/chaos/checker/model.h"

namespace skald::checker {
namespace {

class Shared {
 public:
  Shared(const Model& model, Report& report) : model_(model), report_(report) {}

  void run() {
    const bool any = std::any_of(model_.filters.begin(), model_.filters.end(),
                                 [](const Filter& f) { return !f.group.empty(); });
    if (!any) return;
    for (const Event& e : model_.history.events) {
      if (e.kind == Kind::kDrop && model_.excuses(e))
        drops_.emplace(e.message, model_.history.texts[e.text]);
    }
    for (const Event& e : model_.history.events) {
      if (e.kind != Kind::kPub || e.has(kEmpty)) continue;
      for (const std::uint32_t f : model_.filters_for(e.text)) {
        if (!model_.filters[f].group.empty()) judge(e.message, f);
      }
    }
  }

 private:
  const std::string& tenant_of(const Message& m) const {
    return model_.tenant(model_.publisher(m));
  }

  void judge(std::uint32_t index, std::uint32_t filter) {
    const Message& m = model_.messages[index];
    std::vector<std::uint32_t> got;
    std::uint32_t first = kNone;
    for (const Delivery& d : model_.deliveries_of(index)) {
      if (model_.subscriptions_of(filter, d.session).empty()) continue;
      // If the session has another matching subscription, we cannot tell which one this copy is
      // for.
      if (ambiguous(m.topic, filter, d.session)) return;
      // A delivery with DUP counts, too: its first copy may have been sent on a connection that
      // broke.
      first = std::min(first, d.event);
      if (model_.new_flow[d.event]) got.push_back(d.event);
    }
    const std::string& group = model_.history.texts[model_.filters[filter].text];
    const bool is_dropped = drops_.contains({index, tenant_of(m) + '/' + group});
    if (first == kNone)
      return is_dropped ? report_.judge(Invariant::kVisibleDrops) : owed(m, filter);
    if (is_dropped && m.sends == 1) {
      report_.violate(Invariant::kVisibleDrops, "reported as dropped, yet delivered",
                      {m.first, first});
    }
    report_.judge(Invariant::kShared);
    std::ranges::sort(got);
    for (std::size_t i = 1; i < got.size(); ++i) twice(m, got[i - 1], got[i]);
    if (group.starts_with(kOrderedShare) && !is_dropped) follow(m, filter, first);
  }

  bool ambiguous(std::uint32_t topic, std::uint32_t filter, std::uint32_t session) const {
    for (const std::uint32_t f : model_.filters_for(topic)) {
      if (f != filter && !model_.subscriptions_of(f, session).empty()) return true;
    }
    return false;
  }

  // -- second copies

  void twice(const Message& m, std::uint32_t one, std::uint32_t other) {
    const Event& a = model_.event(one);
    const Event& b = model_.event(other);
    if (a.qos() == 2 && b.qos() == 2) {
      const auto& all = model_.connections;
      // A duplicate within one session is reported in order.cc (I2).
      if (all[a.connection].incarnation == all[b.connection].incarnation) return;
    } else if ((m.sends > 1 && m.qos == 1) || has_returned(a, b.time_us) ||
               has_returned(b, b.time_us)) {
      // This duplicate is allowed. has_returned() is tried on both deliveries, because the history
      // may list them in either order.
      return;
    }
    report_.violate(Invariant::kShared, "two members of a group got it", {m.first, one, other});
  }

  bool has_returned(const Event& delivery, std::uint64_t time) const {
    return delivery.qos() < 2 && ended_by(delivery.connection, time);
  }

  /// True if the broker may regard the connection as ended by `time`. This can be earlier than the
  /// client sees the close, if the cluster has declared the connection's node dead.
  bool ended_by(std::uint32_t connection, std::uint64_t time) const {
    const ConnectionInfo& c = model_.connections[connection];
    const std::uint64_t limit = time + model_.options.eps_us;
    if (c.ended_by_kill <= limit) return true;
    if (c.close == kNone) return false;
    const std::uint64_t close = model_.time(c.close);
    return model_.ended_elsewhere(connection, close) <= limit ||
           (model_.was_silent(time, time) && model_.was_silent(close, close));
  }

  // -- order

  /// Checks the order within an ordered group. Called for each message in publish order, with its
  /// first delivery to any member.
  void follow(const Message& m, std::uint32_t filter, std::uint32_t delivery) {
    // Across a reconnect of the publisher, only acked messages must keep their order; see
    // is_unordered below.
    const std::uint32_t connection = model_.event(m.first).connection;
    const std::uint32_t incarnation = model_.connections[connection].incarnation;
    if (incarnation == kNone || m.outcome == Outcome::kFailed) return;
    report_.judge(Invariant::kOrder);
    std::uint32_t& last = latest_[{filter, m.topic, incarnation}];
    if (delivery > last) {
      last = delivery;
      return;
    }
    const Message& earlier = model_.messages[model_.event(last).message];
    const bool is_unordered =
        earlier.outcome != Outcome::kOk && model_.event(earlier.first).connection != connection;
    if (is_unordered || was_left_behind(earlier, model_.event(last)) ||
        !has_members(filter, earlier, model_.time(last))) {
      return report_.excuse(Invariant::kOrder);
    }
    report_.violate(Invariant::kOrder, "an ordered group got it before an earlier one",
                    {earlier.first, m.first, delivery, last});
  }

  /// True if later messages of the group may overtake this delivery. When a member disconnects,
  /// only its QoS 1 messages move to another member. The group continues without waiting for its
  /// QoS 0 and QoS 2 messages.
  bool was_left_behind(const Message& m, const Event& delivery) const {
    if (delivery.qos() == 0) return true;  // the group does not wait for QoS 0 to arrive
    const std::uint32_t connect = model_.history.connections[delivery.connection].connect;
    return delivery.qos() == 2 && (ended_by(delivery.connection, delivery.time_us) ||
                                   noticed(model_.time(connect)) > model_.time(m.first));
  }

  /// The latest time at which a queue learns that a connection ended at `time`.
  std::uint64_t noticed(std::uint64_t time) const {
    const std::uint64_t grace = model_.options.kill_grace_us;
    const std::uint64_t soon = time + model_.options.eps_us + model_.options.request_us;
    const bool is_late =
        model_.killed_between(time - std::min(time, grace), soon) || model_.was_silent(time, soon);
    return is_late ? soon + grace : soon;
  }

  // -- losses

  /// True if the group surely had members, without a gap, from before the publish until `until`.
  bool has_members(std::uint32_t filter, const Message& m, std::uint64_t until) const {
    const std::vector<std::uint32_t>& all = model_.filters[filter].subscriptions;
    for (auto at = all.rbegin(); at != all.rend(); ++at) {
      const Subscription& sub = model_.subscriptions[*at];
      if (!sub.accepted || sub.sure_until <= until || model_.tenant(sub.session) != tenant_of(m))
        continue;
      if (sub.sure_from < model_.time(m.first)) return true;
      until = std::min(until, sub.sure_from + model_.options.eps_us);
    }
    return false;
  }

  void owed(const Message& m, std::uint32_t filter) {
    if (m.outcome != Outcome::kOk || m.qos == 0) return;
    const Subscription* witness = nullptr;
    const Drained* until = nullptr;
    for (const std::uint32_t s : model_.filters[filter].subscriptions) {
      const Subscription& sub = model_.subscriptions[s];
      if (model_.tenant(sub.session) != tenant_of(m)) continue;
      const SessionInfo& session = model_.sessions[sub.session];
      const auto& all = session.drained;
      const Drained* last =
          all.empty() || all.back().from < model_.time(m.ack) ? nullptr : &all.back();
      // A loss cannot be proved if any of these holds for the member:
      // * It has no `drained` event after the ack.
      // * It subscribed with QoS 0.
      const bool is_unknown = last == nullptr || sub.qos == 0;
      if (is_unknown && sub.may_until >= model_.time(m.first))
        return report_.excuse(Invariant::kShared);
      if (!is_unknown && sub.accepted && sub.sure_from < last->from &&
          sub.sure_until > last->time) {
        witness = &sub;
        until = last;
      }
    }
    if (witness == nullptr || model_.global_drops > 0 || !has_members(filter, m, until->time))
      return;
    const bool has_expired = m.expiry_s != kNone && model_.time(m.first) + m.expiry_s * kSecond <=
                                                        until->time + model_.options.eps_us;
    if (has_expired || take_with_a_session(m, filter, until->time)) {
      return report_.excuse(Invariant::kShared);
    }
    report_.judge(Invariant::kShared);
    report_.violate(Invariant::kShared, "acked, and no member of the group got it",
                    {witness->suback, m.first, m.ack, until->event});
  }

  /// Tries to excuse the loss of `m`: it may have been in flight to a member whose session ended
  /// [MQTT-4.8.2-5]. Each connection can excuse as many losses as its Receive Maximum. The loss is
  /// charged to the eligible connection that ended first. Returns false if no connection can excuse
  /// it.
  bool take_with_a_session(const Message& m, std::uint32_t filter, std::uint64_t until) {
    const bool is_weak = model_.options.weak_groups;
    std::pair<std::uint64_t, std::uint32_t> first{kForever, kNone};  // (end time, connection)
    for (const std::uint32_t s : model_.filters[filter].subscriptions) {
      const Subscription& sub = model_.subscriptions[s];
      if (model_.tenant(sub.session) != tenant_of(m)) continue;
      if (std::min(sub.qos, m.qos) < 2 && !is_weak) continue;
      const std::uint32_t incarnation =
          model_.connections[model_.event(sub.sub).connection].incarnation;
      for (const std::uint32_t c : model_.sessions[sub.session].connections) {
        const ConnectionInfo& info = model_.connections[c];
        if (info.close == kNone || (info.incarnation != incarnation && info.accepted)) continue;
        const Connection& made = model_.history.connections[c];
        if (!model_.may_have_ended(sub.session, std::max(sub.may_from, model_.time(made.connect)),
                                   until))
          continue;
        const std::uint64_t end = is_weak ? sub.may_until : noticed(model_.time(info.close));
        if (end < model_.time(m.first) || (!is_weak && taken_[c] >= made.receive_maximum)) continue;
        first = std::min(first, {end, c});
      }
    }
    ++taken_[first.second];
    return first.second != kNone;
  }

  const Model& model_;
  Report& report_;
  // The reported drops that P1 allows, as pairs of a message index and "tenant/id".
  std::set<std::pair<std::uint32_t, std::string>> drops_;
  /// The most recent delivery event for each (filter, topic, publisher). Redeliveries do not count.
  std::map<std::tuple<std::uint32_t, std::uint32_t, std::uint32_t>, std::uint32_t> latest_;
  std::map<std::uint32_t, std::uint32_t> taken_;  // losses charged to each connection
};

}  // namespace

void check_shared(const Model& model, Report& report) { Shared(model, report).run(); }

}  // namespace skald::checker
