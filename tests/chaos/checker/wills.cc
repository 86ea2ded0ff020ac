// Checks wills (I8). A will must be published exactly once if its connection ends without a clean
// DISCONNECT, unless the client returns within the will delay. It must not be published in any
// other case [MQTT-3.1.2-8, MQTT-3.1.2-10, MQTT-3.1.3-9]. A late will must not replace the retained
// message of a client that has connected since (docs/internals/sessions.md#wills).
#include <algorithm>

#include "tests/chaos/checker/registers.h"

namespace skald::checker {
namespace {

constexpr std::uint8_t kShuttingDown = 0x8B;
constexpr std::uint8_t kUseAnotherServer = 0x9C;
constexpr std::uint64_t kDrainGrace = 30 * kSecond;     // must equal inbox::kDrainGraceS
constexpr std::uint64_t kDiedBeforeEnd = 10 * kSecond;  // as in mqtt/broker/publishing/wills.cc

enum class Expect : std::uint8_t { kMust, kMay, kMustNot };

struct Verdict {
  Expect expect = Expect::kMay;
  std::uint64_t earliest = 0;         // no copy may arrive before this time
  std::uint64_t due = kForever;       // by this time every subscriber should have the will
  std::vector<std::uint32_t> events;  // the events that justify the verdict
};

class Wills {
 public:
  Wills(const Model& model, Report& report) : model_(model), report_(report) {}

  void run() {
    collect_answers();
    for (std::uint32_t c = 0; c < model_.connections.size(); ++c) {
      if (model_.history.connections[c].will == kNone) continue;
      const Verdict v = verdict(c);
      copies(c, v);
      if (v.expect == Expect::kMust) owed(c, v);
    }
  }

 private:
  Verdict verdict(std::uint32_t index) const {
    const Connection& c = model_.history.connections[index];
    const ConnectionInfo& info = model_.connections[index];
    Verdict v;
    v.events = {c.connect};
    if (info.connack != kNone && !info.accepted) {
      v.expect = Expect::kMustNot;
      v.events.push_back(info.connack);
      return v;
    }
    if (info.connack == kNone) return v;
    if (info.disconnect != kNone) {
      const Event& d = model_.event(info.disconnect);
      v.events.push_back(info.disconnect);
      // A DISCONNECT may go unread if the broker has just been killed or is frozen.
      const std::uint64_t eps = model_.options.eps_us;
      const std::uint64_t from = d.time_us - std::min(d.time_us, eps);
      const bool is_read = info.close != kNone && info.ended_by_kill == kForever &&
                           model_.event(info.close).has(kByServer);
      const bool sure = is_read || (!model_.killed_between(from, d.time_us + eps) &&
                                    model_.still_until(index, d.time_us, d.time_us + eps) == 0);
      if (d.reason != 4) {
        // If the client reconnects at about the same time, the broker may see the new CONNECT
        // before this DISCONNECT. That is a takeover, which may publish the will.
        v.expect =
            sure && next_connect(index) > plus(d.time_us, eps) ? Expect::kMustNot : Expect::kMay;
        return v;
      }
    }
    if (info.close == kNone && info.ended_by_kill == kForever) {
      // The connection is still open when the history ends.
      v.expect = next_connect(index) == kForever ? Expect::kMustNot : Expect::kMay;
      return v;
    }
    if (info.close != kNone) v.events.push_back(info.close);
    ended(index, v);
    return v;
  }

  /// Returns the time at which the connection's node died, if the node may not have stored the
  /// close by then. Otherwise returns kForever.
  std::uint64_t node_died(std::uint32_t index, std::uint64_t close) const {
    const std::uint64_t killed = model_.connections[index].ended_by_kill;
    if (killed != kForever || close == kForever) return killed;
    const BrokerEvent* down = model_.next_down(close, model_.history.connections[index].node);
    const bool soon = down != nullptr && down->time <= plus(close, model_.options.eps_us);
    return soon ? down->time : kForever;
  }

