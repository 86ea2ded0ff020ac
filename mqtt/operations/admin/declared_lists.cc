#include "mqtt/operations/admin/declared_lists.h"

#include "config/base/release.h"
#include "config/sinks.h"
#include "mqtt/operations/admin/operations/queues.h"
#include "mqtt/operations/admin/operations/streams.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/stream/names.h"

namespace skald::admin {
namespace {

void take_row(const QueueInfo& row, config::Options& tables, Declared& all) {
  if (!row.declared || row.name == queue::kDelayedName) return;
  tables.queues.push_back(options_of(row));
  all.held[{setup::Kind::queue, row.tenant, row.name}] = {row.waiting + row.claimed, row.bytes,
                                                          row.oldest_age_s};
}

void take_row(const StreamInfo& row, config::Options& tables, Declared& all) {
  if (row.parts.size() < row.partitions) return;
  tables.streams.push_back(AddStream{{row.tenant, row.name},
                                     row.filter,
                                     row.max_bytes,
                                     row.max_age_s,
                                     row.replay_rate,
                                     row.partitions,
                                     row.key_levels}
                               .options());
  const auto fullest = std::ranges::max(row.parts, {}, &PartitionInfo::bytes);
  all.held[{setup::Kind::stream, row.tenant, row.name}] = {
      row.messages,
      allows(all.level, Feature::stream_pool) ? row.bytes : fullest.bytes * row.partitions,
      row.oldest_age_s};
}

template <class List>
Status take_pages(BlockingCalls& calls, std::string_view prefix, auto rows, Declared& all) {
  config::Options tables;
  for (List list{{}, std::string(prefix), {}, {}, kRowsMax};;) {
    const auto page = expect<typename List::Answer>(calls.ask(list));
    if (!page) return page.error();
    for (const auto& row : (*page).*rows) {
      take_row(row, tables, all);
      list.after_tenant = row.tenant;
      list.after = row.name;
    }
    if (!page->more) break;
  }
  all.definitions.merge(config::definitions_of(std::move(tables)));
  return {};
}

std::vector<setup::Id> routed(const Node& node) {
  const dispatch::ReceiverTries tries = node.receivers();
  std::vector<setup::Id> all;
  tries.routes.tries().for_each_tenant([&](std::string_view tenant, const auto&) {
    for_each_declared(tries, tenant, [&](std::string_view name, const dist::QueueReceiver& one) {
      all.push_back({one.is_stream() ? setup::Kind::stream : setup::Kind::queue,
                     std::string(tenant), std::string(name)});
    });
  });
  return all;
}

Error silence_of(const setup::Id& id) {
  return {"the range of the " + id.title() + " does not answer; try again"};
}

Result<setup::Held> held_in(const setup::Id& id, const auto& rows, std::uint32_t level) {
  config::Options unused;
  Declared all;
  all.level = level;
  for (const auto& row : rows) take_row(row, unused, all);
  if (!all.held.contains(id)) return silence_of(id);
  return all.held[id];
}

}  // namespace

void for_each_declared(
    const dispatch::ReceiverTries& tries, std::string_view tenant,
    const std::function<void(std::string_view, const dist::QueueReceiver&)>& visit) {
  const auto take = [&visit](const topic::MapEntry<dist::Group>& entry) {
    if (entry.value.is_alias) visit(queue::name_in(entry.key()), *entry.value.queue);
  };
  for (const std::string& names : {queue::alias_of("+"), stream::alias_of("+")}) {
    for (const dist::RouteSet* routes : tries.routes.find_all(tenant, names))
      routes->groups().for_each(take);
  }
}

Result<setup::Held> held_by(const setup::Id& id, const Queues& list, std::uint32_t level) {
  return held_in(id, list.queues, level);
}
Result<setup::Held> held_by(const setup::Id& id, const Streams& list, std::uint32_t level) {
  return held_in(id, list.streams, level);
}

Result<Declared> list_declared(const Node& node, BlockingCalls& calls, bool only_of_sinks) {
  const std::vector<setup::Id> expected = routed(node);
  Declared all;
  all.level = node.level();
  const auto queues = [&](std::string_view prefix) {
    return take_pages<ListQueues>(calls, prefix, &Queues::queues, all);
  };
  Status done = queues(only_of_sinks ? config::kSinkQueue : "");
  if (done) {
    done = only_of_sinks ? queues(config::kSinkDeadQueue)
                         : take_pages<ListStreams>(calls, "", &Streams::streams, all);
  }
  if (!done) return done.error();
  for (const setup::Id& id : expected) {
    if (!all.held.contains(id) && (!only_of_sinks || config::is_of_a_sink(id.name)))
      return silence_of(id);
  }
  return all;
}

}  // namespace skald::admin
