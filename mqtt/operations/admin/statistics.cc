#include "mqtt/operations/admin/statistics.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace skald::admin {

Statistics::Statistics(const Node& node)
    : node_(node),
      loops_(node.loops()),
      stores_(std::size(kStoreKinds)),
      asked_us_(loops_.size() + stores_.size()) {}

Statistics::Wanted Statistics::begin_round() {
  Wanted wanted{{!has_sums()}};
  const node::State state = node_.state();
  if (!state.has_stores()) return wanted;
  for (std::size_t i = state.has_loops() ? 0 : loops_.size(); i < asked_us_.size(); ++i) {
    if (asked_us_[i] != 0) continue;
    asked_us_[i] = node_.monotonic_us();
    i < loops_.size() ? wanted.loops.push_back(static_cast<std::uint16_t>(i))
                      : wanted.stores.push_back(kStoreKinds[i - loops_.size()]);
  }
  has_asked_loops_ = asked_us_.front() != 0;
  return wanted;
}

bool Statistics::take(LoopReport report) {
  const std::size_t index = report.loop;
  forget_ended_tenants();
  take_tenants(report, summary_, before_);
  std::ranges::move(report.sys_tenants, std::back_inserter(sys_readers_));
  loops_[index] = std::move(report);
  return has_answered(index);
}

bool Statistics::take(StoreReport report) {
  const std::size_t index = report.store - 1U;  // the meta store has no stats
  forget_ended_tenants();
  take_tenants(report, summary_, before_);
  stores_[index] = std::move(report);
  return has_answered(loops_.size() + index);
}

/// It goes before each report, because that may have the first counts of a new tenant.
void Statistics::forget_ended_tenants() {
  for (const std::string& tenant : creations_.take_ended(*node_.records())) forget(tenant);
}

void Statistics::forget(const std::string& tenant) {
  const auto found = summary_.tenants.find(tenant);
  if (found == summary_.tenants.end()) return;
  restart_counters(found->second);
  before_[found->first] = {&found->second, found->second};
  ended_.insert(tenant);
}

bool Statistics::has_answered(std::size_t index) {
  asked_us_[index] = 0;
  return has_asked_loops_ && std::ranges::max(asked_us_) == 0;
}

void Statistics::add_to(problem::Readings& readings) const {
  for (std::size_t i = 0; i < asked_us_.size(); ++i) {
    if (asked_us_[i] == 0) continue;
    const std::string name =
        i < loops_.size() ? "loop " + std::to_string(i)
                          : std::string("the store ") + store_name(kStoreKinds[i - loops_.size()]);
    readings.unanswered[name] = readings.now.steady_ms - asked_us_[i] / 1000;
  }
  readings.clients = {fleets_.begin(), fleets_.end()};
}

Statistics::Round Statistics::complete(Process process) {
  add_drops(process.drops, summary_, before_);
  sum_up(loops_, stores_, summary_);
  const records::TableRef table = node_.records();
  for (const auto& [name, change] : before_) {  // its last counts come after its deletion
    if (auth::is_deleted_tenant(table->find(records::key_of(records::Kind::tenant, name))))
      forget(std::string(name));
  }
  Round round{.changed = std::exchange(before_, {}), .ended = std::exchange(ended_, {})};
  for (const auto& [name, change] : round.changed) {
    const TenantSummary& now = *change.first;
    now.stats.clients > 0 ? void(fleets_[name] = now.stats.clients) : void(fleets_.erase(name));
    // Readings make a name known, which one of a forgotten tenant must not stay.
    const std::uint64_t signs = now.stats.clients_total + now.stats.traffic.bytes_sent +
                                now.inboxes.sessions + now.queues.queues + now.retained.messages;
    if (signs == 0 && creations_.since_ms(name) != 0) {
      round.ended.emplace(name);
      continue;
    }
    const session::Counters& traffic = now.stats.traffic;
    round.readings[std::string(name)] = {
        now.retained.messages,   now.retained.bytes,
        now.stats.clients,       std::max(counts_since_ms_, creations_.since_ms(name)),
        now.stats.clients_total, traffic.publishes_received,
        traffic.deliveries,      traffic.bytes_received,
        traffic.bytes_sent};
  }
  add_to_history(process.stats);
  round.history = std::make_shared<const std::vector<NodeStats>>(history_);
  round.outlook = std::make_shared<const std::vector<tenant::BudgetOutlook>>(outlook_of(process));
  return round;
}

void Statistics::add_to_history(NodeStats stats) {
  constexpr std::uint64_t kStepS = 10;
  constexpr std::size_t kReadings = 3600 / kStepS + 2;
  const TenantSummary whole = whole_of(summary_);
  session::Counters traffic = whole.stats.traffic;
  broker::add_fields(traffic, whole.stats.own_traffic, -1);
  const auto events = [this](broker::EventKind kind) {
    return summary_.events[static_cast<std::size_t>(kind)];
  };
  stats.node = node_.id();
  stats.measured_ms = node_.now_ms();
  stats.uptime_s = uptime_s();
  stats.clients = whole.stats.clients;
  stats.sessions = whole.led.persistent;
  stats.queued = whole.led.messages - whole.led.own_messages;
  stats.in_queues = summary_.queues.led_messages;
  stats.retained = whole.retained.messages;
  stats.received = traffic.publishes_received;
  stats.sent = traffic.deliveries;
  stats.dropped = whole.dropped();
  stats.received_bytes = traffic.bytes_received;
  stats.sent_bytes = traffic.bytes_sent;
  stats.denied_publishes = events(broker::EventKind::pub_action_disallow);
  stats.denied_subscriptions = events(broker::EventKind::sub_action_disallow);
  const std::uint64_t refused = whole.stats.refused_by_rights + whole.stats.refused_by_limits;
  totals_ = {
      stats.node,
      stats.clients,
      stats.memory_bytes,
      {stats.received, stats.sent, stats.dropped, refused, stats.failed_logins, stats.cpu_ms}};
  // The newest reading replaces the last, unless that is a whole step after the one before it.
  if (history_.size() > 1 && history_.back().uptime_s < history_.end()[-2].uptime_s + kStepS)
    history_.pop_back();
  if (history_.size() == kReadings) history_.erase(history_.begin());
  history_.push_back(stats);
}

std::vector<tenant::BudgetOutlook> Statistics::outlook_of(const Process& process) {
  using Rule = tenant::BudgetReading::Rule;
  std::vector<tenant::BudgetOutlook> all;
  const auto note = [&](const tenant::BudgetReading& reading) {
    all.push_back(outlook_.note(node_.monotonic_us() / 1000, reading));
  };
  const tenant::StorageBudgets::NodeBudgets stored = node_.budgets().nodes().front();
  if (stored.disk) note({tenant::kDiskBudget, Rule::stored, true, {*stored.disk}});
  note({tenant::kStoredMemoryBudget, Rule::stored, true, {stored.memory}});
  tenant::BudgetReading delivery{"delivery_memory", Rule::live};
  tenant::BudgetReading transit{"transit_memory", Rule::live};
  Rule of_connections = Rule::rests;
  for (const LoopReport& loop : loops_) {
    delivery.parts.push_back(loop.delivery_memory);
    transit.parts.push_back(loop.transit_memory);
    if (loop.shares_connections) of_connections = Rule::live;
  }
  note(delivery);
  note(transit);
  note({"connections", of_connections, false, {process.connections}});
  std::ranges::for_each(process.budgets, note);
  return all;
}

}  // namespace skald::admin
