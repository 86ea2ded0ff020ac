// The operations (operation.h) that publish, find and follow messages.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "config/keys.h"
#include "mqtt/operations/admin/operations/cleaning.h"
#include "mqtt/operations/admin/operations/message.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/trace_marks.h"
#include "mqtt/operations/admin/operations/traffic.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::admin {

inline Parameter topic_parameter(std::string& topic) {
  return {"topic", as_string(&topic), "topic", "topic name without wildcards, such as sensors/7",
          kRequired};
}

inline Status check_filter(const std::string& filter) {
  const bool fits = filter.empty() || topic::check_plain_filter(filter) == topic::Refusal::none;
  return fits ? Status() : Error{"invalid topic filter"};
}

struct Publish {
  static constexpr OperationInfo kInfo{
      .name = "publish",
      .help = "publish a message",
      .details =
          "Returns when the publish is acknowledged. With `retain` and an empty payload, it "
          "removes the topic's retained message.",
      .role = config::Role::publish,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::first_loop}};

  std::string tenant;
  Message message;
  std::string token_name{};  ///< no parameter; the API sets it

  Parameters parameters() {
    Parameters all = message.parameters();
    all.insert(all.begin(), tenant_parameter(tenant));
    return all;
  }
  Status check() { return message.check(); }
};

/// This command has no line of help, so only the HTTP API offers it.
struct PublishBatch {
  using Answer = BatchPublished;
  static constexpr std::size_t kMessagesMax = 1000;
  static constexpr OperationInfo kInfo{
      .name = "publish-batch",
      .details =
          "Publishes up to 1000 messages in order, and returns when all are acknowledged. If one "
          "is "
          "invalid, none is published. The node may still refuse single ones, so check `failed`.",
      .role = config::Role::publish,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::first_loop}};

  std::string tenant;
  std::vector<Message> messages;
  std::string token_name{};  ///< as in Publish

  Parameters parameters() {
    return {tenant_parameter(tenant),
            {"messages",
             list_up_to(&messages, kMessagesMax, kDataBytes),
             {},
             "each with the parameters of `publish`",
             kRequired}};
  }
  Status check() {
    if (messages.empty()) return Error{"a batch has 1 to 1000 messages"};
    for (std::size_t i = 0; i < messages.size(); ++i) {
      if (const Status fits = messages[i].check(); !fits)
        return Error{"messages[" + std::to_string(i) + "]: " + fits.error().message};
    }
    return {};
  }
};

/// The messages that the question publishes, if any.
inline std::span<const Message> messages_of(const Question& question) {
  if (const auto* one = question.get_if<Publish>()) return {&one->message, 1};
  if (const auto* batch = question.get_if<PublishBatch>()) return batch->messages;
  return {};
}

/// One line of a trace: a packet that was sent or received, or what the broker did with a message.
struct TraceLine {
  std::uint64_t at_ms = 0;  ///< when it happened, in ms since 1970, by the clock of `node`
  NodeId node;              ///< the node on which it happened
  std::string client;       ///< client id; empty: not about a single client
  /// One of "received", "sent", "not read", "refused", "passed on", "queued", "dropped" or
  /// "closed".
  std::string event;
  std::string packet;           ///< packet type, such as "PUBLISH"; empty: not about a packet
  std::uint64_t packet_id = 0;  ///< the Packet Identifier; 0: none
  std::string topic;            ///< a topic, or the filter of a subscription
  std::uint64_t qos = 0;        ///< the QoS of the message
  std::uint64_t bytes = 0;      ///< payload size
  std::string reason;           ///< an explanation, if any
  std::string remote_text{};    ///< the Reason String of a client's packet; empty for the role read
  SKALD_RECORD(at_ms, node, client, event, packet, packet_id, topic, qos, bytes, reason,
               remote_text)
};

struct Trace {
  Scope scope;                   ///< the nodes that have answered
  std::vector<TraceLine> lines;  ///< the events, sorted by time
  std::uint64_t left_out = 0;    ///< lower bound on the number of lines that were dropped
  std::string next;              ///< pass as `after` to get the following lines
  bool more = false;             ///< more lines are already available
  bool busy = false;             ///< lines are missing, because too many other traces are running
  SKALD_RECORD(scope, lines, left_out, next, more, busy)
};

