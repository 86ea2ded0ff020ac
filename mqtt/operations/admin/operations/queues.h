// The operations (operation.h) on declared queues and shared groups.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "config/keys.h"
#include "config/queues.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/set_up.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::admin {

/// Messages that a queue has dropped, by reason (docs/reference/metrics.md).
struct QueueDrops {
  std::uint64_t full = 0;            ///< new messages, because the queue or its tenant was full
  std::uint64_t oldest = 0;          ///< old messages, to make room
  std::uint64_t expired = 0;         ///< messages that reached `max_age_s` or their own expiry
  std::uint64_t unreadable = 0;      ///< messages that no member may read, or accepts
  std::uint64_t in_doubt = 0;        ///< messages sent with QoS 0 or 2 to a session that has ended
  std::uint64_t max_deliveries = 0;  ///< messages that failed too often, and became no dead letters
  std::uint64_t purged = 0;          ///< messages that an operator has dropped
  std::uint64_t ended = 0;           ///< messages that waited when the group's last member left
  std::uint64_t rejected = 0;        ///< messages that were rejected, and became no dead letters
  SKALD_RECORD(full, oldest, expired, unreadable, in_doubt, max_deliveries, purged, ended, rejected)
};

/// Message counts since the queue was created.
struct QueueCounts {
  std::uint64_t appended = 0;      ///< messages that have entered the queue
  std::uint64_t settled = 0;       ///< messages that consumers have finished with
  std::uint64_t returned = 0;      ///< messages sent to a consumer, then returned to the queue
  std::uint64_t refused = 0;       ///< messages refused for lack of room; publishers were told
  std::uint64_t repeated = 0;      ///< messages resent by their publishers, and deduplicated
  std::uint64_t dead_letters = 0;  ///< messages that became dead letters
  SKALD_RECORD(appended, settled, returned, refused, repeated, dead_letters)
};

/// A declared queue, or the queue of a shared group.
struct QueueInfo {
  std::string tenant;     ///< its tenant
  std::string name;       ///< its name; for a group `$share/GROUP/FILTER` or `$oshare/GROUP/FILTER`
  std::string filter;     ///< the topics that it takes
  NodeId node;            ///< the leader of the queue's range
  bool declared = false;  ///< it is a declared queue; otherwise a shared group
  bool ordered = false;   ///< it delivers the messages of each topic in order
  /// The queue's size limit. It is 0 for a shared group that has had no message yet.
  std::uint64_t max_bytes = 0;
  std::uint64_t max_age_s = 0;  ///< the age at which messages are dropped; 0: no limit
  /// The treatment of a message that does not fit. One of config::kWhenFull.
  std::string when_full{};
  std::uint64_t max_deliveries = 0;  ///< the failed deliveries that end a message; 0: no limit
  std::string dead_letters{};        ///< the queue for the messages that are given up, if any
  /// The first pause before a retry.
  std::uint64_t retry_delay_s = config::QueueOptions{}.retry_delay_s;
  /// A worker's time for an ack.
  std::uint64_t ack_timeout_s = config::QueueOptions{}.ack_timeout_s;
  std::uint64_t prefetch = 0;      ///< the most messages that one worker holds; 0: its window
  std::uint64_t waiting = 0;       ///< messages that no consumer holds
  std::uint64_t claimed = 0;       ///< messages that consumers hold
  std::uint64_t bytes = 0;         ///< total size of waiting and claimed messages
  std::uint64_t oldest_age_s = 0;  ///< age of the oldest waiting or claimed message
  std::uint64_t consumers = 0;     ///< consumers that currently take messages
  QueueCounts counts;              ///< its messages since it was created
  QueueDrops dropped;              ///< the messages that it has dropped, by reason
  std::string advice{};            ///< a hint at a likely mistake; mostly empty
  SKALD_RECORD(tenant, name, filter, node, declared, ordered, max_bytes, max_age_s, when_full,
               max_deliveries, dead_letters, retry_delay_s, ack_timeout_s, prefetch, waiting,
               claimed, bytes, oldest_age_s, consumers, counts, dropped, advice)

  void take(const config::QueueSettings& settings) {
    ordered = settings.ordered;
    max_bytes = settings.max_bytes;
    max_age_s = settings.max_age_s;
    when_full = config::kWhenFull[static_cast<std::size_t>(settings.when_full)];
    max_deliveries = settings.max_deliveries;
    dead_letters = settings.dead_letters;
    retry_delay_s = settings.retry_delay_s;
    ack_timeout_s = settings.ack_timeout_s;
    prefetch = settings.prefetch;
  }
};

