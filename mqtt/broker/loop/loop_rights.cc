#include "mqtt/broker/loop/loop_rights.h"

#include <memory>
#include <vector>

#include "config/base/release.h"
#include "config/base/utf8.h"
#include "config/keys.h"
#include "config/problems/kinds.h"
#include "config/queues.h"
#include "config/sinks.h"
#include "mqtt/access/auth/failure_limiter.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/access/auth/service.h"
#include "mqtt/broker/loop/changed_filter.h"
#include "mqtt/broker/trace/event.h"
#include "mqtt/protocol/topic/sorted_filters.h"
#include "mqtt/protocol/topic/streams.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

using auth::Action;
using auth::Decision;

namespace {

using FilterVisitor = absl::FunctionRef<void(std::string_view)>;

/// Visits the filters of the client's subscriptions that match the topic `name`, or all of them if
/// `name` is empty. Implements auth::ServiceRights::Subscriptions.
void visit_subscriptions(const LoopClient& client, std::string_view name, FilterVisitor visit) {
  const auto visit_all = [&](const auto& sorted) {
    const auto visit_under = [&](std::string_view first) {
      for (auto at = sorted.lower_bound(std::string(first));
           at != sorted.end() && at->first.starts_with(first); ++at) {
        const std::string_view filter = topic::topics_of(at->first);
        if (!filter.empty() && (name.empty() || topic::matches(filter, name))) visit(filter);
      }
    };
    if (name.empty()) return visit_under("");
    for (const std::string_view prefix : topic::kSharedPrefixes) visit_under(prefix);
    for (const std::string_view prefix : {topic::kStream, topic::kReplay}) visit_under(prefix);
    topic::for_each_matching(sorted, name, [&](const auto& one) { visit(one.first); });
  };
  if (client.persistent) visit_all(client.persistent->subscriptions);
  if (const auto* transient = client.session().subscriptions()) visit_all(*transient);
}

}  // namespace

LoopRights::LoopRights(const Loop& loop) : loop_(loop) {
  authorizer_.set_directory(loop.node.users);
}

void LoopRights::set_rules(auth::DirectoryRef directory, bool keeps_rights) {
  authorizer_.set_directory(std::move(directory), keeps_rights);
}

void LoopRights::take(LoopClient& client) {
  auth::Access& access = client.access();
  if (!authorizer_.directory()->has_rights_service() || access.identity->given) {
    forget(client);
    access.service = nullptr;
  } else if (access.service) {
    access.service->expire();
  } else {
    access.service = std::make_shared<auth::ServiceRights>(
        [&client](std::string_view name, FilterVisitor visit) {
          visit_subscriptions(client, name, visit);
        });
  }
}

void LoopRights::forget(LoopClient& client) {
  if (client.rights_requester != 0) requesters_.erase(std::exchange(client.rights_requester, 0));
}

bool LoopRights::restricts(LoopClient& client) {
  return authorizer_.restricts(client.access(), client.client_id());
}

// -- connected clients

LoopRights::Wait LoopRights::await(LoopClient& client, std::span<const auth::TopicUse> uses) {
  const Wait wait = client.access().service->await(uses, loop_.now_ms);
  if (wait == Wait::goes_on) ask(client);
  return wait;
}

static bool takes_only_dead_letters(const dist::QueueReceiver& queue) {
  return topic::parse_filter(queue.queue).filter.starts_with(config::kDeadLetters);
}

/// Once a queue has changed its filter, each subscription with its name reads it, if that could
/// get one of its topics. So none that was good before turns into a second group for them.
static bool reads_changed(const dist::QueueReceiver& queue, std::string_view subscription) {
  return !queue.filter.empty() && !subscription.starts_with(topic::kOrderedShare) &&
         (queue.queue == queue::id_of(subscription) ||
          auth::overlaps(topic::topics_of(subscription), queue.filter));
}

/// The reason why `filter` may not read the queue of dead letters that it names, or null. Client
/// libraries discard messages whose topics do not match the filter.
const char* LoopRights::misses_dead_letters(std::string_view tenant, std::string_view filter) {
  if (filter.starts_with(topic::kOrderedShare))
    return "a queue of dead letters is read under $share/";
  const topic::Filter parsed = topic::parse_filter(filter);
  const std::vector<std::string_view> sources =
      loop_.dispatch.dead_letter_sources(tenant, parsed.group);
  if (sources.empty() && parsed.filter != "#")
    return "no queue names this one as its dead_letters; subscribe to # for now";
  const auto is_covered = [&parsed](std::string_view source) {
    return auth::covers(parsed.filter, source);
  };
  return std::ranges::all_of(sources, is_covered)
             ? nullptr
             : "the filter does not cover the filters of all queues whose dead letters go here";
}

