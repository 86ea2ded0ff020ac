#include "mqtt/broker/queues/consumers.h"

#include <algorithm>

#include "mqtt/broker/connections/connection.h"
#include "mqtt/state/queue/guards.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

using dispatch::SubscribeOutcome;
using queue::Answer;
using session::Session;

namespace {

std::uint32_t credit_of_each(const Session& session, std::size_t consumers) {
  const std::size_t part = session.window() / std::max<std::size_t>(consumers, 1);
  return std::clamp(static_cast<std::uint32_t>(part), 1U, queue::kMaxCredit);
}

}  // namespace

Consumer* Consumers::find(std::uint64_t number) const {
  const auto found = consumers_.find(number);
  return found == consumers_.end() ? nullptr : found->second.get();
}

Consumer* Consumers::find(std::uint64_t session, std::string_view filter) const {
  const auto client = clients_.find(session);
  if (client == clients_.end()) return nullptr;
  const auto found = client->second.by_filter.find(filter);
  return found == client->second.by_filter.end() ? nullptr : find(found->second);
}

Consumer* Consumers::first_of(std::uint64_t session) const {
  const auto client = clients_.find(session);
  if (client == clients_.end() || client->second.by_filter.empty()) return nullptr;
  return find(client->second.by_filter.begin()->second);
}

// -- joining and leaving

void Consumers::join(std::uint64_t session_number, const inbox::Name& name,
                     const Consumer::Subscription& subscription, std::uint32_t max_members,
                     Joined joined) {
  const std::string id = queue::id_of(subscription.filter);
  queue::Join join{
      .consumer = {},
      .member = queue::member_of(name.client_id, subscription.filter, subscription.incarnation),
      .qos = subscription.granted.options.qos,
      .max_members = max_members,
      .topics = subscription.topics};
  Session* const session = loop_.dispatch.find(session_number);
  Consumer* const replaced = find(session_number, subscription.filter);
  if (session != nullptr) {
    const std::uint64_t number = next_number();
    begin_to_serve(Connection::of(*session));
    Client& client = clients_[session_number];
    client.by_filter[subscription.filter] = number;
    client.all.insert(number);
    client.denied.erase(subscription.filter);
    join.consumer = {loop_.node.epoch, number};
    if (join.member.is_persistent()) join.user = Connection::of(*session).identity()->user;
    // A consumer that replaces another starts with no credit, so it gets no messages yet. The old
    // consumer's unsent messages must return to the queue first; otherwise newer ones would
    // overtake them.
    join.credit = replaced != nullptr ? 0 : credit_of_each(*session, client.by_filter.size());
    if (replaced != nullptr && replaced->has_joined) join.max_members = queue::kMaxMembers + 1;
    auto& consumer = consumers_[number] = std::make_shared<Consumer>(
        loop_, calls_, *session, number, subscription, client.siblings, replaced);
    consumer->set_credit(join.credit, true);
    consumer->rights = loop_.rights.digest(Connection::of(*session));
    if (replaced == nullptr) share_window(client, *session);
  }
  calls_.call_to_found(name.tenant, id, founding(join, session_number, subscription.filter),
                       [this, tenant = name.tenant, id, number = join.consumer.number,
                        joined](const Answer& answer) {
                         if (answer.result == Answer::Result::fenced) return;
                         on_joined(number, answer);
                         if (answer.result != Answer::Result::done) {
                           return joined(answer.result == Answer::Result::full
                                             ? SubscribeOutcome::full
                                             : SubscribeOutcome::failed);
                         }
                         calls_.change_route(RouteRequest::Kind::add, tenant, id, answer.route,
                                             [joined] { joined(SubscribeOutcome::done); });
                       });
  if (replaced == nullptr) return;
  replaced->leave(true);
  touch(*replaced);
  find(join.consumer.number)->set_credit(clients_.at(session_number).credit, false);
}

/// Returns a function that builds the Join request for each attempt. A retry must use the
/// consumer's current state. The consumer may have left or changed its credit meanwhile, and a
/// queue that did not exist yet has missed those changes.
QueueCalls::Founding Consumers::founding(queue::Join join, std::uint64_t session,
                                         const std::string& filter) {
  return [this, join, session, filter,
          is_repeated = false](bool may_found) mutable -> std::optional<queue::Operation> {
    join.may_found = may_found;
    if (!std::exchange(is_repeated, true) || join.consumer.number == 0) return join;
    const Consumer* const newest = find(session, filter);
    if (newest != nullptr && newest->number() == join.consumer.number) {
      join.credit = clients_.at(session).credit;
      return join;
    }
    if (!join.member.is_persistent()) return std::nullopt;
    join.consumer = {};
    return join;
  };
}

