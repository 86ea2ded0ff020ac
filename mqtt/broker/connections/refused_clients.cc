#include "mqtt/broker/connections/refused_clients.h"

#include "config/problems/kinds.h"
#include "mqtt/auth/bans.h"
#include "mqtt/broker/connections/connection.h"

namespace skald::broker {

using session::End;

namespace {

std::string_view why_refused(const Connection& client) {
  const session::Session& session = client.session();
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

}  // namespace

std::string tenant_of_refused(const Connection& client, const auth::Directory& users) {
  if (client.identity()) return client.identity()->tenant;
  const std::string login = client.session().refused()->user_name.value_or("");
  if (const auth::Account* account = users.by_login(login)) return account->identity->tenant;
  const std::string name = auth::spelled_out(login);
  return name.substr(0, name.find('/'));
}

std::string known_tenant_of_refused(const Connection& client, const LoopState& loop) {
  const auth::Directory& users = loop.authority.directory();
  const std::string tenant = tenant_of_refused(client, users);
  const bool is_known = client.identity() || tenant == auth::kDefaultTenant ||
                        loop.stats.knows(tenant) || users.has_tenant(tenant);
  return is_known && !auth::is_deleted_tenant(users.tenant_state(tenant)) ? tenant : "";
}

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
  const bool is_locked_out = who != nullptr && end != End::server_busy && users.is_enabled(*who) &&
                             !auth::is_client_banned(*users.records(), who->tenant, who->user,
                                                     connect->client_id, loop.now_ms);
  symptoms.add(is_locked_out ? problem::Kind::clients_locked_out : problem::Kind::logins_refused,
               known_tenant_of_refused(client, loop), why, detail);
}

void note_end(const Connection& client, LoopState& loop) {
  constexpr std::pair<End, const char*> kEnds[] = {{End::malformed, "malformed"},
                                                   {End::protocol_error, "protocol_error"},
                                                   {End::receive_maximum, "receive_maximum"},
                                                   {End::packet_too_large, "packet_too_large"},
                                                   {End::topic_alias, "topic_alias"},
                                                   {End::quota, "quota"},
                                                   {End::server_busy, "server_busy"},
                                                   {End::internal, "internal"}};
  const session::Session& session = client.session();
  for (const auto& [end, name] : kEnds) {
    if (session.end() != end) continue;
    loop.workspace.symptoms.add(problem::Kind::clients_closed, session.tenant(), name, [&] {
      return "the client " + problem::shown(session.client_id()) +
             (*session.end_message() == '\0' ? "" : ": ") + session.end_message();
    });
  }
}

}  // namespace skald::broker
