#include "mqtt/dispatch/receivers.h"

#include <algorithm>

#include "config/base/assert.h"

namespace skald::dispatch {

namespace {

void take_filters(const dist::RouteTable& routes,
                  const std::vector<dist::RouteTable::Changed>& changed, NodeReceivers& to) {
  if (changed.empty()) return;
  to.change([&](ReceiverTries& tries) {
    bool any = false;
    for (const auto& [tenant, filter] : changed) {
      const topic::Ref<dist::RouteSet>* found = routes.find_set(tenant, filter);
      const Receivers* before = tries.find(tenant, filter);
      if (found == nullptr && (before == nullptr || before->routes() == nullptr)) continue;
      any = true;
      Receivers& receivers = tries.change(tenant, filter);
      receivers.set_routes(found != nullptr ? *found : topic::Ref<dist::RouteSet>());
      if (receivers.empty()) tries.erase(tenant, filter);
    }
    return any;
  });
}

}  // namespace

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
  set_rest(std::move(loops), rest_ ? rest_->routes : topic::Ref<dist::RouteSet>());
}

void Receivers::remove(std::uint16_t loop) {
  if (first_ && first_->loop == loop) {
    first_ = {};
    return;
  }
  SKALD_ASSERT(rest_);
  auto loops = rest_->loops;
  SKALD_ASSERT(std::erase_if(loops, [loop](const auto& one) { return one->loop == loop; }) == 1);
  set_rest(std::move(loops), rest_->routes);
}

void Receivers::set_routes(topic::Ref<dist::RouteSet> routes) {
  set_rest(rest_ ? rest_->loops : std::vector<LoopSubscribersRef>(), std::move(routes));
}

void Receivers::set_rest(std::vector<LoopSubscribersRef> loops, topic::Ref<dist::RouteSet> routes) {
  if (loops.empty() && !routes) {
    rest_ = {};
    return;
  }
  auto* rest = new Rest();
  rest->loops = std::move(loops);
  rest->routes = std::move(routes);
  rest_ = topic::Ref<const Rest>::adopt(rest);
}

void take_routes(dist::RouteTable& routes, NodeReceivers& to) {
  if (routes.take_is_new()) RouteSwap(routes, to).step(SIZE_MAX);
  take_filters(routes, routes.take_changed(), to);
}

RouteSwap::RouteSwap(dist::RouteTable& routes, NodeReceivers& to)
    : routes_(routes), to_(to), new_(routes.take_changed()) {
  routes.take_is_new();
  ReceiverTries now;
  std::uint64_t version = 0;
  to.refresh(now, version);
  now.for_each_tenant(
      [this](std::string_view tenant, const Trie& trie) { old_.emplace_back(tenant, trie); });
}

bool RouteSwap::step(std::size_t filters) {
  std::vector<dist::RouteTable::Changed> some;
  for (; filters > 0 && !new_.empty(); --filters) {
    some.push_back(std::move(new_.back()));
    new_.pop_back();
  }
  for (; filters > 0 && tenant_ < old_.size(); --filters) {
    const auto& [tenant, trie] = old_[tenant_];
    if (!walk_) walk_.emplace(trie);
    const Receivers* receivers = walk_->next();
    if (receivers == nullptr) {
      walk_.reset();
      ++tenant_;
    } else if (receivers->routes() != nullptr &&
               routes_.find_set(tenant, walk_->filter()) == nullptr) {
      some.push_back({tenant, walk_->filter()});
    }
  }
  take_filters(routes_, some, to_);
  return new_.empty() && tenant_ == old_.size();
}

}  // namespace skald::dispatch
