// Checks that a SUBSCRIBE (a read) gets the latest retained publish (a write): I4, I5. A read that
// returns the value of write A is stale if another write began after A ended, and ended before the
// read began. This rule needs no search through possible orders, and holds even if messages expire
// or writes have unknown outcomes.
#include <algorithm>
#include <unordered_map>

#include "tests/chaos/checker/registers.h"
#include "tests/chaos/linearizable/linearizable.h"

namespace skald::checker {
namespace {

/// The checker assumes that an unanswered write takes effect within this time or not at all.
constexpr std::uint64_t kUndecided = 10 * kSecond;

/// The writes that surely took effect, sorted by end. `latest[i]` is the write in [0, i] that began
/// last.
struct Done {
  std::vector<Write> by_end;
  std::vector<std::size_t> latest;

  /// Among the writes that ended before `time`, returns the one that began last. Null if there is
  /// none.
  const Write* before(std::uint64_t time) const {
    const auto n = std::partition_point(by_end.begin(), by_end.end(),
                                        [time](const Write& w) { return w.end < time; }) -
                   by_end.begin();
    return n == 0 ? nullptr : &by_end[latest[static_cast<std::size_t>(n) - 1]];
  }
};

Done done_writes(const Register& r) {
  Done done;
  for (const Write& w : r.writes) {
    if (w.end != kForever) done.by_end.push_back(w);
  }
  std::sort(done.by_end.begin(), done.by_end.end(),
            [](const Write& a, const Write& b) { return a.end < b.end; });
  for (std::size_t i = 0; i < done.by_end.size(); ++i) {
    const std::size_t best = i == 0 ? 0 : done.latest.back();
    done.latest.push_back(done.by_end[i].invoke > done.by_end[best].invoke ? i : best);
  }
  return done;
}

/// A time from which the topic may have no retained message, because it was cleared or its message
/// expired.
struct Emptied {
  std::uint64_t from;
  // The latest end time among the writes of this entry and of all entries sorted before it.
  std::uint64_t end;
};

std::vector<Emptied> emptied(const Register& r, const Model& model) {
  std::vector<Emptied> all = {{0, 0}};
  for (const Write& w : r.writes) {
    const std::uint32_t expiry = model.messages[w.message].expiry_s;
    if (w.empty) {
      all.push_back({w.invoke, w.end});
    } else if (expiry != kNone) {
      const std::uint64_t at = w.invoke + expiry * kSecond;
      all.push_back({at - std::min(at, model.options.eps_us), w.end});
    }
  }
  std::sort(all.begin(), all.end(),
            [](const Emptied& a, const Emptied& b) { return a.from < b.from; });
  for (std::size_t i = 1; i < all.size(); ++i) all[i].end = std::max(all[i].end, all[i - 1].end);
  return all;
}

class Registers {
 public:
  Registers(const Model& model, Report& report) : model_(model), report_(report) {}

  void check(const Register& r) {
    const Done done = done_writes(r);
    end_of_.clear();
    for (const Write& w : r.writes) end_of_[w.message] = w.end;
    const std::vector<Emptied> empty = emptied(r, model_);
    const std::uint64_t before = broken();
    for (const Read& read : r.reads) {
      const Write* newest = done.before(read.start);
      report_.judge(Invariant::kRetained);
      if (newest == nullptr) continue;
      if (newest->empty) report_.judge(Invariant::kNoGhost);
      if (read.message == kNone) {
        nothing(read, *newest, empty);
      } else {
        value(read, *newest);
      }
    }
    if (broken() == before && !r.expires) search(r);
  }

 private:
  void nothing(const Read& read, const Write& newest, const std::vector<Emptied>& empty) {
    const auto after = std::partition_point(
        empty.begin(), empty.end(), [&read](const Emptied& e) { return e.from <= read.end; });
    if (newest.invoke <= (after - 1)->end) return;
    report(Invariant::kRetained, "an acked retained message is gone", newest, read);
  }

  void value(const Read& read, const Write& newest) {
    const auto it = end_of_.find(read.message);
    if (it == end_of_.end() || newest.invoke <= it->second) return;
    if (may_land_behind(model_.messages[read.message], newest))
      return report_.excuse(Invariant::kRetained);
    if (newest.empty) {
      report(Invariant::kNoGhost, "a retained message is back after its clear", newest, read);
    } else {
      report(Invariant::kRetained, "an old retained message", newest, read);
    }
  }

