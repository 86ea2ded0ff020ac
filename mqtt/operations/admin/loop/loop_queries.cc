#include "mqtt/operations/admin/loop/loop_queries.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <type_traits>
#include <utility>

#include "config/keys.h"
#include "config/streams.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/direct/fleet_commands.h"
#include "mqtt/broker/direct/receipt_calls.h"
#include "mqtt/broker/loop/loop_authority.h"
#include "mqtt/broker/loop/loop_rights.h"
#include "mqtt/broker/monitoring/stories.h"
#include "mqtt/broker/monitoring/traffic.h"
#include "mqtt/broker/publishing/stand_ins.h"
#include "mqtt/broker/queues/declared_queues.h"
#include "mqtt/broker/streams/declared_streams.h"
#include "mqtt/broker/streams/histories.h"
#include "mqtt/broker/streams/journal_calls.h"
#include "mqtt/broker/subscriptions/subscriptions.h"
#include "mqtt/connectors/sink/chart.h"
#include "mqtt/node/stores/erasure_match.h"
#include "mqtt/operations/admin/declared_calls.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/loop/backfill_queries.h"
#include "mqtt/operations/admin/loop/journal_queries.h"
#include "mqtt/operations/admin/loop/publish_queries.h"
#include "mqtt/operations/admin/loop/story_queries.h"
#include "mqtt/operations/admin/loop/traffic_queries.h"
#include "mqtt/operations/admin/loop/trial_queries.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/message_row.h"
#include "mqtt/operations/admin/operations/trace_marks.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/topic/delayed.h"

