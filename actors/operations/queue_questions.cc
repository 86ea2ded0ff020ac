// The descriptors of the questions and commands about declared queues and shared groups.
#include "actors/operations/queue_questions.h"

#include <cmath>
#include <tuple>

#include "actors/operations/descriptor.h"
#include "actors/operations/units.h"
#include "actors/operations/views.h"
#include "config/keys.h"
#include "config/queues.h"
#include "mqtt/auth/directory.h"

namespace skald::admin {

namespace {

Parameter queue_parameter(std::string& name) {
  return {"name", &name, "name", "name of a queue, as `queues` lists it", kRequired};
}

template <class Command>
Parameters queue_parameters(Command& command) {
  return {tenant_parameter(command.tenant), queue_parameter(command.name)};
}

Status check_declaration(const DeclareQueue& declare) {
  if (std::ranges::count(config::kWhenFull, declare.when_full) == 0) {
    return Error{"when_full must be refuse, drop_newest or drop_oldest"};
  }
  if (declare.max_age_s > UINT32_MAX) return Error{"max_age_s must be at most 4294967295"};
  if (declare.max_deliveries > UINT32_MAX)
    return Error{"max_deliveries must be at most 4294967295"};
  return {};
}

std::string queue_title(const QueueInfo& one) {
  return config::escaped(one.tenant == auth::kDefaultTenant ? one.name
                                                            : one.tenant + "/" + one.name);
}

std::string oldest_text(const QueueInfo& one) {
  return one.waiting + one.claimed == 0 ? "-" : duration_text(one.oldest_age_s);
}

/// Formats the counts as "3 full, 1 expired".
std::string counts_text(auto counts) {
  std::string text;
  counts.each_field([&](std::string_view name, std::uint64_t count) {
    if (count == 0) return;
    text.append(text.empty() ? "" : ", ").append(std::to_string(count)).append(" ").append(name);
  });
  return or_dash(text);
}

std::string queues_text(const Queues& answer, const ClusterStatus& status) {
  Rows rows = {{"QUEUE", "FILTER", "WAITING", "CLAIMED", "SIZE", "OLDEST", "CONSUMERS", "IN", "OUT",
                "DROPPED"}};
  for (const QueueInfo& one : answer.queues) {
    rows.push_back({queue_title(one), config::escaped(one.filter), std::to_string(one.waiting),
                    std::to_string(one.claimed), size_text(one.bytes), oldest_text(one),
                    std::to_string(one.consumers), std::to_string(one.counts.appended),
                    std::to_string(one.counts.settled), counts_text(one.dropped)});
  }
  return table(rows) + below_sessions(answer.scope, status, answer.more);
}

std::string peek_text(const QueueDetail& answer, const ClusterStatus& status) {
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
  std::string text = table(facts);
  Rows rows = {{"CONSUMER", "NODE", "CLAIMS", "CREDIT", "STATE"}};
  for (const ConsumerInfo& consumer : answer.consumers) {
    rows.push_back({or_dash(consumer.client), name_of(status, consumer.node),
                    std::to_string(consumer.claims), std::to_string(consumer.credit),
                    consumer.state});
  }
  if (!answer.consumers.empty()) text.append("\n").append(table(rows));
  if (!answer.messages.empty()) text.append("\n").append(messages_table(answer.messages));
  return text + below(answer.scope, status, false);
}

/// Merges and deduplicates the rows: during a leader change, two nodes may report the same queue.
void merge_queues(Queues& to, Queues& from, const ListQueues& question) {
  const auto key = [](const QueueInfo& one) { return std::tie(one.tenant, one.name); };
  to.more |= join(to.queues, from.queues, key, rows_of(question.limit));
  const auto same = [&key](const QueueInfo& a, const QueueInfo& b) { return key(a) == key(b); };
  to.queues.erase(std::unique(to.queues.begin(), to.queues.end(), same), to.queues.end());
}

}  // namespace

config::QueueOptions options_of(const DeclareQueue& declare) {
  const auto when_full =
      std::ranges::find(config::kWhenFull, declare.when_full) - config::kWhenFull;
  return {.name = declare.name,
          .tenant = declare.tenant,
          .filter = declare.filter,
          .ordered = declare.ordered,
          .max_bytes = declare.max_bytes,
          .max_age_s = static_cast<std::uint32_t>(declare.max_age_s),
          .when_full = static_cast<config::WhenFull>(when_full),
          .max_deliveries = static_cast<std::uint32_t>(declare.max_deliveries),
          .dead_letters = declare.dead_letters};
}

std::string rates_text(const Queues& before, const Queues& now, double seconds,
                       const ClusterStatus& status) {
  Rows rows = {{"QUEUE", "WAITING", "IN/S", "OUT/S", "RETURNED/S", "REFUSED/S"}};
  for (const QueueInfo& one : now.queues) {
    const auto old = std::ranges::find_if(before.queues, [&one](const QueueInfo& other) {
      return other.tenant == one.tenant && other.name == one.name;
    });
    if (old == before.queues.end()) continue;
    const auto rate = [&](std::uint64_t QueueCounts::*count) {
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

// clang-format off
const std::vector<Descriptor> kQueueQuestions = {
  DescriptorOf<ListQueues, Queues>{
    .name = "queues", .help = "declared queues and shared groups",
    .role = config::Role::read, .handler = {Handler::parts, Handler::inbox, Handler::all},
    .parameters = [](ListQueues& q) -> Parameters { return {
      {"tenant", &q.tenant, "--tenant", "only this tenant"},
      {"prefix", &q.prefix, "[prefix]", "beginning of the name"},
      {"after_tenant", &q.after_tenant, "--after-tenant",
       "tenant of the previous page's last queue; defaults to the listed tenant"},
      {"after", &q.after, "--after", "name of the previous page's last queue"},
      limit_parameter(q.limit)}; },
    .check = [](ListQueues& q) {
      if (q.after.empty() || !q.after_tenant.empty()) return Status();
      q.after_tenant = q.tenant.empty() ? auth::kDefaultTenant : std::string_view(q.tenant);
      return Status(); },
    .merge = merge_queues, .view = queues_text},

  DescriptorOf<PeekQueue, QueueDetail>{
    .name = "peek", .help = "one queue or group, its consumers and its first messages",
    .details = "The messages stay in the queue. For the role read, each `payload` is empty.",
    .role = config::Role::read, .handler = {Handler::parts, Handler::inbox, Handler::all},
    .parameters = [](PeekQueue& q) -> Parameters { return {
      tenant_parameter(q.tenant), queue_parameter(q.name), limit_parameter(q.limit)}; },
    .merge = [](QueueDetail& to, QueueDetail& from, const PeekQueue&) {
      if (!from.queue.empty()) to = std::move(from); },
    .view = peek_text},

  DescriptorOf<DeclareQueue>{
    .name = "declare", .help = "create a queue, or change its settings",
    .details = "Replaces all settings; omitted ones get their defaults. Returns when the queue "
               "accepts messages on all nodes.",
    .role = config::Role::operate, .handler = {Handler::first_loop},
    .parameters = [](DeclareQueue& q) -> Parameters { return {
      tenant_parameter(q.tenant),
      {"name", &q.name, "name", "workers subscribe to $queue/NAME", kRequired},
      {"filter", &q.filter, "[filter]",
       "topic filter, which cannot be changed; a new queue without one takes dead letters only"},
      {"ordered", &q.ordered, "--ordered", "deliver the messages of each topic in order"},
      {"max_bytes", &q.max_bytes, "--max-bytes", "size at which it is full, up to 8 GiB"},
      {"max_age_s", &q.max_age_s, "--max-age-s", "older messages are dropped; 0: no limit"},
      {"when_full", &q.when_full, "--when-full", "refuse, drop_newest or drop_oldest", !kRequired,
       "refuse"},
      {"max_deliveries", &q.max_deliveries, "--max-deliveries",
       "give up on a message after this many failed deliveries; 0: no limit"},
      {"dead_letters", &q.dead_letters, "--dead-letters",
       "declared queue that receives the messages that are given up"}}; },
    .check = check_declaration},

  DescriptorOf<PurgeQueue>{
    .name = "purge", .help = "drop the messages that wait in a queue or group",
    .role = config::Role::operate, .handler = {Handler::first_loop},
    .parameters = queue_parameters<PurgeQueue>},

  DescriptorOf<Requeue>{
    .name = "requeue", .help = "move the dead letters in a queue back to their original queues",
    .details = "Returns when the move has begun.",
    .role = config::Role::operate, .handler = {Handler::first_loop},
    .parameters = queue_parameters<Requeue>},

  DescriptorOf<UndeclareQueue>{
    .name = "undeclare", .help = "delete a declared queue",
    .details = "If the queue has members, it remains as their shared group. Otherwise its messages "
               "are dropped.",
    .role = config::Role::operate, .handler = {Handler::first_loop},
    .parameters = queue_parameters<UndeclareQueue>},
};
// clang-format on

}  // namespace skald::admin
