#include "mqtt/broker/sessions/attachments.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>
#include <vector>

#include "config/problems/kinds.h"
#include "config/queues.h"
#include "kv/timing.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/monitoring/end_reason.h"
#include "mqtt/broker/sessions/presence_messages.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/takeover_loop.h"
#include "mqtt/state/presence_guards.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

using codec::ReasonCode;
using config::TenantKey;
using session::End;
using session::Session;

namespace {

/// How long a connecting client may wait while nothing can be committed, for example because the
/// disk fails.
constexpr std::uint64_t kAttachMs = 5000;
/// A will up to this size counts as a part of its connection, so that it needs no room.
constexpr std::size_t kSmallWillBytes = 2048;

/// Returns false if the client has left. The connection is then destroyed at the end of this round.
bool is_connecting(const Connection& connection) {
  return connection.session().state() == Session::State::connecting;
}

bool has_presence(const Connection& connection) {
  return connection.session().limits().presence != config::Presence::off && !connection.peer().own;
}

void refuse_for_room(LoopState& loop, Connection& connection, const char* why) {
  loop.stats.refused(EventKind::out_of_tenant_resource, connection.identity()->tenant, connection,
                     why);
  connection.refuse(ReasonCode::quota_exceeded, End::quota, why);
}

/// Counts a will towards its user's limit of stored bytes now, because nobody can be refused when
/// it is published. A short status is free, so that devices with one user can all return at once.
bool admits_will(LoopState& loop, Connection& connection) {
  const auto& will = connection.session().connect_packet().will;
  if (!will) return true;
  const std::size_t bytes = will->topic.size() + will->properties.size() + will->payload.size();
  const std::uint64_t per_second =
      loop.rights.limits(connection.access(), connection.session().client_id())
          .stored_bytes_per_second;
  return per_second == 0 || bytes <= StorageAccounts::kStatusBytes ||
         !loop.accounts.spend_of_user(*connection.identity(), bytes, per_second);
}

inbox::Quota quota_of(const session::Limits& limits) {
  return {limits.max_queued_messages, limits.max_queued_bytes, limits.max_subscriptions};
}

/// An imported session may be for a listener with a mount point.
std::uint64_t mount_of(const LoopState& loop, const Connection& client) {
  const std::string_view mount_point = client.session().mount_point();
  if (!mount_point.empty()) return inbox::name_hash({}, mount_point) | 1;
  return loop.owners.is_on() && !client.peer().own ? inbox::kNoMount : 0;
}

/// True if a session that has no inbox::Attach::mount has subscriptions outside the client's mount
/// point (design.md section 5). A queue's member is stored under the queue's id, which tells
/// nothing.
bool leads_out(LoopState& loop, const Connection& client, const inbox::SessionState& state) {
  if (client.session().mount_point().empty()) return false;
  return std::ranges::any_of(state.subscriptions, [&](const auto& one) {
    const std::string_view topics = topic::topics_of(one.first);
    const bool reads_queue =
        topic::is_shared(one.first) &&
        (topics.starts_with(config::kDeadLetters) ||
         loop.dispatch.declared(client.identity()->tenant, queue::name_in(one.first)) != nullptr);
    return !reads_queue && client.session().is_outside(topics);
  });
}

/// See Attaching::former_up_to. A deletion in the future is in doubt, and so erases nothing.
inbox::Incarnation former_up_to(LoopState& loop, const Connection& client) {
  if (client.session().clean_start()) return 0;
  const auth::Identity& who = *client.identity();
  const auto user = loop.authority.directory().resolve(who.tenant, who.user).stored;
  if (!user || user->deleted_ms > loop.now_ms) return 0;
  return user->deleted_ms * 1000 << inbox::kIncarnationBits;
}

/// Formats in hex to keep assigned client ids short: small devices have small CONNACK buffers.
std::string short_text(std::uint64_t number) {
  char text[16];
  return {text, std::to_chars(text, text + sizeof text, number, 16).ptr};
}

}  // namespace

