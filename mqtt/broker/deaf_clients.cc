#include "mqtt/broker/deaf_clients.h"

#include <string>

#include "mqtt/broker/connection.h"

namespace skald::broker {

using session::Session;

void DeafClients::tick() {
  patrol_.tick(connections_, [this](Connection& client) { look_at(client); });
}

void DeafClients::look_at(Connection& actor) {
  const bool was_deaf = actor.stall.is_deaf();
  const Session& session = actor.session();
  const bool is_new = actor.stall.look(session.stalled_at());
  if (was_deaf && !actor.stall.is_deaf()) --deaf_;
  if (!is_new) return;
  ++deaf_;
  if (!session.persistent()) {
    return loop_.node.journal.deaf(loop_.now_ms, actor, *session.first_waiting());
  }
  actor.durable->asks_why_deaf = true;
  loop_.ready.inbox.emplace_back(FetchMessages{{std::string(session.tenant()), session.client_id()},
                                               actor.session_id,
                                               session.first_unacknowledged(),
                                               1,
                                               1});
}

void DeafClients::on_fetched(Connection& actor, const MessagesFetched& fetched) {
  actor.durable->asks_why_deaf = false;
  if (fetched.messages.empty()) return;  // acknowledged meanwhile
  loop_.node.journal.deaf(loop_.now_ms, actor, *fetched.messages.front().publication);
}

void DeafClients::drop(const Connection& actor) {
  if (actor.stall.is_deaf()) --deaf_;
}

}  // namespace skald::broker
