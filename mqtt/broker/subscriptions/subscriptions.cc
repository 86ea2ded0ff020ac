// Handles SUBSCRIBE, UNSUBSCRIBE and their acks, and changes the subscriptions of transient
// sessions. The subscriptions of persistent sessions are changed in subscription_changes.cc.
#include "mqtt/broker/subscriptions/subscriptions.h"

#include <algorithm>

#include "config/keys.h"
#include "config/queues.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/changed_filter.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/subscriptions/sys_topic.h"
#include "mqtt/connectors/bridge/local_session.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/topic/mount.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

using codec::ReasonCode;
using session::Session;

namespace {

/// The key of a (tenant, filter) in adding_.
std::string key_of(std::string_view tenant, std::string_view filter) {
  std::string key(tenant);
  key.push_back('\0');
  key.append(filter);
  return key;
}

topic::Limits topic_limits(const session::Limits& limits) {
  return {.max_bytes = limits.max_topic_bytes,
          .max_levels = limits.max_topic_levels,
          .max_level_bytes = limits.max_topic_level_bytes};
}

bool has_wildcard(std::string_view filter) {
  return filter.find_first_of("+#") != std::string_view::npos;
}

ReasonCode refused(dispatch::SubscribeOutcome outcome) {
  return outcome == dispatch::SubscribeOutcome::full ? ReasonCode::quota_exceeded
                                                     : ReasonCode::implementation_specific_error;
}

/// Appends `/FILTER` to `$queue/NAME` or `$stream/NAME`, as `subscriptions` stores them.
template <class Sorted>
void expand(std::string& filter, const Sorted& subscriptions) {
  const auto found = subscriptions.lower_bound(filter + '/');
  if (found != subscriptions.end() && found->first.starts_with(filter + '/')) filter = found->first;
}

bool has_subscription(const Connection& client, const std::string& filter) {
  if (const auto& kept = client.persistent)
    return kept->subscriptions.contains(filter) ||
           (kept->changes && kept->changes->contains(filter));
  return client.session().subscriptions() != nullptr &&
         client.session().subscriptions()->contains(filter);
}

/// Expands a name without a filter to the client's subscription with that name, if it has one.
bool expand_for(const Connection& client, std::string& filter) {
  const std::size_t size = filter.size();
  if (client.persistent) expand(filter, client.persistent->subscriptions);
  if (filter.size() == size && client.persistent && client.persistent->changes)
    expand(filter, *client.persistent->changes);
  if (client.session().subscriptions() != nullptr)
    expand(filter, *client.session().subscriptions());
  return filter.size() != size;
}

/// True if the client has had this group since before the queue of that name changed its filter.
bool stays_own_group(dispatch::Dispatch& dispatch, const Connection& client,
                     const std::string& filter) {
  const auto* changed = changed_queue(dispatch, client.session().tenant(), filter);
  return changed != nullptr && changed->queue != queue::id_of(filter) &&
         has_subscription(client, filter);
}

/// Fits automatic subscriptions to those of a resumed session. They never lower a QoS, which could
/// lose messages. Groups and streams have resumed by themselves, and owe no retained messages.
void fit_to_session(const Connection& client, std::vector<codec::Subscribe::Entry>& entries) {
  if (!client.persistent) return;
  // They would make the session go on, although its client has not subscribed again.
  if (client.persistent->was_cut_off) return entries.clear();
  const auto& stored = client.persistent->subscriptions;
  std::vector<codec::Subscribe::Entry> needed;
  for (codec::Subscribe::Entry& entry : entries) {
    std::string whole = entry.filter;
    if (topic::topics_of(whole).empty()) expand(whole, stored);
    if (const auto has = stored.find(whole); has != stored.end()) {
      entry.options.qos = std::max(entry.options.qos, has->second.options.qos);
      if (auth::names_group(whole) && entry.options == has->second.options) continue;
    }
    needed.push_back(std::move(entry));
  }
  entries = std::move(needed);
}

/// Appends `filter` to a comma-separated list for the log.
void name(const std::string& filter, std::string& filters) {
  filters.append(filters.empty() ? "" : ",").append(filter);
}

}  // namespace