void Attachments::attach(Connection& connection) {
  Session& session = connection.session();
  // Ids reflect the order in which connections arrived, across all loops; evict() relies on that.
  const std::uint64_t id = (connection.peer().number << 8) | loop_.index;
  connection.session_id = id;
  std::string client_id = session.connect_packet().client_id;
  if (client_id.empty()) {
    // The id is unique across nodes, even if two of them started in the same millisecond.
    client_id = "auto-" + short_text(loop_.node.epoch.node.value) + "-" + short_text(id);
    if (connection.peer().own) client_id = std::string(auth::kOwnClientIds) + "$" + client_id;
  }
  session.set_client_id(client_id);
  connection.access().rights = nullptr;  // rights depend on the newly assigned client id
  if (!admits_will(loop_, connection))
    return refuse_for_room(loop_, connection,
                           "the will exceeds the user's stored-bytes-per-second");
  attaching_.emplace(id,
                     Attaching{.connection = &connection,
                               .arrival = inbox::Arrival(loop_.now_ms),
                               .since_ms = loop_.now_ms,
                               .writes = EarlierWrites(loop_.node, loop_.now_ms),
                               .not_after = (loop_.now_ms + 1) * 1000 << inbox::kIncarnationBits,
                               .former_up_to = former_up_to(loop_, connection)});
  deadlines_.emplace_back(loop_.now_ms + inbox::Arrival::kTimeoutMs, id);
  const bool needs_no_range = loop_.node.is_alone() && !session.connect_packet().will &&
                              !has_presence(connection) &&
                              session.requested_expiry_s(session.limits()) == 0;
  if (session.connect_packet().will || session.requested_expiry_s(session.limits()) > 0)
    loop_.owners.note_possession(*connection.identity());
  if (needs_no_range || connection.peer().own) return submit(connection);
  const RangeId range = inbox_.range_for({connection.identity()->tenant, client_id});
  const auto& will = session.connect_packet().will;
  const std::size_t bytes =
      sizeof(Connection) + (will ? will->payload.size() + will->topic.size() : 0);
  if (admission_.enter(range, id, bytes, loop_.now_ms)) return submit(connection, range);
  attaching_.at(id).line = range;
  connection.awaits_admission = true;
}

void Attachments::limits_changed(const Connection& connection, const session::Limits& before) {
  const Session& session = connection.session();
  const inbox::Quota quota = quota_of(session.limits());
  if (!session.persistent() || quota == quota_of(before)) return;
  inbox_.submit(inbox::SetQuota{
      {connection.identity()->tenant, session.client_id()}, connection.incarnation, quota});
}

void Attachments::admit(bool is_busy) {
  admission_.set_busy(is_busy);
  while (const std::optional<std::uint64_t> session = admission_.next(loop_.now_ms)) {
    Attaching& attaching = attaching_.at(*session);
    const RangeId range = *std::exchange(attaching.line, std::nullopt);
    attaching.connection->awaits_admission = false;
    // Start the takeover timeout only now, so that the time spent in the queue does not count.
    attaching.arrival = inbox::Arrival(loop_.now_ms);
    deadlines_.emplace_back(loop_.now_ms + inbox::Arrival::kTimeoutMs, *session);
    is_connecting(*attaching.connection) ? submit(*attaching.connection, range)
                                         : admission_.answered(range);
  }
}

