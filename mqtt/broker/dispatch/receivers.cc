#include "mqtt/broker/dispatch/receivers.h"

#include <algorithm>

#include "config/base/assert.h"

namespace skald::dispatch {

LoopSubscribers* Receivers::find(std::uint16_t loop) const {
  LoopSubscribers* found = nullptr;
  for_each_loop([&](const LoopSubscribersRef& one) {
    if (one->loop == loop) found = one.get();
  });
  return found;
}

void Receivers::add(LoopSubscribersRef loop) {
  if (!first_) {
    first_ = std::move(loop);
    return;
  }
  auto loops = rest_ ? rest_->loops : std::vector<LoopSubscribersRef>();
  loops.push_back(std::move(loop));
  set_rest(std::move(loops));
}

void Receivers::remove(std::uint16_t loop) {
  if (first_ && first_->loop == loop) {
    first_ = {};
    return;
  }
  SKALD_ASSERT(rest_);
  auto loops = rest_->loops;
  SKALD_ASSERT(std::erase_if(loops, [loop](const auto& one) { return one->loop == loop; }) == 1);
  set_rest(std::move(loops));
}

void Receivers::set_rest(std::vector<LoopSubscribersRef> loops) {
  if (loops.empty()) {
    rest_ = {};
    return;
  }
  auto* rest = new Rest();
  rest->loops = std::move(loops);
  rest_ = topic::Ref<const Rest>::adopt(rest);
}

std::optional<dist::RouteSnapshot> take_routes(dist::RouteTable& routes, NodeReceivers& to) {
  if (!routes.take_changed()) return std::nullopt;
  const bool is_new = routes.take_is_new();
  // Keeps the old snapshot, so that it is not destroyed while change() holds a lock.
  dist::RouteSnapshot before;
  to.change([&](ReceiverTries& tries) {
    before = std::exchange(tries.routes, routes.snapshot());
    tries.route_table += is_new ? 1 : 0;
    return true;
  });
  return is_new ? std::optional(std::move(before)) : std::nullopt;
}

}  // namespace skald::dispatch