// -- packets

void Subscriptions::change(Connection& from) {
  if (std::holds_alternative<codec::Subscribe>(loop_.workspace.control)) {
    subscribe(from);
  } else {
    unsubscribe(from);
  }
}

void Subscriptions::subscribe(Connection& from) {
  auto packet = std::get<codec::Subscribe>(std::move(loop_.workspace.control));
  Session& session = from.session();
  const bool is_automatic = packet.packet_id == Connection::kAutomaticSubscribe;
  const std::size_t most = is_automatic ? SIZE_MAX : session.limits().max_filters_per_subscribe;
  if (packet.entries.size() > most) {
    loop_.stats.refused(EventKind::out_of_tenant_resource, session.tenant(), from,
                        "filters in a SUBSCRIBE: " + std::to_string(packet.entries.size()) +
                            ", at most " + std::to_string(most));
  }
  const std::uint64_t key = ++last_pending_;
  PendingAck pending = pending_ack(from, packet.packet_id, false);
  if (is_automatic) {
    fit_to_session(from, packet.entries);
    pending.automatic.emplace();
    for (const auto& entry : packet.entries) pending.automatic->push_back(entry.filter);
  }
  for (const auto& [name, value] : packet.user_properties) {
    if (name == StreamReaders::kStartProperty) pending.stream_start = value;
  }
  const auto highest = static_cast<codec::QoS>(session.limits().maximum_qos);
  for (std::size_t i = 0; i < packet.entries.size(); ++i) {
    if (i >= most) {
      pending.reasons.push_back(ReasonCode::quota_exceeded);
      continue;
    }
    codec::SubscriptionOptions& options = packet.entries[i].options;
    options.qos = std::min(options.qos, highest);
    pending.reasons.push_back(subscribe_one(from, packet.entries[i], packet.subscription_id,
                                            {key, static_cast<std::uint32_t>(i)}, pending));
  }
  if (loop_.node.client_log.wants_details()) {
    for (const codec::Subscribe::Entry& entry : packet.entries) name(entry.filter, pending.filters);
  }
  if (pending.waiting > 0) reserve_feed(session, packet, pending);
  finish_packet(session, key, std::move(pending));
}

/// Live messages may come before the SUBACK. They must not come before the retained ones.
void Subscriptions::reserve_feed(Session& session, const codec::Subscribe& packet,
                                 PendingAck& pending) {
  if (session.state() != Session::State::connected) return;
  for (std::size_t i = 0; i < packet.entries.size() && pending.place == 0; ++i) {
    const auto& [filter, options] = packet.entries[i];
    if (!codec::is_error(pending.reasons[i]) && !topic::is_shared(filter) &&
        !topic::is_stream(filter) && !is_sys(filter) &&
        options.retain_handling != codec::RetainHandling::do_not_send &&
        parts_.feeds.may_owe(session.tenant(), filter))
      pending.place = parts_.feeds.reserve(session);
  }
}

void Subscriptions::unsubscribe(Connection& from) {
  auto packet = std::get<codec::Unsubscribe>(std::move(loop_.workspace.control));
  const std::uint64_t key = ++last_pending_;
  PendingAck pending = pending_ack(from, packet.packet_id, true);
  for (std::size_t i = 0; i < packet.filters.size(); ++i) {
    pending.reasons.push_back(
        unsubscribe_one(from, packet.filters[i], {key, static_cast<std::uint32_t>(i)}, pending));
  }
  if (loop_.node.client_log.wants_details()) {
    for (const std::string& filter : packet.filters) name(filter, pending.filters);
  }
  finish_packet(from.session(), key, std::move(pending));
}

