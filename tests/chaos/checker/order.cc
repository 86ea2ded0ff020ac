// Checks duplicates and order [MQTT-4.4.0-1, MQTT-4.6.0-1..6]:
// * I2: a QoS 2 message reaches the application only once.
// * I3: messages arrive in publish order. They are redelivered only after a reconnect, again in
//   order.
#include <algorithm>
#include <unordered_map>

#include "tests/chaos/checker/model.h"

namespace skald::checker {
namespace {

/// Identifies a sequence of messages that must reach one receiver in order. Retained deliveries and
/// deliveries to shared subscriptions are not part of any stream.
struct Stream {
  std::uint32_t receiver;  // the receiving session or, for redeliveries, the receiving connection
  std::uint32_t publisher;
  std::uint32_t topic;
  std::uint32_t qos;  // Order::qos_key(), plus a bit that marks resent messages

  bool operator==(const Stream&) const = default;
};

struct StreamHash {
  std::size_t operator()(const Stream& s) const {
    std::uint64_t h = (std::uint64_t{s.receiver} << 32) | s.publisher;
    h = (h ^ (h >> 29)) * 0xbf58476d1ce4e5b9ULL;
    h ^= (std::uint64_t{s.topic} << 8) | s.qos;
    h = (h ^ (h >> 32)) * 0x94d049bb133111ebULL;
    return static_cast<std::size_t>(h ^ (h >> 29));
  }
};

struct Last {
  std::uint32_t published = kNone;  // index of the last message's `pub` event
  std::uint32_t delivered = kNone;
};

using Streams = std::unordered_map<Stream, Last, StreamHash>;

bool only_shared(const Model& model, std::uint32_t topic, std::uint32_t session) {
  for (const std::uint32_t f : model.filters_for(topic)) {
    if (model.filters[f].group.empty() && !model.subscriptions_of(f, session).empty()) return false;
  }
  return true;
}

/// Returns how many copies of a message the session may get through overlapping subscriptions
/// [MQTT-3.3.4-2].
std::uint32_t copies(const Model& model, std::uint32_t topic, std::uint32_t session) {
  std::uint32_t shared = 0;
  std::uint32_t own = 0;
  for (const std::uint32_t f : model.filters_for(topic)) {
    if (model.subscriptions_of(f, session).empty()) continue;
    ++(model.filters[f].group.empty() ? own : shared);
  }
  if (model.options.strict || model.options.one_copy) own = std::min(own, 1U);
  return std::max(own + shared, 1U);
}

/// Groups one client's deliveries by session, and returns the size of the largest group. All the
/// client's transient sessions count as one, because the broker deduplicates across them. A failure
/// ends that (principle 3), so `after_failure` counts each of them by itself.
std::size_t most_in_one_session(const Model& model, const std::vector<std::uint32_t>& deliveries,
                                bool after_failure) {
  std::size_t most = 0;
  std::unordered_map<std::uint32_t, std::size_t> kept, transient;
  for (const std::uint32_t i : deliveries) {
    const std::uint32_t connection = model.event(i).connection;
    const bool is_kept = model.history.connections[connection].expiry_s > 0;
    most = std::max(most, is_kept ? ++kept[model.connections[connection].incarnation]
                                  : ++transient[after_failure ? connection : kNone]);
  }
  return most;
}

/// Returns a flag for each event, which is set for the first non-retained delivery of each message
/// to each session. Also checks I2.
std::vector<bool> mark_first(const Model& model, Report& report) {
  std::vector<bool> first(model.history.events.size(), false);
  const auto& all = model.deliveries;
  for (std::size_t i = 0; i < all.size();) {
    std::size_t end = i;
    std::vector<std::uint32_t> flows;
    bool seen = false;
    for (; end < all.size() && all[end].message == all[i].message &&
           all[end].session == all[i].session;
         ++end) {
      const Event& e = model.event(all[end].event);
      if (e.has(kRetain)) continue;
      if (!seen) first[all[end].event] = true;
      seen = true;
      if (e.qos() == 2 && model.new_flow[all[end].event]) flows.push_back(all[end].event);
    }
    const Message& m = model.messages[all[i].message];
    if (!flows.empty() && !m.will && m.first != kNone) {
      report.judge(Invariant::kExactlyOnce);
      const std::uint32_t most = copies(model, m.topic, all[i].session);
      const std::uint64_t last = model.time(flows.back());
      const bool after_failure =
          model.killed_between(model.time(m.first), last) ||
          model.ended_by_standstill(all[i].session, model.time(m.first), last);
      if (most_in_one_session(model, flows, after_failure) > most) {
        flows.insert(flows.begin(), m.first);
        flows.resize(std::min<std::size_t>(flows.size(), 6));
        report.violate(Invariant::kExactlyOnce, "QoS 2 delivered again", flows);
      }
    }
    i = end;
  }
  return first;
}

class Order {
 public:
  Order(const Model& model, Report& report) : model_(model), report_(report) {}

