#include "mqtt/broker/attachments.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/broker/connection.h"
#include "mqtt/broker/guards.h"
#include "mqtt/broker/tenant_limits.h"
#include "mqtt/inbox/duel.h"

namespace skald::broker {

using codec::ReasonCode;
using config::TenantKey;
using session::End;
using session::Session;

namespace {

/// How long a client may wait for a disk that refuses.
constexpr std::uint64_t kAttachMs = 5000;

/// Otherwise its client has left, and it is gone at the end of this round.
bool is_connecting(const Connection& actor) {
  return actor.session().state() == Session::State::connecting;
}

/// In base 16, to be short: small devices have small buffers for CONNACK.
std::string short_text(std::uint64_t number) {
  char text[16];
  return {text, std::to_chars(text, text + sizeof text, number, 16).ptr};
}

}  // namespace

void Attachments::attach(Connection& actor) {
  Session& session = actor.session();
  // In the order in which the connections of all loops came: see evict().
  const std::uint64_t id = (actor.peer().number << 8) | loop_.index;
  actor.session_id = id;
  std::string client_id = session.connect_packet().client_id;
  if (client_id.empty()) {
    // No other node gives it, even if both began in the same millisecond.
    client_id = "auto-" + short_text(loop_.node.life.node.value) + "-" + short_text(id);
    if (actor.peer().own) client_id = std::string(auth::kOwnClientIds) + "$" + client_id;
  }
  session.set_client_id(client_id);
  actor.access().rights = nullptr;  // of the id that the client has not chosen
  attaching_.emplace(
      id, Attaching{
              .actor = &actor, .arrival = inbox::Arrival(loop_.now_ms), .since_ms = loop_.now_ms});
  deadlines_.emplace_back(loop_.now_ms + inbox::Arrival::kPatienceMs, id);
  submit(actor);
}

void Attachments::submit(Connection& actor) {
  Session& session = actor.session();
  const std::string& tenant = actor.identity()->tenant;
  inbox::Attach attach;
  attach.name = {tenant, session.client_id()};
  attach.owner = {loop_.node.life, actor.session_id};
  attach.user = actor.identity()->user;
  const bool ends = actor.identity()->kind == auth::ClientKind::operator_;
  attach.take_from_others = ends || foreign_session_ == config::ForeignSession::replace;
  const Attaching& attaching = attaching_.at(actor.session_id);
  attach.take_from = attaching.take_from;
  attach.yields = attaching.arrival.yields() && SKALD_GUARD(Guard::kTakeoverWaits);
  attach.clean_start = session.clean_start();
  attach.expiry_s = session.wished_expiry_s(session.limits());
  attach.will = session.will(tenant);
  const session::Limits& limits = session.limits();
  attach.quota.max_messages = limits.max_queued_messages;
  attach.quota.max_bytes = limits.max_queued_bytes;
  attach.quota.max_subscriptions = limits.max_subscriptions;
  attach.may_connect = TenantLimits::has_place(actor) || attaching.arrival.displaces();
  if (visit(actor, attach)) return;
  AttachWait wait{.session = actor.session_id, .name = attach.name};
  if (attach.expiry_s > 0) {  // it may turn out to be there already, and need no room
    wait.reserved = loop_.node.usage.reserve(tenant, TenantKey::total_persistent_sessions);
    attach.may_begin = wait.reserved;
  }
  inbox_.submit(std::move(attach), std::move(wait));
}

/// True when no range has to be asked: of a clean session, and of one that it displaces.
bool Attachments::visit(Connection& actor, const inbox::Attach& attach) {
  if (!loop_.node.is_alone()) return false;
  const auto answer = loop_.node.visitors->attach(attach, loop_.now_ms * 1000);
  if (answer.displaced) loop_.ready.evictions.push_back({*answer.displaced, attach.owner});
  if (!answer.result) return false;
  actor.visits = answer.result->result == inbox::Result::done;
  answered({.session = attach.owner.session, .name = attach.name}, *answer.result);
  return true;
}

void Attachments::completed(const AttachWait& wait, const inbox::Completion& completion) {
  const inbox::OperationResult& result = completion.result;
  if (wait.reserved) {
    loop_.node.usage.release(wait.name.tenant, TenantKey::total_persistent_sessions);
  }
  if (loop_.node.is_alone()) {
    const bool is_refused =
        result.result == inbox::Result::over_total || result.result == inbox::Result::no_place;
    loop_.node.visitors->answered(wait.name, !is_refused);
  }
  answered(wait, result);
}

/// By a range, or by Visitors.
void Attachments::answered(const AttachWait& wait, const inbox::OperationResult& result) {
  const auto found = attaching_.find(wait.session);
  if (found == attaching_.end()) {  // gone since
    if (result.result != inbox::Result::done) return;
    departures_.leave(wait.session, inbox::Detach{.name = wait.name,
                                                  .incarnation = result.incarnation,
                                                  .why = inbox::Detach::Why::clean,
                                                  .expiry_s = std::nullopt});
    return;
  }
  Connection& actor = *found->second.actor;
  if (result.result == inbox::Result::done) {
    actor.attached = true;
    if (!TenantLimits::has_place(actor)) {  // in the place of the one that has gone
      actor.counted = true;
      loop_.node.usage.add(wait.name.tenant, TenantKey::total_connections);
    }
    actor.incarnation = result.incarnation;
    found->second.result = result;
  } else if (result.result != inbox::Result::occupied) {
    if (is_connecting(actor)) refuse(wait, actor, result);
    return;
  }
  inbox::OperationResult answer = result;
  answer.unsettled = answer.unsettled && SKALD_GUARD(Guard::kTakeoverWaits);
  if (result.result == inbox::Result::occupied && result.previous) {
    found->second.occupied_by = result.previous->life;
    if (has_lapsed(result.previous->life)) found->second.arrival.previous_lapsed();
  }
  go_on(wait.session, found->second.arrival.attached(answer));
}

bool Attachments::has_lapsed(Life life) const {
  return std::find(lapsed_.begin(), lapsed_.end(), life) != lapsed_.end() ||
         loop_.node.shared.ended(life.node) >= life.number;
}

void Attachments::lapsed(std::vector<Life> lives) {
  lapsed_ = std::move(lives);
  take_from_lapsed();
}

void Attachments::take_from_lapsed() {
  for (auto& [session, attaching] : attaching_) {
    if (!attaching.occupied_by.number || !has_lapsed(attaching.occupied_by)) continue;
    go_on(session, attaching.arrival.previous_lapsed());
  }
}

/// Or asks again, where the reason may have gone.
void Attachments::refuse(const AttachWait& wait, Connection& actor,
                         const inbox::OperationResult& result) {
  const std::string& tenant = wait.name.tenant;
  if (result.result == inbox::Result::over_total) {
    if (!loop_.node.usage.exhausted(tenant, TenantKey::total_persistent_sessions)) {
      submit(actor);  // the room was only reserved, by others that may not need it
    } else {
      loop_.figures.refused(EventKind::out_of_tenant_resource, tenant, actor,
                            "persistent sessions");
      actor.refuse(ReasonCode::quota_exceeded, End::quota, "too many sessions of the tenant");
    }
    return;
  }
  if (result.result == inbox::Result::no_place) {
    if (!actor.tried_again) {
      loop_.figures.refused(EventKind::out_of_tenant_resource, tenant, actor, "connections");
    }
    attaching_.erase(wait.session);
    actor.refuse(ReasonCode::server_busy, End::quota, "too many connections of the tenant");
    return;
  }
  const bool foreign = result.result == inbox::Result::foreign;
  if (foreign && !loop_.authority.directory().knows(tenant, result.user)) {
    attaching_.at(wait.session).take_from = result.incarnation;
    submit(actor);
    return;
  }
  attaching_.erase(wait.session);
  actor.refuse(foreign ? ReasonCode::not_authorized : ReasonCode::server_unavailable,
               foreign ? End::not_authorized : End::server_busy,
               foreign ? "the client identifier is in use by another user" : "");
}

void Attachments::go_on(std::uint64_t session, inbox::Arrival::Next next) {
  if (!is_connecting(*attaching_.at(session).actor)) return;
  if (next == inbox::Arrival::Next::attach) submit(*attaching_.at(session).actor);
  if (next == inbox::Arrival::Next::enter) enter(session);
}

/// The id is this connection's alone: CONNACK, once it is known what is resumed.
void Attachments::enter(std::uint64_t session) {
  const Attaching& attaching = attaching_.at(session);
  Connection& actor = *attaching.actor;
  if (attaching.result.session_present) {
    loop_.ready.inbox.emplace_back(SessionStateWanted{
        {actor.identity()->tenant, actor.session().client_id()}, session, actor.incarnation});
    return;
  }
  if (actor.session().wished_expiry_s(actor.session().limits()) == 0) {
    grant(session, nullptr);
    return;
  }
  inbox::SessionState fresh;
  fresh.incarnation = attaching.result.incarnation;
  fresh.birth = attaching.result.birth;
  fresh.head = 1;
  grant(session, &fresh);
}

void Attachments::grant(std::uint64_t session, const inbox::SessionState* state) {
  const auto found = attaching_.find(session);
  Connection& actor = *found->second.actor;
  const bool evicted = found->second.evicted;
  if (found->second.result.previous) late_routes_.taken(session);
  if (actor.takeovers == inbox::kDuelTakeovers) {
    loop_.node.journal.duel(loop_.now_ms, actor, found->second.rival);
  }
  attaching_.erase(found);
  actor.granted(state);
  if (evicted && actor.session().state() == Session::State::connected) {
    actor.close(ReasonCode::session_taken_over, End::taken_over);
  }
}

void Attachments::on_state(const SessionStateFound& found) {
  const auto attaching = attaching_.find(found.session);
  if (attaching == attaching_.end()) return;
  if (found.state) return grant(found.session, &*found.state);
  // Unless a newer connection has the session, its range has changed its leader. The timeout of
  // CONNECT ends the tries.
  if (attaching->second.evicted || !SKALD_GUARD(Guard::kStateAgain)) {
    return attaching->second.actor->overtaken();
  }
  ask_again_.push_back(found.session);
}

void Attachments::evict(const inbox::Evict& evict) {
  const std::uint64_t id = evict.owner.session;
  if (evict.intent != 0) {  // whatever is open of it closes now
    loop_.ready.inbox.emplace_back(IntentsDone{RangeId{evict.range}, {evict.intent}});
  }
  Connection* actor = nullptr;
  const auto attaching = attaching_.find(id);
  if (attaching != attaching_.end()) {
    actor = attaching->second.actor;
  } else if (Session* session = loop_.dispatch.find(id)) {
    actor = &Connection::of(*session);
  }
  if (actor == nullptr) return departures_.evict(evict, std::nullopt);
  if (evict.to.life == evict.owner.life && evict.to.session >> 8 < id >> 8) {
    // The newest connection has the session; an earlier one that still waits for it is too late.
    loop_.ready.gone_for.push_back({evict.to, "", inbox::kOvertaken});
    return;
  }
  if (attaching != attaching_.end()) attaching->second.evicted = true;
  const std::uint64_t began_us = actor->incarnation >> inbox::kIncarnationBits;
  const std::uint64_t now_us = std::max(began_us, loop_.now_ms * 1000);
  departures_.evict(
      evict, Departures::Displaced{actor->peer().address + ":" + std::to_string(actor->peer().port),
                                   inbox::takeovers_in_a_row(actor->takeovers, now_us - began_us)});
  if (attaching == attaching_.end() && SKALD_GUARD(Guard::kEvictedClosed)) {
    actor->close(ReasonCode::session_taken_over, End::taken_over);  // [MQTT-3.1.4-3]
  }
}

void Attachments::previous_gone(const Evicted& evicted) {
  const auto found = attaching_.find(evicted.owner.session);
  if (found == attaching_.end()) return late_routes_.previous_gone(evicted.owner.session);
  Connection& actor = *found->second.actor;
  if (evicted.takeovers == inbox::kOvertaken) return overtaken(actor);
  found->second.result.previous.reset();
  actor.takeovers = std::max(actor.takeovers, evicted.takeovers);
  departures_.in_a_row(actor.session_id, actor.takeovers);
  found->second.rival = evicted.address;
  go_on(evicted.owner.session, found->second.arrival.previous_gone());
}

/// As if it had been let in before the newer one. It cannot be told the state of a persistent
/// session; then its connection only closes.
void Attachments::overtaken(Connection& actor) {
  if (actor.session().clean_start()) {
    attaching_.at(actor.session_id).evicted = true;
    grant(actor.session_id, nullptr);
  } else {
    actor.overtaken();
  }
}

void Attachments::settled(std::uint64_t session) {
  const auto found = attaching_.find(session);
  if (found != attaching_.end()) go_on(session, found->second.arrival.settled());
}

void Attachments::tick() {
  while (!deadlines_.empty() && deadlines_.front().first <= loop_.now_ms) {
    const std::uint64_t session = deadlines_.front().second;
    deadlines_.pop_front();
    const auto found = attaching_.find(session);
    if (found != attaching_.end()) go_on(session, found->second.arrival.tick(loop_.now_ms));
  }
  for (const std::uint64_t session : std::exchange(ask_again_, {})) {
    if (attaching_.contains(session)) go_on(session, inbox::Arrival::Next::enter);
  }
  take_from_lapsed();  // a life ends without having lapsed when its node starts again at once
  if (loop_.disk_failing) refuse_waiting();
}

/// Nothing can be committed: refuses the clients that wait for their inboxes, so that they come
/// back later. One that is attached after all is detached again.
void Attachments::refuse_waiting() {
  std::vector<Connection*> refused;
  for (const auto& [id, attaching] : attaching_) {
    if (attaching.since_ms + kAttachMs <= loop_.now_ms) refused.push_back(attaching.actor);
  }
  for (Connection* actor : refused) {
    actor->refuse(ReasonCode::server_unavailable, End::server_busy, "the disk refuses writes");
  }
}

void Attachments::detach(Connection& actor, bool stopping) {
  const auto attaching = attaching_.find(actor.session_id);
  const bool accepted = attaching == attaching_.end();
  if (!accepted) attaching_.erase(attaching);
  if (!std::exchange(actor.attached, false)) {
    departures_.leave(actor.session_id, std::nullopt);
    return;
  }
  const Session& session = actor.session();
  inbox::Detach detach;
  detach.name = {actor.identity()->tenant, session.client_id()};
  detach.incarnation = actor.incarnation;
  if ((session.ended_clean() && SKALD_GUARD(Guard::kCleanHasNoWill)) || !accepted) {
    detach.why = inbox::Detach::Why::clean;
  } else if (stopping) {
    detach.why = inbox::Detach::Why::drain;
  }
  if (session.persistent()) {
    detach.expiry_s = session.changed_expiry_s();
    detach.sent_up_to = session.sent_up_to();
  }
  if (detach.why != inbox::Detach::Why::clean && !may_leave_will(actor)) {
    detach.why = inbox::Detach::Why::clean;
  }
  departures_.leave(actor.session_id, std::move(detach));
}

/// Rights of tokens and services are known only while there is a connection, so its end is the last
/// look at them. The Detach waits for an answer of the service.
bool Attachments::may_leave_will(Connection& client) {
  if (!client.will_topic || !loop_.rights.decides_wills_early()) return true;
  const auto refuse = [this, tenant = client.identity()->tenant, topic = *client.will_topic] {
    loop_.figures.done(EventKind::will_dist_error, tenant, topic);
  };
  const std::uint64_t session = client.session_id;
  const auth::Decision right =
      loop_.rights.decide_will(client, [this, session, refuse](bool allowed) {
        if (!allowed) {
          refuse();
          departures_.drop_will(session);
        }
        departures_.release(session);
      });
  if (right == auth::Decision::unknown) departures_.hold(session);
  if (right == auth::Decision::denied) refuse();
  return right != auth::Decision::denied;
}

}  // namespace skald::broker