Subscriptions::PendingAck Subscriptions::pending_ack(const Connection& from,
                                                     std::uint16_t packet_id, bool unsubscribe) {
  const Session& session = from.session();
  PendingAck pending{.session = session.number, .packet_id = packet_id, .unsubscribe = unsubscribe};
  if (!session.persistent()) return pending;
  pending.persistent = from.persistent;
  pending.name = {from.identity()->tenant, session.client_id()};
  pending.of_bridge = from.identity()->kind == auth::ClientKind::bridge;
  pending.incarnation = from.incarnation;
  pending.max_group_members = session.limits().max_group_members;
  return pending;
}

void Subscriptions::finish_packet(Session& session, std::uint64_t key, PendingAck pending) {
  if ((pending.waiting == 0 && !awaits_lease(key, pending)) ||
      (!pending.persistent && !SKALD_GUARD(Guard::kSubackVisible))) {
    acknowledge(session, std::move(pending));
    return;
  }
  ++Connection::of(session).owed.asked;
  if (pending.holds_publishes()) {
    ++Connection::of(session).subscribing;
    session.set_subscribing(true);
  }
  // If the connection closes, keep the session attached until these changes are done.
  if (pending.persistent) parts_.departures.hold(pending.session);
  pending_.emplace(key, std::move(pending));
  for (const auto& [wanted, token] : std::exchange(starting_, {})) start_reader(wanted, token);
}

void Subscriptions::start_reader(const StreamReaders::Wanted& wanted, const Token& token) {
  parts_.readers.start(wanted, [this, token](dispatch::SubscribeOutcome outcome) {
    if (outcome != dispatch::SubscribeOutcome::done)
      pending_.at(token.ack.pending).why = "the stream cannot be read now";
    routed(token, outcome);
  });
}

/// Postpones the SUBACK to the next tick and returns true if this node lacks the retain lease. The
/// subscription's retained messages are chosen just before SUBACK, and without the lease our copy
/// of them may be stale.
bool Subscriptions::awaits_lease(std::uint64_t key, PendingAck& pending) {
  if (pending.wants.empty() || loop_.node.shared.leases().has_retained()) return false;
  if (loop_.dispatch.find(pending.session) == nullptr || !SKALD_GUARD(Guard::kSubackLeased)) {
    return false;
  }
  ++pending.waiting;
  unleased_.push_back(key);
  return true;
}

void Subscriptions::tick() {
  for (const std::uint64_t key : std::exchange(unleased_, {})) settle(key);
}

/// Sends the ack, and starts sending the retained messages [MQTT-3.8.4-4]. Call this once every
/// route of the packet is visible or refused.
void Subscriptions::acknowledge(Session& session, PendingAck pending) {
  if (pending.unsubscribe) {
    loop_.stats.done(EventKind::unsub_acked, session.tenant(), pending.filters,
                     session.client_id());
    if (pending.to_operator) return pending.to_operator(pending.reasons.front());
    session.unsubscribed(pending.packet_id, std::move(pending.reasons));
    return;
  }
  std::erase_if(pending.wants, [&](const WantsRetained& wants) {
    const bool is_refused = codec::is_error(pending.reasons[wants.entry]);
    if (is_refused) parts_.feeds.cancel(session.number, wants.wanted.filter);
    return is_refused;
  });
  if (pending.automatic) finish_automatic(Connection::of(session), pending);
  session::Place place = pending.place;
  for (const WantsRetained& wants : pending.wants) {
    if (!is_sys(wants.wanted.filter)) parts_.feeds.start(session, wants.wanted, place);
  }
  if (pending.place != 0) parts_.feeds.give_up(session, pending.place);
  loop_.stats.done(EventKind::sub_acked, session.tenant(), pending.filters, session.client_id());
  if (pending.to_operator) {
    pending.to_operator(pending.reasons.front());
  } else if (!pending.automatic) {
    session.subscribed(pending.packet_id, std::move(pending.reasons), std::move(pending.why));
  }
  for (const WantsRetained& wants : pending.wants) {
    if (!is_sys(wants.wanted.filter)) continue;
    for (const auto& value : parts_.sys.matching(session.tenant(), wants.wanted.filter)) {
      parts_.feeds.give(session, value, wants.wanted);
    }
  }
}