void Consumers::on_joined(std::uint64_t number, const Answer& answer) {
  Consumer* const consumer = find(number);
  if (consumer == nullptr) return;
  const std::uint64_t session = consumer->session().number;
  const std::string& filter = consumer->subscription().filter;
  Consumer* const newest = find(session, filter);
  consumer->has_joined = answer.result == Answer::Result::done;
  if (answer.result == Answer::Result::full) {
    loop_.stats.refused(EventKind::out_of_tenant_resource, consumer->session().tenant(),
                        Connection::of(consumer->session()), "queues, or members of a group");
  }
  if (consumer->has_joined && newest != nullptr) route_member(*newest, RouteRequest::Kind::add);
  if (!consumer->has_joined && newest == consumer) leave(session, filter, [] {});
  // The rules may have changed while the SUBSCRIBE was being committed.
  if (consumer->has_joined && newest == consumer)
    leave_if_denied(Connection::of(consumer->session()), consumer->subscription());
}

void Consumers::resume(Connection& connection) {
  const inbox::Name name{connection.identity()->tenant, connection.session().client_id()};
  std::vector<Consumer*> awaited;
  for (const auto& [filter, stored] : connection.persistent->subscriptions) {
    if (!topic::is_shared(filter) || !topic::parse_filter(filter).ok()) continue;
    const Consumer::Subscription subscription{
        filter, {stored.options, stored.id}, stored.incarnation};
    if (leave_if_denied(connection, subscription)) continue;
    join(connection.session_id, name, subscription, 0, [](SubscribeOutcome) {});
    const auto* declared = loop_.dispatch.declared(name.tenant, queue::name_in(filter));
    if (filter.starts_with(topic::kShare) && (declared == nullptr || declared->queue != filter))
      awaited.push_back(find(connection.session_id, filter));
  }
  if (awaited.empty()) return;
  // Add the routes for QoS 0 messages without waiting for join(), because the session is already a
  // member of these groups.
  connection.hold_output();
  const QueueCalls::Done one =
      QueueCalls::after(awaited.size(), [this, number = connection.session_id] {
        if (Session* session = loop_.dispatch.find(number))
          Connection::of(*session).release_output();
      });
  for (Consumer* consumer : awaited) route_member(*consumer, RouteRequest::Kind::add, one);
}

bool Consumers::leave_if_denied(Connection& connection, Consumer::Subscription subscription) {
  const std::string& filter = subscription.filter;
  if (loop_.rights.may_consume(connection, filter)) return false;
  loop_.rights.report_denial(connection, auth::Action::subscribe, filter);
  leave(connection.session_id, filter, [] {});
  begin_to_serve(connection);
  clients_[connection.session_id].denied.emplace(filter, subscription);
  return true;
}

void Consumers::review(Connection& connection) {
  if (connection.session().state() != Session::State::connected) return;
  const Client& client = clients_.at(connection.session_id);
  const std::uint64_t rights = loop_.rights.digest(connection);
  const auto rejoin = [&](const Consumer::Subscription& subscription) {
    join(connection.session_id, {connection.identity()->tenant, connection.client_id()},
         subscription, 0, [](SubscribeOutcome) {});
  };
  // Both loops walk over copies, because joining and leaving change the maps.
  for (const auto& [filter, number] : std::map(client.by_filter)) {
    Consumer& consumer = *find(number);
    // A new consumer is offered all parked messages again, so no change for others may cause that.
    if (std::exchange(consumer.rights, rights) == rights) continue;
    if (leave_if_denied(connection, consumer.subscription())) continue;
    const bool is_stale = consumer.has_passed() ||
                          (consumer.has_joined && consumer.is_partial != is_partial(consumer));
    if (is_stale && SKALD_GUARD(queue::Guard::kRightsRejoin)) rejoin(consumer.subscription());
  }
  for (const auto& [filter, subscription] : std::map(client.denied)) {
    if (loop_.rights.may_consume(connection, filter)) rejoin(subscription);
  }
}

