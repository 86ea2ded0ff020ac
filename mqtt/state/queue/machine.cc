#include "mqtt/state/queue/machine.h"

#include <algorithm>
#include <utility>

#include "mqtt/access/tenant/cost.h"
#include "mqtt/state/queue/names.h"

namespace skald::queue {
namespace {

constexpr std::size_t kQueuesPerTick = 256;
constexpr std::size_t kLossesMax = 256;

}  // namespace

Machine::Entry::Entry(const Address& address, RecentNumbers& recent)
    : tenant(address.tenant),
      queue(std::string(address.prefix), id_of_inbox(address.inbox), recent) {}

/// Finds or creates the entry; null if the name is not valid for a queue.
Machine::Entry* Machine::entry_of(const Address& address) {
  if (const auto found = queues_.find(address.prefix); found != queues_.end())
    return found->second.get();
  if (!is_queue(address.inbox) || !is_valid_id(id_of_inbox(address.inbox))) return nullptr;
  auto entry = std::make_unique<Entry>(address, recent_);
  const std::string_view prefix = entry->queue.prefix();
  return queues_.emplace(prefix, std::move(entry)).first->second.get();
}

const Queue* Machine::find(std::string_view prefix) const {
  const auto found = queues_.find(prefix);
  return found == queues_.end() || !found->second->queue.is_alive() ? nullptr
                                                                    : &found->second->queue;
}

void Machine::touch(Entry& entry) {
  if (!std::exchange(entry.is_touched, true)) touched_.push_back(&entry);
}

Answer Machine::apply(Step& step, const Address& address, const Operation& operation) {
  Entry* entry = entry_of(address);
  if (entry == nullptr) return {.result = Answer::Result::invalid};
  touch(*entry);
  return entry->queue.apply(step, operation);
}

void Machine::blank(Step& step, std::string_view prefix, const Blank& blank) {
  if (find(prefix) == nullptr) return;
  Entry& entry = *queues_.at(prefix);
  touch(entry);
  entry.queue.blank(step, blank);
}

void Machine::end_epoch(LivenessEpoch epoch) {
  for (const auto& [prefix, entry] : queues_) {
    if (entry->queue.end_epoch(epoch)) touch(*entry);
  }
}

void Machine::tick(std::uint64_t now_ms) {
  ticked_ = true;
  std::size_t left = kQueuesPerTick;
  for (const auto& [due_ms, prefix] : due_) {
    if (due_ms > now_ms || left-- == 0) return;
    touch(*queues_.at(prefix));
  }
}

void Machine::end_command(Step& step) {
  for (Entry* entry : touched_) {
    entry->is_touched = false;
    entry->queue.end_command(step);
    note_losses(*entry, step.now_ms);
    if (entry->queue.delays() &&
        entry->queue.header().counters.dropped_purged > entry->counted.counters.dropped_purged)
      step.recalled.push_back(entry->tenant);
    unindex(*entry);
    if (entry->queue.is_erased()) {
      queues_.erase(queues_.find(entry->queue.prefix()));
    } else {
      index(*entry);
    }
  }
  touched_.clear();
  ticked_ = false;
  recent_.write(step.writes, Step::kWritesMax, step.now_ms, step.level);
}

void Machine::note_losses(const Entry& entry, std::uint64_t now_ms) {
  const Header& header = entry.queue.header();
  for (const Counter counter : kLossCounters) {
    const std::uint64_t before = entry.counted.counters.*counter;
    if (header.counters.*counter <= before || losses_.size() == kLossesMax) continue;
    Losses& losses = losses_[{entry.tenant, std::string(name_in(entry.queue.id()))}];
    losses.counters.*counter += header.counters.*counter - before;
    losses.dead_letters = header.settings.dead_letters;
    losses.last_ms = now_ms;
  }
}

void Machine::index(Entry& entry) {
  const Queue& queue = entry.queue;
  const Segments& segments = queue.backlog().segments();
  entry.counted = {queue.is_alive() && !queue.delays() ? 1U : 0U,
                   segments.present(),
                   segments.bytes(),
                   queue.header().counters,
                   segments.present() * tenant::key_bytes(queue.prefix()),
                   queue.backlog().histories(),
                   queue.state().bytes()};
  Usage& usage = *usages_.of(entry.tenant);
  usage.queues += entry.counted.queues;
  usage.messages += entry.counted.messages;
  usage.bytes += entry.counted.bytes;
  usage.key_bytes += entry.counted.key_bytes;
  usage.histories += entry.counted.histories;
  usage.state_bytes += entry.counted.state_bytes;
  entry.due_ms = queue.next_due_ms();
  if (entry.due_ms) due_.emplace(*entry.due_ms, queue.prefix());
  if (std::ranges::any_of(queue.consumers(),
                          [](const auto& one) { return is_transfer(one.second.stage); })) {
    transferring_.insert(queue.prefix());
  }
}

/// Undoes index(). Also adds the growth of the queue's counters since index() to the tenant's
/// totals.
void Machine::unindex(Entry& entry) {
  const Counters& counters = entry.queue.header().counters;
  const auto has_counted = [&](Counter counter) { return counters.*counter > 0; };
  // A command for a queue that does not exist must not make its tenant known.
  if (std::ranges::none_of(kCounters, has_counted) && !usages().contains(entry.tenant)) return;
  Usage& usage = *usages_.of(entry.tenant);
  usage.queues -= entry.counted.queues;
  usage.messages -= entry.counted.messages;
  usage.bytes -= entry.counted.bytes;
  usage.key_bytes -= entry.counted.key_bytes;
  usage.histories -= entry.counted.histories;
  usage.state_bytes -= entry.counted.state_bytes;
  for (const Counter counter : kCounters)
    usage.counters.*counter += counters.*counter - entry.counted.counters.*counter;
  for (const auto& [counter, reason] : kDropCounters)
    drops_.add(entry.tenant, reason, counters.*counter - entry.counted.counters.*counter);
  if (entry.due_ms) due_.erase({*entry.due_ms, entry.queue.prefix()});
  transferring_.erase(entry.queue.prefix());
}

std::optional<std::uint64_t> Machine::next_due_ms() const {
  const std::optional<std::uint64_t> recent_ms = recent_.next_due_ms();
  if (due_.empty()) return recent_ms;
  return std::min(due_.begin()->first, recent_ms.value_or(UINT64_MAX));
}

void Machine::clear() { *this = {}; }

bool Machine::load(const Address& address, const range::Record& record) {
  const std::string_view rest = record.key.substr(address.prefix.size());
  const auto tag = static_cast<Tag>(rest.front());
  if (tag == Tag::recent) return recent_.load(record);
  if (tag != Tag::header && !queues_.contains(address.prefix)) return false;
  Entry* entry = entry_of(address);
  return entry != nullptr &&
         (tag == Tag::block || entry->queue.load(tag, rest.substr(1), record.value));
}

void Machine::loaded() {
  for (const auto& [prefix, entry] : queues_) index(*entry);
}

void Machine::boundary_changed(const range::Boundary& boundary) {
  recent_.boundary_changed(boundary);
  std::erase_if(queues_, [&](const auto& one) {
    if (boundary.contains(one.first)) return false;
    unindex(*one.second);
    return true;
  });
}

}  // namespace skald::queue