/// No client hears of these refusals, so operators must see all of them.
void Subscriptions::finish_automatic(Connection& client, const PendingAck& pending) {
  for (std::size_t i = 0; i < pending.reasons.size(); ++i) {
    const ReasonCode reason = pending.reasons[i];
    if (!codec::is_error(reason) || reason == ReasonCode::not_authorized) continue;
    loop_.rights.report_denial(client, auth::Action::subscribe, pending.automatic->at(i),
                               codec::name(reason));
  }
  client.release_output();
}

// -- subscribing

ReasonCode Subscriptions::judge(Connection& from, std::string_view filter,
                                const topic::Filter& parsed, codec::QoS qos,
                                std::uint32_t subscription_id, bool by_operator) {
  const Session& session = from.session();
  if (!parsed.ok()) return ReasonCode::topic_filter_invalid;
  if (parsed.shared() && !session.limits().shared_available) {
    return ReasonCode::shared_subscriptions_not_supported;
  }
  if (has_wildcard(parsed.filter) && !session.limits().wildcard_available) {
    return ReasonCode::wildcard_subscriptions_not_supported;
  }
  if (subscription_id != 0 && !session.limits().subscription_ids_available) {
    return ReasonCode::subscription_identifiers_not_supported;
  }
  const auth::Decision right =
      by_operator ? auth::Decision::allowed
                  : loop_.rights.decide(from.access(), auth::Action::subscribe, session.client_id(),
                                        filter, auth::Traits{qos});
  if (right == auth::Decision::unknown) {
    from.close_without_rights();
    return ReasonCode::unspecified_error;
  }
  if (right == auth::Decision::denied) {
    loop_.rights.report_denial(from, auth::Action::subscribe, filter);
    return ReasonCode::not_authorized;
  }
  // $SYS cannot be shared: each value goes to all subscribers.
  if (parsed.shared() && is_sys(parsed.filter)) return ReasonCode::implementation_specific_error;
  return ReasonCode::success;
}

ReasonCode Subscriptions::check_stream(Connection& from, std::string& filter, PendingAck& pending) {
  ReasonCode reason = ReasonCode::topic_filter_invalid;
  // A reader of the whole stream keeps its subscription when the stream's filter has changed.
  const std::string name(topic::parse_stream(filter).name);
  const auto* stream = loop_.dispatch.stream(from.session().tenant(), name);
  if (stream != nullptr && !stream->filter.empty() && filter == stream::alias_of(name) &&
      expand_for(from, filter))
    return ReasonCode::success;
  std::string why = parts_.readers.fault_of(from.session().tenant(), filter, pending.stream_start);
  if (why.empty()) {
    const char* const lack = parts_.readers.lack_of(from, filter);
    if (lack == nullptr) return ReasonCode::success;
    reason = ReasonCode::quota_exceeded;
    why = lack;
  }
  loop_.rights.report_denial(from, auth::Action::subscribe, filter, why.c_str());
  pending.why = std::move(why);
  return reason;
}

/// Reports the denial if so. The name of a queue or stream may stand for any topics, and an
/// operator may give any filter. `present` is `filter` with the present topics of its source.
bool Subscriptions::leaves_mount_point(Connection& from, const std::string& filter,
                                       std::string_view present, PendingAck& pending) {
  if (from.session().mount_point().empty()) return false;
  const auto narrowed = pending.topics.find(filter);
  const bool is_narrowed = narrowed != pending.topics.end() && !narrowed->second.empty();
  if (!from.session().is_outside(is_narrowed ? narrowed->second : topic::topics_of(present)))
    return false;
  pending.why = "its topics are outside the listener's mount point";
  loop_.rights.report_denial(from, auth::Action::subscribe, present, pending.why.c_str());
  return true;
}