void LoopRights::warn_of_near_miss(std::string_view tenant, std::string_view client_id,
                                   std::string_view filter, const dist::QueueReceiver& declared) {
  constexpr mqtt::TimeMs kWarnEveryMs = 10'000;
  if (loop_.now_ms < near_miss_ms_) return;
  near_miss_ms_ = loop_.now_ms + kWarnEveryMs;
  loop_.ready.notices.push_back(
      {Notice::Level::warning,
       "the client " + config::escaped(client_id) + " of the tenant " + std::string(tenant) +
           " subscribes to " + config::escaped(filter) +
           ", a group of its own; to read the declared queue, subscribe to " +
           config::escaped(queue::id_of(queue::name_in(declared.queue), declared.topics()))});
}

LoopRights::QueueVerdict LoopRights::check_queue(auth::Access& access, std::string_view client_id,
                                                 std::string& filter) {
  using codec::ReasonCode;
  const topic::Filter parsed = topic::parse_filter(filter);
  const bool is_short = parsed.refusal == topic::Refusal::queue_without_filter;
  if (!parsed.ok() && !is_short) return {ReasonCode::topic_filter_invalid};
  if (parsed.group.starts_with(config::kSinkQueue) &&
      access.identity->kind != auth::ClientKind::sink)
    return {ReasonCode::not_authorized, "only a sink reads its queue"};
  if (parsed.group == queue::kDelayedName)
    return {ReasonCode::topic_filter_invalid, "the name is reserved"};
  const dist::QueueReceiver* declared =
      loop_.dispatch.declared(access.identity->tenant, parsed.group);
  if (declared != nullptr && !is_short && declared->queue != queue::id_of(filter)) {
    if (takes_only_dead_letters(*declared)) {
      if (const char* why = misses_dead_letters(access.identity->tenant, filter))
        return {ReasonCode::topic_filter_invalid, why};
      filter = queue::subscription_of(declared->queue, queue::member_of({}, filter, 0));
    } else if (reads_changed(*declared, filter) ||
               access.identity->kind == auth::ClientKind::sink) {
      filter = queue::subscription_of(declared->queue, queue::member_of({}, filter, 0));
    } else if (!filter.starts_with(topic::kQueue)) {
      warn_of_near_miss(access.identity->tenant, client_id, filter, *declared);
    }
  }
  if (declared == nullptr || (!is_short && declared->queue != queue::id_of(filter))) {
    if (!filter.starts_with(topic::kQueue)) return {};
    return {ReasonCode::topic_filter_invalid, declared == nullptr
                                                  ? "no queue of this name is declared"
                                                  : "the queue is declared with another filter"};
  }
  if (!authorizer_.receives_all(access, client_id, declared->topics()))
    return {ReasonCode::not_authorized,
            "a declared queue needs the right to receive its whole filter"};
  if (is_short) filter.append("/").append(topic::topics_of(declared->queue));
  return {};
}

std::string LoopRights::filter_to_judge(std::string_view tenant, const std::string& filter) {
  if (topic::is_stream(filter)) {
    const topic::StreamFilter read = topic::parse_stream(filter);
    const auto* stream = read.filter.empty() ? loop_.dispatch.stream(tenant, read.name) : nullptr;
    const std::string_view topics = stream != nullptr ? stream->topics() : topic::topics_of(filter);
    return topics.empty() ? filter : std::string(topics);
  }
  if (!topic::is_shared(filter)) return filter;
  const topic::Filter parsed = topic::parse_filter(filter);
  const bool is_short = parsed.refusal == topic::Refusal::queue_without_filter;
  const auto* declared =
      parsed.ok() || is_short ? loop_.dispatch.declared(tenant, parsed.group) : nullptr;
  if (declared == nullptr) return filter;
  if (!is_short && !reads_changed(*declared, filter) && !takes_only_dead_letters(*declared))
    return filter;
  return std::string(declared->topics());
}

bool LoopRights::may_consume(LoopClient& client, std::string_view subscription) {
  const auto may = [&](std::string_view one) {
    return authorizer_.may_consume(client.access(), client.client_id(), one);
  };
  return may(subscription) ||
         may(with_present_filter(loop_.dispatch, client.identity()->tenant, subscription));
}

std::uint64_t LoopRights::digest(LoopClient& client) {
  return authorizer_.digest(client.access(), client.client_id());
}

auth::Explanation LoopRights::explain(const auth::Identity& identity, Action action,
                                      std::string_view client_id, std::string_view topic) {
  if (action == Action::publish && !bridge::StateGuard::ignores(topic) &&
      !bridge_states_.allows(identity, client_id, topic))
    return {Decision::denied, "the topic is reserved"};
  return auth::explain(*authorizer_.directory(), identity, action, client_id, topic);
}

