#include "mqtt/broker/sessions/persistent_sessions.h"

#include <algorithm>
#include <string>
#include <utility>

#include "config/problems/kinds.h"
#include "kv/timing.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/queues/consumers.h"
#include "mqtt/broker/session/sent_mark.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

static bool reads_declared_queue(const Connection& client, LoopState& loop) {
  const auto& all = client.persistent->subscriptions;
  for (auto at = all.lower_bound("$"); at != all.end() && at->first.starts_with('$'); ++at) {
    if (topic::is_shared(at->first) &&
        loop.dispatch.declared(client.session().tenant(), queue::name_in(at->first)) != nullptr)
      return true;
  }
  return false;
}

using codec::ReasonCode;
using session::Session;

namespace {

/// Messages that the client is done with are reported to the inbox once this many have accumulated,
/// or on the next tick. Early reports let messages end in the store's write cache.
constexpr std::size_t kFinishAt = 32;

bool by_server(session::End end) {
  return end == session::End::shutting_down || end == session::End::administrative ||
         end == session::End::not_authorized || end == session::End::internal;
}

inbox::Name name_of(const Session& session) {
  return {std::string(session.tenant()), session.client_id()};
}

}  // namespace

// -- from the inbox

void PersistentSessions::deliver(const inbox::Deliver& delivery) {
  Session* session = loop_.dispatch.find(delivery.owner.session);
  if (session == nullptr) return;
  if (!session->persistent())
    return direct_.deliver(Connection::of(*session), delivery.publication);
  auto* connection = &Connection::of(*session);
  mqtt::PublicationView publication = mqtt::PublicationView::of(delivery.publication);
  // Skip the message as superseded if the session gets the same or a newer retained value by
  // another path. Never skip a shared group's message, because shared subscriptions get no retained
  // messages. We recognize a group's message by its having both is_fed and a retain_number.
  // Retained messages of QoS 0 are never fed through the inbox.
  const bool is_of_group = delivery.is_fed && publication.info.retain_number != 0;
  const bool is_superseded =
      !is_of_group &&
      !feeds_.takes_stored(*session, publication, delivery.retain && delivery.seq != 0);
  if (delivery.seq == 0) {
    const bool comes_again = loop_.dispatch.comes_again(publication.info, *session, loop_.now_ms);
    if (!is_superseded && !comes_again) deliver_unlogged(*session, delivery);
    return;
  }
  if (connection->incarnation != delivery.incarnation) return;
  // This may be a job, whose queue a refusal needs to know. Only a read tells that.
  if (delivery.is_fed && delivery.qos == codec::QoS::exactly_once &&
      reads_declared_queue(*connection, loop_))
    return heard_of({delivery.owner, delivery.incarnation, delivery.seq});
  forms_.reset(publication, loop_.now_ms);
  const session::Stored stored =
      session->deliver_stored(forms_,
                              {.granted = delivery.qos,
                               .retain = delivery.retain,
                               .subscription_ids = delivery.subscription_ids,
                               .is_superseded = is_superseded},
                              delivery.seq);
  if (stored == session::Stored::sent) direct_.sent(*connection, *delivery.publication);
  if (stored == session::Stored::sent && !is_of_group) repeats_.sent(*session, publication);
  collect(*connection);
  loop_.dispatch.mark_dirty(*session);
}

void PersistentSessions::heard_of(const inbox::Waiting& waiting) {
  Session* session = loop_.dispatch.find(waiting.owner.session);
  if (session == nullptr || !session->persistent()) return;
  Connection& connection = Connection::of(*session);
  if (connection.incarnation != waiting.incarnation) return;
  session->heard_of(waiting.last);
  collect(connection);
}