void Subscriptions::hint_at_presence(const Session& session, std::string_view filter) {
  constexpr mqtt::TimeMs kHintEveryMs = 10'000;
  const bool wants_state =
      filter.substr(config::kPresenceRoot.size()).starts_with("cluster/state/");
  const auto needed = wants_state ? config::Presence::state : config::Presence::events;
  if (session.limits().presence >= needed || loop_.now_ms < next_hint_ms_ ||
      session.tenant() == loop_.node.options.admin.tenant)  // it gets the problems
    return;
  next_hint_ms_ = loop_.now_ms + kHintEveryMs;
  if (filter.starts_with(config::kProblemsRoot)) {
    return loop_.ready.notices.push_back(
        {Notice::Level::warning,
         "a subscription to problems gets nothing outside [admin] tenant; the client is " +
             config::escaped(session.client_id())});
  }
  loop_.ready.notices.push_back(
      {Notice::Level::warning, "a subscription to presence gets nothing: set presence = \"" +
                                   std::string(wants_state ? "state" : "events") +
                                   "\" in [tenant." + std::string(session.tenant()) +
                                   "]; the client is " + config::escaped(session.client_id())});
}

ReasonCode Subscriptions::subscribe_one(Connection& from, codec::Subscribe::Entry& entry,
                                        std::uint32_t subscription_id, AckEntry ack,
                                        PendingAck& pending) {
  Session& session = from.session();
  if (entry.filter.starts_with(topic::kExclusive)) {
    loop_.rights.report_denial(from, auth::Action::subscribe, entry.filter,
                               "exclusive subscriptions are not supported; use an ordered queue");
    return ReasonCode::topic_filter_invalid;
  }
  if (topic::is_shared(entry.filter) && topic::is_stream(topic::topics_of(entry.filter))) {
    pending.why = "the readers of a stream cannot share it; use a queue";
    loop_.rights.report_denial(from, auth::Action::subscribe, entry.filter, pending.why.c_str());
    return ReasonCode::topic_filter_invalid;
  }
  if (topic::is_shared(entry.filter) && session.limits().shared_available &&
      !stays_own_group(loop_.dispatch, from, entry.filter)) {
    const std::string named(topic::parse_filter(entry.filter).filter);
    const auto [reason, why] =
        loop_.rights.check_queue(from.access(), session.client_id(), entry.filter);
    if (why != nullptr)
      loop_.rights.report_denial(from, auth::Action::subscribe, entry.filter, why);
    if (codec::is_error(reason)) return reason;
    if (const std::string_view kept = topic::topics_of(entry.filter);
        kept.starts_with(config::kDeadLetters) || entry.filter.starts_with(topic::kShare))
      pending.topics[entry.filter] = named == kept ? "" : named;
  }
  const bool reads = topic::is_stream(entry.filter);
  if (reads) {
    if (const ReasonCode reason = check_stream(from, entry.filter, pending);
        codec::is_error(reason))
      return reason;
    entry.options.qos = std::min(entry.options.qos, codec::QoS::at_least_once);
  }
  const bool is_note =
      from.identity()->kind == auth::ClientKind::bridge && bridge::is_note(entry.filter);
  const std::string present = with_present_filter(loop_.dispatch, session.tenant(), entry.filter);
  const topic::Filter parsed =
      topic::parse_filter(reads ? topic::topics_of(entry.filter) : entry.filter,
                          is_note ? topic::Limits{} : topic_limits(session.limits()));
  const ReasonCode judged =
      judge(from, present, present == entry.filter ? parsed : topic::parse_filter(present),
            entry.options.qos, subscription_id, pending.to_operator != nullptr);
  if (judged != ReasonCode::success) return judged;
  if (leaves_mount_point(from, entry.filter, present, pending)) return ReasonCode::not_authorized;
  const std::size_t bytes = entry.filter.size() + session.client_id().size();
  if (!loop_.accounts.paces_request(session.tenant(), bytes, tenant::Place::everywhere)) {
    loop_.stats.refused(EventKind::out_of_tenant_resource, session.tenant(), from,
                        StorageAccounts::kTooFast);
    return ReasonCode::quota_exceeded;
  }
  if (config::names_presence(parsed.filter)) hint_at_presence(session, parsed.filter);
  SubscriptionChange change{.ack = ack,
                            .subscription = {.options = entry.options, .id = subscription_id}};
  // A bridge does not want its own messages back, and needs the original RETAIN flag.
  if (session.bridge()) {
    change.subscription.options.no_local = !parsed.shared();
    change.subscription.options.retain_as_published = true;
  }
  const ReasonCode reason = session.persistent()
                                ? subscribe_kept(from, entry.filter, change, pending)
                                : subscribe_here(session, parsed, entry.filter, change, pending);
  if (reason == ReasonCode::success) {  // its route is under way until the SUBACK
    loop_.accounts.reserve_anyway(session.tenant(), tenant::cost_of_path(entry.filter),
                                  pending.routes);
  }
  return reason == ReasonCode::success ? static_cast<ReasonCode>(entry.options.qos) : reason;
}