namespace skald::admin {

namespace {

using session::Session;

constexpr mqtt::TimeMs kLongMs = 1000;  // shorter waits are not reported

bool is_connected(const broker::Connection& connection) {
  return connection.session().state() == Session::State::connected && !connection.closed;
}

bool is_called(const broker::Connection& connection, const ClientName& name) {
  return is_connected(connection) && connection.session().client_id() == name.id &&
         connection.session().tenant() == name.tenant;
}

std::string text_of(const broker::Peer& peer) { return address_text(peer.address, peer.port); }

/// Describes what the session is waiting for. Empty if it waits only for its client.
std::string wait_of(const Session& session, broker::Broker& broker) {
  if (session.subscribing()) return "its subscription is not known to all nodes yet";
  if (session.waits_for_feed()) return "its packets wait until it has its retained messages";
  if (session.is_too_fast()) return "it publishes faster than MsgPubPerSec allows";
  const auto reason = broker.dispatch().back_pressure().why_paused(session);
  return reason ? dispatch::describe(*reason) : "";
}

std::string state_of(const Session& session, broker::Broker& broker) {
  std::string state = wait_of(session, broker);
  if (session.drops_qos0()) return "takes messages too slowly: those of QoS 0 are dropped";
  if (session.behind()) return "behind with its messages";
  return state;
}

/// Tells an operator whether this client can receive messages on `topic` (for ShowRoute).
const char* way_to(const Session& session, std::string_view topic) {
  if (!session.may_receive(topic)) return "not at all: no right to the topic";
  return session.drops_qos0() ? "connected, but too slow for QoS 0" : "connected";
}

void add_subscription(const std::string& filter, const codec::SubscriptionOptions& options,
                      std::uint32_t id, ClientDetail& to) {
  to.subscriptions.push_back({filter, static_cast<std::uint64_t>(options.qos), id, options.no_local,
                              options.retain_as_published});
}

Answer answer_of(codec::ReasonCode code, bool subscribes) {
  if (codec::is_error(code) || code == codec::ReasonCode::no_subscription_existed)
    return Refused{std::string(Refused::kNotDone) + codec::name(code)};
  if (!subscribes) return Done{"unsubscribed"};
  return Done{"subscribed with QoS " + std::to_string(static_cast<int>(code))};
}

/// Returns nullopt unless the question changes a subscription. Leaves `done` unset.
std::optional<std::pair<ClientName, broker::Subscriptions::OperatorChange>> subscription_change(
    const Question& question) {
  using Change = broker::Subscriptions::OperatorChange;
  if (const auto* add = question.get_if<SubscribeClient>())
    return std::pair(add->name, Change{add->filter, static_cast<codec::QoS>(add->qos), {}});
  if (const auto* remove = question.get_if<UnsubscribeClient>())
    return std::pair(remove->name, Change{remove->filter, std::nullopt, {}});
  return std::nullopt;
}

}  // namespace

/// Iterates backwards, so that no connection is missed if another closes between calls. Closing
/// moves the last connection into the freed slot, and we have already visited the last one.
template <class Visit>
std::string LoopQueries::each(const std::string& resume, Visit visit) {
  broker::Connections& all = broker_.connections();
  std::size_t left = all.size();
  if (!resume.empty()) left = std::min<std::size_t>(left, std::strtoull(resume.c_str(), {}, 10));
  for (std::size_t visited = 0; visited < kAtOnce && left > 0; ++visited) visit(all.at(--left));
  return left == 0 ? std::string() : std::to_string(left);
}

ClientInfo LoopQueries::describe(const broker::Connection& connection) const {
  const Session& session = connection.session();
  const mqtt::TimeMs now_ms = broker_.now_ms();
  ClientInfo info;
  info.name = {std::string(session.tenant()), session.client_id()};
  if (connection.identity()) info.user = connection.identity()->user;
  info.connected = true;
  info.node = node_.id();
  info.address = text_of(connection.peer());
  info.listener = connection.peer().local_port;
  info.since_ms = node_.wall_time().of(connection.connected_ms());
  info.counts = counts_row(broker_.connections().counts(connection.position));
  info.version = session.is_v5() ? "5" : codec::name(session.version());
  info.keep_alive_s = session.keep_alive_s();
  info.silent_ms = now_ms - std::min(now_ms, session.last_received_ms());
  info.unsent_bytes = session.output().size();
  info.in_flight = session.in_flight();
  info.state = state_of(session, broker_);
  info.persistent = session.persistent();
  info.expires_s = session.session_expiry_s();
  info.queued = session.queued();
  info.queued_bytes = session.queued_bytes();
  if (connection.persistent) {
    info.subscriptions = connection.persistent->subscriptions.size();
  } else if (session.subscriptions() != nullptr) {
    info.subscriptions = session.subscriptions()->size();
  }
  return info;
}

template <>
Part LoopQueries::part(const ListClients& question, const std::string& resume) {
  Clients found;
  if (question.state == "away") return {std::move(found), {}};
  if (resume.empty())
    found.clients = remembered_clients(*broker_.stories(), question, node_.wall_time());
  std::string next = each(resume, [&](const broker::Connection& connection) {
    const Session& session = connection.session();
    const bool fits =
        is_connected(connection) &&
        (question.tenant.empty() || session.tenant() == question.tenant) &&
        question.fits_id(session.client_id()) &&
        connection.identity()->user.starts_with(question.user) &&
        (question.address.empty() || text_of(connection.peer()).starts_with(question.address)) &&
        std::pair(session.tenant(), std::string_view(session.client_id())) >
            std::pair(std::string_view(question.after.tenant), std::string_view(question.after.id));
    if (fits) found.clients.push_back(describe(connection));
  });
  return {std::move(found), std::move(next)};
}

/// Reports 0 waiting and handled messages for each session, because connection actors are driven by
/// socket events, not by their mailboxes.
template <>
Part LoopQueries::part(const ListSessions& question, const std::string& resume) {
  Actors found;
  std::string next = each(resume, [&](const broker::Connection& connection) {
    if (!is_connected(connection)) return;
    const Session& session = connection.session();
    std::string name = config::escaped(std::string(session.tenant()) + "/" + session.client_id());
    if (name <= question.after) return;
    found.actors.push_back(
        {node_.id(), "session", "loop " + std::to_string(loop_), 0, 0, std::move(name)});
  });
  return {std::move(found), std::move(next)};
}

template <>
Part LoopQueries::part(const ShowClient& question, const std::string& resume) {
  ClientDetail found;
  if (resume.empty()) found.story = story_of(*broker_.stories(), question.name, node_);
  std::string next = each(resume, [&](const broker::Connection& connection) {
    if (!is_called(connection, question.name)) return;
    const ClientInfo& one = found.client.emplace_back(describe(connection));
    found.story.push_back(
        {one.since_ms, "connected", one.node, one.address, one.user, {}, {}, one.since_ms});
    found.psk_identity = connection.psk_identity();
    if (const auto shown = connection.certificate()) {
      found.certificate.push_back(
          {shown->subject, shown->issuer, static_cast<std::uint64_t>(shown->ends_s) * 1000});
    }
    // A persistent session's subscriptions are reported by its inbox.
    const Session::Subscriptions* all = connection.session().subscriptions();
    if (all == nullptr || connection.session().persistent()) return;
    for (auto one = all->upper_bound(question.after); one != all->end(); ++one) {
      if (found.subscriptions.size() > rows_of(question.limit)) break;
      add_subscription(one->first, one->second.options, one->second.id, found);
    }
  });
  return {std::move(found), std::move(next)};
}

template <>
Part LoopQueries::part(const ShowQueue& question, const std::string& resume) {
  Queue found;
  std::string next = each(resume, [&](const broker::Connection& connection) {
    if (!is_called(connection, question.name) || connection.session().persistent()) return;
    found.found = true;
    const std::size_t most = question.after + rows_of(question.limit) + 1;
    std::uint64_t number = 0;  // position in the queue, used in place of a sequence number
    connection.session().visit_queued(most,
                                      [&](const mqtt::Publication& publication, codec::QoS qos) {
                                        if (++number <= question.after) return;
                                        QueuedMessage& row = found.messages.emplace_back();
                                        row.seq = number;
                                        row.qos = static_cast<std::uint64_t>(qos);
                                        admin::describe(publication, node_.wall_time(), row);
                                      });
  });
  return {std::move(found), std::move(next)};
}

/// Lists this loop's transient sessions that have a subscription matching the topic. Persistent
/// sessions are listed by the admin actor of the node that the operator asked.
template <>
Part LoopQueries::part(const ShowRoute& question, const std::string&) {
  Route found;
  const dispatch::ReceiverTries tries = node_.receivers();
  const std::uint64_t most = rows_of(question.limit);
  const auto add = [&](const Session& session, const std::string& filter, std::string group,
                       codec::QoS qos, bool no_local) {
    found.more |= found.receivers.size() == most;
    if (found.more) return;
    found.receivers.push_back({session.client_id(), filter, std::move(group),
                               way_to(session, question.topic), node_.id(),
                               static_cast<std::uint64_t>(qos), no_local});
  };
  const auto match = [&question](const auto& of_tenants, auto visit) {
    if (const auto* trie = of_tenants.find(question.tenant))
      trie->match_named(question.topic, visit);
  };
  match(tries.local, [&](const std::string& filter, const auto& receivers) {
    if (const dispatch::LoopSubscribers* mine = receivers.find(loop_)) {
      for (const dispatch::LocalSubscription& one : mine->sessions) {
        add(*one.session, filter, {}, one.options.qos, one.options.no_local);
      }
    }
  });
  match(tries.routes.tries(), [&](const std::string& filter, const auto& routes) {
    routes->groups().for_each([&](const auto& group) {
      const std::string name(topic::parse_filter(group.key()).group);
      // The routes to a queue's members stay under its first filter. Once that has changed, the
      // queue lists its members.
      const dist::QueueReceiver* queue = broker_.dispatch().declared(question.tenant, name);
      if (queue != nullptr && queue->queue == group.key() && !queue->filter.empty()) return;
      for (const dist::SessionMember& member : group.value.members) {
        if (member.epoch != node_.epoch() || member.loop != loop_) continue;
        const Session* session = broker_.dispatch().find(member.session);
        if (session != nullptr) add(*session, filter, name, member.qos, false);
      }
    });
  });
  return {std::move(found), {}};
}

template <>
Part LoopQueries::part(const ListWaits& question, const std::string& resume) {
  Waits found;
  const mqtt::TimeMs now_ms = broker_.now_ms();
  std::string next = each(resume, [&](const broker::Connection& connection) {
    const Session& session = connection.session();
    const mqtt::TimeMs since_ms =
        session.publish_blocked() ? session.blocked_ms() : session.last_received_ms();
    const mqtt::TimeMs waits_ms = now_ms - std::min(now_ms, since_ms);
    if (connection.closed || waits_ms < kLongMs || found.waits.size() >= rows_of(question.limit)) {
      return;
    }
    std::string name = session.client_id(), reason = wait_of(session, broker_);
    if (session.state() == Session::State::connecting) {
      name = session.connect_packet().client_id;
      reason = connection.identity() == nullptr ? "its login is still being checked"
                                                : "its session is not free, or not found yet";
      if (*connection.why_kept_out() != '\0') reason = connection.why_kept_out();
    } else if (session.state() != Session::State::connected) {
      return;
    }
    if (reason.empty()) return;
    name = (name.empty() ? "(no client id)" : name) + " " + text_of(connection.peer());
    found.waits.push_back({node_.id(), "client", std::move(name), waits_ms, reason});
  });
  if (!next.empty()) return {std::move(found), std::move(next)};
  for (const broker::StandIns::Wait& one : broker_.stand_ins().waits()) {
    const mqtt::TimeMs waits_ms = now_ms - std::min(now_ms, one.session.blocked_ms());
    if (waits_ms < kLongMs || found.waits.size() >= rows_of(question.limit)) continue;
    found.waits.push_back({node_.id(),
                           one.origin == broker::Origin::delayed ? "delayed" : "publish",
                           std::string(one.tenant).append(" ").append(one.topic), waits_ms,
                           wait_of(one.session, broker_)});
  }
  return {std::move(found), std::move(next)};
}

template <>
Part LoopQueries::part(const TryOnTraffic& question, const std::string& resume) {
  return trial_on(broker_, node_, question, resume);
}

template <>
Part LoopQueries::part(const FindUsersInUse& question, const std::string& resume) {
  std::map<std::string, int> clients;
  for (const std::string& one : question.users) clients[one];
  UsersInUse found;
  std::string next = each(resume, [&](const broker::Connection& one) {
    if (!is_connected(one) || one.peer().own) return;
    const auto user = clients.find(one.identity()->tenant + "/" + one.identity()->user);
    if (user != clients.end() && ++user->second <= 2) found.users.push_back(user->first);
  });
  return {std::move(found), std::move(next)};
}

template <>
Part LoopQueries::part(const CountInNetwork& question, const std::string& resume) {
  const auth::Ban ban{.kind = "address", .name = question.network};
  records::Table bans;
  if (const Result<std::string> key = ban.key()) bans.set(*key, ban.encode(node_.level()));
  Count found;
  std::string next = each(resume, [&](const broker::Connection& one) {
    found.count += is_connected(one) && !one.peer().own &&
                   auth::is_address_banned(bans, one.peer().address, 0);
  });
  return {found, std::move(next)};
}

template <>
Part LoopQueries::part(const ForgetClients& command, const std::string& resume) {
  if (command.is_purge()) {
    const auto is_purged = [&command](std::string_view tenant) { return tenant == command.tenant; };
    broker_.stories()->forget(is_purged);
    broker_.traffic().forget(is_purged);
    broker_.rights().denials().forget(is_purged);
    return {Done{}, {}};
  }
  const stores::ErasureMatch match(command.tenant,
                                   {command.clients, command.user, command.filters});
  std::string next = each(resume, [&](broker::Connection& connection) {
    Session& session = connection.session();
    if (!is_connected(connection) || session.tenant() != command.tenant) return;
    if (command.is_by_tenant && auth::is_operators_session(session.client_id())) return;
    session.erase_queued([&match](const mqtt::PublicationView& one) { return match.has(one); });
    broker_.drop_read_ahead(connection);
    if (!connection.peer().own &&
        match.has_client(session.client_id(), connection.identity()->user))
      connection.close(codec::ReasonCode::administrative_action, session::End::administrative,
                       "by an operator");
  });
  if (!next.empty()) return {Done{}, std::move(next)};
  broker_.traffic().erase(command.tenant, [&match](const broker::Sampler::Sample& one) {
    return match.has_any(one.client_id, {}, one.topic);
  });
  std::erase_if(broker_.traffic().certificates(), [&](const auth::ShownCertificate& one) {
    return one.tenant == command.tenant && match.has_client(one.client_id, one.user);
  });
  broker_.rights().denials().forget_if([&](const broker::Denial& one) {
    return one.tenant == command.tenant && match.has_any(one.client_id, one.user, one.topic);
  });
  broker_.tracer().forget(command.tenant, [&match](const trace::Record& line) {
    return match.has_any(line.client, {}, line.topic);
  });
  broker_.stories()->forget(command.tenant, {command.clients.begin(), command.clients.end()},
                            command.user);
  return {Done{}, {}};
}

template <>
Part LoopQueries::part(const Kick& command, const std::string& resume) {
  const auth::Account* account = broker_.authority().directory().by_login(command.name);
  const std::string user = account == nullptr
                               ? auth::spelled_out(command.name)
                               : account->identity->tenant + "/" + account->identity->user;
  Kicked kicked;
  std::string next = each(resume, [&](broker::Connection& connection) {
    if (!is_connected(connection) || connection.peer().own) return;
    const auth::Identity& who = *connection.identity();
    if (command.kind == "user" ? who.tenant + "/" + who.user != user : who.tenant != command.name)
      return;
    connection.close(codec::ReasonCode::administrative_action, session::End::administrative,
                     "by an operator");
    ++kicked.closed;
  });
  return {std::move(kicked), std::move(next)};
}

/// Redirects this loop's share of `command.count` clients. If the count does not divide evenly, the
/// loops take turns with the remainder, so that it does not always fall to a loop without clients.
template <>
Part LoopQueries::part(const MoveClients& command, const std::string&) {
  const std::size_t loops = node_.loops();
  const std::size_t turn = (loop_ + broker_.now_ms() / 1000) % loops;
  const auto [closed, left] = broker_.move_clients((command.count + turn) / loops, command.to);
  return {Moved{{},
                closed,
                left,
                node::why_not_ready(node_.state()).empty(),
                node_.options().node.public_address},
          {}};
}

template <>
Part LoopQueries::part(const Disconnect& command, const std::string& resume) {
  Answer answer = Refused{};
  std::string next = each(resume, [&](broker::Connection& connection) {
    if (!is_called(connection, command.name)) return;
    connection.close(codec::ReasonCode::administrative_action, session::End::administrative,
                     "by an operator");
    answer = Done{"the connection of " + command.name.id + " is closed"};
  });
  return {std::move(answer), std::move(next)};
}

template <>
Part LoopQueries::part(const ReadTrace& question, const std::string&) {
  const NodeId node = node_.id();
  trace::Tracer::Answer read =
      broker_.read_trace({question.name.tenant, question.name.id, question.filter},
                         TraceMarks(question.after).of(node, loop_));
  TraceMarks mark;
  mark.set(node, loop_, read.last);
  Trace found{.scope = {},
              .lines = {},
              .left_out = read.left_out,
              .next = mark.text(),
              .more = read.more,
              .busy = read.refused};
  for (trace::Record& line : read.lines) {
    const bool has_packet = line.packet != codec::PacketType::reserved;
    found.lines.push_back({.at_ms = node_.wall_time().of(line.at_ms),
                           .node = node,
                           .client = std::move(line.client),
                           .event = trace::name(line.what),
                           .packet = has_packet ? codec::name(line.packet) : "",
                           .packet_id = line.packet_id,
                           .topic = std::move(line.topic),
                           .qos = static_cast<std::uint64_t>(line.qos),
                           .bytes = line.bytes,
                           .reason = std::move(line.reason),
                           .remote_text = std::move(line.remote_text)});
  }
  return {std::move(found), {}};
}

template <>
Part LoopQueries::part(const ShowBusiest& question, const std::string& resume) {
  return busiest_of(broker_.traffic(), question, resume, broker_.now_ms(), node_.wall_time());
}

template <>
Part LoopQueries::part(const ListTopics& question, const std::string&) {
  return topics_of(broker_.traffic(), question, broker_.now_ms(), node_.wall_time());
}

template <>
Part LoopQueries::part(const ListLatest& question, const std::string&) {
  return latest_of(broker_.traffic(), question, node_.wall_time());
}

/// Each call lists one tenant.
template <>
Part LoopQueries::part(const ListDenials& question, const std::string& resume) {
  Denials found;
  const bool is_of_all = question.tenant.empty();
  const auto all = broker_.rights().denials().from(is_of_all ? resume + '\0' : question.tenant);
  if (all.empty() || (!is_of_all && all[0]->tenant != question.tenant))
    return {std::move(found), {}};
  for (const broker::Denial* one : all) {
    found.denials.push_back({node_.id(), one->tenant, one->client_id, one->user,
                             std::string(name_of(one->action)), one->topic, one->rule, one->count,
                             broker_.now_ms() - one->last_ms});
  }
  return {std::move(found), is_of_all ? all[0]->tenant : ""};
}

Answer LoopQueries::explain(const ExplainPermission& question) {
  constexpr std::array kDecisions = {"allowed", "denied", "unknown"};
  broker_.new_burst();
  const auth::Directory& users = broker_.authority().directory();
  const setup::RulesRef rules = node_.rules();
  const auto who = auth::supposed_identity(users, rules->options->listeners, question.name,
                                           question.by, question.port);
  if (!who) return Refused{who.error().message};
  const std::string id =
      question.client_id.empty() ? auth::supposed_client_id(users, **who) : question.client_id;
  const std::string judged(question.kind() == auth::Action::publish
                               ? topic::destination_of(question.topic)
                               : question.topic);
  const auto [decision, rule] = broker_.explain(*who, question.kind(), id, judged);
  return Permission{kDecisions[static_cast<std::size_t>(decision)], rule,
                    (*who)->tenant + "/" + (*who)->user, id, auth::login_words(users, **who)};
}

void LoopQueries::read_chart(const ShowChart& question, std::function<void(Answer)> done) {
  const auto found = std::make_shared<ChartMessages>();
  const auto take = [found, cost = std::size_t{0}](const stream::Cursor& cursor) mutable {
    if (cost >= sink::Chart::kPageCost) return false;
    const mqtt::PublicationView& one = cursor.front();
    cost += sink::Chart::cost_of(one.topic, one.payload);
    const bool is_read = one.payload.size() <= sink::Chart::kPayloadBytes;
    found->messages.push_back(
        {one.info.stamp_ms, std::string(one.topic), std::string(is_read ? one.payload : "")});
    return true;
  };
  broker_.histories().read({question.tenant, question.filter, question.stream, question.since,
                            question.until, question.after, true, SIZE_MAX, take},
                           [done, found](const Result<broker::Histories::Page>& page) {
                             if (!page) return done(Refused{page.error().message});
                             found->page = {
                                 .stream = page->stream, .more = page->more, .next = page->next()};
                             done(std::move(*found));
                           });
}

void LoopQueries::read_history(const ShowHistory& question, std::function<void(Answer)> done) {
  broker_.histories().read(
      {question.tenant, question.filter, question.stream, question.since, question.until,
       question.after, question.newest_first, rows_of(question.limit)},
      [done, format = question.format](const Result<broker::Histories::Page>& page) {
        if (!page) return done(Refused{page.error().message});
        History found{page->stream, {}, page->more, page->next(), format};
        for (const broker::Histories::Row& row : page->rows) {
          found.messages.push_back(past_message(*row.message, row.partition, row.offset));
          found.messages.back().id = row.id;
        }
        done(std::move(found));
      });
}

static broker::ReceiptCalls::Message message_of(const std::string& id, Message send) {
  std::string response_topic = std::exchange(send.response_topic, {});  // it may differ by client
  return {id,
          send.topic,
          std::move(send.payload),
          static_cast<codec::QoS>(send.qos),
          static_cast<std::uint32_t>(send.message_expiry_s),
          std::move(response_topic),
          send.properties()};
}

/// Returns false unless the command is for many clients.
bool LoopQueries::call_fleet(const Question& command, const std::function<void(Answer)>& done) {
  const auto* send = command.get_if<SendToMany>();
  const CommandToMany* one = command.get_if<CancelForAll>();
  if (send != nullptr) one = send;
  if (one == nullptr) return false;
  const auto told = [done, all = *one](const Result<broker::FleetCommands::Counts>& counts) {
    if (!counts) return done(Refused{counts.error().message});
    const auto [handled, sent, repeated, unacknowledged] = *counts;
    done(SentToMany{sent, repeated, handled - sent - repeated,
                    all.has_more || handled < all.clients.size(),
                    handled == 0 ? all.after : all.clients[handled - 1], unacknowledged});
  };
  broker::FleetCommands::Order order{one->tenant, one->clients, {one->id}};
  if (send != nullptr) {
    order.message = message_of(send->id, *send);
    order.rate = send->rate;
  }
  const Status known = check_tenant_may_exist(one->tenant, node_);
  known ? broker_.fleet_commands().run(std::move(order), told) : told(known.error());
  return true;
}

/// Returns false unless the command is about a receipt.
bool LoopQueries::call_receipts(const Question& command, const std::function<void(Answer)>& done) {
  const auto* send = command.get_if<SendMessage>();
  const auto* cancel = command.get_if<CancelMessage>();
  const auto* show = command.get_if<ShowReceipt>();
  const OneReceipt* one = show;
  if (send != nullptr) one = send;
  if (cancel != nullptr) one = cancel;
  if (one == nullptr) return false;
  const auto told = [done, &node = node_](const Result<inbox::ReceiptAnswer>& answer) {
    answer ? done(receipts_of(*answer, node.wall_time())) : done(Refused{answer.error().message});
  };
  const inbox::Name client{one->client.tenant, one->client.id};
  if (const Status known = check_tenant_may_exist(client.tenant, node_); !known) {
    told(known.error());
  } else if (send == nullptr) {
    broker_.receipts().ask({client, one->id, cancel != nullptr},
                           show != nullptr ? 1000 * show->wait_s : 0, told, {one->topics, false});
  } else {
    broker_.receipts().send(client, message_of(send->id, *send), 1000 * send->wait_s, told,
                            {one->topics, false});
  }
  return true;
}

void LoopQueries::describe_declared(const setup::Id& id, std::function<void(Answer)> done) {
  const auto described = [done](config::Options alone, std::uint64_t version) {
    if (version == 0) return done(Described{});
    done(Described{config::definitions_of(std::move(alone)).begin()->second, version});
  };
  if (id.kind == setup::Kind::queue)
    return broker_.declared_queues().describe(id.tenant, id.name, described);
  if (!config::is_stream_name(id.name)) return done(Described{});
  broker_.declared_streams().describe(id.tenant, id.name, described);
}

void LoopQueries::write_declared(const WriteDeclared& write, bool only_checks,
                                 const std::function<void(Result<std::string>)>& told) {
  const auto& [id, before, after] = write.step;
  broker::DeclaredQueues& queues = broker_.declared_queues();
  broker::DeclaredStreams& streams = broker_.declared_streams();
  const bool is_queue = id.kind == setup::Kind::queue;
  if (!after && is_queue) return queues.command(id.tenant, id.name, queue::Undeclare{}, told);
  if (!after) return streams.command(id.tenant, id.name, stream::Delete{}, told);
  if (const Status known = check_tenant_may_exist(id.tenant, node_); !known)
    return told(known.error());
  const config::Options alone = config::options_with(id, *after);
  if (is_queue) return queues.declare(alone.queues.front(), write.version, told, only_checks);
  const config::StreamOptions& one = alone.streams.front();
  if (write.version == 0) return streams.add(one, told, only_checks);
  stream::Change change{one.max_bytes, one.max_age_s, one.replay_rate, one.filter, write.version};
  // A size that stays need not fit the tenant's present limit.
  if (config::text_in(*before, "max_bytes") == config::text_in(*after, "max_bytes"))
    change.max_bytes.reset();
  streams.command(id.tenant, id.name, change, told, only_checks);
}

void LoopQueries::execute(const Question& command, std::function<void(Answer)> done) {
  if (const auto* one = command.get_if<DescribeDeclared>()) return describe_declared(one->id, done);
  if (const auto* may = command.get_if<ExplainPermission>()) return done(explain(*may));
  if (const auto* past = command.get_if<ShowHistory>()) return read_history(*past, done);
  if (const auto* chart = command.get_if<ShowChart>()) return read_chart(*chart, done);
  if (const auto* fill = command.get_if<BackfillSink>())
    return backfill_sink(broker_.backfills(), *fill, command.consent.yes, node_, done);
  if (const auto* read = command.get_if<ReadJournal>())
    return read_journal(broker_.journal(), *read, done);
  if (const auto* line = command.get_if<ShowTimeline>())
    return read_timeline(broker_.journal(), *line, node_, done);
  if (publish_messages(broker_, command, node_, done) || call_receipts(command, done) ||
      call_fleet(command, done))
    return;
  const auto told = [done = std::move(done)](const Result<std::string>& result) {
    result ? done(Done{*result}) : done(Refused{result.error().message});
  };
  const bool only_checks = command.consent.dry_run;
  if (const auto* write = command.get_if<WriteDeclared>())
    return write_declared(*write, only_checks, told);
  broker::DeclaredStreams& streams = broker_.declared_streams();
  if (const auto* purge = command.get_if<PurgeStream>())
    return streams.command(purge->tenant, purge->name, stream::Purge{}, told, only_checks);
  if (const auto* gone = command.get_if<DeleteStream>())
    return streams.command(gone->tenant, gone->name, stream::Delete{}, told, only_checks);
  broker::DeclaredQueues& queues = broker_.declared_queues();
  if (const auto* purge = command.get_if<PurgeQueue>()) {
    return queues.command(purge->tenant, purge->name, queue::Purge{}, told, only_checks);
  }
  if (const auto* requeue = command.get_if<Requeue>()) {
    return queues.command(requeue->tenant, requeue->name, queue::MoveBack{}, told, only_checks);
  }
  using To = queue::Remove::To;
  for (const auto& [one, to] : std::initializer_list<std::pair<const OneMessage*, To>>{
           {command.get_if<DropMessage>(), To::nowhere},
           {command.get_if<MakeDeadLetter>(), To::dead_letters},
           {command.get_if<MoveMessageBack>(), To::origin}}) {
    if (one != nullptr)
      return queues.command(one->tenant, one->name, queue::Remove{one->number - 1, to}, told,
                            only_checks);
  }
  const auto& undeclare = command.get<UndeclareQueue>();
  queues.command(undeclare.tenant, undeclare.name, queue::Undeclare{}, told, only_checks);
}

void LoopQueries::query(const PartWanted& wanted, const std::function<void(Part)>& done) {
  auto change = subscription_change(*wanted.what);
  if (!change) {
    return with_operation(*wanted.what, [&]<class Q>(const Q& one) {
      constexpr bool kIsChange =
          std::is_same_v<Q, SubscribeClient> || std::is_same_v<Q, UnsubscribeClient>;
      if constexpr ((Q::kInfo.handler.actors & Handler::loops) != 0 && !kIsChange)
        done(part(one, wanted.resume));
    });
  }
  change->second.done = [done, subscribes = change->second.qos.has_value()](
                            codec::ReasonCode code) { done({answer_of(code, subscribes), {}}); };
  if (wanted.away) return broker_.subscriptions().change(*wanted.away, std::move(change->second));
  broker::Connection* client = nullptr;
  std::string next = each(wanted.resume, [&](broker::Connection& connection) {
    if (is_called(connection, change->first) && !connection.peer().own) client = &connection;
  });
  if (client == nullptr) return done({Refused{}, std::move(next)});
  broker_.subscriptions().change(*client, std::move(change->second));
}

}  // namespace skald::admin
