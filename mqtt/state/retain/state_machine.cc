#include "mqtt/state/retain/state_machine.h"

#include <algorithm>
#include <set>

#include "config/base/assert.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/inbox/types.h"
#include "mqtt/state/process_guards.h"
#include "mqtt/state/retain/record.h"

namespace skald::retain {

namespace {

Limits limits_of(std::string_view tenant, const Store& command) {
  Limits limits = command.most;
  for (const Store::Limit& own : command.limits) {
    if (own.tenant != tenant) continue;
    if (own.max_messages != 0) {
      limits.max_messages = std::min(limits.max_messages, own.max_messages);
    }
    if (own.max_bytes != 0) limits.max_bytes = std::min(limits.max_bytes, own.max_bytes);
  }
  return limits;
}

/// True if both messages come from the same client (mqtt::persistent_publisher), and `stored` is
/// the newer one. A client's latest publish must not be overwritten by a late will or a resent
/// publish.
bool is_later(const mqtt::Publication& stored, const mqtt::Publication& than) {
  const mqtt::PublicationInfo& info = stored.info();
  return info.publisher.epoch.number.value == 0 &&
         info.publisher.epoch == than.info().publisher.epoch &&
         info.sequence > than.info().sequence;
}

bool is_of_a_client(const mqtt::PublicationInfo& info) {
  return info.publisher.epoch.node && info.publisher.epoch.number.value == 0;
}

/// True for a client's QoS 2 publish, which the client resends if it misses the PUBREC. Such a
/// duplicate must not be stored, because it could overwrite another client's newer message.
bool may_come_again(const mqtt::PublicationInfo& info) {
  return info.qos == codec::QoS::exactly_once && is_of_a_client(info);
}

void add_to(auto& usages, const Entry& entry) {
  auto used = usages.find(entry->tenant());
  if (used == usages.end()) used = usages.try_emplace(std::string(entry->tenant())).first;
  ++used->second.messages;
  used->second.bytes += entry.whole_bytes();
}

void remove_from(auto& usages, const Entry& entry) {
  const auto used = usages.find(entry->tenant());
  used->second.bytes -= entry.whole_bytes();
  if (--used->second.messages == 0) usages.erase(used);
}

tenant::Amount cost_of(const Entry& entry) {
  return tenant::cost_of_retained(entry->topic(), entry.whole_bytes(), entry.payload_bytes());
}

}  // namespace

StateMachine::Applied StateMachine::apply(const range::ApplyContext& context,
                                          const Command& command) {
  SKALD_ASSERT(!rebuilding_);
  if (const auto* store = std::get_if<Store>(&command)) return apply_store(context, *store);
  if (const auto* clear = std::get_if<Clear>(&command)) return apply_clear(*clear);
  return apply_expire(context.stamp_us / 1000, std::get<Expire>(command));
}

StateMachine::Applied StateMachine::apply_store(const range::ApplyContext& context,
                                                const Store& command) {
  Applied applied;
  number_ = std::max(number_, context.stamp_us);
  applied.reply.first_number = number_ + 1;
  std::vector<StoreResult>& results = applied.reply.results;
  std::vector<range::Write>& writes = applied.writes;
  results.reserve(command.publications.size());
  writes.reserve(command.publications.size() + 1);
  auto will = command.wills.begin();
  for (const mqtt::PublicationRef& publication : command.publications) {
    ++number_;
    const bool is_will = will != command.wills.end() && will->index == results.size();
    const bool is_late =
        is_will && is_overtaken(*publication, will++->due_ms, context.stamp_us / 1000);
    writes.emplace_back().key = record_key(publication->tenant(), publication->topic());
    results.push_back(is_late ? StoreResult::done : store(publication, writes.back().key, command));
    if (results.back() == StoreResult::done) leave_tombstones(*publication);
  }
  // Write only the final state of each topic. The other writes lose their keys, and are removed.
  std::set<std::string_view> cleared;
  for (std::size_t i = 0; i < writes.size(); ++i) {
    const mqtt::Publication& publication = *command.publications[i];
    const bool is_done = results[i] == StoreResult::done;
    const Entry* now = is_done ? tries().find(publication.tenant(), publication.topic()) : nullptr;
    if (now != nullptr && now->number() == applied.reply.first_number + i) {
      writes[i].value = record_value(publication, context.level);
    } else if (is_done && now == nullptr && cleared.insert(writes[i].key).second) {
      writes[i].kind = range::Write::Kind::erase;
    } else {
      writes[i].key.clear();
    }
  }
  std::erase_if(writes, [](const range::Write& one) { return one.key.empty(); });
  tombstones_.take_writes(applied.writes);
  // Persist the number of the newest publish. It can run ahead of the commands' time stamps, so it
  // could not be derived from them after a restart.
  if (boundary_.contains(number_key())) {
    applied.writes.push_back({range::Write::Kind::put, number_key(), number_value(number_)});
  }
  return applied;
}

StateMachine::Applied StateMachine::apply_expire(std::uint64_t now_ms, const Expire& command) {
  Applied applied;
  std::uint32_t left = std::max(command.limit, 1U);
  while (!expiries_.empty() && std::get<0>(*expiries_.begin()) <= now_ms && left-- > 0) {
    const auto [when, tenant, topic] = *expiries_.begin();
    SKALD_ASSERT(remove(tenant, topic));
    applied.writes.push_back({range::Write::Kind::erase, record_key(tenant, topic), {}});
  }
  applied.reply.more = !expiries_.empty() && std::get<0>(*expiries_.begin()) <= now_ms;
  return applied;
}

StateMachine::Applied StateMachine::apply_clear(const Clear& command) {
  Applied applied;
  for (const Clear::Message& one : command.messages) {
    const mqtt::PublicationRef* stored = tries().find(command.tenant, one.topic);
    if (stored == nullptr || Clear::Message::of(**stored) != one) continue;
    remove(command.tenant, one.topic);
    applied.writes.push_back(
        {range::Write::Kind::erase, record_key(command.tenant, one.topic), {}});
    applied.reply.results.push_back(StoreResult::done);
  }
  return applied;
}

StoreResult StateMachine::store(const mqtt::PublicationRef& publication, std::string_view key,
                                const Store& command) {
  const std::string_view tenant = publication->tenant();
  const std::string_view topic = publication->topic();
  if (topic::check_name(topic) != topic::Refusal::none) return StoreResult::invalid;
  if (!boundary_.contains(key)) return StoreResult::wrong_range;
  if (is_outdated(*publication) && SKALD_GUARD(mqtt::Guard::kStoredOnce)) return StoreResult::done;
  if (publication->payload().empty()) {
    const mqtt::PublicationRef* stored = tries().find(tenant, topic);
    if (stored != nullptr && !is_later(**stored, *publication)) remove(tenant, topic);
    return StoreResult::done;
  }
  StoreResult result = StoreResult::done;
  bool is_kept = false;
  const Entry entry(publication, number_, on_disk_bytes_);
  Entry old;
  messages_->change(number_, [&](Messages::Tries& tries) {
    Entry& place = tries.change(tenant, topic);
    if (place && is_later(*place, *publication) && SKALD_GUARD(mqtt::Guard::kStoredOnce)) {
      return;
    }
    if (!has_room(place, *publication, command)) {
      result = StoreResult::quota;
      if (!place) tries.erase(tenant, topic);
      return;
    }
    old = std::exchange(place, entry);
    place.succeed(old);
    is_kept = true;
  });
  if (old) uncount(old);
  if (is_kept) count(entry);
  return result;
}

/// True if the publication must be ignored. Either it is a duplicate, or it is a late will for a
/// topic that its client has cleared in the meantime.
bool StateMachine::is_outdated(const mqtt::Publication& publication) const {
  const mqtt::PublicationInfo& info = publication.info();
  const auto has = [&](std::uint64_t session) {
    return tombstones_.outdates(tombstone_key(publication, session), info.sequence);
  };
  return (may_come_again(info) && has(info.publisher.session)) ||
         (inbox::may_be_will(info) && has(0));
}

/// True if the will's topic has a message that a newer client has published since the will was due.
/// That may be the same device under a new client id. The births of the sessions keep older clients
/// and their late wills from counting. Compare only stored fields, and not Entry::number, which a
/// rebuild merely estimates. Otherwise replicas would differ.
bool StateMachine::is_overtaken(const mqtt::Publication& will, mqtt::TimeMs due_ms,
                                mqtt::TimeMs now_ms) const {
  const Entry* stored = tries().find(will.tenant(), will.topic());
  if (stored == nullptr) return false;
  const mqtt::PublicationInfo& info = (*stored)->info();
  const mqtt::Publisher& dead = will.info().publisher;
  const bool is_of_a_newer_client = is_of_a_client(info) && info.publisher.epoch != dead.epoch &&
                                    info.publisher.session > dead.session;
  const bool has_expired = info.expiry_ms != 0 && info.expiry_ms <= now_ms;
  return is_of_a_newer_client && info.stamp_ms > due_ms && !has_expired;
}

void StateMachine::leave_tombstones(const mqtt::Publication& publication) {
  const mqtt::PublicationInfo& info = publication.info();
  if (may_come_again(info)) {
    tombstones_.add(tombstone_key(publication, info.publisher.session), info.sequence, boundary_);
  }
  if (publication.payload().empty() && is_of_a_client(info)) {
    tombstones_.add(tombstone_key(publication, 0), info.sequence, boundary_);
  }
}

/// True if the limits allow `publication` to replace `old`, which is null for a new topic.
bool StateMachine::has_room(const Entry& old, const mqtt::Publication& publication,
                            const Store& command) const {
  Usage before = usage(publication.tenant());
  // Presence states are as many as sessions, and those have their own limits.
  if (SKALD_GUARD(budget::Guard::kPresenceApart)) {
    if (mqtt::is_presence(publication.info().publisher)) return true;
    if (const auto states = presence_.find(publication.tenant()); states != presence_.end())
      before = {before.messages - states->second.messages, before.bytes - states->second.bytes};
  }
  Usage after = before;
  if (old) after.bytes -= old.whole_bytes();
  after.messages += old ? 0 : 1;
  after.bytes += publication.size_bytes();
  // Only growth is refused. So a tenant whose limit was lowered below its usage can still replace a
  // message with a smaller one.
  const Limits limits = limits_of(publication.tenant(), command);
  const bool too_many = after.messages > before.messages && after.messages > limits.max_messages;
  const bool too_large = after.bytes > before.bytes && after.bytes > limits.max_bytes;
  return !too_many && !too_large;
}

void StateMachine::count(const Entry& entry) {
  add_to(usage_, entry);
  if (mqtt::is_presence(entry->info().publisher)) add_to(presence_, entry);
  *ledger_.of(entry->tenant()) += cost_of(entry);
  if (entry->info().expiry_ms != 0)
    expiries_.emplace(entry->info().expiry_ms, entry->tenant(), entry->topic());
}

void StateMachine::uncount(const Entry& entry) {
  remove_from(usage_, entry);
  if (mqtt::is_presence(entry->info().publisher)) remove_from(presence_, entry);
  *ledger_.of(entry->tenant()) -= cost_of(entry);
  if (entry->info().expiry_ms == 0) return;
  expiries_.erase(
      {entry->info().expiry_ms, std::string(entry->tenant()), std::string(entry->topic())});
}

/// Returns false if the topic had no message.
bool StateMachine::remove(std::string_view tenant, std::string_view topic) {
  const Entry* found = tries().find(tenant, topic);
  if (found == nullptr) return false;
  const Entry old = *found;
  uncount(old);
  messages_->change(number_, [&](Messages::Tries& tries) { tries.erase(tenant, topic); });
  return true;
}

StateMachine::Usage StateMachine::usage(std::string_view tenant) const {
  const auto found = usage_.find(tenant);
  return found == usage_.end() ? Usage{} : found->second;
}

std::optional<mqtt::TimeMs> StateMachine::next_expiry_ms() const {
  if (expiries_.empty()) return std::nullopt;
  return std::get<0>(*expiries_.begin());
}

void StateMachine::boundary_changed(const range::Boundary& boundary) {
  boundary_ = boundary;
  if (boundary == range::Boundary{}) return;  // the range covers all keys, so none is outside
  std::vector<Name> outside;
  tries().for_each_tenant([&](std::string_view tenant, const auto& trie) {
    trie.for_each([&](const std::string& topic, const mqtt::PublicationRef&) {
      if (!boundary_.contains(record_key(tenant, topic))) outside.emplace_back(tenant, topic);
    });
  });
  for (const auto& [tenant, topic] : outside) remove(tenant, topic);
  tombstones_.boundary_changed(boundary);
}

// A new leader has no work to resume. Its shell finds due expiries by calling next_expiry_ms().
StateMachine::Effects StateMachine::leader_started(std::uint64_t, std::uint64_t) { return {}; }

std::optional<std::string> StateMachine::split_key(std::string_view hint) const {
  const bool inside = hint > boundary_.start && boundary_.contains(hint);
  if (!inside) return std::nullopt;
  return std::string(hint);
}

void StateMachine::rebuild_start() {
  rebuilding_ = true;
  number_ = 0;
  messages_->change(number_, [](Messages::Tries& tries) { tries.clear(); });
  usage_.clear();
  presence_.clear();
  ledger_ = {};
  expiries_.clear();
  tombstones_.clear();
}

Status StateMachine::rebuild_chunk(std::span<const range::Record> records) {
  SKALD_ASSERT(rebuilding_);
  for (const range::Record& record : records) {
    if (record.key == number_key()) {
      const Result<std::uint64_t> number = decode_number(record.value);
      SKALD_RETURN_IF_ERROR(number);
      messages_->change(number_ = *number, [](Messages::Tries&) {});
      continue;
    }
    if (!is_message_key(record.key)) {
      if (Status loaded = tombstones_.load(record); !loaded.ok()) return loaded;
      continue;
    }
    const auto publication = decode_record(record.key, record.value);
    SKALD_RETURN_IF_ERROR(publication);
    // Records have no number. But numbers follow the time, which is close enough for the feeds that
    // are under way.
    const Entry entry(*publication, std::min(number_, (*publication)->info().stamp_ms * 1000),
                      on_disk_bytes_);
    messages_->change(number_, [&](Messages::Tries& tries) {
      tries.change(entry->tenant(), entry->topic()) = entry;
    });
    count(entry);
  }
  return {};
}

}  // namespace skald::retain