ReasonCode Subscriptions::subscribe_here(Session& session, const topic::Filter& parsed,
                                         const std::string& filter,
                                         const SubscriptionChange& change, PendingAck& pending) {
  bool replaced = session.subscriptions() != nullptr && session.subscriptions()->contains(filter);
  const bool is_full =
      // In a cluster, the limit on filters is enforced later, when the route is added.
      loop_.node.is_alone() && loop_.dispatch.is_full();
  if (!replaced && (is_full || !parts_.limits.take_subscription(session, filter))) {
    return ReasonCode::quota_exceeded;
  }
  if (!session.add_subscription(filter, change.subscription, replaced)) {
    parts_.limits.give_back_subscription(session, filter);
    count_refusal(pending, kOfSession);
    return ReasonCode::quota_exceeded;
  }
  if (parsed.shared()) {
    ++pending.waiting;
    parts_.consumers.join(
        session.number, {std::string(session.tenant()), session.client_id()},
        {filter, change.subscription, 0, pending.topics[filter]},
        session.limits().max_group_members,
        [this, token = Token{change.ack, filter}](auto outcome) { routed(token, outcome); });
    return ReasonCode::success;
  }
  if (topic::is_stream(filter)) {
    ++pending.waiting;
    starting_.push_back({{session.number,
                          {std::string(session.tenant()), session.client_id()},
                          {filter, change.subscription},
                          pending.stream_start},
                         {change.ack, filter}});
    return ReasonCode::success;
  }
  want_retained(parsed, change.subscription, replaced, change.ack.entry, pending);
  const auto [need, is_new_need] =
      loop_.dispatch.subscribe(session, parsed.filter, change.subscription, replaced);
  if (is_sys(parsed.filter)) parts_.sys.follow(session.tenant());
  // No route is needed for $SYS, or on a node without a cluster.
  if (is_sys(parsed.filter) || loop_.node.is_alone()) return ReasonCode::success;
  const std::string key = key_of(session.tenant(), parsed.filter);
  const bool added = !adding_.contains(key) || !SKALD_GUARD(Guard::kAddedMeanwhile);
  if (!is_new_need && added) return ReasonCode::success;
  ++pending.waiting;
  ++adding_[key];
  loop_.commits.count(session.number);
  loop_.request_route({.kind = RouteRequest::Kind::subscribe,
                       .tenant = session.tenant(),
                       .filter = std::string(parsed.filter),
                       .token = wait_for({.ack = change.ack, .filter = filter, .adding = key}),
                       .receiver = {},
                       .qos0 = need == dispatch::RouteNeed::qos0});
  return ReasonCode::success;
}