struct ReadTrace {
  using Answer = Trace;
  static constexpr OperationInfo kInfo{
      .name = "trace",
      .help = "follow a client or a topic live, on all nodes",
      .details =
          "Returns the packets and decisions since the previous answer. Poll about once a "
          "second, with `after` set to `next`. The trace ends 10 s after the last request.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops, Handler::all}};

  ClientName name;
  std::string filter;
  std::string after;

  Parameters parameters() {
    return {tenant_parameter(name.tenant),
            {"id", as_string(&name.id), {}, "client id; any if absent"},
            {"filter", as_string(&filter), {}, "topic filter; all if absent"},
            {"after", as_cursor(&after), {}, "`next` of the previous answer"}};
  }
  Status check() const { return check_filter(filter); }
  /// Do not truncate the merged lines. Each loop has already limited its share and advanced its
  /// read position (TraceMarks), so a dropped line would never be shown.
  void merge(Trace& whole, Trace& part) const {
    join(whole.lines, part.lines, &TraceLine::at_ms);
    whole.left_out += part.left_out;
    whole.busy |= part.busy;
    // Start from the read positions in the request, so that a node's position is not lost if that
    // node does not reply.
    TraceMarks marks(whole.next.empty() ? after : whole.next);
    marks.add(TraceMarks(part.next));
    whole.next = marks.text();
  }
};

struct ReceiverInfo {
  std::string client;  ///< client id; empty if the receiver is the group's queue
  std::string filter;  ///< the matching filter
  std::string group;   ///< the shared group, if any; one member gets the message
  /// How the message would reach the receiver, such as "connected" or "through its queue", or why
  /// it would not.
  std::string way;
  NodeId node;            ///< the node of its connection, if it has one and the route tells it
  std::uint64_t qos = 0;  ///< the QoS of its subscription
  bool no_local = false;  ///< the No Local option
  SKALD_RECORD(client, filter, group, way, node, qos, no_local)
};

struct Route {
  Scope scope;                          ///< the nodes that have answered
  std::vector<ReceiverInfo> receivers;  ///< the receivers, by group, client and filter
  bool more = false;                    ///< there are more rows
  SKALD_RECORD(scope, receivers, more)
};

struct ShowRoute {
  using Answer = Route;
  static constexpr OperationInfo kInfo{
      .name = "route",
      .help = "the receivers of a topic, and how a message reaches each",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops | Handler::inbox | Handler::own, Handler::all}};

  std::string tenant;
  std::string topic;
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {tenant_parameter(tenant), topic_parameter(topic), limit_parameter(limit)};
  }
  Status check() const {
    const bool fits = topic::check_name(topic) == topic::Refusal::none;
    return fits ? Status() : Error{"invalid topic name"};
  }
  void merge(Route& whole, Route& part) const {
    const auto key = [](const ReceiverInfo& r) { return std::tie(r.group, r.client, r.filter); };
    whole.more |= join(whole.receivers, part.receivers, key, rows_of(limit));
  }
  static std::string view(const Route& answer, const ClusterStatus& status) {
    if (answer.receivers.empty()) {
      return absence("Nobody has subscribed to this topic.\n", answer.scope) +
             below(answer.scope, status, false);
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
};

struct RetainedMessage {
  std::string tenant;             ///< its tenant
  std::string topic;              ///< its topic
  std::uint64_t qos = 0;          ///< the QoS with which it was published
  std::uint64_t bytes = 0;        ///< payload size
  std::string payload;            ///< the first 256 bytes of its payload; empty for the role read
  std::uint64_t received_ms = 0;  ///< when it came, in ms since 1970
  std::uint64_t expires_ms = 0;   ///< its expiry, in ms since 1970; 0: never
  SKALD_RECORD(tenant, topic, qos, bytes, payload, received_ms, expires_ms)
};

struct Retained {
  NodeId asked;                           ///< the node that was asked
  std::vector<RetainedMessage> messages;  ///< the messages, by topic
  bool more = false;                      ///< there are more rows
  SKALD_RECORD(asked, messages, more)
};

struct ListRetained {
  using Answer = Retained;
  static constexpr OperationInfo kInfo{.name = "retained",
                                       .help = "retained messages",
                                       .details = "For the role read, each `payload` is empty.",
                                       .role = config::Role::read,
                                       .confinement = Confinement::by_tenant,
                                       .handler = {Handler::parts, Handler::retain}};

  std::string tenant;
  std::string filter;
  std::string after;
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {
        tenant_parameter(tenant),
        {"filter", as_string(&filter), "[filter]", "topic filter; all if absent", !kRequired, "#"},
        {"after", as_string(&after), "--after", "last topic of the previous page"},
        limit_parameter(limit)};
  }
  Status check() const { return check_filter(filter); }
  void merge(Retained& whole, Retained& part) const {
    whole.more |= join(whole.messages, part.messages, &RetainedMessage::topic, rows_of(limit));
  }
  static std::string view(const Retained& answer, const ClusterStatus& status) {
    Rows rows = {{"TOPIC", "QOS", "SIZE", "RECEIVED (UTC)", "EXPIRES", "PAYLOAD"}};
    for (const RetainedMessage& one : answer.messages) add_message(one, rows.emplace_back());
    return table(rows) + below({}, status, answer.more);
  }
};

struct FollowTopic {
  using Answer = Retained;
  static constexpr OperationInfo kInfo{
      .name = "messages",
      .help = "messages on topics that a filter matches, as they are published",
      .details =
          "Server-sent events, each with a message as in `retained`. A `left_out` event "
          "counts the messages that were skipped because they came too fast. Shared filters "
          "and unknown tenants are refused.",
      .role = config::Role::watch,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::stream}};

  std::string tenant;
  std::string filter;

  Parameters parameters() {
    return {tenant_parameter(tenant),
            {"filter", as_string(&filter), {}, "topic filter, such as sensors/#", kRequired}};
  }
  Status check() const {
    if (filter.empty()) return Error{"invalid topic filter"};
    if (!topic::is_shared(filter)) return check_filter(filter);
    return Error{
        "a stream would take messages away from the members of the group; leave out "
        "$share/GROUP/, $oshare/GROUP/ or $queue/NAME/"};
  }
};

inline constexpr Task<Publish, PublishBatch, ShowBusiest, ListTopics, ListLatest, ReadTrace,
                      ShowRoute, ListRetained, FollowTopic, ClearRetained>
    kTopicsTask{"Topics and messages"};

}  // namespace skald::admin
