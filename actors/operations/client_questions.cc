// The descriptors of the questions and commands about clients and messages.
#include <algorithm>
#include <tuple>

#include "actors/operations/descriptor.h"
#include "actors/operations/trace_marks.h"
#include "actors/operations/units.h"
#include "actors/operations/views.h"
#include "config/base/utf8.h"
#include "config/keys.h"
#include "mqtt/auth/directory.h"
#include "mqtt/codec/utf8.h"
#include "mqtt/topic/topic.h"

namespace skald::admin {

namespace {

constexpr std::uint64_t kNever = 0xFFFFFFFF;  // the ClientInfo::expires_s that means "never"
constexpr std::size_t kPayloadColumn = 48;

Parameter id_parameter(std::string& id) {
  return {"id", &id, "client", "client id", kRequired, {}, {}, true};
}

Parameter topic_parameter(std::string& topic) {
  return {"topic", &topic, "topic", "topic name, without wildcards", kRequired};
}

Status check_filter(const std::string& filter) {
  const bool fits = filter.empty() || topic::check_plain_filter(filter) == topic::Refusal::none;
  return fits ? Status() : Error{"invalid topic filter"};
}

/// Merges two rows about the same client. One comes from the loop that has its connection, and the
/// other from the inbox store that has its session.
void add(ClientInfo& to, ClientInfo& from) {
  if (std::pair(from.connected, !from.version.empty()) >
      std::pair(to.connected, !to.version.empty()))
    std::swap(to, from);
  if (to.last_reason.empty()) to.last_reason = from.last_reason;
  if (to.user.empty()) to.user = from.user;
  to.persistent |= from.persistent;
  to.expires_s = std::max(to.expires_s, from.expires_s);
  to.subscriptions = std::max(to.subscriptions, from.subscriptions);
  to.queued = std::max(to.queued, from.queued);
  to.queued_bytes = std::max(to.queued_bytes, from.queued_bytes);
}

bool join_clients(std::vector<ClientInfo>& to, std::vector<ClientInfo>& from, std::uint64_t limit,
                  bool by_queue = false) {
  join(to, from, &ClientInfo::name);
  std::vector<ClientInfo> whole;
  for (ClientInfo& one : to) {
    if (!whole.empty() && whole.back().name == one.name) {
      add(whole.back(), one);
    } else {
      whole.push_back(std::move(one));
    }
  }
  if (by_queue) std::ranges::stable_sort(whole, std::greater(), &ClientInfo::queued);
  const bool more = whole.size() > limit;
  if (more) whole.resize(limit);
  to = std::move(whole);
  return more;
}

std::string full_name(const ClientName& name) {
  return name.tenant == auth::kDefaultTenant ? config::escaped(name.id)
                                             : config::escaped(name.tenant + "/" + name.id);
}

std::string state_of(const ClientInfo& client) {
  if (!client.connected) return "away";
  return client.state.empty() ? "connected" : config::escaped(client.state);
}

std::string expiry_of(const ClientInfo& client) {
  if (!client.persistent) return "with its connection";
  if (client.expires_s == kNever) return "never";
  return duration_text(client.expires_s) + " after its connection";
}

std::string shown(const std::string& payload, std::uint64_t bytes) {
  std::string text = config::escaped(payload);
  const bool is_cut = text.size() > kPayloadColumn || payload.size() < bytes;
  text.resize(whole_characters(text, kPayloadColumn).size());
  return is_cut ? text + "..." : text;
}

std::string clients_text(const Clients& answer, const ClusterStatus& status) {
  Rows rows = {{"CLIENT", "USER", "NODE", "ADDRESS", "MQTT", "SUBSCRIPTIONS", "QUEUED", "STATE"}};
  for (const ClientInfo& one : answer.clients) {
    rows.push_back({full_name(one.name), or_dash(one.user), name_of(status, one.node),
                    or_dash(one.address), or_dash(one.version), std::to_string(one.subscriptions),
                    std::to_string(one.queued), state_of(one)});
  }
  return table(rows) + below_sessions(answer.scope, status, answer.more);
}

std::string client_text(const ClientDetail& answer, const ClusterStatus& status) {
  if (answer.client.empty())
    return "There is no such client.\n" + below_sessions(answer.scope, status, false);
  const ClientInfo& one = answer.client.front();
  Rows facts = {
      {"client", full_name(one.name)}, {"user", or_dash(one.user)}, {"state", state_of(one)}};
  if (one.since_ms != 0) facts.push_back({"since", time_text(one.since_ms) + " UTC"});
  if (!one.last_reason.empty()) facts.push_back({"last end", config::escaped(one.last_reason)});
  if (one.connected) {
    facts.push_back({"node", name_of(status, one.node)});
    facts.push_back({"address", config::escaped(one.address)});
    if (one.listener != 0) facts.push_back({"listener", "port " + std::to_string(one.listener)});
    facts.push_back({"speaks", "MQTT " + one.version + ", keep-alive " +
                                   std::to_string(one.keep_alive_s) + " s, last packet " +
                                   duration_text(one.silent_ms / 1000) + " ago"});
    facts.push_back({"in flight", std::to_string(one.in_flight) + " not acknowledged, " +
                                      size_text(one.unsent_bytes) + " not sent"});
  }
  facts.push_back({"session", "ends " + expiry_of(one)});
  facts.push_back(
      {"queue", std::to_string(one.queued) + " waiting, " + size_text(one.queued_bytes)});
  std::string text = table(facts);
  if (!answer.subscriptions.empty()) {
    Rows rows = {{"FILTER", "QOS", "ID", "OPTIONS"}};
    for (const SubscriptionInfo& filter : answer.subscriptions) {
      std::string options = filter.no_local ? "no local" : "";
      if (filter.retain_as_published) options += options.empty() ? "retain" : ", retain";
      rows.push_back({config::escaped(filter.filter), std::to_string(filter.qos),
                      filter.id == 0 ? "-" : std::to_string(filter.id), or_dash(options)});
    }
    text += "\n" + table(rows);
  }
  return text + below(answer.scope, status, answer.more);
}

template <class Row>
void add_message(const Row& one, std::vector<std::string>& row) {
  row.push_back(config::escaped(one.topic));
  row.push_back(std::to_string(one.qos));
  row.push_back(size_text(one.bytes));
  row.push_back(time_text(one.received_ms));
  row.push_back(one.expires_ms == 0 ? "-" : time_text(one.expires_ms));
  row.push_back(shown(one.payload, one.bytes));
}

std::string queue_text(const Queue& answer, const ClusterStatus& status) {
  if (!answer.found)
    return "There is no such client.\n" + below_sessions(answer.scope, status, false);
  return messages_table(answer.messages) + below(answer.scope, status, answer.more);
}

std::string retained_text(const Retained& answer, const ClusterStatus& status) {
  Rows rows = {{"TOPIC", "QOS", "SIZE", "RECEIVED (UTC)", "EXPIRES", "PAYLOAD"}};
  for (const RetainedMessage& one : answer.messages) add_message(one, rows.emplace_back());
  return table(rows) + below({}, status, answer.more);
}

std::string route_text(const Route& answer, const ClusterStatus& status) {
  if (answer.receivers.empty()) {
    return "Nobody has subscribed to this topic.\n" + below(answer.scope, status, false);
  }
  Rows rows = {{"CLIENT", "FILTER", "GROUP", "QOS", "GETS IT", "NODE"}};
  bool has_groups = false;
  for (const ReceiverInfo& one : answer.receivers) {
    has_groups |= !one.group.empty();
    const std::string but = one.no_local ? ", not its own messages" : "";
    rows.push_back({or_dash(one.client), config::escaped(one.filter), or_dash(one.group),
                    std::to_string(one.qos), one.way + but, name_of(status, one.node)});
  }
  return table(rows) + (has_groups ? "One member of each group gets a message.\n" : "") +
         below(answer.scope, status, answer.more);
}

}  // namespace

std::string below_sessions(const Scope& scope, const ClusterStatus& status, bool more) {
  const bool all_led = std::ranges::none_of(status.ranges, [](const RangeInfo& range) {
    return range.store == "inbox" && range.leader == NodeId{};
  });
  const char* const missing =
      "Some ranges have no leader (see status), so their sessions are missing here.\n";
  return below(scope, status, more) + (all_led ? "" : missing);
}

std::string messages_table(const std::vector<QueuedMessage>& messages) {
  Rows rows = {{"NUMBER", "TOPIC", "QOS", "SIZE", "RECEIVED (UTC)", "EXPIRES", "PAYLOAD"}};
  std::string reasons;
  for (const QueuedMessage& one : messages) {
    add_message(one, rows.emplace_back(1, std::to_string(one.seq)));
    if (!one.dead_letter_reason.empty())
      reasons +=
          "dead letter " + std::to_string(one.seq) + ": " + or_dash(one.dead_letter_reason) + "\n";
  }
  return table(rows) + reasons;
}

// clang-format off
const std::vector<Descriptor> kClientQuestions = {
  DescriptorOf<ListClients, Clients>{
    .name = "clients", .help = "list connected clients and offline persistent sessions",
    .role = config::Role::read,
    .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all},
    .parameters = [](ListClients& q) -> Parameters { return {
      {"tenant", &q.tenant, "--tenant", "only this tenant"},
      {"prefix", &q.prefix, "[prefix]", "beginning of the client id", !kRequired, {}, {}, true},
      {"address", &q.address, "--address", "beginning of the client's address"},
      {"user", &q.user, "--user", "beginning of the user's name"},
      {"state", &q.state, "--state", "connected or away"},
      {"sort", &q.sort, "--sort", "queue: the longest queues first, as one page"},
      {"after_tenant", &q.after.tenant, "--after-tenant",
       "tenant of the previous page's last client; defaults to the listed tenant"},
      {"after_id", &q.after.id, "--after", "id of the previous page's last client"},
      limit_parameter(q.limit)}; },
    .check = [](ListClients& q) {
      if (!q.state.empty() && q.state != "connected" && q.state != "away")
        return Status(Error{"state must be connected or away"});
      if (!q.sort.empty() && q.sort != "queue") return Status(Error{"sort must be queue"});
      if (!q.sort.empty() && !(q.after.id.empty() && q.address.empty()))
        return Status(Error{"sort cannot be combined with after or address"});
      if (q.after.id.empty() || !q.after.tenant.empty()) return Status();
      q.after.tenant = q.tenant.empty() ? auth::kDefaultTenant : std::string_view(q.tenant);
      return Status(); },
    .merge = [](Clients& to, Clients& from, const ListClients& q) {
      to.more |= join_clients(to.clients, from.clients, rows_of(q.limit), !q.sort.empty()); },
    .view = clients_text},