void Subscriptions::want_retained(const topic::Filter& parsed,
                                  const Session::Subscription& subscription, bool replaced,
                                  std::uint32_t entry, PendingAck& pending) {
  const auto handling = subscription.options.retain_handling;
  const bool again = handling == codec::RetainHandling::send_if_new && replaced;
  // This node's bridges are an exception to "send if new". When a bridge subscribes again, it gets
  // the retained QoS 0 messages, because those were not queued while it was offline.
  if (handling == codec::RetainHandling::do_not_send || (again && !pending.of_bridge)) return;
  pending.wants.push_back({.wanted = {.filter = std::string(parsed.filter),
                                      .qos = subscription.options.qos,
                                      .subscription_id = subscription.id,
                                      .no_local = subscription.options.no_local,
                                      .replaces = replaced,
                                      .only_qos_0 = again},
                           .entry = entry});
  if (is_sys(parsed.filter) || loop_.dispatch.find(pending.session) == nullptr) return;
  parts_.feeds.subscribed(pending.session, pending.wants.back().wanted);
}

// -- unsubscribing

ReasonCode Subscriptions::unsubscribe_one(Connection& from, std::string& filter, AckEntry ack,
                                          PendingAck& pending) {
  Session& session = from.session();
  bool is_short = topic::parse_filter(filter).refusal == topic::Refusal::queue_without_filter;
  if (topic::is_stream(filter) && filter == stream::alias_of(topic::parse_stream(filter).name)) {
    // The stream may have been deleted since the SUBSCRIBE, or made again with another filter.
    const auto* stream = loop_.dispatch.stream(session.tenant(), topic::parse_stream(filter).name);
    const std::string whole = stream == nullptr ? "" : filter + "/" + std::string(stream->topics());
    is_short = !has_subscription(from, whole);
    if (!is_short) filter = whole;
  }
  if (is_short && !expand_for(from, filter)) return ReasonCode::no_subscription_existed;
  // Parse without the tenant's limits, which may have changed since the SUBSCRIBE.
  const topic::Filter parsed = topic::parse_filter(filter);
  if (!parsed.ok()) return ReasonCode::topic_filter_invalid;
  if (parsed.shared() && !has_subscription(from, filter)) {  // see LoopRights::check_queue()
    std::string kept = filter.substr(0, filter.size() - parsed.filter.size());
    const auto* declared = loop_.dispatch.declared(session.tenant(), parsed.group);
    declared != nullptr && !declared->filter.empty()
        ? kept.append(topic::topics_of(declared->queue))
        : kept.append(config::kDeadLetters).append(parsed.group);
    if (has_subscription(from, kept)) return unsubscribe_one(from, filter = kept, ack, pending);
  }
  if (session.persistent()) return unsubscribe_kept(from, filter, ack, pending);
  if (session.subscriptions() == nullptr || !session.subscriptions()->contains(filter)) {
    return ReasonCode::no_subscription_existed;
  }
  // Delay UNSUBACK until the consumer has left, so that no message of the group follows it.
  if (parsed.shared() &&
      parts_.consumers.leave(session.number, filter, [this, ack] { settle(ack.pending); }))
    ++pending.waiting;
  drop(session, filter);
  return ReasonCode::success;
}

/// Removes the subscription from the session, without waiting for the resulting changes.
void Subscriptions::drop(Session& session, const std::string& filter) {
  const topic::Filter parsed = topic::parse_filter(filter);
  if (parsed.shared()) {
    parts_.consumers.leave(session.number, filter, [] {});
  } else if (topic::is_stream(filter)) {
    parts_.readers.stop(session.number, filter);
  } else {
    const auto [need, is_new_need] = loop_.dispatch.unsubscribe(session, parsed.filter);
    if (is_new_need && !is_sys(parsed.filter) && !loop_.node.is_alone()) {
      loop_.request_route({.kind = need == dispatch::RouteNeed::none
                                       ? RouteRequest::Kind::unsubscribe
                                       : RouteRequest::Kind::subscribe,
                           .tenant = session.tenant(),
                           .filter = std::string(parsed.filter),
                           .token = 0,
                           .receiver = {},
                           .qos0 = true});
    }
    parts_.feeds.cancel(session.number, parsed.filter);
  }
  if (session.remove_subscription(filter)) {
    parts_.limits.give_back_subscription(session, filter);
  }
}

