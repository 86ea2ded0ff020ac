#include "mqtt/broker/connections/stalled_clients.h"

#include <string>

#include "config/problems/kinds.h"
#include "mqtt/broker/connections/connection.h"

namespace skald::broker {

using session::Session;

void StalledClients::tick() {
  sweep_.tick(connections_, [this](Connection& client) { look_at(client); });
}

void StalledClients::look_at(Connection& connection) {
  // Skip sinks, which report their own reasons for waiting.
  if (connection.peer().own && connection.peer().own->kind == auth::ClientKind::sink) return;
  const bool was_stalled = connection.stall.is_stalled();
  const Session& session = connection.session();
  const bool is_new = connection.stall.look(session.stalled_at());
  if (was_stalled && !connection.stall.is_stalled()) --stalled_;
  if (connection.stall.is_stalled()) {
    loop_.workspace.symptoms.add(
        problem::Kind::client_stalled, session.tenant(), {session.client_id(), "no acks"},
        [] { return "it is connected, but has acknowledged nothing for over a minute"; });
  }
  if (!is_new) return;
  ++stalled_;
  if (session.open_claims() > 0)
    return loop_.node.client_log.stalled_member(loop_.now_ms, connection);
  if (!session.persistent()) {
    return loop_.node.client_log.stalled(loop_.now_ms, connection, *session.first_waiting());
  }
  connection.persistent->asks_why_stalled = true;
  loop_.ready.inbox.emplace_back(FetchMessages{{std::string(session.tenant()), session.client_id()},
                                               connection.session_id,
                                               session.first_unacknowledged(),
                                               1,
                                               1});
}

void StalledClients::on_fetched(Connection& connection, const MessagesFetched& fetched) {
  connection.persistent->asks_why_stalled = false;
  if (fetched.messages.empty()) return;  // the client has acknowledged the message meanwhile
  loop_.node.client_log.stalled(loop_.now_ms, connection, *fetched.messages.front().publication);
}

void StalledClients::drop(const Connection& connection) {
  if (connection.stall.is_stalled()) --stalled_;
}

}  // namespace skald::broker