  /// Computes the verdict for a connection that ended without discarding its will. The will is due
  /// after its delay.
  void ended(std::uint32_t index, Verdict& v) const {
    const Connection& c = model_.history.connections[index];
    const ConnectionInfo& info = model_.connections[index];
    const std::uint64_t close = info.close != kNone ? model_.time(info.close) : kForever;
    std::uint64_t low = std::min(model_.ended_elsewhere(index, close), info.ended_by_kill);
    if (info.disconnect != kNone) low = std::min(low, model_.time(info.disconnect));
    const std::uint64_t next = next_connect(index);
    low = std::min(low, next);
    std::uint64_t high = std::min(close, info.ended_by_kill);
    // A frozen node notices the close later.
    if (close != kForever) high = std::max(high, model_.still_until(index, close, close));
    const std::uint64_t died = node_died(index, close);
    const bool killed = died != kForever;
    if (killed) high = plus(std::max(model_.next_up(died), high), model_.options.kill_grace_us);
    const std::uint32_t granted = model_.event(info.connack).number;
    const std::uint32_t expiry = granted != kNone ? granted : c.expiry_s;
    const std::uint64_t delay = std::uint64_t{std::min(c.will_delay_s, expiry)} * kSecond;
    // The delay runs from when the range's leader hears of the close. A bad link holds that up.
    for (const Silence& one : model_.partitions) {
      if (delay > 0 && one.from_us <= close && close <= one.until_us && one.until_us != kForever)
        high = std::max(high, one.until_us);
    }
    v.earliest = plus(low, delay);
    v.due = plus(plus(high, delay), model_.options.eps_us);
    v.expect = Expect::kMust;
    if (killed && model_.options.weak_wills && expiry == 0) v.expect = Expect::kMay;
    if (may_cancel(index, expiry)) {
      const std::uint8_t reason = info.close != kNone ? model_.event(info.close).reason : 0;
      // The will is optional when the node shuts down, because the broker then gives the client
      // time to reconnect.
      if ((killed && stopped(died)) || began_during_stop(c) || reason == kShuttingDown)
        v.expect = Expect::kMay;
      // A client that a drained node sends away gets kDrainGrace to reconnect. Its will is required
      // only if it stays away for longer.
      if (reason == kUseAnotherServer && next < plus(v.due, kDrainGrace)) v.expect = Expect::kMay;
    }
    if (delay > 0) returned(index, v, delay, low);
  }

  /// True if the will waits for the return of its client, when the node sends that client away.
  bool may_cancel(std::uint32_t index, std::uint32_t expiry_s) const {
    const Connection& c = model_.history.connections[index];
    return expiry_s > 0 || model_.event(model_.connections[index].connack).has(kSessionPresent) ||
           (c.will_retain && !model_.history.sessions[c.session].client.empty());
  }

  /// Adjusts the verdict for a client that reconnects while its will is delayed.
  void returned(std::uint32_t index, Verdict& v, std::uint64_t delay, std::uint64_t low) const {
    // The broker may still process an earlier CONNECT that the client gave up on. That could cancel
    // the will or publish it early.
    if (unanswered_before(index)) {
      v.expect = Expect::kMay;
      v.earliest = low;
    }
    const auto& all = model_.sessions[model_.session_of(index)].connections;
    auto it = std::upper_bound(all.begin(), all.end(), index, [this](auto a, auto b) {
      return model_.history.connections[a].connect < model_.history.connections[b].connect;
    });
    for (; it != all.end(); ++it) {
      const Connection& next = model_.history.connections[*it];
      const ConnectionInfo& info = model_.connections[*it];
      if (model_.time(next.connect) > v.due) return;
      if (info.connack != kNone && !info.accepted) continue;
      if (next.clean) {
        // A clean start ends the session, and with it the will delay.
        v.earliest = std::min(v.earliest, model_.time(next.connect));
        if (info.connack == kNone) v.expect = Expect::kMay;
        return;
      }
      v.expect = Expect::kMay;
      if (info.connack == kNone) continue;
      const bool in_order = next.connect > model_.connections[index].connack;
      const bool in_time =
          plus(model_.time(info.connack), model_.options.eps_us) < plus(low, delay);
      if (in_order && in_time && model_.event(info.connack).has(kSessionPresent)) {
        v.expect = Expect::kMustNot;
        v.events.push_back(info.connack);
      }
      return;
    }
  }

  /// True if a recent earlier connection of the client never got its CONNACK.
  bool unanswered_before(std::uint32_t index) const {
    const Connection& c = model_.history.connections[index];
    for (const std::uint32_t other : model_.sessions[c.session].connections) {
      const ConnectionInfo& info = model_.connections[other];
      if (info.connack != kNone || model_.history.connections[other].connect >= c.connect) continue;
      if (info.close == kNone ||
          plus(model_.time(info.close), model_.options.kill_grace_us) > model_.time(c.connect)) {
        return true;
      }
    }
    return false;
  }

  bool stopped(std::uint64_t time) const {
    const BrokerEvent* down = model_.next_down(time);
    return down != nullptr && down->kind == Kind::kStop;
  }

  /// True if the connection began just after its node got SIGTERM. The node still accepts clients
  /// for a moment, and then disconnects them with all others.
  bool began_during_stop(const Connection& c) const {
    const std::uint64_t connect = model_.time(c.connect);
    const BrokerEvent* last = nullptr;
    for (const BrokerEvent& one : model_.broker) {
      if (one.time <= connect && (one.node == kNone || one.node == c.node)) last = &one;
    }
    return last != nullptr && last->kind == Kind::kStop &&
           connect <= plus(last->time, model_.options.eps_us);
  }