/// Names the rules that the client shares with others.
std::string LoopRights::cause_of_denial(LoopClient& client, const char* why) const {
  if (why != nullptr) return why;
  if (client.access().service) return "the HTTP service for rights";
  if (client.identity()->given && client.identity()->lookup) return "rows of the database";
  if (client.identity()->given) return "rules that come with logins";
  const auth::Policy policy = authorizer_.directory()->policy_of_user(*client.identity());
  return policy.roles.empty() ? "rules in files" : "role " + std::string(policy.roles);
}

bool LoopRights::acks_denied(LoopClient& client, std::string_view topic, const char* why) {
  const session::Session& session = client.session();
  const std::string cause = cause_of_denial(client, why);
  // Each Mosquitto bridge publishes its state, which few roles allow. It could not stay connected.
  const bool acks = session.limits().acknowledge_denied ||
                    session.unmounted(topic).starts_with(topic::kBridgeStates) ||
                    !allows(loop_.node.shared.level(), Feature::closes_for_loss);
  if (acks) ++loop_.stats.of(session.tenant()).traffic.dropped[mqtt::Drop::denied];
  loop_.workspace.symptoms.add(
      acks ? problem::Kind::messages_lost : problem::Kind::publishes_denied, session.tenant(),
      {client.client_id(), cause}, [&] {
        return "it may not publish to " + problem::shown(topic) +
               (acks ? "" : " (" + config::escaped(cause) + ")");
      });
  return acks;
}

bool LoopRights::acks_reserved(const session::Session& session, std::string_view topic) {
  LoopClient& client = LoopClient::of(session);
  report_denial(client, Action::publish, topic, session::kReservedTopic);
  return acks_denied(client, topic, session::kReservedTopic);
}

/// Some rights are known only while the client is connected. Its inbox then takes all that its
/// filters match, so a denial is no sign of a change.
void LoopRights::report_withheld(const session::Session& session, std::string_view topic) {
  LoopClient& client = LoopClient::of(session);
  const auth::Identity& identity = *client.identity();
  const std::string cause = cause_of_denial(client, nullptr);
  const auto add = [&](problem::Kind kind) {
    loop_.workspace.symptoms.add(kind, identity.tenant, {client.client_id(), cause}, [&] {
      return "it may not receive a message on " + problem::shown(topic) + " that has waited for it";
    });
  };
  add(problem::Kind::access_denied);
  if (!may_receive(identity.tenant, identity.user, client.client_id(), topic))
    add(problem::Kind::messages_lost);
}

void LoopRights::report_denial(LoopClient& client, Action action, std::string_view topic,
                               const char* why) {
  const auth::Identity& identity = *client.identity();
  ++loop_.stats.of(identity.tenant).refused_by_rights;
  const std::string rule =
      denials_.add(identity, client.client_id(), action, topic, digest(client), loop_.now_ms, [&] {
        if (why != nullptr) return std::string(why);
        // An explanation does not know the packet, so it allows where only a condition has denied.
        const auth::Explanation found = explain(identity, action, client.client_id(), topic);
        return identity.lookup && found.decision == Decision::allowed
                   ? "a row's condition on QoS, retain flag or size; `login test` shows it"
                   : found.rule;
      });
  const bool publishes = action == Action::publish;
  loop_.workspace.symptoms.add(
      problem::Kind::access_denied, identity.tenant,
      {client.client_id(), cause_of_denial(client, why)}, [&] {
        return (identity.user.empty() ? "an anonymous client"
                                      : "the user " + problem::shown(identity.user)) +
               (publishes ? " may not publish to " : " may not subscribe to ") +
               problem::shown(topic) + (why != nullptr ? ": " + std::string(why) : "");
      });
  loop_.node.client_log.denied(
      loop_.now_ms, publishes ? EventKind::pub_action_disallow : EventKind::sub_action_disallow,
      client, topic, rule);
  if (publishes || !client.session().is_traced()) return;
  client.session().tell_tracer(
      {.what = trace::What::refused,
       .packet = codec::PacketType::subscribe,
       .message = {topic, codec::QoS::at_most_once},
       .is_filter = true,
       .reason = why != nullptr ? why : "the client has no right to subscribe to it"});
}

Decision LoopRights::decide_delivery(const session::Session& session, std::string_view topic) {
  LoopClient& client = LoopClient::of(session);
  const Decision decision = decide(client.access(), Action::receive, session.client_id(), topic);
  if (decision == Decision::unknown) ask(client);
  return decision;
}