  /// True if `m` may have been stored after `newest`. When a QoS 1 publish is resent, the first
  /// attempt may be stuck on an unreachable node and take effect later
  /// (docs/reference/principles.md, principle 1). It can then overwrite a newer message, but only
  /// one from another client. search() allows for this, too.
  bool may_land_behind(const Message& m, const Write& newest) const {
    const auto session = [this](const Message& of) {
      return model_.session_of(model_.event(of.first).connection);
    };
    const std::uint64_t sent = model_.time(m.first);
    return m.qos == 1 && m.sends > 1 && newest.invoke < sent + kUndecided &&
           model_.was_silent(sent, model_.time(m.last_sent)) &&
           session(m) != session(model_.messages[newest.message]);
  }

  std::uint64_t broken() const {
    return report_.tally(Invariant::kRetained).violations +
           report_.tally(Invariant::kNoGhost).violations;
  }

  void search(const Register& r) {
    constexpr std::uint64_t kNothing = 0;
    std::vector<Operation> all;
    std::vector<std::uint32_t> events;  // for each operation in `all`, the event to report
    for (const Write& w : r.writes) {
      const std::uint64_t value = w.empty ? kNothing : w.message + 1;
      const Message& m = model_.messages[w.message];
      all.push_back({w.invoke, w.end == kForever ? kNoEnd : w.end, Action::kWrite, value, 0, true});
      events.push_back(m.first);
      // A QoS 1 publish that was sent twice may be applied twice.
      if (m.qos != 1 || m.last_sent == m.first) continue;
      all.push_back({w.invoke, kNoEnd, Action::kWrite, value, 0, true});
      events.push_back(m.first);
    }
    const bool several = read_at_several_nodes(r);
    for (const Read& read : r.reads) {
      const std::uint64_t value = read.message == kNone ? kNothing : read.message + 1;
      const std::uint64_t start = several ? before_open_writes(r, read) : read.start;
      all.push_back({start, read.end, Action::kRead, value, 0, true});
      events.push_back(read.event);
    }
    const Verdict v = check_register(all, kNothing, model_.options.search_steps);
    if (v.answer == Linearizable::kGaveUp) report_.excuse(Invariant::kRetained, r.reads.size());
    if (v.answer != Linearizable::kNo) return;
    report_.violate(Invariant::kRetained, "no order of the writes explains the reads, up to here",
                    {events[v.stuck]});
  }

  bool read_at_several_nodes(const Register& r) const {
    const auto node = [this](const Read& read) {
      return model_.history.connections[model_.event(read.sub).connection].node;
    };
    return std::any_of(r.reads.begin(), r.reads.end(),
                       [&](const Read& read) { return node(read) != node(r.reads.front()); });
  }

  /// Returns the start time to assume for a read. If writes were in flight when the read began,
  /// this is the start of the oldest one. Replicas may differ until a write is acked, and each node
  /// reads its own replica, so the read may see a state that old.
  static std::uint64_t before_open_writes(const Register& r, const Read& read) {
    for (const Write& w : r.writes) {  // sorted by invoke
      if (w.invoke >= read.start) break;
      if (std::min(w.end, w.invoke + kUndecided) >= read.start) return w.invoke;
    }
    return read.start;
  }

  void report(Invariant i, const char* what, const Write& newest, const Read& read) {
    const Message& m = model_.messages[newest.message];
    std::vector<std::uint32_t> events = {m.first, m.ack, read.sub, read.event};
    if (read.message != kNone) events.insert(events.begin(), model_.messages[read.message].first);
    report_.violate(i, what, std::move(events));
  }

  const Model& model_;
  Report& report_;
  // End time of each write of the current register.
  std::unordered_map<std::uint32_t, std::uint64_t> end_of_;
};

}  // namespace

void check_retained(const Model& model, Report& report) {
  Registers registers(model, report);
  const std::vector<Register> all = collect_registers(model, report);
  for (const Register& r : all) {
    registers.check(r);
    check_outdated_wills(model, r, report);
  }
  check_last_values(model, all, report);
}

}  // namespace skald::checker