  /// The time of the client's next CONNECT, which may take this connection over.
  std::uint64_t next_connect(std::uint32_t index) const {
    const auto& all = model_.sessions[model_.session_of(index)].connections;
    const std::uint32_t connect = model_.history.connections[index].connect;
    // An earlier CONNECT that is still unanswered may also take over.
    if (answered_before_[index] > connect) return model_.time(connect);
    const auto it = std::upper_bound(all.begin(), all.end(), connect, [this](auto a, auto b) {
      return a < model_.history.connections[b].connect;
    });
    return it == all.end() ? kForever : model_.time(model_.history.connections[*it].connect);
  }

  /// Fills answered_before_. For each connection, this is the last event that answered or closed an
  /// earlier connection attempt of the same client.
  void collect_answers() {
    answered_before_.assign(model_.connections.size(), 0);
    for (const SessionInfo& s : model_.sessions) {
      std::uint32_t latest = 0;
      for (const std::uint32_t c : s.connections) {
        answered_before_[c] = latest;
        const ConnectionInfo& info = model_.connections[c];
        latest = std::max(latest, info.connack != kNone ? info.connack : info.close);
      }
    }
  }

  void copies(std::uint32_t index, const Verdict& v) const {
    const std::uint32_t will = model_.history.connections[index].will;
    const auto all = model_.deliveries_of(will);
    report_.judge(Invariant::kWill);
    for (std::size_t i = 0; i < all.size();) {
      std::size_t end = i;
      std::vector<std::uint32_t> flows;
      for (; end < all.size() && all[end].session == all[i].session; ++end) {
        const Event& e = model_.event(all[end].event);
        if (!e.has(kRetain) && model_.new_flow[all[end].event]) flows.push_back(all[end].event);
      }
      const std::uint32_t first = all[i].event;
      std::vector<std::uint32_t> events = v.events;
      events.push_back(first);
      if (v.expect == Expect::kMustNot) {
        report_.violate(Invariant::kWill, "a will that must not be published", events);
        return;
      }
      if (plus(model_.time(first), model_.options.eps_us) < v.earliest) {
        report_.violate(Invariant::kWill, "a will before it is due", events);
        return;
      }
      twice(will, all[i].session, flows);
      i = end;
    }
  }

  void twice(std::uint32_t will, std::uint32_t session, std::vector<std::uint32_t> flows) const {
    std::size_t allowed = 0;
    for (const std::uint32_t f : model_.filters_for(model_.messages[will].topic)) {
      if (!model_.subscriptions_of(f, session).empty()) ++allowed;
    }
    if (flows.size() <= std::max<std::size_t>(allowed, 1)) return;
    // At QoS 0 and 1, a subscriber may get the will again on a new connection if the broker was
    // killed in between.
    const Event& last = model_.event(flows.back());
    const bool exactly =
        last.qos() == 2 || last.connection == model_.event(flows.front()).connection;
    const std::uint64_t from = model_.time(flows.front());
    if (!exactly && model_.killed_between(from, model_.time(flows.back()))) return;
    flows.resize(std::min<std::size_t>(flows.size(), 5));
    report_.violate(Invariant::kWill, "a will twice", flows);
  }

  void owed(std::uint32_t index, const Verdict& v) const {
    const Connection& c = model_.history.connections[index];
    if (c.will_qos == 0 || v.due == kForever) return;
    const std::uint64_t connect = model_.time(c.connect);
    std::vector<std::uint32_t> seen;
    for (const std::uint32_t f : model_.filters_for(c.will_topic)) {
      if (!model_.filters[f].group.empty()) continue;
      for (const std::uint32_t s : model_.filters[f].subscriptions) {
        const Subscription& sub = model_.subscriptions[s];
        if (sub.qos == 0 || sub.sure_from >= connect || sub.sure_until < connect) continue;
        if (model_.tenant(sub.session) != model_.tenant(c.session)) continue;
        if (sub.no_local && sub.session == c.session) continue;
        if (std::find(seen.begin(), seen.end(), sub.session) != seen.end()) continue;
        if (judge(c, sub, v)) seen.push_back(sub.session);
      }
    }
  }

  /// Checks that the subscriber got the will. Returns false if the history cannot decide that.
  bool judge(const Connection& c, const Subscription& sub, const Verdict& v) const {
    if (model_.drop_reported(c.will, sub.session)) return true;
    if (model_.deliveries_of(c.will, sub.session).empty()) {
      const Drained* drained = model_.drained_after(sub.session, v.due);
      const bool expired =
          drained != nullptr && c.will_expiry_s != kNone &&
          plus(v.earliest, c.will_expiry_s * kSecond) < plus(drained->time, model_.options.eps_us);
      if (drained == nullptr || expired || sub.sure_until <= drained->time ||
          model_.sessions[sub.session].reported_drops + model_.global_drops > 0 ||
          model_.may_have_ended(sub.session, sub.sure_from, drained->time)) {
        report_.excuse(Invariant::kWill);
        return false;
      }
      std::vector<std::uint32_t> events = v.events;
      events.insert(events.begin(), sub.suback);
      events.push_back(drained->event);
      report_.violate(Invariant::kWill,
                      "a will never came to " + model_.history.sessions[sub.session].client,
                      events);
    }
    report_.judge(Invariant::kWill);
    return true;
  }

