#include "mqtt/broker/restore/restored_queues.h"

#include <utility>

#include "config/base/assert.h"
#include "config/sinks.h"
#include "mqtt/broker/queues/declared_queues.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/queue/queue.h"

namespace skald::broker {

Status RestoredQueues::take(const inbox::ParsedKey& key, const range::Record& record,
                            RestoredRecords& out) {
  const auto unreadable = [] {
    return Error{"a queue of the backup cannot be read, or is of a newer release"};
  };
  const auto tag = static_cast<queue::Tag>(key.tag);
  if (tag == queue::Tag::header) {
    const std::string name = inbox::name_of(key.prefix).client_id;
    const bool is_good = queue::is_queue(name) && queue::is_valid_id(queue::id_of_inbox(name)) &&
                         queue::decode(record.value, queues_[std::string(key.prefix)].header);
    return is_good ? Status{} : unreadable();
  }
  // Drop the member records, which are rebuilt from the subscriptions. Also drop the tombstones of
  // former members, which may be newer than the backed-up sessions. Tombstones only block delayed
  // Join requests, and none of those can reach the new cluster.
  const bool is_tombstone = tag == queue::Tag::recent && key.rest.starts_with('\0');
  if (tag == queue::Tag::member &&
      !queue::decode(record.value, queues_[std::string(key.prefix)].before[std::string(key.rest)]))
    return unreadable();
  if (tag == queue::Tag::member || is_tombstone) return {};
  std::string value(record.value);
  if (queue::Consumer consumer; tag == queue::Tag::consumer) {
    if (!queue::decode(record.value, consumer)) return unreadable();
    if (!queue::is_transfer(consumer.stage)) consumer.stage = queue::Stage::lost;
    value = queue::encoded(consumer, level);
  }
  queue::put(out.inbox, std::string(record.key), std::move(value));
  return {};
}

void RestoredQueues::subscribed(const inbox::Name& session, std::string_view filter,
                                inbox::Incarnation incarnation) {
  const inbox::Name name{session.tenant, queue::inbox_of(queue::id_of(filter))};
  queues_[inbox::inbox_prefix(name)].members.push_back(
      queue::member_of(session.client_id, filter, incarnation));
}

void RestoredQueues::obey(const config::Options& file) {
  for (const config::QueueOptions& one : config::all_queues(file))
    tables_[{std::string(config::tenant_of(one)), one.name}] = one;
  streams.obey(file);
}

RestoredRecords RestoredQueues::finish(std::uint64_t stamp_us, std::uint64_t clock_us) const {
  RestoredRecords out;
  const auto birth = [stamp_us] { return stamp_us << inbox::kIncarnationBits; };
  queue::Step step{stamp_us / 1000, out.inbox, birth, level};
  queue::RecentNumbers no_tombstones;
  for (const auto& [prefix, found] : queues_) {
    const inbox::Name name = inbox::name_of(prefix);
    queue::Queue one(prefix, queue::id_of_inbox(name.client_id), no_tombstones);
    queue::Header header = found.header;
    const auto table = tables_.find({name.tenant, std::string(queue::name_in(one.id()))});
    if (header.route.declared && table != tables_.end()) {
      const std::string filter = config::filter_of(table->second);
      header.settings = table->second;
      if (header.settings != found.header.settings)
        out.replaced.push_back("queue " + name.tenant + "/" + table->second.name);
      header.route.dead_letters = header.settings.dead_letters;
      if (may_change_filter(queue::filter_of(one.id(), header.route.filter), filter))
        header.route = {header.route.incarnation, true, header.route.dead_letters, filter};
    }
    SKALD_ASSERT(one.load(queue::Tag::header, {}, queue::encoded(header, level)));
    for (const queue::Member& member : found.members) {
      queue::Join join{.consumer = {}, .member = member, .max_members = UINT32_MAX};
      const auto known = found.before.find(queue::rest_of(member));
      if (known != found.before.end() && known->second.incarnation == member.incarnation) {
        join.user = known->second.user;
        join.topics = known->second.topics;
      }
      one.apply(step, join);
    }
    queue::put(out.inbox, queue::key_of(prefix, queue::Tag::header),
               queue::encoded(one.header(), level));
    if (!one.is_alive() || one.delays()) continue;
    dist::QueueReceiver receiver{
        one.id(),           one.header().route.incarnation, one.header().route.declared, {}, {},
        header.route.filter};
    const auto route_from = [&](std::string_view filter) {
      const dist::Route route{name.tenant, std::string(filter), receiver};
      queue::put(out.dist, dist::route_key(route), dist::route_value(route, level));
    };
    const topic::Filter parsed = topic::parse_filter(one.id());
    route_from(receiver.topics());
    receiver.dead_letters = one.header().route.dead_letters;
    if (receiver.declared) route_from(queue::alias_of(parsed.group));
  }
  streams.finish(stamp_us / 1000, clock_us, level, out);
  return out;
}

}  // namespace skald::broker
