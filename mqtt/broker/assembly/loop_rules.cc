#include "mqtt/broker/assembly/loop_rules.h"

#include <memory>
#include <utility>

#include "mqtt/auth/bans.h"
#include "mqtt/auth/stored_user.h"
#include "mqtt/broker/loop/changed_filter.h"
#include "mqtt/broker/publishing/sparkplug.h"
#include "mqtt/records/state.h"

namespace skald::broker {

using codec::ReasonCode;
using session::End;
using session::Session;

LoopRules::LoopRules(BrokerParts& parts) : parts_(parts) {
  set_users(loop_.node.users);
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

void LoopRules::set_users(const auth::DirectoryRef& users) {
  loop_.authority.set_directory(users);
  loop_.rights.set_rules(users);
  parts_.tenant_limits.count_tenants();
  loop_.dispatch.authorize_inboxes(users->restricts() ? &loop_.rights : nullptr);
}

void LoopRules::reload(const auth::DirectoryRef& users, const config::Options& options) {
  parts_.idle_mode.end();
  set_users(users->with(loop_.authority.directory().records()));
  take_options(options);
  for (Connection* connection : parts_.connections.all()) {
    if (connection->close_if_revoked() || !connection->identity() || connection->closed) continue;
    loop_.rights.take(*connection);
    Session& session = connection->session();
    if (session.state() != Session::State::connected) continue;
    const session::Limits& before = session.limits();
    parts_.tenant_limits.renew(session);
    parts_.attachments.limits_changed(*connection, before);
  }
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
  // Recheck the connected clients after any change other than adding users. If clients can log in
  // without being listed (by certificate, token or HTTP service), always recheck: a client may
  // already be connected under the name of a new user.
  review_due_ |= (before.admits_unlisted() &&
                  records::version_of(*table) != records::version_of(*before.records())) ||
                 records::revision_of(*table) != records::revision_of(*before.records());
  set_users(before.with(table));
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
  const auto is_gone = [&](std::string_view tenant) {
    return ended.contains(tenant) || loop_.authority.is_deleted(tenant);
  };
  parts_.stories->forget(is_gone);
  parts_.traffic.forget(is_gone);
  loop_.rights.denials().forget(is_gone);
}

/// Closes the clients that have lost their access, and updates the rights of the others.
void LoopRules::review_clients() {
  review_due_ = false;
  for (Connection* connection : parts_.connections.all()) {
    if (!connection->identity() || connection->closed || connection->close_if_barred()) continue;
    const bool welcome = connection->identity()->user.empty() &&
                         connection->peer().anonymous != config::Anonymous::standard;
    if (!welcome && loop_.authority.directory().is_stale(*connection->identity(),
                                                         connection->peer().loopback)) {
      connection->close(ReasonCode::not_authorized, End::not_authorized, "the user has changed");
      continue;
    }
    connection->review_expiry();
    connection->session().set_restricted(loop_.rights.restricts(*connection));
    parts_.sources.review(*connection);
  }
}

auth::Explanation LoopRules::explain(const auth::IdentityRef& identity, auth::Action action,
                                     const std::string& client_id, std::string topic) {
  const auto denied = [](const char* why) {
    return auth::Explanation{auth::Decision::denied, why};
  };
  const auth::Directory& users = loop_.authority.directory();
  if (const char* why = users.why_barred(*identity, client_id)) return denied(why);
  if (!users.knows(identity->tenant, identity->user)) return denied("it cannot log in");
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