void Attachments::submit(Connection& connection, std::optional<RangeId> admitted) {
  Session& session = connection.session();
  const std::string& tenant = connection.identity()->tenant;
  inbox::Attach attach;
  attach.name = {tenant, session.client_id()};
  attach.owner = {loop_.node.epoch, connection.session_id};
  attach.user = connection.identity()->user;
  attach.take_from_others = connection.identity()->kind == auth::ClientKind::operator_;
  const Attaching& attaching = attaching_.at(connection.session_id);
  attach.take_from = attaching.take_from;
  if (!loop_.node.is_alone() && SKALD_GUARD(Guard::kLateAttach))
    attach.not_after = attaching.not_after;
  attach.yields = attaching.arrival.yields() && SKALD_GUARD(Guard::kTakeoverWaits);
  attach.clean_start = session.clean_start();
  // This replaces a former user's session. A newer one stays, and the answer is Result::late.
  if (attaching.former_up_to != 0) {
    attach.clean_start = true;
    attach.not_after = attaching.former_up_to;
  }
  attach.generation = connection.generation;
  attach.adopts = attaching.adopts;
  attach.mount = mount_of(loop_, connection);
  attach.expiry_s = session.requested_expiry_s(session.limits());
  attach.reach = session.window_to_come();
  attach.asks_for_expiry = session.is_v5() || session.limits().has_v3_expiry;
  attach.will = session.will(tenant);
  if (has_presence(connection))
    attach.presence = presence_of(connection, loop_.node.options.node.name);
  attach.quota = quota_of(session.limits());
  attach.may_connect = TenantLimits::has_place(connection) || attaching.arrival.displaces();
  const std::size_t will_bytes = attach.will ? attach.will->publication->size_bytes() : 0;
  const bool leaves_more = will_bytes > kSmallWillBytes;
  if (!loop_.accounts.paces_request(tenant,
                                    (leaves_more ? will_bytes : 0) + attach.name.client_id.size(),
                                    tenant::Place::inboxes)) {
    if (admitted) admission_.answered(*admitted);
    return refuse_for_room(loop_, connection, StorageAccounts::kTooFast);
  }
  if (attach_in_memory(connection, attach)) {
    if (admitted) admission_.answered(*admitted);
    return;
  }
  AttachWait wait{.session = connection.session_id, .name = attach.name, .admitted = admitted};
  if (attach.expiry_s > 0 || leaves_more) {
    const std::size_t bytes = will_bytes + attach.name.client_id.size() + attach.user.size();
    wait.room = loop_.accounts.reserve(tenant, tenant::kSession + tenant::kResidentByte * bytes,
                                       tenant::Place::inboxes);
    attach.may_begin =
        wait.room || connection.peer().own || !SKALD_GUARD(budget::Guard::kSessionCharged);
    wait.lacks_room = !attach.may_begin;
    if (leaves_more && wait.lacks_room) attach.may_connect = false;
  }
  // Attach even if the tenant's quota of persistent sessions is full, because resuming an existing
  // session needs no quota.
  if (attach.expiry_s > 0) {
    wait.reserved = loop_.node.usage.reserve(tenant, TenantKey::total_persistent_sessions);
    attach.may_begin &= wait.reserved;
  }
  inbox_.submit(std::move(attach), std::move(wait));
}

/// True if the attach was answered from the in-memory sessions, so that no range has to be asked.
bool Attachments::attach_in_memory(Connection& connection, const inbox::Attach& attach) {
  if (!loop_.node.is_alone()) return false;
  const auto answer = loop_.node.in_memory_sessions->attach(attach, loop_.now_ms * 1000);
  if (answer.displaced) loop_.ready.evictions.push_back({*answer.displaced, attach.owner});
  if (!answer.result) return false;
  connection.visits = answer.result->result == inbox::Result::done;
  answered({.session = attach.owner.session, .name = attach.name}, *answer.result);
  return true;
}

void Attachments::completed(const AttachWait& wait, const inbox::Completion& completion) {
  const inbox::OperationResult& result = completion.result;
  if (wait.admitted) admission_.answered(*wait.admitted);
  if (wait.reserved) {
    loop_.node.usage.release(wait.name.tenant, TenantKey::total_persistent_sessions);
  }
  if (loop_.node.is_alone()) {
    const bool is_refused =
        result.result == inbox::Result::over_total || result.result == inbox::Result::no_place;
    loop_.node.in_memory_sessions->answered(wait.name, !is_refused);
  }
  answered(wait, result);
}

/// Handles the answer to an Attach, from a range or from InMemorySessions.
void Attachments::answered(const AttachWait& wait, const inbox::OperationResult& result) {
  const auto found = attaching_.find(wait.session);
  if (found == attaching_.end()) {  // the connection has closed meanwhile
    if (result.result != inbox::Result::done) return;
    departures_.leave(wait.session, inbox::Detach{.name = wait.name,
                                                  .incarnation = result.incarnation,
                                                  .why = inbox::Detach::Why::clean,
                                                  .expiry_s = std::nullopt,
                                                  .reason = inbox::EndReason::tcp_closed});
    return;
  }
  Connection& connection = *found->second.connection;
  if (result.result == inbox::Result::done) {
    connection.attached = true;
    // Count the connection against its tenant's limit, in place of the one that it has displaced.
    if (!TenantLimits::has_place(connection)) {
      connection.counted = true;
      loop_.node.usage.add(wait.name.tenant, TenantKey::total_connections);
    }
    connection.incarnation = result.incarnation;
    found->second.result = result;
  } else if (result.result != inbox::Result::occupied) {
    if (is_connecting(connection)) refuse(wait, connection, result);
    return;
  }
  inbox::OperationResult answer = result;
  answer.unsettled = answer.unsettled && SKALD_GUARD(Guard::kTakeoverWaits);
  if (result.result == inbox::Result::occupied && result.previous) {
    found->second.occupied_by = result.previous->epoch;
    if (has_lapsed(result.previous->epoch)) found->second.arrival.previous_lapsed();
  }
  go_on(wait.session, found->second.arrival.attached(answer));
}

