#include "mqtt/access/auth/login_queue.h"

#include <utility>

namespace skald::auth {

static void put(auto& pool, Login login) {
  const std::uint64_t id = login.id;
  const std::string tenant = login.tenant, network = network_of(login.address);
  pool.put(id, {tenant, network}, std::move(login), 1);
}

std::vector<Login> LoginQueue::push(Login login, std::size_t max) {
  put(prompt_, std::move(login));
  std::vector<Login> dropped = prompt_.shrink(max);
  for (Login& one : late_.shrink(max - prompt_.held())) dropped.push_back(std::move(one));
  return dropped;
}

std::optional<Login> LoginQueue::pop() {
  const auto may_run = [this](const Login& one) { return running_.of(one.tenant).room() > 0; };
  if (running_.free() == 0) return std::nullopt;
  std::optional<Login> next = prompt_.take_next(may_run);
  return next ? next : late_.take_next(may_run);
}

void LoginQueue::drop(std::uint64_t id) {
  prompt_.take(id);
  late_.take(id);
}

void LoginQueue::postpone(std::uint64_t id) {
  if (std::optional<Login> login = prompt_.take(id)) put(late_, std::move(*login));
}

}  // namespace skald::auth