inline Parameter queue_parameter(std::string& name) {
  return {"name", as_string(&name), "name", "name of a queue, as `queues` lists it, such as jobs",
          kRequired};
}

inline std::string queue_title(const QueueInfo& one) {
  return config::escaped(one.tenant == auth::kDefaultTenant ? one.name
                                                            : one.tenant + "/" + one.name);
}

inline std::string oldest_text(const QueueInfo& one) {
  return one.waiting + one.claimed == 0 ? "-" : duration_text(one.oldest_age_s);
}

/// Formats the counts as "3 full, 1 expired".
std::string counts_text(auto counts) {
  std::string text;
  for (const FieldRef& field : counts.fields()) {
    if (field.number() == 0) continue;
    text.append(text.empty() ? "" : ", ")
        .append(std::to_string(field.number()))
        .append(" ")
        .append(field.name);
  }
  return or_dash(text);
}

/// Finds the groups that have the name of a declared queue, but another filter or prefix.
/// Requires: `all` is sorted by tenant and name.
inline void advise_of_near_misses(std::vector<QueueInfo>& all) {
  for (QueueInfo& group : all) {
    if (group.declared) continue;
    const auto key = [](const QueueInfo& one) {
      return std::pair<std::string_view, std::string_view>(one.tenant, one.name);
    };
    const decltype(key(group)) wanted(group.tenant, topic::parse_filter(group.name).group);
    const auto meant = std::ranges::lower_bound(all, wanted, {}, key);
    if (meant == all.end() || key(*meant) != wanted || !meant->declared) continue;
    group.advice = "its members do not read the declared queue " + meant->name +
                   "; for that, subscribe to $share/" + meant->name + "/" + meant->filter;
  }
}

inline std::string advice_text(const QueueInfo& one) {
  return one.advice.empty() ? "" : queue_title(one) + ": " + config::escaped(one.advice) + "\n";
}

struct Queues {
  Scope scope;                    ///< the nodes that have answered
  std::vector<QueueInfo> queues;  ///< the queues and groups, by tenant and name
  bool more = false;              ///< there are more rows
  SKALD_RECORD(scope, queues, more)
};

struct ListQueues {
  using Answer = Queues;
  static constexpr OperationInfo kInfo{.name = "queues",
                                       .help = "declared queues and shared groups",
                                       .role = config::Role::read,
                                       .confinement = Confinement::by_tenant,
                                       .handler = {Handler::parts, Handler::inbox, Handler::all}};

  std::string tenant;
  std::string prefix;
  std::string after_tenant;
  std::string after;
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {{"tenant", as_name(&tenant), "--tenant", "only this tenant"},
            {"prefix", as_string(&prefix), "[prefix]", "beginning of the name"},
            {"after_tenant", as_name(&after_tenant), "--after-tenant",
             "tenant of the previous page's last queue; defaults to the listed tenant"},
            {"after", as_cursor(&after), "--after", "name of the previous page's last queue"},
            limit_parameter(limit)};
  }
  Status check() {
    if (after.empty() || !after_tenant.empty()) return {};
    after_tenant = tenant.empty() ? auth::kDefaultTenant : std::string_view(tenant);
    return {};
  }
  /// Merges and deduplicates the rows: during a leader change, two nodes may report the same queue.
  void merge(Queues& whole, Queues& part) const {
    const auto key = [](const QueueInfo& one) { return std::tie(one.tenant, one.name); };
    whole.more |= join(whole.queues, part.queues, key, rows_of(limit));
    const auto same = [&key](const QueueInfo& a, const QueueInfo& b) { return key(a) == key(b); };
    whole.queues.erase(std::unique(whole.queues.begin(), whole.queues.end(), same),
                       whole.queues.end());
    advise_of_near_misses(whole.queues);
  }
  static std::string view(const Queues& answer, const ClusterStatus& status) {
    Rows rows = {{"QUEUE", "FILTER", "WAITING", "CLAIMED", "SIZE", "OLDEST", "CONSUMERS", "IN",
                  "OUT", "DROPPED"}};
    std::string advice;
    for (const QueueInfo& one : answer.queues) {
      advice += advice_text(one);
      rows.push_back({queue_title(one), config::escaped(one.filter), std::to_string(one.waiting),
                      std::to_string(one.claimed), size_text(one.bytes), oldest_text(one),
                      std::to_string(one.consumers), std::to_string(one.counts.appended),
                      std::to_string(one.counts.settled), counts_text(one.dropped)});
    }
    return table(rows) + advice + below_sessions(answer.scope, status, answer.more);
  }
};