bool Attachments::has_lapsed(LivenessEpoch epoch) const {
  return std::find(lapsed_.begin(), lapsed_.end(), epoch) != lapsed_.end() ||
         loop_.node.shared.ended(epoch.node) >= epoch.number;
}

void Attachments::lapsed(std::vector<LivenessEpoch> epochs) {
  lapsed_ = std::move(epochs);
  take_from_lapsed();
}

void Attachments::take_from_lapsed() {
  for (auto& [session, attaching] : attaching_) {
    if (!attaching.occupied_by.number || !has_lapsed(attaching.occupied_by)) continue;
    go_on(session, attaching.arrival.previous_lapsed());
  }
}

/// Refuses the connection, or retries the Attach if the cause may have passed.
void Attachments::refuse(const AttachWait& wait, Connection& connection,
                         const inbox::OperationResult& result) {
  const std::string& tenant = wait.name.tenant;
  if (result.result == inbox::Result::late) {
    if (std::exchange(attaching_.at(wait.session).former_up_to, 0) != 0) return submit(connection);
    if (connection.has_left() && !connection.has_input()) return connection.overtaken();
    attaching_.at(wait.session).not_after = result.incarnation;
    return submit(connection);
  }
  if (wait.lacks_room &&
      (result.result == inbox::Result::over_total || result.result == inbox::Result::no_place)) {
    return refuse_for_room(loop_, connection, StorageAccounts::kUsedUp);
  }
  if (result.result == inbox::Result::over_total) {
    if (!loop_.node.usage.exhausted(tenant, TenantKey::total_persistent_sessions)) {
      submit(connection);  // retry: other clients have reserved the quota, but may not need it
    } else {
      loop_.stats.refused(EventKind::out_of_tenant_resource, tenant, connection,
                          "persistent sessions");
      connection.refuse(ReasonCode::quota_exceeded, End::quota, "too many sessions of the tenant");
    }
    return;
  }
  if (result.result == inbox::Result::no_place) {
    if (!connection.tried_again) {
      loop_.stats.refused(EventKind::out_of_tenant_resource, tenant, connection, "connections");
    }
    attaching_.erase(wait.session);
    connection.refuse(ReasonCode::server_busy, End::quota, "too many connections of the tenant");
    return;
  }
  if (result.result == inbox::Result::foreign) return judge_foreign(connection, result);
  attaching_.erase(wait.session);
  connection.refuse(ReasonCode::server_unavailable, End::server_busy, "");
}

/// Resumes or replaces a session whose user, generation or mount point is not the client's, or
/// refuses the client. Nothing has changed so far.
void Attachments::judge_foreign(Connection& connection, const inbox::OperationResult& result) {
  using Standing = auth::Owners::Standing;
  Attaching& attaching = attaching_.at(connection.session_id);
  const auth::Owner client = connection.owner();
  const auth::Owner owner{client.tenant, result.user, client.client_id, result.generation};
  const Standing standing = loop_.owners.standing(owner, auth::source_of(client.generation));
  const bool is_own = owner.user == client.user && standing == Standing::own;
  if (is_own && attaching.adopts != result.incarnation &&
      (owner.generation != client.generation || result.session_present)) {
    attaching.adopts = result.incarnation;
    if (!result.session_present) return submit(connection);
    loop_.ready.inbox.emplace_back(
        SessionStateWanted{{connection.identity()->tenant, connection.client_id()},
                           connection.session_id,
                           result.incarnation});
    return;
  }
  // Under a client's id, an own client is that of `skald ctl end`, which has done its work.
  if (foreign_session_ == config::ForeignSession::replace || owner.user == auth::kOwnMark ||
      loop_.owners.judge(owner).verdict >= auth::Absence::ended ||
      loop_.authority.directory().resolve(owner.tenant, owner.user).state == auth::User::shut_out) {
    attaching.take_from = result.incarnation;
    return submit(connection);
  }
  if (owner.user == client.user && !is_own)
    loop_.workspace.symptoms.add(problem::Kind::owner_changed, owner.tenant, owner.user,
                                 auth::kOwnerChanged);
  attaching_.erase(connection.session_id);
  connection.refuse(ReasonCode::not_authorized, End::not_authorized,
                    is_own ? "its session has another mount point"
                    : owner.user == client.user
                        ? auth::kOwnerChanged
                        : "the client identifier is in use by another user");
}

