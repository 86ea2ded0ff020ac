#include "mqtt/broker/connections/end_reports.h"

#include "config/problems/kinds.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/broker/connections/connection.h"

namespace skald::broker {

using session::End;
using session::Session;

namespace {

std::string_view why_refused(const Connection& client) {
  const Session& session = client.session();
  if (*session.end_message() != '\0') return session.end_message();
  if (*client.why_kept_out() != '\0') return client.why_kept_out();
  if (session.end() == End::bad_credentials) return "wrong user name or password";
  return session.end() == End::not_authorized ? "no valid login" : "";
}

/// Names the user only if it has logged in, because a wrong name may be a mistyped password.
std::string describe_refused(const Connection& client, const auth::Directory& users) {
  const codec::Connect* const connect = client.session().refused();
  std::string text =
      connect != nullptr ? "the client " + problem::shown(connect->client_id) : "a client";
  text += " at " + client.peer().address;
  if (!client.identity()) return text;
  if (!client.identity()->user.empty()) text += ", user " + problem::shown(client.identity()->user);
  const auth::Policy policy = users.policy_of_user(*client.identity());
  if (!policy.roles.empty()) text += ", roles " + problem::shown(policy.roles);
  for (const auth::RuleSet* set : policy.sets) {
    for (const std::string& pattern : set->client_ids) text += "; allow client-id " + pattern;
  }
  return text;
}

/// The tenant of a refused client. If its login has failed, the tenant is derived from its user
/// name. Requires: Session::refused() is not null.
std::string tenant_of_refused(const Connection& client, const auth::Directory& users) {
  if (client.identity()) return client.identity()->tenant;
  const std::string login = client.session().refused()->user_name.value_or("");
  if (const auth::Account* account = users.by_login(login)) return account->identity->tenant;
  const std::string name = auth::spelled_out(login);
  return name.substr(0, name.find('/'));
}

/// The same, but empty unless that tenant exists, because a stranger can name any tenant.
std::string known_tenant_of_refused(const Connection& client, const LoopState& loop) {
  const auth::Directory& users = loop.authority.directory();
  const std::string tenant = tenant_of_refused(client, users);
  const bool is_known = client.identity() || tenant == auth::kDefaultTenant ||
                        loop.stats.knows(tenant) || users.has_tenant(tenant);
  return is_known && !loop.authority.is_deleted(tenant) ? tenant : "";
}

/// Counts a refusal as a symptom, unless the connection was a probe or has just left.
void note_refusal(const Connection& client, LoopState& loop) {
  const std::string_view why = why_refused(client);
  const End end = client.session().end();
  if (why.empty() || client.peer().own || client.was_probe() || end == End::shutting_down) return;
  const auth::Directory& users = loop.authority.directory();
  const codec::Connect* const connect = client.session().refused();
  const auto detail = [&] { return describe_refused(client, users); };
  problem::Symptoms& symptoms = loop.workspace.symptoms;
  if (connect == nullptr && *client.why_kept_out() == '\0') {
    return symptoms.add(problem::Kind::handshakes_fail, {},
                        "port " + std::to_string(client.peer().local_port),
                        [&] { return detail().append(": ").append(why); });
  }
  const auth::Identity* const who = client.identity().get();
  if (connect == nullptr)  // it has given up while it was kept out
    return symptoms.add(problem::Kind::logins_refused, who ? who->tenant : "", why, detail);
  // The authority has counted the logins that it has refused itself.
  if (who != nullptr && end == End::not_authorized) ++loop.ready.failed_logins;
  const bool is_locked_out = who != nullptr && end != End::server_busy &&
                             !users.resolve(who->tenant, who->user).is_disabled &&
                             !auth::is_client_banned(*users.records(), who->tenant, who->user,
                                                     connect->client_id, loop.now_ms);
  symptoms.add(is_locked_out ? problem::Kind::clients_locked_out : problem::Kind::logins_refused,
               known_tenant_of_refused(client, loop), why, detail);
}

/// The same for a client that was let in. Only ends that no sound client meets count, and
/// timeouts, whose kind waits until they repeat.
void note_end(const Connection& client, LoopState& loop) {
  constexpr std::pair<End, const char*> kEnds[] = {{End::malformed, "malformed"},
                                                   {End::protocol_error, "protocol_error"},
                                                   {End::receive_maximum, "receive_maximum"},
                                                   {End::packet_too_large, "packet_too_large"},
                                                   {End::topic_alias, "topic_alias"},
                                                   {End::quota, "quota"},
                                                   {End::server_busy, "server_busy"},
                                                   {End::internal, "internal"}};
  const Session& session = client.session();
  if (session.end() == End::keep_alive && !client.peer().own) {
    loop.workspace.symptoms.add(problem::Kind::clients_time_out, session.tenant(),
                                {session.client_id(), "keep-alive"}, [&] {
                                  return "it has fallen silent at " + client.peer().address +
                                         ", with a keep-alive of " +
                                         std::to_string(session.keep_alive_s()) + " s";
                                });
  }
  for (const auto& [end, name] : kEnds) {
    if (session.end() != end) continue;
    loop.workspace.symptoms.add(problem::Kind::clients_closed, session.tenant(), name, [&] {
      return "the client " + problem::shown(session.client_id()) +
             (*session.end_message() == '\0' ? "" : ": ") + session.end_message();
    });
  }
}

void trace_end(Connection& client, const auth::Directory& users) {
  Session& session = client.session();
  const codec::Connect* refused = session.refused();
  std::string why(event_name(event_of(session.end(), refused == nullptr)));
  if (*session.end_message() != '\0') {
    why += std::string(": ") + session.end_message();
  } else if (session.end() == End::bad_credentials) {
    why += ": bad user name or password";
  }
  if (refused == nullptr) return session.tell_tracer({.what = trace::What::closed, .reason = why});
  session.workspace().tracer->tell({.what = trace::What::refused,
                                    .packet = codec::PacketType::connect,
                                    .reason = why,
                                    .tenant = tenant_of_refused(client, users),
                                    .client = refused->client_id});
}

}  // namespace

void EndReports::report(Connection& connection) {
  Session& session = connection.session();
  std::optional<std::string> refused_id;  // the rest of the connection's end still needs it
  if (session.refused() != nullptr) {
    refused_id = session.refused()->client_id;
    connection.peer().dialect.hide_secrets(session.connect_packet(), loop_.authority.directory(),
                                           connection.identity() != nullptr);
  }
  loop_.node.client_log.ended(loop_.now_ms, connection);
  remember(connection);
  // A node that sends all clients elsewhere has a problem of its own.
  if (!drain_.is_on() && lease_.may_act())
    session.tenant().empty() ? note_refusal(connection, loop_) : note_end(connection, loop_);
  if (session.is_traced()) trace_end(connection, loop_.authority.directory());
  if (refused_id) session.connect_packet().client_id = *refused_id;
}

void EndReports::remember(const Connection& connection) {
  const Session& session = connection.session();
  const codec::Connect* const refused = session.refused();
  const std::string& id = refused != nullptr ? refused->client_id : session.client_id();
  if (!stories_.is_on() || id.empty() || connection.peer().own) return;
  Episode episode{.began_ms = refused != nullptr ? loop_.now_ms : connection.connected_ms(),
                  .ended_ms = loop_.now_ms,
                  .address = connection.peer().address,
                  .user = connection.identity() ? connection.identity()->user : "",
                  .detail = session.end_message(),
                  .port = connection.peer().port,
                  .end = session.end()};
  if (refused == nullptr) {
    if (connection.has_lost_tenant || loop_.authority.is_deleted(session.tenant())) return;
    episode.counts = connections_.counts(connection.position);
    return stories_.add(session.tenant(), id, std::move(episode));
  }
  const std::string tenant = known_tenant_of_refused(connection, loop_);
  if (tenant.empty()) return;
  episode.refusals = 1;
  if (!connection.identity()) episode.user = refused->user_name.value_or("");
  if (episode.detail.empty()) episode.detail = connection.why_kept_out();
  stories_.add(tenant, id, std::move(episode));
}

}  // namespace skald::broker
