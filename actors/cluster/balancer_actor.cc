#include "actors/cluster/balancer_actor.h"

#include <utility>

#include "actors/process/log.h"
#include "config/base/hex.h"
#include "kv/range/input.h"

namespace skald::actors {

BalancerActor::BalancerActor(caf::actor_config& config, NodeState& node, StoreKind store,
                             balancers::Balancer balancer)
    : Pinned(config),
      node_(node),
      store_(store),
      full_name_(std::string(store_name(store)) + "." + balancer.name),
      balancer_(std::move(balancer)),
      pace_(balancer_.delay_us) {}

Handlers BalancerActor::make_handlers() {
  actor_stats().say(full_name_);
  return {[this](const ViewChanged& info) { look(*info.view); },
          [this](const RangeManaged& managed) { answered(managed); }};
}

void BalancerActor::look(const balancers::View& view) {
  for (balancers::Command& command : pace_.due(balancer_.plan(view), view, Clock::cluster_us())) {
    const std::string asked = describe(command, view);
    asked_[command.range] =
        asked + " (" + balancer_.name + ")" + (command.reason.empty() ? "" : ": ") + command.reason;
    node_.balancers.decided(full_name_, node_.clock.now_ms(),
                            "range " + hex_id(command.range.value) + " " + asked, command.reason);
    const bool is_for_leader = !std::holds_alternative<balancers::MembershipRequest>(command.body);
    actor_stats().say(
        full_name_ + ", last command: " +
        (is_for_leader ? range::describe(request_of(command)) : "check of membership") +
        " to range " + hex_id(command.range.value));
    send(node_.stores[static_cast<std::size_t>(store_)], ManageRange{std::move(command)});
  }
}

/// A command counts as done only when the range reports kDone. After any other outcome it is
/// retried later.
void BalancerActor::answered(const RangeManaged& managed) {
  const auto asked = asked_.extract(managed.range);
  const bool is_done = managed.outcome == range::Outcome::kDone;
  node_.balancers.answered(full_name_, is_done ? "done" : "not possible now; will be retried");
  if (!is_done) return;
  pace_.answered(managed.range);
  if (asked.empty()) return;
  log_info("store {}: range {:016x} {}", store_name(store_), managed.range.value, asked.mapped());
}

}  // namespace skald::actors