/// True if the consumer has a route for QoS 0, but may not read every topic of its group.
bool Consumers::is_partial(const Consumer& consumer) const {
  const std::string& filter = consumer.subscription().filter;
  Connection& client = Connection::of(consumer.session());
  return filter.starts_with(topic::kShare) && SKALD_GUARD(queue::Guard::kPartialQueued) &&
         !loop_.rights.receives_all(client.access(), client.session().client_id(),
                                    topic::parse_filter(filter).filter);
}

/// Adds or removes the QoS 0 route to a member of an unordered group.
void Consumers::route_member(Consumer& consumer, RouteRequest::Kind kind, QueueCalls::Done done) {
  const Consumer::Subscription& subscription = consumer.subscription();
  if (!subscription.filter.starts_with(topic::kShare)) return done ? done() : void();
  Session& session = consumer.session();
  const topic::Filter parsed = topic::parse_filter(subscription.filter);
  const std::string group(parsed.group);
  const std::uint64_t hash = dispatch::group_hash(session.tenant(), subscription.filter);
  if (kind == RouteRequest::Kind::add) {
    consumer.is_partial = is_partial(consumer);
    loop_.dispatch.add_member(hash, {&session, subscription.granted, group});
  } else {
    loop_.dispatch.remove_member(hash, session);
  }
  const std::uint64_t inbox = session.persistent() ? session.publisher().epoch.node.value : 0;
  const dist::SessionMember member{loop_.node.epoch,
                                   session.number,
                                   consumer.number(),
                                   loop_.index,
                                   subscription.granted.options.qos,
                                   consumer.is_partial,
                                   inbox,
                                   subscription.granted.id,
                                   subscription.granted.options.retain_as_published};
  calls_.change_route({.kind = kind,
                       .tenant = session.tenant(),
                       .filter = std::string(parsed.filter),
                       .receiver = dist::GroupReceiver{group, member}},
                      std::move(done));
}

void Consumers::share_window(Client& client, const Session& session) {
  const std::uint32_t credit = credit_of_each(session, client.by_filter.size());
  if (std::exchange(client.credit, credit) == credit) return;
  for (const auto& [filter, number] : client.by_filter) find(number)->set_credit(credit, false);
}

bool Consumers::leave(std::uint64_t session, const std::string& filter, QueueCalls::Done done) {
  if (const auto found = clients_.find(session); found != clients_.end())
    found->second.denied.erase(filter);
  Consumer* const consumer = find(session, filter);
  if (consumer == nullptr) return false;
  const QueueCalls::Done one = QueueCalls::after(2, std::move(done));
  consumer->leave(true, [one](const Answer& answer) {
    if (answer.result != Answer::Result::fenced) one();
  });
  route_member(*consumer, RouteRequest::Kind::remove, one);
  touch(*consumer);
  Client& client = clients_.at(session);
  client.by_filter.erase(filter);
  share_window(client, consumer->session());
  return true;
}

void Consumers::drop(Connection& connection) {
  const std::uint64_t session = connection.session_id;
  const auto gone = clients_.extract(session);
  const Client& client = gone.mapped();
  for (const auto& [filter, number] : client.by_filter)
    route_member(*find(number), RouteRequest::Kind::remove);
  for (const std::uint64_t number : client.all) {
    departures_.hold(session);
    find(number)->leave(false, [this, session](const Answer&) { departures_.release(session); });
    consumers_.erase(number);
  }
}

// -- messages

void Consumers::hear(const queue::Claims& claims) {
  Consumer* const consumer = find(claims.consumer.number);
  if (consumer == nullptr || claims.consumer.epoch != loop_.node.epoch) return;
  Client& client = clients_.at(consumer->session().number);
  consumer->hear(claims, client.has_room());
  if (consumer->is_revoked()) {
    // MQTT has no way to take a message back.
    return Connection::of(consumer->session())
        .close(codec::ReasonCode::administrative_action, session::End::administrative,
               "an operator has removed a message that it holds");
  }
  client.working.insert(consumer->number());
  touch(*consumer);
  // If there are too many consumers to try them all, begin with this one.
  if (client.working.size() > kTriesInVain) client.served = consumer->number() - 1;
  serve(consumer->session(), kTriesInVain);
}