  DescriptorOf<ShowClient, ClientDetail>{
    .name = "client", .help = "one client, its session and its subscriptions",
    .role = config::Role::read,
    .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all},
    .parameters = [](ShowClient& q) -> Parameters { return {
      tenant_parameter(q.name.tenant), id_parameter(q.name.id),
      {"after", &q.after, "--after", "last filter of the previous page"},
      limit_parameter(q.limit)}; },
    .merge = [](ClientDetail& to, ClientDetail& from, const ShowClient& q) {
      join_clients(to.client, from.client, 1);
      to.more |= join(to.subscriptions, from.subscriptions, &SubscriptionInfo::filter,
                      rows_of(q.limit)); },
    .view = client_text},

  DescriptorOf<ShowQueue, Queue>{
    .name = "queue", .help = "messages that wait for a client",
    .details = "For the role read, each `payload` is empty.", .role = config::Role::read,
    .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all},
    .parameters = [](ShowQueue& q) -> Parameters { return {
      tenant_parameter(q.name.tenant), id_parameter(q.name.id),
      {"after", &q.after, "--after", "number of the previous page's last message"},
      limit_parameter(q.limit)}; },
    .merge = [](Queue& to, Queue& from, const ShowQueue& q) {
      to.found |= from.found;
      to.more |= join(to.messages, from.messages, &QueuedMessage::seq, rows_of(q.limit)); },
    .view = queue_text},

  DescriptorOf<ShowRoute, Route>{
    .name = "route", .help = "the receivers of a topic, and how a message reaches each",
    .role = config::Role::read,
    .handler = {Handler::parts, Handler::loops | Handler::inbox | Handler::own, Handler::all},
    .parameters = [](ShowRoute& q) -> Parameters { return {
      tenant_parameter(q.tenant), topic_parameter(q.topic), limit_parameter(q.limit)}; },
    .check = [](ShowRoute& q) {
      const bool fits = topic::check_name(q.topic) == topic::Refusal::none;
      return fits ? Status() : Error{"invalid topic name"}; },
    .merge = [](Route& to, Route& from, const ShowRoute& q) {
      const auto key = [](const ReceiverInfo& r) { return std::tie(r.group, r.client, r.filter); };
      to.more |= join(to.receivers, from.receivers, key, rows_of(q.limit)); },
    .view = route_text},

  DescriptorOf<ListRetained, Retained>{
    .name = "retained", .help = "retained messages",
    .details = "For the role read, each `payload` is empty.", .role = config::Role::read,
    .handler = {Handler::parts, Handler::own},
    .parameters = [](ListRetained& q) -> Parameters { return {
      tenant_parameter(q.tenant),
      {"filter", &q.filter, "[filter]", "topic filter; all if absent", !kRequired, "#"},
      {"after", &q.after, "--after", "last topic of the previous page"},
      limit_parameter(q.limit)}; },
    .check = [](ListRetained& q) { return check_filter(q.filter); },
    .merge = [](Retained& to, Retained& from, const ListRetained& q) {
      to.more |= join(to.messages, from.messages, &RetainedMessage::topic, rows_of(q.limit)); },
    .view = retained_text},

  DescriptorOf<FollowTopic, Retained>{
    .name = "messages", .help = "messages on topics that a filter matches, as they are published",
    .details = "Server-sent events, each with a message as in `retained`. A `left_out` event "
               "counts the messages that were skipped because they came too fast. Shared filters "
               "and unknown tenants are refused.",
    .role = config::Role::watch, .handler = {Handler::stream},
    .parameters = [](FollowTopic& q) -> Parameters { return {
      tenant_parameter(q.tenant), {"filter", &q.filter, {}, "topic filter", kRequired}}; },
    .check = [](FollowTopic& q) -> Status {
      if (q.filter.empty()) return Error{"invalid topic filter"};
      if (!topic::is_shared(q.filter)) return check_filter(q.filter);
      return Error{"a stream would take messages away from the members of the group; leave out "
                   "$share/GROUP/, $oshare/GROUP/ or $queue/NAME/"}; }},

  DescriptorOf<ReadTrace, Trace>{
    .name = "trace", .help = "follow a client or a topic live, on all nodes",
    .details = "Returns the packets and decisions since the previous answer. Poll about once a "
               "second, with `after` set to `next`. The trace ends 10 s after the last request.",
    .role = config::Role::read, .handler = {Handler::parts, Handler::loops, Handler::all},
    .parameters = [](ReadTrace& q) -> Parameters { return {
      tenant_parameter(q.name.tenant), {"id", &q.name.id, {}, "client id; any if absent"},
      {"filter", &q.filter, {}, "topic filter; all if absent"},
      {"after", &q.after, {}, "`next` of the previous answer"}}; },
    .check = [](ReadTrace& q) { return check_filter(q.filter); },
    // Do not truncate the merged lines. Each loop has already limited its share and advanced its
    // read position (TraceMarks), so a dropped line would never be shown.
    .merge = [](Trace& to, Trace& from, const ReadTrace& q) {
      join(to.lines, from.lines, &TraceLine::at_ms);
      to.left_out += from.left_out;
      to.busy |= from.busy;
      // Start from the read positions in the request, so that a node's position is not lost if that
      // node does not reply.
      TraceMarks marks(to.next.empty() ? q.after : to.next);
      marks.add(TraceMarks(from.next));
      to.next = marks.text(); }},

  DescriptorOf<Disconnect>{
    .name = "disconnect", .help = "close the connection of a client; its session stays",
    .role = config::Role::operate, .handler = {Handler::parts, Handler::loops, Handler::all},
    .parameters = [](Disconnect& q) -> Parameters { return {
      tenant_parameter(q.name.tenant), id_parameter(q.name.id)}; },
    .unanswered = "no such client is connected"},

  DescriptorOf<EndSession>{
    .name = "end", .help = "close the connection of a client and end its session",
    .details = "Its subscriptions and queued messages are deleted.", .role = config::Role::operate,
    .parameters = [](EndSession& q) -> Parameters { return {
      tenant_parameter(q.name.tenant), id_parameter(q.name.id)}; },
    .check = [](EndSession& q) {
      return q.name.id.empty() ? Error{"a client id is missing"} : Status(); }},

  DescriptorOf<SubscribeClient>{
    .name = "subscribe", .help = "add a subscription to the session of a client",
    .details = "Returns when the subscription is in effect. The client's permissions still apply "
               "to each message. A shared filter needs a connected client.",
    .role = config::Role::operate,
    .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all},
    .parameters = [](SubscribeClient& q) -> Parameters { return {
      tenant_parameter(q.name.tenant), id_parameter(q.name.id),
      {"filter", &q.filter, "filter", "topic filter", kRequired},
      {"qos", &q.qos, "--qos", "0, 1 or 2", !kRequired, {}, {0, 2}}}; },
    .check = [](SubscribeClient& q) {
      const bool fits = !q.filter.empty() && codec::is_utf8(q.filter) && q.qos <= 2;
      return fits ? Status() : Error{"invalid topic filter or QoS"}; },
    .unanswered = "there is no such session, or it has not answered in time"},

  DescriptorOf<UnsubscribeClient>{
    .name = "unsubscribe", .help = "remove a subscription from the session of a client",
    .role = config::Role::operate,
    .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all},
    .parameters = [](UnsubscribeClient& q) -> Parameters { return {
      tenant_parameter(q.name.tenant), id_parameter(q.name.id),
      {"filter", &q.filter, "filter", "topic filter, as subscribed", kRequired}}; },
    .unanswered = "there is no such session, or it has not answered in time"},

  DescriptorOf<Publish>{
    .name = "publish", .help = "publish a message",
    .details = "Returns when the publish is acknowledged. With `retain` and an empty payload, it "
               "removes the topic's retained message. Send a binary payload as the body, as "
               "application/octet-stream.",
    .role = config::Role::operate,
    .parameters = [](Publish& q) -> Parameters { return {
      tenant_parameter(q.tenant), topic_parameter(q.topic),
      {"payload", &q.payload, "payload", "text"},
      {"qos", &q.qos, "--qos", "0, 1 or 2", !kRequired, {}, {0, 2}},
      {"retain", &q.retain, "--retain", "retain the message for later subscribers"}}; },
    .check = [](Publish& q) {
      const bool fits = topic::check_name(q.topic) == topic::Refusal::none && q.qos <= 2;
      return fits ? Status() : Error{"invalid topic name or QoS"}; }},

  DescriptorOf<OpenClient>{
    .name = "open_client",
    .parameters = [](OpenClient& q) -> Parameters { return {
      {"tenant", &q.tenant}, {"user", &q.user}, {"queue", &q.queue},
      {"subscription_id", &q.subscription_id}}; }},
};
// clang-format on

}  // namespace skald::admin
