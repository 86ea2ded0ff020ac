// Checks presence events (I14). Each watcher must get "connected" and "disconnected" for each
// connection, once and in order per client. At the end of the run, each client's last event and
// retained state must match its real state.
#include <map>
#include <set>
#include <tuple>

#include "tests/chaos/checker/model.h"

namespace skald::checker {
namespace {

/// Sessions with an expiry up to this value have expired before the final states are read. Sessions
/// with a longer expiry outlast the run.
constexpr std::uint32_t kShortExpiryS = 1;

class PresenceCheck {
 public:
  PresenceCheck(const Model& model, Report& report) : model_(model), report_(report) {}

  void take(std::uint32_t event) {
    const Kind kind = model_.event(event).kind;
    if (kind == Kind::kPresence) on_event(event);
    if (kind == Kind::kState) states_[told(event).session] = event;
    if (kind != Kind::kStateEnd) return;
    require(!watchers_.empty(), "no watcher has got any event", {event});
    for (const auto& [name, watcher] : watchers_) at_rest(watcher, event);
  }

 private:
  struct Last {
    std::uint32_t event = kNone;
    std::uint32_t connection = kNone;
  };
  struct Watcher {
    std::map<std::uint32_t, Last> last;  // the watcher's latest event about each session
    std::set<std::tuple<std::uint32_t, std::uint64_t, std::uint32_t>> events;
    std::set<std::uint32_t> connections;
  };

  const Presence& told(std::uint32_t event) const {
    return model_.history.presence[model_.event(event).number];
  }

  void require(bool holds, const char* what, std::vector<std::uint32_t> events) {
    report_.judge(Invariant::kPresence);
    std::erase(events, kNone);
    if (!holds) report_.violate(Invariant::kPresence, what, std::move(events));
  }

  void on_event(std::uint32_t event) {
    const Presence& now = told(event);
    Watcher& watcher = watchers_[now.watcher];
    if (!watcher.events.emplace(now.session, now.number, now.connected).second) {
      return require(model_.event(event).has(kDup), "an event came twice", {event});
    }
    Last& last = watcher.last[now.session];
    const Presence before = last.event == kNone ? Presence{} : told(last.event);
    if (now.connected == kNone) {
      require(before.connected != kNone && before.number == now.number,
              "disconnected, and not right after its connected", {last.event, event});
    } else {
      const bool is_new = watcher.connections.insert(now.connected).second;
      const bool was_earlier = last.connection != kNone &&
                               model_.connections[now.connected].accepted &&
                               model_.connections[now.connected].connack <
                                   model_.history.connections[last.connection].connect;
      require(is_new && !was_earlier && before.connected == kNone && before.number < now.number,
              "connected, and not after the end of the connection before", {last.event, event});
      last.connection = now.connected;
    }
    last.event = event;
  }

  void at_rest(const Watcher& watcher, std::uint32_t end) {
    for (std::uint32_t i = 0; i < model_.connections.size(); ++i) {
      const Connection& connection = model_.history.connections[i];
      if (!connection.is_watched || !model_.connections[i].accepted) continue;
      require(watcher.connections.contains(i), "a connection has no events",
              {connection.connect, end});
    }
    for (const auto& [session, last] : watcher.last) {
      if (last.connection == kNone) continue;  // already reported
      const Presence& event = told(last.event);
      const bool is_open = model_.connections[last.connection].close > end;
      require(is_open == (event.connected != kNone), "the last event is not true",
              {last.event, end});
      const bool lasts =
          is_open || model_.history.connections[last.connection].expiry_s > kShortExpiryS;
      const auto state = states_.find(session);
      if (state == states_.end()) {
        require(!lasts, "a session has no retained state", {last.event, end});
      } else {
        const Presence& kept = told(state->second);
        require(lasts && kept.number == event.number && kept.connected == event.connected,
                "the retained state is not true", {last.event, state->second});
      }
    }
  }

  const Model& model_;
  Report& report_;
  std::map<std::uint32_t, Watcher> watchers_;
  std::map<std::uint32_t, std::uint32_t> states_;  // index of each session's `state` event
};

}  // namespace

void check_presence(const Model& model, Report& report) {
  PresenceCheck check(model, report);
  for (std::uint32_t i = 0; i < model.history.events.size(); ++i) check.take(i);
}

}  // namespace skald::checker