void Consumers::acknowledged(Connection&, const session::Claim& claim, bool negatively) {
  Consumer& consumer = *find(claim.consumer);
  consumer.acknowledged(claim.number, negatively);
  touch(consumer);
}

void Consumers::sent_from_inbox(const Connection& client, const inbox::Message& message) {
  inherited_.sent(client, message);
}

void Consumers::left_inbox(const Connection& client, inbox::Seq seq,
                           inbox::Receipt::Outcome outcome) {
  const inbox::Message* job =
      outcome == inbox::Receipt::Outcome::rejected ? inherited_.find(client, seq) : nullptr;
  if (!serves(client)) return job != nullptr ? inherited_.refused(client, *job) : void();
  Client& its = clients_.at(client.session_id);
  if (job != nullptr) its.siblings.refused.emplace(seq, *job);
  for (const std::uint64_t number : its.working) {
    find(number)->left_inbox(seq, outcome);
    touch(*find(number));
  }
  take_back_refused(client, its);
}

void Consumers::take_back_refused(const Connection& connection, Client& client) {
  std::erase_if(client.siblings.refused, [&](const auto& one) {
    const auto may_own = [&](std::uint64_t number) { return find(number)->may_own(one.first); };
    if (std::ranges::any_of(client.working, may_own)) return false;
    inherited_.refused(connection, one.second);
    return true;
  });
}

/// Sends queue messages to the client, taking its consumers in turn. Nothing is sent before SUBACK.
/// Sending also requires the node's lease, because without it the queue may have reassigned the
/// messages to other members.
void Consumers::serve(Session& session, std::size_t tries_in_vain) {
  Client& client = clients_.at(session.number);
  if (client.working.empty() || session.state() != Session::State::connected) return;
  const bool may_send = !session.subscribing() && (loop_.node.shared.leases().may_act() ||
                                                   !SKALD_GUARD(queue::Guard::kClaimsLeased));
  const std::size_t before = session.output().size();
  auto at = client.working.upper_bound(client.served);
  for (std::size_t left = may_send ? client.working.size() : 0; left > 0 && tries_in_vain > 0;
       --left) {
    if (at == client.working.end()) at = client.working.begin();
    Consumer& consumer = *find(*at);
    const std::size_t written = session.output().size();
    consumer.send(forms_);
    if (client.has_room()) consumer.fetch();
    const bool has_sent = session.output().size() != written;
    if (has_sent || (consumer.has_work() && --tries_in_vain == 0)) client.served = *at;
    touch(consumer);
    at = consumer.has_work() ? std::next(at) : client.working.erase(at);
  }
  if (session.output().size() != before) loop_.dispatch.mark_dirty(session);
}

void Consumers::touch(Consumer& consumer) {
  if (!std::exchange(consumer.is_touched, true)) touched_.push_back(consumer.number());
}

void Consumers::end_round() {
  for (const std::uint64_t number : touched_) {
    Consumer* const consumer = find(number);
    if (consumer == nullptr) continue;
    consumer->is_touched = false;
    consumer->end_round();
    watched_.insert(number);
  }
  touched_.clear();
}

void Consumers::tick() {
  inherited_.tick();
  std::set<std::uint64_t> working;  // sessions whose consumers have work
  for (const std::uint64_t number : std::exchange(watched_, {})) {
    Consumer* const consumer = find(number);
    if (consumer == nullptr) continue;
    Session& session = consumer->session();
    // A sink may wait indefinitely for its database or service, and blocks no other consumer.
    const bool is_overdue =
        consumer->tick(Connection::of(session).identity()->kind != auth::ClientKind::sink);
    Client& client = clients_.at(session.number);
    take_back_refused(Connection::of(session), client);
    if (is_overdue) {
      Connection::of(session).close(
          codec::ReasonCode::quota_exceeded, session::End::quota,
          "it has not acknowledged a message within its queue's ack_timeout_s");
    } else if (!consumer->is_idle() || client.working.contains(number)) {
      watched_.insert(number);
      if (working.insert(session.number).second) serve(session, SIZE_MAX);
    } else if (find(session.number, consumer->subscription().filter) != consumer) {
      client.all.erase(number);
      consumers_.erase(number);
    }
  }
}

}  // namespace skald::broker
