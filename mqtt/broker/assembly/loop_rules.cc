#include "mqtt/broker/assembly/loop_rules.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/concerned.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/broker/loop/changed_filter.h"
#include "mqtt/broker/publishing/sparkplug.h"

namespace skald::broker {

using session::Session;

LoopRules::LoopRules(BrokerParts& parts) : parts_(parts) {
  set_users(loop_.node.users->with(loop_.node.users->records()));  // with roles of this thread
  take_options(loop_.node.options);
}

void LoopRules::take_options(const config::Options& options) {
  parts_.tenant_limits.set(options);
  parts_.stored_limits.set(options);
  loop_.accounts.set(options);
  parts_.appends.set(options);
  parts_.declared.set(options);
  parts_.edits.set(loop_.node.shared.file());
  loop_.rights.set_bridges(options.bridges);
  parts_.attachments.set_foreign_session(options.auth.foreign_session);
}

void LoopRules::set_users(const auth::DirectoryRef& users, bool keeps_rights) {
  loop_.authority.set_directory(users);
  loop_.rights.set_rules(users, keeps_rights);
  parts_.tenant_limits.count_tenants();
  loop_.dispatch.authorize_inboxes(users->restricts() ? &loop_.rights : nullptr);
}

void LoopRules::reload(const auth::DirectoryRef& users, const config::Options& options) {
  parts_.idle_mode.end();
  set_users(users->with(loop_.authority.directory().records()));
  take_options(options);
  for (Connection* connection : parts_.connections.all()) {
    if (!connection->identity() || connection->closed) continue;
    loop_.rights.take(*connection);
    Session& session = connection->session();
    if (session.state() != Session::State::connected) continue;
    const session::Limits& before = session.limits();
    parts_.tenant_limits.renew(session);
    parts_.attachments.limits_changed(*connection, before);
  }
  has_news_ = true;
  review_clients();
  for (Connection* connection : parts_.connections.all()) {
    if (connection->identity() && !connection->closed) connection->rights_known();
  }
}

void LoopRules::take_records() {
  const records::TableRef table = loop_.node.shared.newer_records(records_version_);
  if (!table) [[likely]]
    return;
  const auth::Directory& before = loop_.authority.directory();
  const auth::Concerned concerned = auth::concerned_by(*before.records(), *table);
  has_news_ |= concerned.everybody;
  set_users(before.with(table, !concerned.everybody), !concerned.everybody);
  Connections& connections = parts_.connections;
  for (const std::string& user : concerned.users) connections.doubt_user(user);
  for (std::size_t i = 0; !concerned.client_ids.empty() && i < connections.size(); ++i) {
    Connection& one = connections.at(i);
    if (one.identity() && concerned.client_ids.contains(one.client_id())) connections.doubt(one);
  }
  parts_.declared.follow_sinks();
  forget_ended_tenants(*table);
}

/// A later tenant of the same name must see nothing of them. The watch is kept with the stories,
/// because those outlast the broker.
void LoopRules::forget_ended_tenants(const records::Table& table) {
  const auth::TenantNames ended = parts_.stories->creations().take_ended(table);
  for (const std::string& tenant : ended) {
    loop_.tracer.forget(tenant);
    parts_.sys.forget(tenant);
  }
  for (std::size_t i = 0; !ended.empty() && i < parts_.connections.size(); ++i) {
    Connection& one = parts_.connections.at(i);
    one.has_lost_tenant |= one.identity() && ended.contains(one.identity()->tenant);
  }
  const auto is_gone = [&](std::string_view tenant) {
    return ended.contains(tenant) || loop_.authority.is_deleted(tenant);
  };
  parts_.stories->forget(is_gone);
  parts_.traffic.forget(is_gone);
  loop_.rights.denials().forget(is_gone);
}

void LoopRules::take_issuer_keys(auth::KeyDigests keys) {
  loop_.authority.set_issuer_keys(std::move(keys));
  has_news_ = true;
}

/// Closes the clients that have lost their access, and updates the rights of the others. A pass
/// walks backwards, like Sweep. It is never begun again before its end, because frequent changes
/// would then keep it from the last clients.
void LoopRules::review_clients() {
  constexpr std::size_t kClientsAtOnce = 128;  // each may cost the check of a certificate's chain
  Connections& connections = parts_.connections;
  const bool has_news = std::exchange(has_news_, false);
  review_due_ |= has_news;
  if (unreviewed_ == 0 && std::exchange(review_due_, false)) unreviewed_ = connections.size();
  // Until its turn, check each message of a client, so that new rights hold at once.
  for (std::size_t i = 0; has_news && i < connections.size(); ++i) {
    if (connections.at(i).identity()) connections.at(i).session().set_restricted(true);
  }
  unreviewed_ = std::min(unreviewed_, connections.size());
  for (std::size_t left = std::min(unreviewed_, kClientsAtOnce); left > 0; --left)
    review(connections.at(--unreviewed_));
  for (std::size_t left = kClientsAtOnce; left > 0 && connections.has_doubted(); --left)
    review(connections.take_doubted());
}

void LoopRules::review(Connection& connection) {
  if (!connection.identity() || connection.closed || connection.close_if_barred()) return;
  connection.session().set_restricted(loop_.rights.restricts(connection));
  parts_.sources.review(connection);
}

auth::Explanation LoopRules::explain(const auth::IdentityRef& identity, auth::Action action,
                                     const std::string& client_id, std::string topic) {
  const auto denied = [](const char* why) {
    return auth::Explanation{auth::Decision::denied, why};
  };
  const auth::Directory& users = loop_.authority.directory();
  if (const char* why = users.why_barred(*identity, client_id)) return denied(why);
  if (!users.resolve(identity->tenant, identity->user).exists()) return denied("it cannot log in");
  if (auth::is_client_banned(*users.records(), identity->tenant, identity->user, client_id,
                             loop_.now_ms))
    return denied("it is banned");
  if (action == auth::Action::publish && topic.starts_with(kCertificates) &&
      parts_.tenant_limits.of(identity->tenant).sparkplug)
    return denied("the topic is reserved");
  if (action == auth::Action::subscribe && topic::is_shared(topic)) {
    auth::Access access{identity, nullptr};
    if (users.has_rights_service()) access.service = std::make_shared<auth::ServiceRights>(nullptr);
    if (const char* why = loop_.rights.check_queue(access, client_id, topic).why)
      return denied(why);
    topic = with_present_filter(loop_.dispatch, identity->tenant, topic);
  }
  if (action == auth::Action::subscribe && topic::is_stream(topic)) {
    if (std::string why = parts_.readers.fault_of(identity->tenant, topic, {}); !why.empty())
      return {auth::Decision::denied, std::move(why)};
  }
  return loop_.rights.explain(*identity, action, client_id, topic);
}

}  // namespace skald::broker