void Subscriptions::drop_all(Session& session) {
  if (session.subscriptions() == nullptr) return;
  std::vector<std::string> filters;
  filters.reserve(session.subscriptions()->size());
  for (const auto& [filter, subscription] : *session.subscriptions()) filters.push_back(filter);
  for (const std::string& filter : filters) drop(session, filter);
}

// -- answers

void Subscriptions::count_refusal(const PendingAck& pending, std::string_view limit) {
  if (const Session* session = loop_.dispatch.find(pending.session)) {
    loop_.stats.refused(EventKind::out_of_tenant_resource, session->tenant(),
                        Connection::of(*session), limit);
  }
}

std::uint64_t Subscriptions::wait_for(Token token) {
  const std::uint64_t number = ++last_token_;
  tokens_.emplace(number, std::move(token));
  return number;
}

void Subscriptions::on_answers(const RouteAnswers& answers) {
  for (const RouteAnswer& route : answers.answers) {
    const auto token = tokens_.find(route.token);
    if (token == tokens_.end()) continue;
    const Token done = std::move(token->second);
    tokens_.erase(token);
    if (!done.adding.empty()) {
      const auto adding = adding_.find(done.adding);
      if (--adding->second == 0) adding_.erase(adding);
    }
    done.holds != 0 ? parts_.departures.release(done.holds) : routed(done, route.outcome);
  }
}

void Subscriptions::routed(const Token& done, dispatch::SubscribeOutcome outcome) {
  if (!done.inbox || !finish_in_inbox(done, outcome)) answer(done, outcome);
}

/// Records the result for one filter of a SUBSCRIBE or UNSUBSCRIBE. The ack is sent after the last
/// filter.
void Subscriptions::answer(const Token& done, dispatch::SubscribeOutcome outcome) {
  PendingAck& pending = pending_.at(done.ack.pending);
  const std::shared_ptr<PersistentSession> persistent = pending.persistent;
  const bool failed =
      outcome == dispatch::SubscribeOutcome::failed || outcome == dispatch::SubscribeOutcome::full;
  if (failed) {
    pending.reasons[done.ack.entry] = refused(outcome);
    Session* session = loop_.dispatch.find(pending.session);
    const bool there = session != nullptr && session->subscriptions() != nullptr &&
                       session->subscriptions()->contains(done.filter);
    if (there && !pending.unsubscribe) drop(*session, done.filter);
    if (persistent && !pending.unsubscribe) {
      persistent->subscriptions.erase(done.filter);
      parts_.readers.stop(pending.session, done.filter);
    }
  }
  settle(done.ack.pending);
  if (persistent) next_change(*persistent, done.filter);
}

void Subscriptions::settle(std::uint64_t key) {
  const auto found = pending_.find(key);
  if (--found->second.waiting > 0 || awaits_lease(key, found->second)) return;
  PendingAck complete = std::move(found->second);
  pending_.erase(found);
  const std::uint64_t number = complete.session;
  const bool kept = complete.persistent != nullptr;
  if (Session* session = complete.is_fenced ? nullptr : loop_.dispatch.find(number)) {
    ++Connection::of(*session).owed.answered;
    const bool has_held = complete.holds_publishes();
    acknowledge(*session, std::move(complete));
    loop_.dispatch.mark_dirty(*session);
    if (has_held && --Connection::of(*session).subscribing == 0) {
      session->set_subscribing(false);
      loop_.dispatch.back_pressure().resume(*session);
    }
  } else if (complete.to_operator) {
    complete.to_operator(complete.is_fenced ? ReasonCode::session_taken_over
                                            : complete.reasons.front());
  }
  if (kept && number != 0) parts_.departures.release(number);
}

}  // namespace skald::broker