void PersistentSessions::deliver_unlogged(Session& session, const inbox::Deliver& delivery) {
  mqtt::PublicationView publication = mqtt::PublicationView::of(delivery.publication);
  const mqtt::TimeMs until_ms =
      loop_.now_ms + timing::kLeaderChangeMs * loop_.node.options.cluster.time_scale;
  if (!leader_changes_.admits(delivery, Connection::of(session).persistent->leader, until_ms) &&
      SKALD_GUARD(Guard::kOldStays)) {
    const char* const why = "QoS 0, and later messages have overtaken it at a change of leader";
    loop_.stats.dropped(mqtt::Drop::leader_changed, session.tenant(), session.client_id(),
                        codec::QoS::at_most_once, why);
    return loop_.tell_tracer(trace::What::dropped, session.tenant(), *delivery.publication,
                             session.client_id(), why);
  }
  forms_.reset(publication, loop_.now_ms);
  const Session::Outcome outcome =
      session.deliver(forms_, {.granted = codec::QoS::at_most_once,
                               .retain = delivery.retain,
                               .subscription_ids = delivery.subscription_ids});
  const bool is_of_group = delivery.is_fed;
  if (outcome != Session::Outcome::dropped && !is_of_group) repeats_.sent(session, publication);
  loop_.dispatch.mark_dirty(session);
}

/// Answers the session's fetch with `messages`, the last ones of `fetched`. Returns the seq from
/// which on it has had no room.
inbox::Seq PersistentSessions::send_fetched(Connection& connection, const MessagesFetched& fetched,
                                            std::span<const inbox::Message> messages) {
  Session* session = &connection.session();
  inbox::Seq next = fetched.next;
  const session::Stuck& stuck = connection.persistent->stuck;
  for (const inbox::Message& message : messages) {
    if (message.seq == stuck.seq && stuck.is_proven() && set_aside(connection, message)) continue;
    mqtt::PublicationView publication = mqtt::PublicationView::of(message.publication);
    forms_.reset(publication, loop_.now_ms);
    const session::Stored stored = session->deliver_fetched(
        forms_,
        {.granted = message.qos,
         .retain = message.retain,
         .subscription_ids = message.subscription_ids,
         .is_superseded = message.shared_group.empty() &&
                          !feeds_.takes_stored(*session, publication, message.retain)},
        message.seq);
    if (stored == session::Stored::no_room) {
      next = message.seq;
      break;
    }
    if (stored != session::Stored::sent) continue;
    direct_.sent(connection, *message.publication);
    message.shared_group.empty() ? repeats_.sent(*session, publication)
                                 : consumers_.sent_from_inbox(connection, message);
  }
  session->fetch_done(fetched.failed ? 0 : fetched.next, fetched.at_tail);
  return next;
}

void PersistentSessions::on_fetched(Connection& connection, const MessagesFetched& fetched) {
  const inbox::Seq next = send_fetched(connection, fetched, fetched.messages);
  loop_.dispatch.mark_dirty(connection.session());
  connection.read_failed = fetched.failed;
  if (fetched.failed) return try_later(connection);
  if (!loop_.node.is_alone() && connection.session().is_behind_in_queue()) {
    ahead_.try_emplace(connection.session_id, fetched, next,
                       memory_.of(connection.session().tenant()), loop_.now_ms);
  }
  collect(connection);
}

/// Gives the session more messages if it has room: those that were read ahead, or else new ones.
void PersistentSessions::read_on(Connection& connection) {
  Session& session = connection.session();
  std::optional<session::Fetch> fetch = session.take_fetch(loop_.now_ms);
  if (!fetch) return session.is_behind_in_queue() ? try_later(connection) : void();
  if (const auto ahead = ahead_.find(connection.session_id); ahead != ahead_.end()) {
    const std::span<const inbox::Message> kept = ahead->second.from(fetch->from);
    if (kept.empty()) {
      fetch = ahead->second.widened(*fetch, loop_.now_ms);
    } else if (!ahead->second.has_expired(loop_.now_ms) && loop_.node.shared.leases().may_act()) {
      if (send_fetched(connection, ahead->second.fetched(), kept) == kept.front().seq)
        return try_later(connection);
      loop_.dispatch.mark_dirty(session);
      return collect(connection);
    }
    ahead_.erase(ahead);
  }
  loop_.ready.inbox.emplace_back(FetchMessages{name_of(session), connection.session_id, fetch->from,
                                               fetch->max_messages, fetch->max_bytes});
}

