#include "mqtt/broker/inbox_replica.h"

#include <variant>

#include "config/base/assert.h"
#include "kv/timing.h"
#include "mqtt/broker/guards.h"
#include "mqtt/broker/store_view.h"
#include "mqtt/inbox/codec.h"
#include "mqtt/inbox/keys.h"
#include "mqtt/inbox/machine.h"
#include "mqtt/inbox/record.h"

namespace skald::broker {

namespace {

inbox::StateMachine& machine_of(range::Range& range) {
  return static_cast<inbox::Machine&>(range.machine()).machine();
}

}  // namespace

bool may_pass_on(const range::Range& range, std::uint64_t now_us) {
  return leads_surely(range, now_us) || !SKALD_GUARD(Guard::kOldStays);
}

std::optional<std::string> InboxReplica::tick(range::Range& range, std::uint64_t now_us) {
  if (!range.leads_up_to_date()) return std::nullopt;
  const auto due = machine_of(range).next_due_us();
  return propose_some(due && *due <= now_us);
}

/// Proposes one command at a time: due events, and intents that have been carried out.
std::optional<std::string> InboxReplica::propose_some(bool due) {
  if (proposing_ || (!due && done_.empty())) return std::nullopt;
  inbox::Command command;
  if (due) command.operations.emplace_back(inbox::Tick{});
  if (!done_.empty()) command.operations.emplace_back(inbox::OutboxDone{done_});
  done_proposed_ = std::exchange(done_, {});
  proposing_ = true;
  return inbox::encode_command(command);
}

/// Refused or of unknown outcome: intents are told again, which changes nothing.
std::optional<std::string> InboxReplica::proposed(const range::Reply& reply) {
  proposing_ = false;
  if (reply.outcome != range::Outcome::kDone) {
    done_.insert(done_.end(), done_proposed_.begin(), done_proposed_.end());
  }
  done_proposed_.clear();
  if (reply.outcome != range::Outcome::kDone) return std::nullopt;  // others wait for the tick
  return propose_some(false);
}

std::optional<std::string> InboxReplica::intents_done(const std::vector<std::uint64_t>& intents) {
  done_.insert(done_.end(), intents.begin(), intents.end());
  return propose_some(false);
}

/// A leader that died may have committed messages and evictions without telling anybody.
void InboxReplica::repeat(range::Range& range, Life life, std::uint64_t now_us, Out& out) {
  if (!range.leads_up_to_date()) {
    leads_ = false;
    return;
  }
  const bool begins = !std::exchange(leads_, true);
  const inbox::StateMachine& machine = machine_of(range);
  if ((begins || !lost_.empty()) && SKALD_GUARD(Guard::kQueuesTold)) {
    machine.for_each_queue([&](const inbox::Waiting& waiting) {
      if (!begins && !lost_.contains(waiting.owner.life.node)) return;
      out.address(waiting.owner, life, [&](auto& to) { to.waiting.push_back(waiting); });
    });
  }
  lost_.clear();
  if (now_us - evicted_us_ < timing::kEvictAgainUs) return;
  evicted_us_ = now_us;
  std::vector<std::uint64_t> over;
  for (inbox::Evict evict : machine.evictions()) {
    evict.range = range_.value;
    if (range.applier().lanes().has_ended(evict.owner.life)) {
      over.push_back(evict.intent);
    } else if (SKALD_GUARD(Guard::kEvictedAgain)) {
      out.address(evict.owner, life, [&](auto& to) { to.evictions.push_back(evict); });
    }
  }
  done_.insert(done_.end(), over.begin(), over.end());  // proposed with the next tick
}

void InboxReplica::effect(range::Range& range, std::string_view ticket, Life life,
                          std::uint64_t now_us, Out& out) const {
  for (inbox::Effect& effect : static_cast<inbox::Machine&>(range.machine()).take(ticket)) {
    if (auto* deliver = std::get_if<inbox::Deliver>(&effect)) {
      if (deliver->seq == 0 && !may_pass_on(range, now_us)) continue;
      const inbox::Owner owner = deliver->owner;
      out.address(owner, life, [&](auto& to) { to.deliveries.push_back(std::move(*deliver)); });
    } else if (auto* evict = std::get_if<inbox::Evict>(&effect)) {
      evict->range = range_.value;
      out.address(evict->owner, life, [&](auto& to) { to.evictions.push_back(*evict); });
    } else if (const auto* settled = std::get_if<inbox::Settled>(&effect)) {
      out.address(settled->owner, life, [&](auto& to) { to.settled.push_back(*settled); });
    } else if (auto* will = std::get_if<inbox::PublishWill>(&effect)) {
      out.parcels[0].wills.emplace_back(range_, std::move(*will));
    } else {
      out.removals.emplace_back(range_, std::move(std::get<inbox::RemoveRoutes>(effect)));
    }
  }
}

SessionStateFound find_state(const SessionStateWanted& wanted, range::Range* range) {
  SessionStateFound found{wanted.session, std::nullopt};
  if (range == nullptr) return found;
  found.state = machine_of(*range).session_state(wanted.name);
  if (found.state && found.state->incarnation != wanted.incarnation) found.state.reset();
  return found;
}

MessagesFetched fetch_messages(const FetchMessages& wanted, range::Range* range,
                               store::DataStore& data) {
  MessagesFetched fetched{.session = wanted.session, .messages = {}, .next = wanted.from};
  fetched.failed = true;
  if (range == nullptr) return fetched;
  const auto state = machine_of(*range).session_state(wanted.name);
  auto at = data.iterate(range->applier().record().extents);
  if (!state || !at) return fetched;
  fetched.failed = false;
  std::size_t bytes = 0;
  at->seek(inbox::message_key(wanted.name, wanted.from));
  const std::string end = inbox::messages_end(wanted.name);
  for (; at->valid() && at->key() < end; at->next()) {
    if (fetched.messages.size() >= wanted.max_messages || bytes >= wanted.max_bytes) return fetched;
    Result<inbox::Message> message = inbox::decode_message({at->key(), at->value()});
    SKALD_ASSERT(message.ok());  // the machine wrote it
    bytes += message->publication->size_bytes();
    fetched.next = message->seq + 1;
    fetched.messages.push_back(std::move(*message));
  }
  fetched.next = state->last + 1;
  fetched.at_tail = true;
  return fetched;
}

void pass_on(const inbox::Unlogged& item, range::Range* range, Life life, InboxReplica::Out& out) {
  if (range == nullptr) return;
  const auto owner = machine_of(*range).owner(item.target.name, item.target.route);
  if (!owner) return;
  out.address(*owner, life, [&](auto& to) {
    to.deliveries.push_back({.owner = *owner,
                             .publication = item.publication,
                             .qos = codec::QoS::at_most_once,
                             .retain = item.target.retain,
                             .subscription_ids = item.target.subscription_ids,
                             .is_fed = !item.target.shared_group.empty()});
  });
}

}  // namespace skald::broker