  const Model& model_;
  Report& report_;
  std::vector<std::uint32_t> answered_before_;  // indexed by connection; see collect_answers()
};

/// Judges one read that has returned a will.
class RetainedWill {
 public:
  RetainedWill(const Model& model, const Register& r, const Read& read)
      : model_(model), register_(r), read_(read) {}

  /// Returns a write that was acked before the read, and that the will must not have replaced. Null
  /// if there is none.
  const Write* replaced_birth() const {
    for (const Write& birth : register_.writes) {
      if (birth.end >= read_.start || !outdates(birth, read_.message)) continue;
      const auto keeps_will_out = [&](const Write& other) {
        const Message& m = model_.messages[other.message];
        return other.invoke > read_.end || (other.end < birth.invoke && m.sends == 1) ||
               outdates(other, read_.message) || (m.will && outdates(birth, other.message));
      };
      if (std::ranges::all_of(register_.writes, keeps_will_out)) return &birth;
    }
    return nullptr;
  }

 private:
  std::uint32_t connection_of(std::uint32_t message) const {
    return model_.event(model_.messages[message].first).connection;
  }

  /// True if the write leaves a lasting message of another client, whose session began after the
  /// will was due.
  bool outdates(const Write& write, std::uint32_t will) const {
    const std::uint32_t index = connection_of(write.message);
    const std::uint32_t connack = model_.connections[index].connack;
    return !write.empty && model_.messages[write.message].expiry_s == kNone && connack != kNone &&
           !model_.event(connack).has(kSessionPresent) &&
           model_.session_of(index) != model_.session_of(connection_of(will)) &&
           model_.time(model_.history.connections[index].connect) > latest_due(will);
  }

  /// The latest time that the broker may take for the will's due time.
  std::uint64_t latest_due(std::uint32_t will) const {
    const std::uint32_t index = connection_of(will);
    const Connection& c = model_.history.connections[index];
    const ConnectionInfo& info = model_.connections[index];
    // The broker may accept a CONNECT long after its client has given up.
    if (!info.accepted) return kForever;
    const std::uint64_t eps = model_.options.eps_us;
    const std::uint64_t connect = model_.time(c.connect);
    const BrokerEvent* down = model_.next_down(connect, c.node);
    std::uint64_t ended = info.close != kNone ? plus(model_.time(info.close), eps) : kForever;
    if (down != nullptr && down->kind == Kind::kKill) ended = std::min(ended, down->time);
    // If the end of a liveness epoch has ended the connection, the broker counts back from that. It
    // precedes the will's delivery, and the return of a node that was down.
    std::uint64_t epoch_end = read_.end;
    for (const Delivery& one : model_.deliveries_of(will))
      epoch_end = std::min(epoch_end, model_.time(one.event));
    // A node that is frozen or cut off may notice the close at any time until then.
    if (model_.was_silent(connect, epoch_end)) return std::max(ended, epoch_end);
    if (down != nullptr && down->time <= epoch_end) {
      epoch_end = plus(std::min(epoch_end, next_up(*down)), eps);
      ended = std::max(ended, epoch_end - std::min(epoch_end, kDiedBeforeEnd));
    }
    return plus(ended, c.will_delay_s * kSecond);
  }

  std::uint64_t next_up(const BrokerEvent& down) const {
    const auto up = std::ranges::find_if(model_.broker, [&down](const BrokerEvent& one) {
      return one.kind == Kind::kUp && one.time >= down.time && one.node == down.node;
    });
    return up == model_.broker.end() ? kForever : up->time;
  }

  const Model& model_;
  const Register& register_;
  const Read& read_;
};

}  // namespace

void check_outdated_wills(const Model& model, const Register& r, Report& report) {
  for (const Read& read : r.reads) {
    if (read.message == kNone || !model.messages[read.message].will) continue;
    report.judge(Invariant::kWill);
    const Write* birth = RetainedWill(model, r, read).replaced_birth();
    if (birth == nullptr) continue;
    report.violate(Invariant::kWill, "a late will has replaced the message of a newer client",
                   {model.messages[read.message].first, model.messages[birth->message].first,
                    read.sub, read.event});
  }
}

void check_wills(const Model& model, Report& report) { Wills(model, report).run(); }

}  // namespace skald::checker
