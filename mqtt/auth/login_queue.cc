#include "mqtt/auth/login_queue.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/tenant/fair_queue.h"

namespace skald::auth {

std::optional<Login> LoginQueue::push(Login login, std::size_t max) {
  std::optional<Login> gives_way;
  if (size() >= max) {
    const auto own = tenant_queues_.find(login.tenant);
    const auto most = std::max_element(
        tenant_queues_.begin(), tenant_queues_.end(),
        [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
    const std::size_t mine = own == tenant_queues_.end() ? 0 : own->second.size();
    if (!late_.empty()) {
      gives_way = take({.late = true, .login = late_.begin()});
    } else if (most != tenant_queues_.end() && most->second.size() > mine + 1) {
      gives_way = take({.late = false, .login = std::prev(most->second.end())});
    } else {
      return login;
    }
  }
  TenantQueue& tenant_queue = tenant_queues_[login.tenant];
  const std::uint64_t id = login.id;
  tenant_queue.push_back(std::move(login));
  const bool fresh = places_.emplace(id, Place{false, std::prev(tenant_queue.end())}).second;
  SKALD_ASSERT(fresh);
  return gives_way;
}

/// Removes the login from its tenant's queue. Deletes that queue if it is now empty.
Login LoginQueue::take(const Place& place) {
  Login login = std::move(*place.login);
  places_.erase(login.id);
  if (place.late) {
    late_.erase(place.login);
    return login;
  }
  const auto tenant_queue = tenant_queues_.find(login.tenant);
  tenant_queue->second.erase(place.login);
  if (tenant_queue->second.empty()) tenant_queues_.erase(tenant_queue);
  return login;
}

std::optional<Login> LoginQueue::pop() {
  const auto turn = tenant::next_turn(tenant_queues_, last_, running_);
  if (turn == tenant_queues_.end()) {
    if (late_.empty() || running_.of(late_.front().tenant).room() == 0) return std::nullopt;
    return take({.late = true, .login = late_.begin()});
  }
  last_ = turn->first;
  return take({.late = false, .login = turn->second.begin()});
}

void LoginQueue::drop(std::uint64_t id) {
  if (const auto found = places_.find(id); found != places_.end()) take(Place(found->second));
}

void LoginQueue::postpone(std::uint64_t id) {
  const auto found = places_.find(id);
  if (found == places_.end() || found->second.late) return;
  late_.push_back(take(Place(found->second)));
  places_.emplace(id, Place{true, std::prev(late_.end())});
}

}  // namespace skald::auth
