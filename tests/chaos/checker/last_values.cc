// Checks that a subscriber that stays connected ends with the value that was kept (I4). The kept
// value of a topic is the result of a read after all writes and deliveries have ended.
//
// A connection that never got the kept message is left to I1, because the message may be older than
// its subscription, or may have had no ack.
#include <algorithm>
#include <map>

#include "tests/chaos/checker/registers.h"

namespace skald::checker {
namespace {

/// The deliveries of one topic to one connection, as indexes into History::events.
struct Seen {
  std::uint32_t first = kNone;
  std::uint32_t last = kNone;
};

class LastValues {
 public:
  LastValues(const Model& model, Report& report) : model_(model), report_(report) {
    for (std::uint32_t i = 0; i < model.history.events.size(); ++i) {
      const Event& e = model.event(i);
      if (e.kind != Kind::kDeliver || model.connections[e.connection].close != kNone) continue;
      seen_[e.text].try_emplace(e.connection, Seen{.first = i}).first->second.last = i;
    }
  }

  void check(const Register& r) {
    if (r.reads.empty()) return;
    const Read& read = *std::ranges::max_element(r.reads, {}, &Read::start);
    const std::uint32_t reader = model_.session_of(model_.event(read.sub).connection);
    for (const auto& [connection, seen] : seen_[r.topic]) {
      const std::uint32_t session = model_.session_of(connection);
      const Drained* drained =
          model_.drained_after(session, std::max(r.writes.back().invoke, model_.time(seen.last)));
      if (drained == nullptr || read.start < drained->from ||
          model_.tenant(session) != model_.tenant(reader))
        continue;
      judge(r, read, seen, *drained);
    }
  }

 private:
  void judge(const Register& r, const Read& read, const Seen& seen, const Drained& drained) {
    const Event& last = model_.event(seen.last);
    if (last.message == read.message) return report_.judge(Invariant::kRetained);
    if (last.message != kNone && !model_.messages[last.message].retain) return;
    const std::uint32_t session = model_.session_of(last.connection);
    const bool has_had_it = read.message == kNone ? has_had_the_clear(r, seen, drained)
                                                  : has_had(read.message, seen, drained);
    if (!has_had_it || model_.sessions[session].reported_drops + model_.global_drops > 0)
      return report_.excuse(Invariant::kRetained);
    report_.violate(Invariant::kRetained, "a subscriber ends with a value that was not kept",
                    {seen.last, drained.event, read.sub, read.event});
  }

  bool has_had(std::uint32_t kept, const Seen& seen, const Drained& drained) const {
    const Message& m = model_.messages[kept];
    // A message that is sent twice can be stored twice, and a failure can keep the second copy from
    // subscribers (principle 1).
    if (m.first == kNone || ((m.sends > 1 || m.will) && has_failed(model_.time(m.first), drained)))
      return false;
    const std::uint32_t connection = model_.event(seen.last).connection;
    return std::ranges::any_of(model_.deliveries_of(kept, model_.session_of(connection)),
                               [&](const Delivery& one) {
                                 return model_.event(one.event).connection == connection &&
                                        stays_subscribed(one.event, 0, drained);
                               });
  }

  /// An empty delivery does not name its publish. So every write that can have emptied the topic
  /// after the connection's last message must be a clear that the connection was owed.
  bool has_had_the_clear(const Register& r, const Seen& seen, const Drained& drained) const {
    const Message& last = model_.messages[model_.event(seen.last).message];
    if (last.first == kNone || !stays_subscribed(seen.first, 1, drained)) return false;
    const std::uint64_t sent = model_.time(last.first);
    return !has_failed(sent, drained) && std::ranges::all_of(r.writes, [&](const Write& w) {
      if (w.end < sent) return true;
      if (!w.empty) return model_.messages[w.message].expiry_s == kNone;
      return w.end != kForever && w.invoke > model_.time(seen.first);
    });
  }

  bool has_failed(std::uint64_t from, const Drained& until) const {
    return model_.killed_between(from, until.time) || model_.was_silent(from, until.time);
  }

  /// True if the receiver of `delivery` surely gets all of its topic with at least `qos`, from then
  /// until it is drained.
  bool stays_subscribed(std::uint32_t delivery, std::uint8_t qos, const Drained& drained) const {
    const Event& e = model_.event(delivery);
    for (const std::uint32_t f : model_.filters_for(e.text)) {
      if (!model_.filters[f].group.empty()) continue;
      for (const std::uint32_t s : model_.subscriptions_of(f, model_.session_of(e.connection))) {
        const Subscription& sub = model_.subscriptions[s];
        if (!sub.no_local && sub.qos >= qos && sub.sure_from <= e.time_us &&
            sub.sure_until > drained.time)
          return true;
      }
    }
    return false;
  }

  const Model& model_;
  Report& report_;
  // By topic and connection, for the connections that are open at the end.
  std::map<std::uint32_t, std::map<std::uint32_t, Seen>> seen_;
};

}  // namespace

void check_last_values(const Model& model, const std::vector<Register>& registers, Report& report) {
  LastValues values(model, report);
  for (const Register& r : registers) values.check(r);
}

}  // namespace skald::checker