  void run() {
    const std::vector<bool> first = mark_first(model_, report_);
    for (std::uint32_t i = 0; i < model_.history.events.size(); ++i) {
      const Event& e = model_.event(i);
      if (e.kind != Kind::kDeliver || e.message == kNone || e.has(kRetain)) continue;
      const Message& m = model_.messages[e.message];
      if (m.first == kNone || m.will) continue;
      if (e.qos() > 0 && e.has(kDup)) redelivered(i, e, m);
      if (first[i]) delivered(i, e, m);
    }
  }

 private:
  void delivered(std::uint32_t i, const Event& e, const Message& m) {
    const std::uint32_t session = model_.session_of(e.connection);
    if (only_shared(model_, m.topic, session)) return;
    const bool by_another_node = m.sends > 1 && is_loose(e, m);
    // This may be the publisher's resent copy. A QoS 0 delivery bypasses the Raft log, so a kill
    // may have lost the first copy (docs/reference/principles.md, principle 3).
    const bool may_be_second =
        m.sends > 1 && i > m.last_sent && e.qos() == 0 &&
        model_.history.connections[e.connection].expiry_s > 0 &&
        model_.killed_between(model_.time(m.first), model_.time(m.last_sent));
    if (by_another_node || may_be_second || may_be_late(e, m)) {
      report_.excuse(Invariant::kOrder);
      return;
    }
    unsigned again = 0;
    const bool first_copy = m.sends == 2 && (i < m.last_sent || got_both(session, e, m));
    const bool missed = !subscribed_before(session, m, m.first, i);
    if (m.sends > 1 && !first_copy && (missed || first_copy_has_expired(e, m))) {
      // This delivery comes from the publisher's resend. The receiver missed the original, because
      // it had not subscribed yet or the original expired. Resent messages may arrive after newer
      // ones, so compare their order only with each other.
      //
      // Skip the check if we cannot tell which send was delivered. That happens with more than two
      // sends, or with a concurrent SUBSCRIBE.
      if (m.sends > 2 || (missed && (!subscribed_before(session, m, m.last_sent, i) ||
                                     may_be_subscribed(session, m)))) {
        report_.excuse(Invariant::kOrder);
        return;
      }
      again = 2;
    }
    report_.judge(Invariant::kOrder);
    follow(streams_, stream(session, e, m, again), i, m, "delivered before an earlier one");
  }

  void redelivered(std::uint32_t i, const Event& e, const Message& m) {
    if (model_.history.connections[e.connection].version >= 5) {
      for (const Delivery& d : model_.deliveries_of(e.message, model_.session_of(e.connection))) {
        const Event& other = model_.event(d.event);
        if (d.event >= i) break;
        if (other.connection != e.connection || other.packet_id != e.packet_id) continue;
        report_.violate(Invariant::kOrder, "sent again on a live connection", {d.event, i});
        break;
      }
    }
    // Skip the order check for shared subscriptions, because a member may get another member's
    // unfinished messages at any point.
    if (only_shared(model_, m.topic, model_.session_of(e.connection))) return;
    // Skip the check if this delivery may come from the publisher's resend, which has a later place
    // in the queue. At QoS 1, both sends may be queued [MQTT-4.3.2]. At QoS 2, the resend is queued
    // only if the receiver subscribed too late for the original.
    const bool is_second = !subscribed_before(model_.session_of(e.connection), m, m.first, i);
    if (m.last_sent != m.first && (m.qos == 1 || is_second)) {
      report_.excuse(Invariant::kOrder);
      return;
    }
    follow(again_, stream(e.connection, e, m, 1), i, m, "sent again out of order");
  }

  /// True if the session got both the original publish and its resend, i.e. more deliveries than
  /// one publish can cause. The first delivery is then the original. This is possible even if the
  /// session subscribed later, because an unacked publish may be processed late.
  bool got_both(std::uint32_t session, const Event& delivery, const Message& m) const {
    const auto flows = std::ranges::count_if(
        model_.deliveries_of(delivery.message, session), [this](const Delivery& one) {
          return model_.new_flow[one.event] && !model_.event(one.event).has(kRetain);
        });
    return flows > copies(model_, m.topic, session);
  }