codec::QoS LoopRights::limit_qos(const session::Session& session, std::string_view topic,
                                 std::string_view group, codec::QoS qos) {
  auth::Access& access = LoopClient::of(session).access();
  if (!group.empty())
    qos = authorizer_.limit(access, Action::subscribe, session.client_id(), group, qos);
  return authorizer_.limit(access, Action::receive, session.client_id(), topic, qos);
}

Decision LoopRights::decide_will(LoopClient& client, std::function<void(bool)> done) {
  const auth::TopicUse will{.topic = client.will->topic, .renewal = true};
  auth::Access access = client.access();
  const bool was_allowed = decide(access, Action::publish, client.client_id(), will.topic,
                                  client.will->traits) != Decision::denied;
  if (!access.service || access.service->renew(will, loop_.now_ms)) {
    return was_allowed ? Decision::allowed : Decision::denied;
  }
  // Use a separate ServiceRights, because the HTTP request about the will outlives the connection.
  access.service = std::make_shared<auth::ServiceRights>([](std::string_view, FilterVisitor) {});
  access.service->renew(will, loop_.now_ms);
  const std::uint64_t id = ++last_id_;
  auto wake = [this, id, access, client_id = client.client_id(), will, was_allowed,
               done = std::move(done)]() mutable {
    requesters_.erase(id);
    access.rights = nullptr;  // a change of its user has not reached this copy
    const Decision decision = decide(access, Action::publish, client_id, will.topic);
    done(decision == Decision::unknown ? was_allowed : decision == Decision::allowed);
  };
  send(id, requesters_[id] = {access, client.client_id(), client.peer().address, std::move(wake),
                              true});
  paused_.emplace_back(loop_.now_ms + auth::ServiceRights::kRetryMs, id);
  return Decision::unknown;
}

// -- sessions without a connection

bool LoopRights::may_publish_will(const auth::Identity& identity, std::string_view client_id,
                                  std::string_view topic) {
  return authorizer_.decide(identity, Action::publish, client_id, topic) != Decision::denied;
}

/// True if the message may be queued for an offline session. An unknown permission counts as
/// allowed, because it is checked again before the message is sent.
bool LoopRights::may_receive(std::string_view tenant, std::string_view user,
                             std::string_view client_id, std::string_view topic) {
  return authorizer_.decide(auth::stored_identity(tenant, user), Action::receive, client_id,
                            topic) != Decision::denied;
}

// -- questions

void LoopRights::ask(LoopClient& client) {
  if (!requesters_.contains(client.rights_requester)) {
    client.rights_requester = ++last_id_;
    requesters_[client.rights_requester] = {client.access(), client.client_id(),
                                            client.peer().address,
                                            [this, &client] { loop_.calls.rights_known(client); }};
  }
  send(client.rights_requester, requesters_[client.rights_requester]);
}

void LoopRights::send(std::uint64_t id, Requester& requester) {
  for (auth::TopicUse& use : requester.access.service->take_questions(loop_.now_ms)) {
    std::string body = auth::rights_question(*requester.access.identity, requester.client_id,
                                             requester.address, use);
    loop_.ready.questions.push_back(
        {question_id(loop_.index, id), std::move(body), std::move(use),
         requester.access.identity->tenant,
         requester.access.identity->user + '\0' + auth::network_of(requester.address)});
  }
}

void LoopRights::on_told(const RightsResponse& told) {
  const auto found = requesters_.find(told.token);
  if (found == requesters_.end()) return;
  auth::ServiceRights& service = *found->second.access.service;
  service.answered(told.use, told.result, told.lasts_ms, loop_.now_ms);
  const bool failed = told.result == auth::ServiceResult::failed;
  if (failed) paused_.emplace_back(service.paused_until_ms(), told.token);
  // Wake the client at once if the request failed, or if a delivery is waiting for this answer.
  // Otherwise wake it only when all of its requests are answered, because a packet may need
  // several.
  go_on(told.token, failed || told.use.renewal);
}

void LoopRights::tick() {
  while (!paused_.empty() && paused_.front().first <= loop_.now_ms) {
    const std::uint64_t id = paused_.front().second;
    paused_.pop_front();
    if (const auto found = requesters_.find(id); found != requesters_.end())
      go_on(id, found->second.hurries);
  }
}

void LoopRights::go_on(std::uint64_t id, bool wakes) {
  Requester& requester = requesters_.at(id);
  send(id, requester);
  const auth::ServiceRights& service = *requester.access.service;
  if (!wakes && !service.is_idle()) return;
  const std::function<void()> wake =
      requester.wake;  // copy it, because the call may modify requesters_
  if (service.is_idle() && service.paused_until_ms() <= loop_.now_ms) requesters_.erase(id);
  wake();
}

}  // namespace skald::broker