void Attachments::go_on(std::uint64_t session, inbox::Arrival::Next next) {
  if (!is_connecting(*attaching_.at(session).connection)) return;
  if (next == inbox::Arrival::Next::attach) submit(*attaching_.at(session).connection);
  if (next == inbox::Arrival::Next::enter) enter(session);
}

static std::string without_port(const std::string& address) {
  return address.substr(0, address.rfind(':'));
}

static Departures::Displaced describe_displaced(const Connection& old, mqtt::TimeMs now_ms) {
  const auto since = [now_ms](mqtt::TimeMs then_ms) { return now_ms - std::min(now_ms, then_ms); };
  const bool fights =
      inbox::is_in_fight({old.rivals}, old.peer().address, since(old.connected_ms()),
                         since(old.session().last_received_ms()));
  return {old.peer().address + ":" + std::to_string(old.peer().port),
          inbox::takeovers_in_a_row(fights ? old.takeovers : 0), old.rivals};
}

static std::string describe_fight(const std::string& one, const std::string& other) {
  if (one == other) return "several devices at " + one + " use it, or one keeps reconnecting";
  return "devices at " + std::min(one, other) + " and " + std::max(one, other) + " use it";
}

/// Call this once the connection owns its client id. Sends CONNACK, after fetching the session's
/// state if there is one to resume.
void Attachments::enter(std::uint64_t session) {
  Attaching& attaching = attaching_.at(session);
  if (!attaching.writes.are_over(loop_.node, loop_.now_ms))
    return behind_writes_.push_back(session);
  Connection& connection = *attaching.connection;
  if (attaching.result.session_present) {
    loop_.ready.inbox.emplace_back(
        SessionStateWanted{{connection.identity()->tenant, connection.session().client_id()},
                           session,
                           connection.incarnation});
    return;
  }
  if (connection.session().requested_expiry_s(connection.session().limits()) == 0) {
    grant(session, std::nullopt);
    return;
  }
  inbox::SessionState fresh;
  fresh.incarnation = attaching.result.incarnation;
  fresh.birth = attaching.result.birth;
  fresh.head = 1;
  grant(session, std::move(fresh));
}

void Attachments::follow_writes() {
  while (!behind_writes_.empty()) {
    const auto found = attaching_.find(behind_writes_.front());
    if (found != attaching_.end() && !found->second.writes.are_over(loop_.node, loop_.now_ms))
      return;
    behind_writes_.pop_front();
    if (found != attaching_.end()) go_on(found->first, inbox::Arrival::Next::enter);
  }
}

void Attachments::grant(std::uint64_t session, std::optional<inbox::SessionState> state) {
  const auto found = attaching_.find(session);
  Connection& connection = *found->second.connection;
  const bool evicted = found->second.evicted;
  if (connection.takeovers == inbox::kTakeoverLoopTakeovers) {
    loop_.node.client_log.takeover_loop(loop_.now_ms, connection, found->second.rival);
  }
  if (connection.takeovers >= inbox::kTakeoverLoopTakeovers) {
    loop_.workspace.symptoms.add(problem::Kind::client_id_shared, connection.identity()->tenant,
                                 connection.client_id(), [&] {
                                   return describe_fight(connection.peer().address,
                                                         without_port(found->second.rival));
                                 });
  }
  if (const std::string& answer = found->second.result.answer; state && !answer.empty())
    SKALD_ASSERT(inbox::kMarkFormat.read(answer, state->mark.emplace()).ok());
  if (state) state->is_anew = found->second.result.replaced;
  attaching_.erase(found);
  connection.granted(state ? &*state : nullptr);
  if (evicted && connection.session().state() == Session::State::connected) {
    connection.close(ReasonCode::session_taken_over, End::taken_over);
  }
}