  /// True if the original publish may have expired by the time of `delivery`. The resent copy can
  /// still be valid then, because a resend starts a new expiry interval [MQTT-3.3.2-5].
  bool first_copy_has_expired(const Event& delivery, const Message& m) const {
    return m.expiry_s != kNone && delivery.time_us >= model_.time(m.first) + m.expiry_s * kSecond;
  }

  /// True if the session was surely subscribed from event `sent` until event `delivered`. An
  /// earlier session of the client does not count.
  bool subscribed_before(std::uint32_t session, const Message& m, std::uint32_t sent,
                         std::uint32_t delivered) const {
    for (const std::uint32_t filter : model_.filters_for(m.topic)) {
      for (const std::uint32_t i : model_.subscriptions_of(filter, session)) {
        const Subscription& one = model_.subscriptions[i];
        const bool holds = model_.time(delivered) < one.sure_until;
        if (one.sure_from <= model_.time(sent) && holds) return true;
      }
    }
    return false;
  }

  /// True if the session may have been subscribed when `m` was first sent.
  bool may_be_subscribed(std::uint32_t session, const Message& m) const {
    const std::uint64_t sent = model_.time(m.first);
    for (const std::uint32_t filter : model_.filters_for(m.topic)) {
      for (const std::uint32_t i : model_.subscriptions_of(filter, session)) {
        const Subscription& one = model_.subscriptions[i];
        if (one.may_from <= sent && sent <= one.may_until) return true;
      }
    }
    return false;
  }

  /// True if the receiver is a transient session and nodes were frozen or partitioned while `m` was
  /// in flight. Then only messages published through the same node keep their order
  /// (Options::silences).
  bool is_loose(const Event& delivery, const Message& m) const {
    return model_.history.connections[delivery.connection].expiry_s == 0 &&
           model_.was_silent(model_.time(m.first), delivery.time_us);
  }

  /// True if the message was in flight while nodes were frozen or partitioned, and may arrive late
  /// for one of these reasons:
  /// * It is delivered at QoS 0, which the publisher's ack does not wait for.
  /// * Its publish was refused, but may still take effect.
  /// * A frozen node skipped it as expired. The client's next node cannot know that, and sends it.
  bool may_be_late(const Event& delivery, const Message& m) const {
    const bool may_have_expired = delivery.has(kDup) && m.expiry_s != kNone;
    const bool to_queue = model_.history.connections[delivery.connection].expiry_s > 0;
    const bool unawaited = m.qos == 0 || (delivery.qos() == 0 && to_queue);
    return (unawaited || m.outcome == Outcome::kFailed || may_have_expired) &&
           model_.was_silent(model_.time(m.first), delivery.time_us);
  }

  Stream stream(std::uint32_t receiver, const Event& e, const Message& m, unsigned again) const {
    // A connection without a CONNACK counts as a separate publisher.
    const std::uint32_t connection = model_.event(m.first).connection;
    const std::uint32_t incarnation =
        is_loose(e, m) ? kNone : model_.connections[connection].incarnation;
    const std::uint32_t publisher = incarnation != kNone ? incarnation : 0x80000000U | connection;
    return {receiver, publisher, m.topic, qos_key(e, m) | (again << 4)};
  }

  /// Returns a key that is equal for messages that must stay in order. MQTT orders only messages of
  /// the same QoS. Skald (Options::strict) orders messages of any QoS, except that QoS 0 may
  /// overtake the queued messages of a persistent session (docs/internals/delivery.md).
  unsigned qos_key(const Event& e, const Message& m) const {
    const bool one_order = e.qos() > 0 || model_.history.connections[e.connection].expiry_s == 0;
    if (model_.options.strict && one_order) return 0xF;
    return static_cast<unsigned>(m.qos | (e.qos() << 2));
  }

  void follow(Streams& streams, const Stream& key, std::uint32_t i, const Message& m,
              const char* what) {
    Last& last = streams[key];
    if (last.published != kNone && m.first < last.published) {
      report_.violate(Invariant::kOrder, what, {m.first, last.published, last.delivered, i});
      return;
    }
    last = {m.first, i};
  }

  const Model& model_;
  Report& report_;
  Streams streams_;
  Streams again_;
};

}  // namespace

void check_order(const Model& model, Report& report) { Order(model, report).run(); }

}  // namespace skald::checker
