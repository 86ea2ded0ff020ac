#include "mqtt/operations/admin/declared_lists.h"

#include "config/base/release.h"
#include "config/sinks.h"
#include "mqtt/operations/admin/operations/queues.h"
#include "mqtt/operations/admin/operations/streams.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/stream/names.h"

namespace skald::admin {
namespace {

/// The row has a field for each key of its definition, under the same name.
void add_row(const setup::Id& id, auto row, config::Options& tables) {
  setup::Definition definition;
  for (const FieldRef& field : row.fields()) {
    if (std::ranges::count(config::keys_of(id.kind), field.name, &config::Key::name) == 0) continue;
    definition[std::string(field.name)] = {field.kind == FieldRef::Kind::text ? field.text()
                                           : field.kind == FieldRef::Kind::number
                                               ? std::to_string(field.number())
                                           : field.flag() ? "true"
                                                          : "false"};
  }
  std::ignore = config::add_table(tables, id, definition);
}

void take_row(const QueueInfo& row, config::Options& tables, Declared& all) {
  if (!row.declared || row.name == queue::kDelayedName) return;
  add_row({setup::Kind::queue, row.tenant, row.name}, row, tables);
  all.held[{setup::Kind::queue, row.tenant, row.name}] = {row.waiting + row.claimed, row.bytes,
                                                          row.oldest_age_s};
}

void take_row(const StreamInfo& row, config::Options& tables, Declared& all) {
  if (row.parts.size() < row.partitions) return;
  add_row({setup::Kind::stream, row.tenant, row.name}, row, tables);
  const auto fullest = std::ranges::max(row.parts, {}, &PartitionInfo::bytes);
  all.held[{setup::Kind::stream, row.tenant, row.name}] = {
      row.messages,
      allows(all.level, Feature::stream_pool) ? row.bytes : fullest.bytes * row.partitions,
      row.oldest_age_s};
}

/// With a `limit` of 1, it reads only the first row.
template <class List>
Async<> take_pages(List list, auto rows, Declared& all, const Context& context) {
  for (bool more = true; more;) {
    const auto page = co_await context.ask(list);
    co_await context.compute([&] {
      config::Options tables;
      for (const auto& row : page.*rows) {
        take_row(row, tables, all);
        list.after_tenant = row.tenant;
        list.after = row.name;
      }
      all.definitions.merge(config::definitions_of(std::move(tables)));
      return Status();
    });
    more = page.more && list.limit > 1;
  }
  co_return {};
}

/// Reads those of the kind and tenant, if any, whose names begin with that of `first`.
Async<> take_all(const setup::Id& first, std::uint64_t limit, Declared& all,
                 const Context& context) {
  all.level = context.node.level();
  if (first.kind == setup::Kind::queue)
    return take_pages(ListQueues{first.tenant, first.name, {}, {}, limit}, &Queues::queues, all,
                      context);
  return take_pages(ListStreams{first.tenant, first.name, {}, {}, limit}, &Streams::streams, all,
                    context);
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

bool is_routed(const setup::Id& id, const Node& node) {
  const bool is_queue = id.kind == setup::Kind::queue;
  return node.receivers().routes.find(
             id.tenant, is_queue ? queue::alias_of(id.name) : stream::alias_of(id.name)) != nullptr;
}

Async<Declared> list_declared(bool only_of_sinks, const Context& context) {
  std::vector<setup::Id> expected;
  co_await context.compute([&] {
    expected = routed(context.node);
    return Status();
  });
  std::vector<setup::Id> parts{{setup::Kind::queue}, {setup::Kind::stream}};
  if (only_of_sinks) {
    parts = {{setup::Kind::queue, {}, std::string(config::kSinkQueue)},
             {setup::Kind::queue, {}, std::string(config::kSinkDeadQueue)}};
  }
  Declared all;
  for (const setup::Id& first : parts) co_await take_all(first, kRowsMax, all, context);
  co_await context.compute([&]() -> Status {
    for (const setup::Id& id : expected) {
      if (!all.held.contains(id) && (!only_of_sinks || config::is_of_a_sink(id.name)))
        return silence_of(id);
    }
    return {};
  });
  co_return all;
}

Async<Described> describe(const setup::Id& id, const Context& context) {
  co_return co_await expect<Described>(co_await context.call(kFirstLoop, DescribeDeclared{id}));
}

Async<setup::Held> held_by(const setup::Id& id, const Context& context) {
  Declared found;
  co_await take_all(id, 1, found, context);
  if (!found.held.contains(id)) co_return silence_of(id);
  co_return found.held[id];
}

}  // namespace skald::admin