/// Formats a table of message rates per second, for the queues that are in both answers.
inline std::string rates_text(const Queues& before, const Queues& now, double seconds,
                              const ClusterStatus& status) {
  Rows rows = {{"QUEUE", "WAITING", "IN/S", "OUT/S", "RETURNED/S", "REFUSED/S"}};
  for (const QueueInfo& one : now.queues) {
    const auto old = std::ranges::find_if(before.queues, [&one](const QueueInfo& other) {
      return other.tenant == one.tenant && other.name == one.name;
    });
    if (old == before.queues.end()) continue;
    const auto rate = [&](std::uint64_t QueueCounts::* count) {
      const std::uint64_t more =
          one.counts.*count - std::min(one.counts.*count, old->counts.*count);
      return std::to_string(std::llround(static_cast<double>(more) / seconds));
    };
    rows.push_back({queue_title(one), std::to_string(one.waiting), rate(&QueueCounts::appended),
                    rate(&QueueCounts::settled), rate(&QueueCounts::returned),
                    rate(&QueueCounts::refused)});
  }
  return table(rows) + below_sessions(now.scope, status, now.more);
}

struct ConsumerInfo {
  std::string client;        ///< client id; empty for the internal consumer that moves dead letters
  std::string state;         ///< a description, such as "connected" or "away"
  NodeId node{};             ///< the node that has the connection
  std::uint64_t qos = 0;     ///< the QoS of its subscription
  std::uint64_t claims = 0;  ///< number of messages that the consumer holds
  std::uint64_t credit = 0;  ///< maximum number of messages that the consumer may hold
  SKALD_RECORD(client, state, node, qos, claims, credit)
};

struct QueueDetail {
  Scope scope;                          ///< the nodes that have answered
  std::vector<QueueInfo> queue;         ///< one element, or empty if there is no such queue
  std::vector<ConsumerInfo> consumers;  ///< up to 1000 consumers, those that hold most first
  std::vector<QueuedMessage> messages;  ///< waiting messages, in delivery order
  bool more = false;                    ///< there are more messages
  std::vector<QueuedMessage> held;      ///< the first messages that consumers hold
  SKALD_RECORD(scope, queue, consumers, messages, more, held)
};

struct PeekQueue {
  using Answer = QueueDetail;
  static constexpr OperationInfo kInfo{
      .name = "peek",
      .help = "one queue or group, its consumers and its first messages",
      .details =
          "The messages stay in the queue. `$delayed` has the delayed ones. For the role read, "
          "each `payload` is empty.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::inbox, Handler::all}};

  std::string tenant{};
  std::string name{};
  std::uint64_t limit = 10;
  std::uint64_t from = 0;

  Parameters parameters() {
    return {tenant_parameter(tenant),
            queue_parameter(name),
            limit_parameter(limit),
            {"from", any_number(&from), "--from", "begin at the message with this number"}};
  }
  void merge(QueueDetail& whole, QueueDetail& part) const {
    if (!part.queue.empty()) whole = std::move(part);
  }
  static std::string view(const QueueDetail& answer, const ClusterStatus& status) {
    if (answer.queue.empty())
      return "There is no such queue.\n" + below_sessions(answer.scope, status, false);
    const QueueInfo& one = answer.queue.front();
    Rows facts = {
        {one.declared ? "queue" : "group", queue_title(one) + (one.ordered ? ", ordered" : "")},
        {"filter", config::escaped(one.filter)},
        {"led by", name_of(status, one.node)},
        {"messages", std::to_string(one.waiting) + " waiting, " + std::to_string(one.claimed) +
                         " claimed, " + size_text(one.bytes)},
        {"oldest", oldest_text(one)},
        {"so far", counts_text(one.counts)},
        {"dropped", counts_text(one.dropped)}};
    if (one.max_bytes != 0)
      facts.push_back({"full at", size_text(one.max_bytes) + ": " + one.when_full});
    if (one.max_age_s != 0) facts.push_back({"keeps for", duration_text(one.max_age_s)});
    if (one.max_deliveries != 0) {
      facts.push_back(
          {"deliveries", std::to_string(one.max_deliveries) + ", then " +
                             (one.dead_letters.empty() ? "dropped" : "to " + one.dead_letters)});
    }
    if (one.max_deliveries == 0 && !one.dead_letters.empty())
      facts.push_back({"dead letters", "to " + one.dead_letters});
    if (one.retry_delay_s != QueueInfo{}.retry_delay_s)
      facts.push_back({"retry delay", std::to_string(one.retry_delay_s) + " s"});
    if (one.ack_timeout_s != QueueInfo{}.ack_timeout_s)
      facts.push_back({"ack timeout", std::to_string(one.ack_timeout_s) + " s"});
    if (one.prefetch != 0) facts.push_back({"prefetch", std::to_string(one.prefetch)});
    std::string text = table(facts) + advice_text(one);
    Rows rows = {{"CONSUMER", "NODE", "CLAIMS", "CREDIT", "STATE"}};
    for (const ConsumerInfo& consumer : answer.consumers) {
      rows.push_back({or_dash(consumer.client), name_of(status, consumer.node),
                      std::to_string(consumer.claims), std::to_string(consumer.credit),
                      consumer.state});
    }
    if (!answer.consumers.empty()) text.append("\n").append(table(rows));
    std::vector<QueuedMessage> messages = answer.held;
    messages.insert(messages.end(), answer.messages.begin(), answer.messages.end());
    if (!messages.empty()) text.append("\n").append(messages_table(messages));
    if (answer.more && !answer.messages.empty())
      text += "There are more: --from " + std::to_string(answer.messages.back().seq + 1) + "\n";
    return text + below(answer.scope, status, false);
  }
};

struct DeclareQueue : EditDefinition {
  static constexpr OperationInfo kInfo =
      own_info("declare", "create a queue, or change its settings",
               "Replaces all settings but those in `keep`; omitted ones get their defaults. "
               "Returns when the queue "
               "accepts messages on all nodes.");
  DeclareQueue() : EditDefinition(config::DefinitionKind::queue, replace) {}
};

struct SetQueue : EditDefinition {
  static constexpr OperationInfo kInfo =
      own_info("queue-set", "", "Changes some settings of a queue; omitted ones stay.");
  SetQueue() : EditDefinition(config::DefinitionKind::queue, set) {}
};

struct PurgeQueue {
  static constexpr OperationInfo kInfo{.name = "purge",
                                       .help = "drop the messages that wait in a queue or group",
                                       .role = config::Role::operate,
                                       .confinement = Confinement::by_tenant,
                                       .handler = {Handler::first_loop}};

