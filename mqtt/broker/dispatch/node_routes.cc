#include "mqtt/broker/dispatch/node_routes.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"

namespace skald::dispatch {

/// Joins tenant and filter with a NUL, which neither contains.
std::string NodeRoutes::key_of(std::string_view tenant, std::string_view filter) {
  std::string key;
  key.reserve(tenant.size() + 1 + filter.size());
  key.append(tenant).push_back('\0');
  return key.append(filter);
}

LoopMask NodeRoutes::loops_of(std::string_view tenant, std::string_view filter) const {
  const auto at = filters_.find(std::string_view(key_of(tenant, filter)));
  return at == filters_.end() ? 0 : at->loops;
}

const NodeRoutes::Filter& NodeRoutes::filter_of(const Transition& transition) const {
  return *filters_.find(transition.key);
}

NodeRoutes::Transition& NodeRoutes::begin(const Filter& filter) {
  ++transitions_;
  filter.transition = std::make_unique<Transition>();
  filter.transition->key = filter.key.view();
  return *filter.transition;
}

void NodeRoutes::enqueue(Transition& transition, Phase phase) {
  transition.phase = phase;
  transition.is_update &= phase == Phase::adding;
  to_propose_.push_back(&transition);
}

void NodeRoutes::update(const Filter& filter) {
  Transition& transition = filter.transition ? *filter.transition : begin(filter);
  transition.may_exist = transition.is_update = true;
  enqueue(transition, Phase::adding);
}

void NodeRoutes::finish(Transition& transition) {
  --transitions_;
  const auto at = filters_.find(transition.key);
  if (at->loops == 0) {
    filters_.erase(at);
  } else {
    at->transition = nullptr;
  }
}

void NodeRoutes::answer_all(Transition& transition, SubscribeOutcome outcome) {
  for (const Waiter& waiter : transition.waiters) {
    answers_.push_back({waiter.loop, waiter.token, outcome});
  }
  transition.waiters.clear();
}

void NodeRoutes::subscribe(std::string_view tenant, std::string_view filter, std::uint32_t loop,
                           std::uint64_t token, bool qos0) {
  SKALD_ASSERT(loop < kMaxLoops);
  const std::string key = key_of(tenant, filter);
  auto at = filters_.find(std::string_view(key));
  if (at == filters_.end()) {
    if (filters_.size() == limits_.max_filters) {
      answers_.push_back({loop, token, SubscribeOutcome::full});
      return;
    }
    at = filters_.emplace(std::string_view(key)).first;
    enqueue(begin(*at), Phase::adding);
  }
  const LoopMask bit = LoopMask{1} << loop;
  const bool was_qos0 = at->with_acks == 0;
  at->loops |= bit;
  at->with_acks = qos0 ? at->with_acks & ~bit : at->with_acks | bit;
  if (!at->transition && was_qos0 != (at->with_acks == 0)) update(*at);
  Transition* transition = at->transition.get();
  if (transition == nullptr || (qos0 && transition->is_update)) {  // the route is present
    answers_.push_back({loop, token, SubscribeOutcome::done});
    return;
  }
  if (transition->phase == Phase::stuck) {
    // The route's removal had failed, and now a loop wants the route again. Just add it: an add is
    // idempotent, so it does not matter whether the route still exists.
    std::erase(to_retry_, transition);
    enqueue(*transition, Phase::adding);
  }
  transition->waiters.push_back({loop, token});
}

void NodeRoutes::unsubscribe(std::string_view tenant, std::string_view filter, std::uint32_t loop) {
  SKALD_ASSERT(loop < kMaxLoops);
  const auto at = filters_.find(std::string_view(key_of(tenant, filter)));
  const LoopMask bit = LoopMask{1} << loop;
  if (at == filters_.end() || (at->loops & bit) == 0) return;
  const bool was_qos0 = at->with_acks == 0;
  at->loops &= ~bit;
  at->with_acks &= ~bit;
  Transition* transition = at->transition.get();
  if (transition == nullptr) {
    if (at->loops != 0) return was_qos0 == (at->with_acks == 0) ? void() : update(*at);
    Transition& removal = begin(*at);
    removal.may_exist = removal.is_intact = true;
    removal.qos0 = was_qos0;
    enqueue(removal, Phase::removing);
    return;
  }
  auto& waiters = transition->waiters;
  for (const Waiter& waiter : waiters) {
    if (waiter.loop != loop) continue;
    answers_.push_back({loop, waiter.token, SubscribeOutcome::cancelled});
  }
  waiters.erase(std::remove_if(waiters.begin(), waiters.end(),
                               [loop](const Waiter& waiter) { return waiter.loop == loop; }),
                waiters.end());
}

void NodeRoutes::on_reply(std::uint64_t batch, std::span<const Outcome> outcomes) {
  const auto in_flight = in_flight_.find(batch);
  SKALD_ASSERT(in_flight != in_flight_.end());
  const std::vector<Transition*> changes = std::move(in_flight->second);
  SKALD_ASSERT(changes.size() == outcomes.size());
  in_flight_.erase(in_flight);
  for (std::size_t i = 0; i < changes.size(); ++i) {
    if (changes[i]->phase == Phase::adding) {
      on_added(*changes[i], outcomes[i]);
    } else {
      on_removed(*changes[i], outcomes[i]);
    }
  }
}

void NodeRoutes::on_refused(std::uint64_t batch) {
  const auto in_flight = in_flight_.find(batch);
  SKALD_ASSERT(in_flight != in_flight_.end());
  on_reply(batch, std::vector<Outcome>(in_flight->second.size(), Outcome::refused));
}

void NodeRoutes::on_added(Transition& transition, Outcome outcome) {
  const Filter& filter = filter_of(transition);
  if (outcome == Outcome::visible) {
    transition.may_exist = true;
    if (!transition.qos0 || filter.with_acks == 0) answer_all(transition, SubscribeOutcome::done);
    if (filter.loops == 0) return enqueue(transition, Phase::removing);
    return transition.qos0 == (filter.with_acks == 0) ? finish(transition) : update(filter);
  }
  if (transition.is_update) return update(filter);  // its earlier subscribers must keep the route
  // Adding the route has failed. All loops that want the filter were waiting for this route, so
  // report the failure to all of them and unregister them.
  answer_all(transition, SubscribeOutcome::failed);
  filter.loops = filter.with_acks = 0;
  transition.may_exist |= outcome == Outcome::unknown;
  if (transition.may_exist) {
    enqueue(transition, Phase::removing);
  } else {
    finish(transition);
  }
}

void NodeRoutes::on_removed(Transition& transition, Outcome outcome) {
  SKALD_ASSERT(transition.phase == Phase::removing);
  if (outcome == Outcome::visible) transition.may_exist = false;
  if (filter_of(transition).loops != 0) {
    enqueue(transition, Phase::adding);
  } else if (transition.may_exist) {
    transition.phase = Phase::stuck;
    to_retry_.push_back(&transition);
  } else {
    finish(transition);
  }
}

void NodeRoutes::retry() {
  for (Transition* stuck : std::exchange(to_retry_, {})) enqueue(*stuck, Phase::removing);
}

bool NodeRoutes::has_ready() const {
  return !answers_.empty() ||
         (!to_propose_.empty() && in_flight_.size() < limits_.max_batches_in_flight);
}

NodeRoutes::Ready NodeRoutes::take_ready() {
  Ready ready;
  while (!to_propose_.empty() && in_flight_.size() < limits_.max_batches_in_flight) {
    Batch batch = next_batch();
    if (!batch.command.changes.empty()) ready.proposals.push_back(std::move(batch));
  }
  ready.answers = std::exchange(answers_, {});
  return ready;
}

NodeRoutes::Batch NodeRoutes::next_batch() {
  Batch batch;
  std::vector<Transition*> changes;
  std::size_t bytes = 0;
  while (!to_propose_.empty() && changes.size() < limits_.max_changes_per_batch) {
    Transition& transition = *to_propose_.front();
    bytes += transition.key.size();
    if (!changes.empty() && bytes > limits_.max_bytes_per_batch) break;
    to_propose_.pop_front();
    // A loop wants the filter again, as when a client reconnects.
    if (std::exchange(transition.is_intact, false) && filter_of(transition).loops != 0) {
      on_added(transition, Outcome::visible);
      continue;
    }
    // No loop wants the filter any more.
    if (transition.phase == Phase::adding && filter_of(transition).loops == 0) {
      if (!transition.may_exist) {
        finish(transition);
        continue;
      }
      transition.phase = Phase::removing;
      transition.is_update = false;
    }
    const bool adding = transition.phase == Phase::adding;
    transition.qos0 = adding && filter_of(transition).with_acks == 0;
    const std::size_t end = transition.key.find('\0');
    batch.command.changes.push_back(
        {adding ? dist::RouteChange::Kind::add : dist::RouteChange::Kind::remove,
         {std::string(transition.key.substr(0, end)), std::string(transition.key.substr(end + 1)),
          dist::NodeReceiver{self_, transition.qos0}}});
    changes.push_back(&transition);
  }
  if (changes.empty()) return batch;
  batch.id = ++last_batch_;
  in_flight_.emplace(batch.id, std::move(changes));
  return batch;
}

void NodeRoutes::check_invariants() const {
  std::map<const Transition*, int> outstanding;
  for (const Transition* one : to_propose_) ++outstanding[one];
  for (const auto& [id, changes] : in_flight_) {
    for (const Transition* one : changes) ++outstanding[one];
  }
  for (const Transition* one : to_retry_) {
    SKALD_ASSERT(one->phase == Phase::stuck);
    ++outstanding[one];
  }
  SKALD_ASSERT(outstanding.size() == transitions_);
  SKALD_ASSERT(transitions_ <= filters_.size());
  SKALD_ASSERT(in_flight_.size() <= limits_.max_batches_in_flight);
  for (const auto& [transition, times] : outstanding) {
    const auto at = filters_.find(transition->key);
    SKALD_ASSERT(at != filters_.end() && at->transition.get() == transition);
    SKALD_ASSERT(times == 1);
    SKALD_ASSERT(transition->phase == Phase::adding || transition->may_exist);
    LoopMask waiting = 0;
    for (const Waiter& waiter : transition->waiters) waiting |= LoopMask{1} << waiter.loop;
    SKALD_ASSERT(waiting == at->loops || transition->is_update);
  }
}

}  // namespace skald::dispatch