void Attachments::on_state(const SessionStateFound& found) {
  const auto attaching = attaching_.find(found.session);
  if (attaching == attaching_.end()) return;
  Connection& client = *attaching->second.connection;
  // From level 5 on, this is checked before the Attach, and only if the inbox cannot do it.
  if (found.state && !(client.attached && loop_.owners.is_on()) &&
      leads_out(loop_, client, *found.state)) {
    if (!client.attached) attaching_.erase(attaching);
    return client.refuse(ReasonCode::not_authorized, End::not_authorized,
                         "the stored session has subscriptions outside the listener's mount point");
  }
  if (!client.attached && found.state) return go_on(found.session, inbox::Arrival::Next::attach);
  if (!client.attached) {
    attaching_.erase(attaching);
    return client.refuse(ReasonCode::server_unavailable, End::server_busy, "");
  }
  if (found.state) return grant(found.session, found.state);
  // The session's state was not found: either a newer connection has taken the session, or the
  // range has changed its leader. In the second case, retry until the CONNECT times out.
  if (attaching->second.evicted || !SKALD_GUARD(Guard::kStateAgain)) {
    return attaching->second.connection->overtaken();
  }
  ask_again_.push_back(found.session);
}

void Attachments::evict(const inbox::Evict& evict) {
  const std::uint64_t id = evict.owner.session;
  // Tell the range that this eviction is done, so that it is not repeated. If the connection is
  // still open, it is closed below.
  if (evict.intent != 0) {
    loop_.ready.inbox.emplace_back(IntentsDone{RangeId{evict.range}, {evict.intent}});
  }
  Connection* connection = nullptr;
  const auto attaching = attaching_.find(id);
  if (attaching != attaching_.end()) {
    connection = attaching->second.connection;
  } else if (Session* session = loop_.dispatch.find(id)) {
    connection = &Connection::of(*session);
  }
  if (connection == nullptr) return departures_.evict(evict, std::nullopt);
  const bool has_session = evict.intent == 0 || !SKALD_GUARD(presence::Guard::kFencedCloses);
  if (has_session && evict.to.epoch == evict.owner.epoch && evict.to.session >> 8 < id >> 8) {
    // The connection that wants the session is older than the one that has it. The newer one wins,
    // so tell the older one that it was taken over.
    loop_.ready.gone_for.push_back({evict.to, "", inbox::kOvertaken});
    return;
  }
  if (attaching != attaching_.end()) attaching->second.evicted = true;
  departures_.evict(evict, describe_displaced(*connection, loop_.now_ms));
  // Let a pending DISCONNECT end the connection, so that no will is published.
  if (evict.intent == 0 && connection->disconnects()) return;
  if (attaching == attaching_.end() && SKALD_GUARD(Guard::kEvictedClosed)) {
    connection->close(ReasonCode::session_taken_over, End::taken_over);  // [MQTT-3.1.4-3]
  }
}

void Attachments::previous_gone(const Evicted& evicted) {
  const auto found = attaching_.find(evicted.owner.session);
  if (found == attaching_.end()) return;
  Connection& connection = *found->second.connection;
  if (evicted.takeovers == inbox::kOvertaken) return overtaken(connection);
  found->second.result.previous.reset();
  connection.takeovers = std::max(connection.takeovers, evicted.takeovers);
  departures_.in_a_row(connection.session_id, connection.takeovers);
  found->second.rival = evicted.address;
  connection.rivals = inbox::Rivals{evicted.rivals}.with(without_port(evicted.address)).digests;
  go_on(evicted.owner.session, found->second.arrival.previous_gone());
}

/// Handles a connection whose session was taken over before it got its CONNACK. With a clean start
/// and no presence events, it is accepted and then closed as taken over. In all other cases it is
/// closed without CONNACK.
void Attachments::overtaken(Connection& connection) {
  // An operator's CONNACK must mean that the session has ended.
  if (connection.identity()->kind == auth::ClientKind::operator_)
    return go_on(connection.session_id,
                 attaching_.at(connection.session_id).arrival.previous_lapsed());
  if (connection.session().clean_start() &&
      !(has_presence(connection) && SKALD_GUARD(presence::Guard::kNoConnackUntold))) {
    attaching_.at(connection.session_id).evicted = true;
    grant(connection.session_id, std::nullopt);
  } else {
    connection.overtaken();
  }
}

void Attachments::settled(std::uint64_t session) {
  departures_.settled(session);
  const auto found = attaching_.find(session);
  if (found != attaching_.end()) go_on(session, found->second.arrival.settled());
}

