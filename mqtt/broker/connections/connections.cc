#include "mqtt/broker/connections/connections.h"

#include <absl/hash/hash.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/connections/connection.h"

namespace skald::broker {

Connections::Connections(LoopState& loop)
    : loop_(loop),
      wheel_(loop.now_ms),
      read_buffer_(new char[Connection::kCarryMax + Connection::kReadSize]) {}

void Connections::add(Connection& session) {
  session.position = static_cast<std::uint32_t>(open_.size());
  open_.push_back(&session);
  counts_.emplace_back();
  users_.emplace_back();
  set_placed(session, false);
}

void Connections::set_placed(Connection& connection, bool is_placed) {
  if (is_placed) {
    unplaced_.erase({connection.peer().number, &connection});
  } else if (!connection.closed && !connection.peer().own) {
    unplaced_.emplace(connection.peer().number, &connection);
  }
}

void Connections::limit_unplaced() {
  if (unplaced_.size() <= 1 || !SKALD_GUARD(budget::Guard::kUnplacedGiveWay)) return;
  const std::uint64_t share = tenant::room_of(0, loop_.node.usage.free_connections());
  while (unplaced_.size() > std::max<std::uint64_t>(1, share / loop_.node.loops))
    unplaced_.begin()->second->displace();
}

void Connections::set_identity(Connection& connection, auth::IdentityRef identity) {
  std::size_t& hash = users_[connection.position];
  by_user_.erase({hash, &connection});
  if (!identity->user.empty()) {
    hash = absl::HashOf(std::string_view(identity->tenant + '/' + identity->user));
    by_user_.emplace(hash, &connection);
  }
  connection.access().identity = std::move(identity);
  connection.access().rights = nullptr;  // drop the rights of an earlier try
}

void Connections::doubt(Connection& connection) {
  connection.access().rights = nullptr;
  connection.session().set_restricted(true);
  doubted_.emplace(connection.peer().number, &connection);
}

void Connections::doubt_user(std::string_view name) {
  const std::size_t hash = absl::HashOf(name);
  for (auto at = by_user_.lower_bound({hash, nullptr}); at != by_user_.end() && at->first == hash;
       ++at)
    doubt(*at->second);
}

void Connections::rest(Connection& session) {
  if (session.resting || session.closed) return;
  session.resting = true;
  resting_.push_back(&session);
}

void Connections::wake_rested() {
  for (Connection* connection : std::exchange(resting_, {})) {
    connection->resting = false;
    if (!connection->rested()) rest(*connection);
  }
}

std::size_t Connections::unleased() const {
  return static_cast<std::size_t>(std::ranges::count_if(resting_, &Connection::awaits_lease));
}

void Connections::advance_wheel() {
  wheel_.advance(loop_.now_ms,
                 [](TimingWheel::Timer& timer) { static_cast<Connection&>(timer).on_timer(); });
}

void Connections::mark_closed(Connection& session) {
  if (session.closed) return;
  session.closed = true;
  unplaced_.erase({session.peer().number, &session});
  closed_.push_back(&session);
}

void Connections::end_closed() {
  if (std::ranges::any_of(closed_, &Connection::resting)) {
    std::erase_if(resting_, [](const Connection* one) { return one->closed; });
  }
  for (Connection* gone : std::exchange(closed_, {})) {
    open_[gone->position] = open_.back();
    open_[gone->position]->position = gone->position;
    open_.pop_back();
    ending_ = std::exchange(counts_[gone->position], ClientCounts(counts_.back()));
    counts_.pop_back();
    by_user_.erase({std::exchange(users_[gone->position], auto(users_.back())), gone});
    users_.pop_back();
    doubted_.erase({gone->peer().number, gone});
    gone->position = kEnding;
    gone->end();
  }
}

}  // namespace skald::broker