  std::string tenant;
  std::string name;

  Parameters parameters() { return {tenant_parameter(tenant), queue_parameter(name)}; }
};

struct Requeue {
  static constexpr OperationInfo kInfo{
      .name = "requeue",
      .help = "move the dead letters in a queue back to their original queues",
      .details = "Returns when the move has begun.",
      .role = config::Role::operate,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::first_loop}};

  std::string tenant;
  std::string name;

  Parameters parameters() { return {tenant_parameter(tenant), queue_parameter(name)}; }
};

/// The parameters of the commands for one message of a queue.
struct OneMessage {
  static constexpr OperationInfo info(const char* command, const char* help) {
    return {.name = command,
            .help = help,
            .details = "A worker or sink that holds the message is disconnected.",
            .role = config::Role::operate,
            .confinement = Confinement::by_tenant,
            .handler = {Handler::first_loop}};
  }

  std::string tenant;
  std::string name;
  std::uint64_t number = 0;

  Parameters parameters() {
    return {tenant_parameter(tenant),
            queue_parameter(name),
            {"number", any_number(&number), "number", "number of the message, as `peek` lists it",
             kRequired}};
  }
};

struct DropMessage : OneMessage {
  static constexpr OperationInfo kInfo =
      info("drop", "drop one message of a queue, or cancel a delayed one");
};
struct MakeDeadLetter : OneMessage {
  static constexpr OperationInfo kInfo =
      info("reject", "move one message of a queue to its dead letters");
};
struct MoveMessageBack : OneMessage {
  static constexpr OperationInfo kInfo =
      info("retry", "move one dead letter back to its original queue");
};

struct UndeclareQueue {
  static constexpr OperationInfo kInfo{
      .name = "undeclare",
      .help = "delete a declared queue",
      .details =
          "If the queue has members, it remains as their shared group. Otherwise its messages "
          "are dropped.",
      .role = config::Role::operate,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::first_loop}};

  std::string tenant;
  std::string name;

  Parameters parameters() { return {tenant_parameter(tenant), queue_parameter(name)}; }
};

inline constexpr Task<ListQueues, PeekQueue, DeclareQueue, SetQueue, PurgeQueue, Requeue,
                      DropMessage, MakeDeadLetter, MoveMessageBack, UndeclareQueue>
    kQueuesTask{"Queues"};

}  // namespace skald::admin