/// Handles a message on which the client keeps disconnecting. Reports it to the operator, and drops
/// it after `set_aside_after` disconnects. Returns true if the message was dropped.
bool PersistentSessions::set_aside(Connection& connection, const inbox::Message& message) {
  session::Stuck& stuck = connection.persistent->stuck;
  Session& session = connection.session();
  const std::uint32_t limit = session.limits().set_aside_after;
  const bool drops = limit != 0 && stuck.ends >= limit;
  if (drops || stuck.is_to_be_told()) {
    loop_.node.client_log.stuck(loop_.now_ms, connection, *message.publication, stuck.ends, drops);
  }
  if (drops || stuck.is_proven()) {
    loop_.workspace.symptoms.add(
        drops ? problem::Kind::messages_dropped : problem::Kind::client_stalled, session.tenant(),
        session.client_id(),
        std::to_string(stuck.ends) + " connections have ended without an ack for a message on " +
            problem::shown(message.publication->topic()));
  }
  stuck = {};  // report once per connection
  if (!drops) return false;
  ++loop_.stats.of(session.tenant()).traffic.dropped[mqtt::Drop::set_aside];
  loop_.tell_tracer(trace::What::dropped, session.tenant(), *message.publication,
                    session.client_id(), "the client keeps disconnecting without acknowledging it");
  session.pass_over(message.seq);
  return true;
}

/// Makes the next tick continue reading the queue.
void PersistentSessions::try_later(Connection& connection) {
  if (std::exchange(connection.behind, true) || !SKALD_GUARD(Guard::kReadAgain)) return;
  behind_.push_back(&connection);
}

// -- to the inbox

void PersistentSessions::collect(Connection& connection) {
  Session& session = connection.session();
  session::SentMark* const mark = session.mark();
  if (session.has_finished()) {
    const bool is_urgent = session.has_urgent_finish() && SKALD_GUARD(Guard::kDropTold);
    std::vector<inbox::Seq>& finished = connection.persistent->finished;
    std::vector<inbox::Seq> more = session.take_finished();
    if (mark != nullptr) mark->finished(more.size());
    if (finished.empty()) finished.swap(more);
    finished.insert(finished.end(), more.begin(), more.end());
    for (const inbox::Unacknowledged& one : session.take_unacknowledged()) {
      connection.persistent->unacknowledged.push_back(one);
      consumers_.left_inbox(connection, one.first, one.second);
    }
    // Report sooner if the queue's limit is low. Otherwise finished messages would make the queue
    // look full.
    const std::size_t part = session.limits().max_queued_messages / 8;
    if (is_urgent || finished.size() >= std::min(kFinishAt, part)) {
      tell(connection);
    } else {
      tell_sometime(connection);
    }
  }
  if (session.has_uncommitted()) {
    const inbox::Name name = name_of(session);
    for (const inbox::Seq seq : session.take_received()) {
      if (!SKALD_GUARD(Guard::kReceivedCommitted)) {
        session.received_committed(seq);
        continue;
      }
      ++connection.owed.asked;
      inbox_.submit(inbox::Received{name, connection.incarnation, seq},
                    ReceivedWait{connection.session_id, seq});
    }
    for (const std::uint16_t packet_id : session.take_releases()) {
      std::erase_if(connection.persistent->handed_out,
                    [packet_id](const auto& one) { return one.first == packet_id; });
      if (!SKALD_GUARD(Guard::kReleaseCommitted)) {
        session.released(packet_id);
        continue;
      }
      ++connection.owed.asked;
      inbox_.submit(inbox::Release{name, connection.incarnation, packet_id},
                    ReleaseWait{connection.session_id, packet_id});
    }
  }
  if (session.state() != Session::State::connected) return;
  if (!connection.read_failed) read_on(connection);
  if (mark != nullptr && mark->is_urgent() &&
      (mark->is_blocked() || (connection.lazy && SKALD_GUARD(Guard::kDropTold))))
    tell(connection);
}

void PersistentSessions::mark_raised(std::uint64_t session_id, const std::string& answer) {
  Session* session = loop_.dispatch.find(session_id);
  inbox::Mark mark;
  // A connection that has lost its session gets no mark.
  if (session == nullptr || !inbox::kMarkFormat.read(answer, mark)) return;
  session->mark()->raised(mark);
  if (const auto ahead = ahead_.find(session_id); ahead != ahead_.end())
    ahead->second.forget_dropped(mark);
  collect(Connection::of(*session));
}

void PersistentSessions::completed(const ReceivedWait& wait, const inbox::Completion& completion) {
  Session* session = loop_.dispatch.find(wait.session);
  if (session == nullptr || completion.result.result != inbox::Result::done) return;
  ++Connection::of(*session).owed.answered;
  session->received_committed(wait.seq);
  loop_.dispatch.mark_dirty(*session);
}

