// Checks that a new subscription of a transient session gets its retained messages before the live
// messages that were published after it (P16; part of I4).
#include <unordered_map>

#include "tests/chaos/checker/model.h"

namespace skald::checker {
namespace {

/// Live messages wait at least this long for a feed that cannot move.
constexpr std::uint64_t kStandstill = kSecond;

/// The subscription that a delivery is for. Null if several may match, or if its RETAIN flag does
/// not tell a retained message from a live one.
const Subscription* only_subscription(const Model& model, const Event& delivery) {
  const Subscription* found = nullptr;
  const std::uint64_t connected =
      model.time(model.history.connections[delivery.connection].connect);
  for (const std::uint32_t filter : model.filters_for(delivery.text)) {
    for (const std::uint32_t s :
         model.subscriptions_of(filter, model.session_of(delivery.connection))) {
      const Subscription& one = model.subscriptions[s];
      if (one.may_from > delivery.time_us || one.may_until < connected) continue;
      if (found != nullptr || one.retain_as_published || !model.filters[filter].group.empty())
        return nullptr;
      found = &one;
    }
  }
  return found;
}

}  // namespace

void check_retained_first(const Model& model, Report& report) {
  std::unordered_map<const Subscription*, std::uint32_t> first_live;
  std::unordered_map<std::uint32_t, std::uint32_t> last_with_id;  // by connection
  for (std::uint32_t i = 0; i < model.history.events.size(); ++i) {
    const Event& e = model.event(i);
    if (e.kind != Kind::kDeliver || e.message == kNone) continue;
    const Connection& client = model.history.connections[e.connection];
    const Message& m = model.messages[e.message];
    if (client.expiry_s != 0 || m.first == kNone) continue;
    const Subscription* sub = only_subscription(model, e);
    // QoS 0 passes an earlier message that waits for the send window, and so the feeds behind that.
    if (e.qos() > 0 && (sub == nullptr || !e.has(kRetain))) last_with_id[e.connection] = i;
    if (sub == nullptr) continue;
    if (!e.has(kRetain)) {
      if (e.time_us < model.time(sub->sub) + kStandstill) first_live.try_emplace(sub, i);
    } else if (m.ack != kNone && m.ack < sub->sub) {
      report.judge(Invariant::kRetained);
      const auto live = first_live.extract(sub);
      if (live &&
          (model.event(live.mapped()).qos() > 0 || last_with_id[e.connection] < live.mapped())) {
        report.violate(Invariant::kRetained, "a live message came before a retained one",
                       {sub->sub, live.mapped(), i});
      }
    }
  }
}

}  // namespace skald::checker
