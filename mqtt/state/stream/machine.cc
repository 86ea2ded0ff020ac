#include "mqtt/state/stream/machine.h"

#include <algorithm>

namespace skald::stream {

/// Finds or creates the entry; null if the name is not that of a partition.
Machine::Entry* Machine::entry_of(const Address& address) {
  if (const auto found = entries_.find(address.prefix); found != entries_.end())
    return found->second.get();
  const std::optional<PartitionName> name = partition_named(address.inbox);
  if (!name) return nullptr;
  auto entry = std::make_unique<Entry>(address, *name);
  const std::string_view prefix = entry->partition.prefix();
  return (entries_[prefix] = std::move(entry)).get();
}

const Partition* Machine::find(std::string_view prefix) const {
  const auto found = entries_.find(prefix);
  const bool exists = found != entries_.end() && found->second->partition.declaration().is_alive();
  return exists ? &found->second->partition : nullptr;
}

queue::Answer Machine::append(Step& step, const Address& address, const queue::Append& append) {
  Entry* const entry = entry_of(address);
  if (entry == nullptr) return {.result = queue::Answer::Result::invalid};
  if (entry->is_journal && !entry->partition.declaration().is_alive())
    entry->partition.follow(step, journal_declaration(entry->partition.stream()));
  const Offset end = entry->partition.log().end();
  queue::Answer answer = entry->partition.append(step, append, recent_);
  if (entry->partition.log().end() != end) grown_.insert(entry->partition.prefix());
  finish(step, *entry);
  if (!append.once.empty()) recent_.write(step.writes, Step::kWritesMax, step.now_ms, step.level);
  return answer;
}

Answer Machine::apply(Step& step, const Address& address, const Operation& operation) {
  if (address.tenant == kJournalTenant) return {Answer::Result::no_stream};
  Entry* const entry = entry_of(address);
  if (entry == nullptr) return {Answer::Result::invalid};
  Answer answer = entry->partition.apply(step, operation);
  finish(step, *entry);
  return answer;
}

void Machine::tick(Step& step) {
  while (!due_.empty() && due_.begin()->first <= step.now_ms &&
         step.writes.size() < Step::kWritesMax)
    finish(step, *entries_.at(due_.begin()->second));
  recent_.write(step.writes, Step::kWritesMax, step.now_ms, step.level);
}

void Machine::write_off(std::string_view tenant) {
  for (const auto& [prefix, entry] : entries_) {
    if (entry->tenant != tenant || entry->partition.declaration().is_alive()) continue;
    entry->is_written_off = true;
    count(*entry, true);
  }
}

void Machine::finish(Step& step, Entry& entry) {
  if (!entry.is_journal) entry.partition.join_pool(step);
  const bool stays = entry.partition.retain(step);
  count(entry, stays);
  if (!stays) entries_.erase(entries_.find(entry.partition.prefix()));
}

/// Brings usages_ and due_ up to date, or takes the entry out of them.
void Machine::count(Entry& entry, bool stays) {
  // A command for a stream that does not exist must not make its tenant known.
  if (!stays && entry.counted.partitions == 0 && !entry.is_written_off) return;
  const Partition& partition = entry.partition;
  const bool is_stream = partition.index() == 0 && partition.declaration().is_alive();
  const Settings& settings = partition.declaration().settings;
  entry.is_written_off &= !partition.declaration().is_alive();
  const Usage now = stays && !entry.is_written_off
                        ? Usage{is_stream, 1, partition.bytes(),
                                partition.log().memory() + partition.declaration().filter_bytes(),
                                is_stream ? settings.limits.max_bytes : 0}
                        : Usage{};
  if (!entry.is_journal) {
    Usage& usage = *usages_.of(entry.tenant);
    for (const auto part :
         {&Usage::streams, &Usage::partitions, &Usage::bytes, &Usage::memory, &Usage::max_bytes})
      usage.*part += now.*part - entry.counted.*part;
    stays && !partition.flood().topic(0).empty()
        ? void(flooded_.try_emplace(partition.prefix(), entry.tenant))
        : void(flooded_.erase(partition.prefix()));
  }
  entry.counted = now;
  const std::pair state(partition.declaration().version, partition.log().open().first_block);
  if (!stays) unweighed_.erase(partition.prefix());
  if (stays && settings.partitions > 1 && partition.header().allowance != 0 && now.bytes > 0 &&
      std::exchange(entry.weighed, state) != state)
    unweighed_.insert(partition.prefix());
  const auto plan = [&](Schedule& all, std::optional<std::uint64_t>& planned_ms,
                        std::optional<std::uint64_t> due_ms) {
    if (!stays) due_ms.reset();
    if (due_ms == planned_ms) return;
    if (planned_ms) all.erase({*planned_ms, partition.prefix()});
    if ((planned_ms = due_ms)) all.emplace(*due_ms, partition.prefix());
  };
  plan(due_, entry.due_ms, partition.next_due_ms());
  plan(trims_, entry.trim_ms, partition.next_trim_ms());
}

std::optional<std::uint64_t> Machine::next_due_ms() const {
  std::optional<std::uint64_t> due_ms = recent_.next_due_ms();
  for (const Schedule* all : {&due_, &trims_}) {
    if (!all->empty()) due_ms = std::min(all->begin()->first, due_ms.value_or(UINT64_MAX));
  }
  return due_ms;
}

void Machine::clear() {
  for (const auto& [prefix, entry] : entries_) count(*entry, false);
  entries_.clear();
  recent_ = {};
}

bool Machine::load(const Address& address, const range::Record& record) {
  const auto tag = static_cast<Tag>(record.key[address.prefix.size()]);
  if (tag == Tag::recent) return recent_.load(record);
  Entry* const entry =
      tag == Tag::header || entries_.contains(address.prefix) ? entry_of(address) : nullptr;
  return entry != nullptr && entry->partition.load(tag, record.value);
}

void Machine::loaded() {
  for (const auto& [prefix, entry] : entries_) count(*entry, true);
}

void Machine::boundary_changed(const range::Boundary& boundary) {
  recent_.boundary_changed(boundary);
  for (auto at = entries_.begin(); at != entries_.end();) {
    const bool stays = boundary.contains(at->first);
    if (!stays) count(*at->second, false);
    at = stays ? std::next(at) : entries_.erase(at);
  }
}

}  // namespace skald::stream