void PersistentSessions::forget(const Session& session, std::uint16_t packet_id,
                                std::optional<std::uint32_t> ticket, ReasonCode reason) {
  const auto* connection = &Connection::of(session);
  inbox_.submit(inbox::Release{name_of(session), connection->incarnation, packet_id},
                ReleaseWait{connection->session_id, packet_id, ticket, reason});
}

void PersistentSessions::completed(const ReleaseWait& wait, const inbox::Completion& completion) {
  Session* session = loop_.dispatch.find(wait.session);
  if (session == nullptr || completion.result.result != inbox::Result::done) return;
  if (wait.ticket) {
    session->acknowledge_deferred(*wait.ticket, wait.reason);
  } else {
    ++Connection::of(*session).owed.answered;
    session->released(wait.packet_id);
  }
  loop_.dispatch.mark_dirty(*session);
}

void PersistentSessions::handed_out(Connection& connection, std::uint16_t packet_id,
                                    std::uint64_t sequence) {
  if (!SKALD_GUARD(Guard::kHandedOutTold)) return;
  connection.persistent->handed_out.push_back({packet_id, sequence});
  tell_sometime(connection);
}

void PersistentSessions::tell_sometime(Connection& connection) {
  if (connection.lazy) return;
  connection.lazy = true;
  lazy_.push_back(&connection);
}

/// Sends the pending reports to the inbox. Only a request to raise the mark needs its answer.
void PersistentSessions::tell(Connection& connection) {
  PersistentSession& persistent = *connection.persistent;
  const inbox::Name name = name_of(connection.session());
  Session& session = connection.session();
  const bool may_ask = session.mark() != nullptr && session.state() == Session::State::connected;
  std::size_t batch = persistent.finished.size();
  // The next fetch may be four times as large as the last one, so the mark must grow with them.
  if (const auto ahead = ahead_.find(connection.session_id); ahead != ahead_.end())
    batch += 3 * ahead->second.fetched().messages.size() / 2;
  const std::uint32_t reach = may_ask ? session.mark()->ask(batch) : 0;
  if ((!persistent.finished.empty() || reach != 0) && SKALD_GUARD(Guard::kFinishedTold)) {
    inbox::Finish finish{name, connection.incarnation, std::exchange(persistent.finished, {}),
                         std::exchange(persistent.unacknowledged, {}), reach};
    const auto raised = [this, id = connection.session_id](const inbox::OperationResult& result) {
      mark_raised(id, result.answer);
    };
    reach == 0 ? inbox_.submit(std::move(finish))
               : inbox_.submit(std::move(finish), QueueWait{raised});
  }
  for (const auto& [packet_id, sequence] : std::exchange(persistent.handed_out, {})) {
    inbox_.submit(inbox::HandedOut{name, connection.incarnation, packet_id, sequence});
  }
}

// -- ticks and disconnects

void PersistentSessions::tick() {
  leader_changes_.tick(loop_.now_ms);
  std::erase_if(ahead_, [this](const auto& one) { return one.second.has_expired(loop_.now_ms); });
  for (Connection* session : std::exchange(lazy_, {})) {
    session->lazy = false;
    tell(*session);
  }
  for (Connection* session : std::exchange(behind_, {})) {
    session->behind = false;
    session->read_failed = false;
    collect(*session);
  }
}

void PersistentSessions::leave(Connection& connection) {
  collect(connection);
  tell(connection);
  const Session& session = connection.session();
  if (by_server(session.end())) return;  // a close by the server does not indicate a stuck message
  // Nor does the end of a bridge, which also connects only to subscribe. It finds them itself.
  if (connection.peer().own) return;
  const inbox::Seq behind = session.ended_clean() ? 0 : session.first_unacknowledged();
  loop_.node.shared.ended_behind(name_of(session), connection.persistent->birth, behind);
}

void PersistentSessions::drop(Connection& connection) {
  ahead_.erase(connection.session_id);
  if (std::exchange(connection.lazy, false)) std::erase(lazy_, &connection);
  if (std::exchange(connection.behind, false)) std::erase(behind_, &connection);
}

}  // namespace skald::broker