void Attachments::tick() {
  const bool is_due = !deadlines_.empty() && deadlines_.front().first <= loop_.now_ms;
  // The old connection's last publishes may still be on a slow link, and must not be overtaken.
  const mqtt::TimeMs more_ms =
      is_due ? std::min(4 * loop_.node.shared.delay_us({}) / 1000, 2 * inbox::Arrival::kTimeoutMs)
             : 0;
  while (!deadlines_.empty() && deadlines_.front().first + more_ms <= loop_.now_ms) {
    const std::uint64_t session = deadlines_.front().second;
    deadlines_.pop_front();
    const auto found = attaching_.find(session);
    if (found == attaching_.end() || found->second.line) continue;
    go_on(session, found->second.arrival.tick(loop_.now_ms));
  }
  for (const std::uint64_t session : std::exchange(ask_again_, {})) {
    if (attaching_.contains(session)) go_on(session, inbox::Arrival::Next::enter);
  }
  // A takeover need not wait for an old connection on a node that has died. Check this on every
  // tick, because lapsed() is not called for a node that restarts immediately.
  take_from_lapsed();
  if (loop_.cannot_commit) refuse_waiting();
}

/// While nothing can be committed, refuses the clients that wait for their inboxes, so that they
/// reconnect later. If an Attach succeeds after all, the session is detached again.
void Attachments::refuse_waiting() {
  std::vector<Connection*> refused;
  for (const auto& [id, attaching] : attaching_) {
    if (attaching.since_ms + kAttachMs <= loop_.now_ms) refused.push_back(attaching.connection);
  }
  for (Connection* connection : refused) {
    connection->refuse(ReasonCode::server_unavailable, End::server_busy, "the disk refuses writes");
  }
}

void Attachments::detach(Connection& connection, bool stopping) {
  const auto attaching = attaching_.find(connection.session_id);
  const bool accepted = attaching == attaching_.end();
  if (!accepted && attaching->second.line)
    admission_.withdraw(*attaching->second.line, connection.session_id);
  if (!accepted) attaching_.erase(attaching);
  if (!std::exchange(connection.attached, false)) {
    departures_.leave(connection.session_id, std::nullopt);
    return;
  }
  const Session& session = connection.session();
  inbox::Detach detach;
  detach.name = {connection.identity()->tenant, session.client_id()};
  detach.incarnation = connection.incarnation;
  detach.reason = reason_of(session.end());
  const auto& [sender, packet] = loop_.workspace.disconnect;
  if (sender == connection.session_id) detach.details = details_of(packet);
  if ((session.ended_clean() && SKALD_GUARD(Guard::kCleanHasNoWill)) || !accepted) {
    detach.why = inbox::Detach::Why::clean;
  } else if (stopping && (!connection.will || connection.may_cancel_will())) {
    detach.why = inbox::Detach::Why::drain;
  }
  if (session.persistent()) {
    detach.expiry_s = session.changed_expiry_s();
    detach.sent_up_to = session.sent_up_to();
  }
  if (detach.why != inbox::Detach::Why::clean && !may_leave_will(connection)) {
    detach.why = inbox::Detach::Why::clean;
  }
  if (connection.will) {
    // The client returns at once, perhaps to a node whose clock is behind.
    const bool moves = detach.why == inbox::Detach::Why::drain && !loop_.node.is_alone();
    detach.closed_ms = loop_.now_ms - (moves ? 2 * timing::kMaxClockDifferenceMs : 0);
  }
  departures_.leave(connection.session_id, std::move(detach));
}

/// Returns whether the client's will may be published. This is checked when the connection ends,
/// because permissions from a token or an HTTP service are not available later. If the service must
/// be asked, the Detach waits for its answer.
bool Attachments::may_leave_will(Connection& client) {
  if (!client.will || !loop_.rights.decides_wills_early()) return true;
  // The user may return, and the database is asked when the will is due.
  const auth::Owner owner = client.owner();
  if (loop_.owners.judge(owner).waits() ||
      (auth::is_row(auth::source_of(owner.generation)) && loop_.owners.is_in_database(owner) &&
       !client.access().service))
    return true;
  const auto refuse = [this, tenant = client.identity()->tenant, topic = client.will->topic] {
    loop_.stats.done(EventKind::will_dist_error, tenant, topic);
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
