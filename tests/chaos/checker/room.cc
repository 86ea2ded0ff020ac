// Checks each answer "Quota exceeded" of a broker that runs out of room. None may go to the modest
// tenant (I15). None may keep a consumer out or prevent a deletion, and a refused publish must
// reach nobody (I16).
//
// Messages that are evicted or silently dropped break I1 or I9.
#include "tests/chaos/checker/model.h"

namespace skald::checker {
namespace {

constexpr std::uint8_t kQuotaExceeded = 0x97;
/// A publish that times out gets the same code, and may have arrived (docs/reference/waits.md). The
/// broker counts in whole milliseconds.
constexpr std::uint64_t kPublishTimeoutUs = 5 * kSecond - 1000;

/// True if the connection asks for nothing new to be stored.
bool needs_no_room(const Model& model, const Event& connack) {
  const Connection& asking = model.history.connections[connack.connection];
  if (asking.will != kNone) return false;
  if (asking.expiry_s == 0) return true;
  if (asking.clean) return false;
  for (const std::uint32_t c : model.sessions[asking.session].connections) {
    const ConnectionInfo& earlier = model.connections[c];
    if (earlier.accepted && earlier.connack < asking.connect &&
        model.history.connections[c].expiry_s > 0 &&
        !model.may_have_ended(asking.session, model.time(earlier.connack) + 1, connack.time_us))
      return true;
  }
  return false;
}

void check_refused_publish(const Model& model, std::uint32_t answer, Report& report) {
  const std::uint32_t message = model.event(answer).message;
  const Message& m = model.messages[message];
  if (m.retain && m.empty)
    report.violate(Invariant::kFullIsAState, "a deletion is refused", {m.first, answer});
  // The answer says nothing about an earlier try, whose own answer was lost.
  if (const auto copies = model.deliveries_of(message); m.sends == 1 && !copies.empty()) {
    report.violate(Invariant::kFullIsAState, "refused for room, yet delivered",
                   {m.first, answer, copies.front().event});
  }
}

}  // namespace

void check_room(const Model& model, Report& report) {
  if (model.options.modest_tenant.empty()) return;
  for (std::uint32_t i = 0; i < model.history.events.size(); ++i) {
    const Event& e = model.event(i);
    const bool of_publish = (e.kind == Kind::kPuback || e.kind == Kind::kPubrec) &&
                            model.messages[e.message].first != kNone;
    if (!of_publish && e.kind != Kind::kConnack && e.kind != Kind::kSuback &&
        e.kind != Kind::kClose)
      continue;
    const bool is_modest =
        model.tenant(model.session_of(e.connection)) == model.options.modest_tenant;
    const Invariant invariant = is_modest ? Invariant::kOthersKeepRoom : Invariant::kFullIsAState;
    const bool is_refused = e.reason == kQuotaExceeded;
    if (is_refused && of_publish &&
        e.time_us >= model.time(model.messages[e.message].last_sent) + kPublishTimeoutUs) {
      report.excuse(invariant);
      continue;
    }
    report.judge(invariant);
    if (!is_refused) continue;
    if (is_modest) {
      report.violate(invariant, "refused for room", {i});
    } else if (of_publish) {
      check_refused_publish(model, i, report);
    } else if (e.kind == Kind::kConnack && needs_no_room(model, e)) {
      report.violate(invariant, "a client is kept out", {i});
    }
  }
}

}  // namespace skald::checker
