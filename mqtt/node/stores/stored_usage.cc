#include "mqtt/node/stores/stored_usage.h"

#include <utility>

#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/queue/cost.h"

namespace skald::stores {

/// Turns `cost`, which counts the tenant's delayed messages like any others, into what they pay.
static void charge_delayed(tenant::Amount& cost, std::string_view name,
                           const inbox::StateMachine& machine) {
  const queue::Queue* delayed = machine.queues().find(inbox::Prefix(name, queue::kDelayedInbox));
  if (delayed == nullptr) return;
  cost +=
      (queue::kDelayedMessage - tenant::kQueueMessage) * delayed->backlog().segments().present();
  cost -= tenant::kReturnedMessage * delayed->backlog().histories();
}

/// Calls each(total, difference) for every usage counter that differs between `before` and `now`.
template <class Each>
void StoredUsage::each_difference(const Held& before, const Held& now, Each each) {
  const auto compare = [&](config::TenantKey total, std::uint64_t Held::* what) {
    const auto difference = static_cast<std::int64_t>(now.*what - before.*what);
    if (difference != 0) each(total, difference);
  };
  compare(config::TenantKey::total_persistent_sessions, &Held::sessions);
  compare(config::TenantKey::total_persistent_session_space_bytes, &Held::bytes);
  compare(config::TenantKey::total_persistent_subscriptions, &Held::subscriptions);
  compare(config::TenantKey::total_shared_subscriptions, &Held::shared);
  compare(config::TenantKey::total_queues, &Held::queues);
  compare(config::TenantKey::total_queue_bytes, &Held::queue_bytes);
  compare(config::TenantKey::total_persistent_session_space_bytes, &Held::queue_bytes);
}

StoredUsage::Held StoredUsage::held_by(std::string_view name, const inbox::StateMachine& machine) {
  using namespace tenant;
  Held held;
  std::uint64_t keys = 0;
  if (const auto found = machine.usages().find(name); found != machine.usages().end()) {
    const inbox::Usage& usage = found->second;
    held = {usage.persistent, usage.bytes, usage.subscriptions - usage.shared, usage.shared};
    keys += usage.key_bytes;
    held.cost = kSession * usage.sessions + kSubscription * usage.subscriptions +
                kSessionMessage * usage.messages + kDiskByte * usage.content_bytes +
                kResidentByte * (usage.record_bytes + usage.presence_bytes);
  }
  const auto& of_queues = machine.queues().usages();
  if (const auto found = of_queues.find(name); found != of_queues.end()) {
    const queue::Usage& usage = found->second;
    held.queues = usage.queues;
    held.queue_bytes = usage.bytes;
    keys += usage.key_bytes;
    held.cost += kQueue * usage.queues + kQueueMessage * usage.messages +
                 kReturnedMessage * usage.histories + kDiskByte * usage.bytes +
                 kResidentByte * usage.state_bytes;
    if (usage.messages > 0) charge_delayed(held.cost, name, machine);
  }
  const auto& of_streams = machine.streams().usages();
  if (const auto found = of_streams.find(name); found != of_streams.end()) {
    const stream::Usage& usage = found->second;
    held.queues += usage.streams;
    held.queue_bytes += usage.bytes;
    held.cost +=
        kPartition * usage.partitions + kDiskByte * usage.bytes + kResidentByte * usage.memory;
  }
  if (SKALD_GUARD(budget::Guard::kNamesCharged)) held.cost += kDiskByte * keys;
  return held;
}

void StoredUsage::tell_tenants(inbox::StateMachine& machine, bool leads) {
  if (!std::exchange(is_counted_, true)) node_.budgets().count_inbox_replicas(1);
  set_leads(leads);
  machine.take_changed(tenants_,
                       [&](const std::string& tenant) { tell(tenant, held_by(tenant, machine)); });
}

void StoredUsage::tell(const std::string& tenant, const Held& now) {
  Held& before = tenants_[tenant];
  each_difference(before, now, [&](config::TenantKey total, std::int64_t difference) {
    node_.stored(tenant, total, difference);
    if (leads_) node_.led(tenant, total, difference);
  });
  if (before.cost != now.cost) node_.budgets().charge(tenant, before.cost, now.cost);
  cost_ = cost_ + now.cost - before.cost;
  before = now;
  service_.changed_tenants().insert(tenant);
}

void StoredUsage::set_leads(bool leads) {
  if (std::exchange(leads_, leads) == leads) return;
  for (const auto& one : tenants_) {
    service_.changed_tenants().insert(one.first);
    each_difference(leads ? Held{} : one.second, leads ? one.second : Held{},
                    [&](config::TenantKey total, std::int64_t difference) {
                      node_.led(one.first, total, difference);
                    });
  }
}

void StoredUsage::take_back() {
  if (std::exchange(is_counted_, false)) node_.budgets().count_inbox_replicas(-1);
  for (const auto& [tenant, held] : tenants_) tell(tenant, {});
}

}  // namespace skald::stores
