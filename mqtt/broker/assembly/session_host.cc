#include "mqtt/broker/assembly/session_host.h"

#include <memory>
#include <string>

#include "mqtt/broker/loop/guards.h"
#include "mqtt/connectors/bridge/local_session.h"

namespace skald::broker {

using codec::ReasonCode;
using session::End;
using session::Session;

ReasonCode SessionHost::enter_tenant(Connection& connection) {
  const ReasonCode reason = parts_.tenant_limits.enter(connection);
  if (connection.counted) parts_.connections.set_placed(connection, true);
  return reason;
}

void SessionHost::accept_session(Connection& connection, const inbox::SessionState* state) {
  Session& session = connection.session();
  const bool clean = session.clean_start();
  const std::string_view tenant = loop_.stats.intern(connection.identity()->tenant);
  const std::string& prefix = loop_.node.options.mqtt.response_information;
  const std::string response = prefix.empty() ? "" : prefix + session.client_id();
  const std::uint64_t birth = state == nullptr ? connection.incarnation : state->birth;
  Session::Identity identity{
      .tenant = tenant,
      .publisher = mqtt::persistent_publisher(tenant, session.client_id(), birth),
      .first_sequence = connection.incarnation,
      .response_information = response,
      .authentication_data = connection.proof()};
  if (state != nullptr && connection.identity()->kind == auth::ClientKind::bridge) {
    bridge::LocalSession told{state->last > 0, !state->accepted.empty()};
    for (const auto& one : state->subscriptions) told.filters.push_back(one.first);
    identity.user_properties = told.to_properties();
  }
  loop_.stats.count_in(session, tenant, connection.peer().own != nullptr);
  parts_.connections.set_placed(connection, true);  // a takeover may have got its place only now
  if (connection.visits) ++loop_.stats.of(tenant).in_memory_sessions;
  if (state == nullptr) {
    session.accept(identity, loop_.now_ms);
  } else {
    const bool present = state->birth != state->incarnation;
    const session::Stuck stuck =
        loop_.node.shared.stuck_of({std::string(tenant), session.client_id()}, state->birth);
    session::Resume resume = session::Resume::of(*state, present && !state->is_anew);
    if (stuck.is_suspect()) resume.suspect = stuck.seq;
    // In a cluster, the session's queue may hold more messages than `state` shows. Another node may
    // lead the inbox, and may have queued them without notifying this loop.
    resume.unsure = present && !loop_.node.is_alone();
    session.accept(identity, loop_.now_ms, &resume);
    connection.persistent = std::make_shared<PersistentSession>();
    connection.persistent->user = connection.identity()->user;
    connection.persistent->birth = state->birth;
    connection.persistent->routed_after = state->routed_after;
    connection.persistent->stuck = stuck;
    connection.persistent->was_cut_off = state->is_cut_off;
    connection.persistent->subscriptions.insert(state->subscriptions.begin(),
                                                state->subscriptions.end());
    connection.persistent->positions.insert(state->positions.begin(), state->positions.end());
  }
  // Apply the current limits. The configuration may have been reloaded while this client was
  // connecting, and a reload updates only connected clients.
  const session::Limits& attached_with = session.limits();
  parts_.tenant_limits.renew(session);
  parts_.attachments.limits_changed(connection, attached_with);
  session.set_restricted(loop_.rights.restricts(connection));
  loop_.dispatch.add(session, connection.session_id);
  if (!connection.peer().own) parts_.traffic.connected(tenant, session.client_id());
  if (auto shown = connection.certificate()) {
    const auth::Identity& who = *connection.identity();
    const bool names_user = who.signed_ms == shown->issued_ms;
    parts_.traffic.logged_in({who.tenant, session.client_id(), who.user,
                              names_user ? who.user : who.user + " " + shown->subject,
                              static_cast<std::int64_t>(shown->issued_ms / 1000), shown->ends_s,
                              shown->ends_s - shown->begins_s});
  }
  loop_.node.client_log.accepted(loop_.now_ms, connection, connection.identity()->user, clean);
  if (state == nullptr) return;
  parts_.sys.resume(connection);
  parts_.sources.resume(connection);
  parts_.sessions.collect(connection);
}

/// A client that is sent away reconnects at once. Before the Detach, that would count as a takeover
/// of its own session, which publishes its will. Under a new client id, its first publishes could
/// overtake the will.
bool SessionHost::delays_goodbye(const Connection& connection) const {
  return connection.session().end() == End::shutting_down && connection.attached &&
         connection.will && !loop_.cannot_commit && !parts_.lease.refuses_clients() &&
         SKALD_GUARD(Guard::kGoodbyeAfterDetach);
}

void SessionHost::session_over(Connection& connection) {
  Session& session = connection.session();
  parts_.end_reports.report(connection);
  parts_.tenant_limits.leave(connection);
  parts_.connections.set_placed(connection, false);
  if (loop_.dispatch.find(connection.session_id) == &session) {
    TenantStats& stats = loop_.stats.of(session.tenant());
    --(connection.peer().own ? stats.own_clients : stats.clients);
    if (connection.visits) --stats.in_memory_sessions;
    parts_.sys.leave(connection);
    parts_.sources.drop(connection);
    parts_.subscriptions.drop_all(session);
    loop_.dispatch.remove(session);
    parts_.feeds.forget(connection.session_id);
    parts_.held.drop(connection.session_id);
    session.drop_queued();
    parts_.publishes.send_rest();
  }
  if (connection.attached && session.persistent()) {  // update the inbox before detaching
    parts_.sessions.leave(connection);
  }
  const bool sent_away = session.end() == End::shutting_down;
  parts_.attachments.detach(connection, sent_away);
  parts_.sessions.drop(connection);
  parts_.stalled.drop(connection);
}

void SessionHost::publish(Connection& from, mqtt::PublicationView& publication) {
  if (from.identity()->kind == auth::ClientKind::sink) [[unlikely]]
    return parts_.sink_calls.receive(from, publication);
  parts_.client_publishes.receive(from, publication);
}

/// Packets of a client take effect in the order in which it sent them: a subscription does not
/// overtake publishes that have to be stored first.
void SessionHost::subscribe(Connection& from) {
  parts_.appends.send_rest();
  const bool waits = SKALD_GUARD(Guard::kSubscribeBehindHeld) && parts_.held.put_behind(from);
  if (!waits) parts_.subscriptions.change(from);
}

void SessionHost::burst_done(Connection& from) {
  Session& session = from.session();
  if (loop_.dispatch.has_batches()) loop_.send_batches(&session);
  parts_.publishes.burst_done();
  if (!loop_.node.is_alone()) parts_.nodes.burst_done(session);
  if (session.persistent()) parts_.sessions.collect(from);
  if (!session.output().empty()) loop_.dispatch.mark_dirty(session);
  progressed(from);
}

void SessionHost::progressed(Connection& session) {
  if (loop_.dispatch.back_pressure().receivers_behind() > 0 || session.session().slow()) {
    loop_.dispatch.back_pressure().progressed(session.session());
  }
  parts_.sources.send(session);
  if (session.session().persistent()) parts_.sessions.collect(session);
}

}  // namespace skald::broker
