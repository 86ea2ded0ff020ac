#include "mqtt/state/inbox/state_machine.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "config/base/assert.h"
#include "config/base/coding.h"
#include "mqtt/state/process_guards.h"

namespace skald::inbox {

[[gnu::flatten]] void StateMachine::Work::put(std::string key, std::string value, bool is_new) {
  applied.writes.push_back({range::Write::Kind::put, std::move(key), std::move(value), is_new});
}

[[gnu::flatten]] void StateMachine::Work::erase(std::string key) {
  applied.writes.push_back({range::Write::Kind::erase, std::move(key), {}});
}

OperationResult& StateMachine::Work::list(Result result, std::uint32_t target) {
  applied.reply.results.push_back(
      {.operation = operation, .target = target, .result = result, .previous = {}});
  return applied.reply.results.back();
}

static std::size_t operations_in(const Operation& operation) {
  if (const auto* insert = std::get_if<Insert>(&operation)) return insert->targets.size();
  const auto* call = std::get_if<QueueCall>(&operation);
  const auto* append = call == nullptr ? nullptr : std::get_if<queue::Append>(&call->operation);
  return append == nullptr ? 1 : append->heads.size();
}

/// The number of writes that the command usually makes.
static std::size_t expected_writes(const Command& command) {
  constexpr std::size_t kOfQueue = 4;  // a block, its segment, a consumer and the header
  std::size_t count = 0;
  for (const Operation& operation : command.operations) {
    if (const auto* insert = std::get_if<Insert>(&operation)) {
      count += insert->targets.size();
    } else if (const auto* finish = std::get_if<Finish>(&operation)) {
      count += finish->seqs.size() + 1;
    } else {
      count += std::holds_alternative<QueueCall>(operation) ? kOfQueue : 1;
    }
  }
  return count;
}

StateMachine::Applied StateMachine::apply(const range::ApplyContext& context,
                                          const Command& command) {
  SKALD_ASSERT(!rebuilding_);
  Work work{.context = context, .command = command, .applied = {}};
  work.applied.writes.reserve(expected_writes(command));
  for (const Operation& operation : command.operations) {
    std::visit([this, &work](const auto& one) { run(work, one); }, operation);
    ++work.operation;
    operations_ += operations_in(operation);
  }
  if (queues_.is_touched())
    step_queues(work, [this](queue::Step& step) { queues_.end_command(step); });
  return std::move(work.applied);
}

/// True if the command can still allocate enough unique numbers (see Incarnation) for one more
/// operation. An operation needs up to three: an incarnation, an intent id for a will, and an
/// intent id for removing routes. It may also need three presence event numbers, which have their
/// own counter.
bool StateMachine::has_numbers(const Work& work) {
  return std::max(work.numbers, work.events) + 3 < (1U << kIncarnationBits);
}

Incarnation StateMachine::next_number(Work& work) {
  SKALD_ASSERT(work.numbers < (1U << kIncarnationBits));
  return (work.context.stamp_us << kIncarnationBits) + work.numbers++;
}

StateMachine::Found StateMachine::find(const Name& name) const {
  const bool is_valid = name.tenant.size() <= kMaxTenantBytes && !name.client_id.empty() &&
                        name.client_id.size() <= kMaxNameBytes;
  const std::uint64_t hash = is_valid ? name_hash(name) : 0;
  Found found{hash, is_valid ? Prefix(name.tenant, name.client_id, hash) : Prefix()};
  if (!is_valid) {
    found.result = Result::invalid;
  } else if (!boundary_.contains(found.key)) {
    found.result = Result::wrong_range;
  } else {
    found.session = table_.find(found.hash, found.key);
  }
  return found;
}

StateMachine::Found StateMachine::find_owned(const Name& name, Incarnation incarnation) const {
  Found found = find(name);
  if (found.result != Result::done) return found;
  if (found.session == nullptr ||
      (found.session->incarnation != incarnation && SKALD_GUARD(mqtt::Guard::kFenced))) {
    found.result = Result::fenced;
  } else if (found.session->inbox == nullptr) {
    found.result = Result::invalid;
  }
  return found;
}

StateMachine::Found StateMachine::find_since(const Name& name, Incarnation incarnation) const {
  Found found = find(name);
  if (found.result != Result::done) return found;
  if (found.session == nullptr ||
      ((incarnation < found.session->birth || incarnation > found.session->incarnation) &&
       SKALD_GUARD(mqtt::Guard::kFenced))) {
    found.result = Result::fenced;
  } else if (found.session->inbox == nullptr) {
    found.result = Result::invalid;
  }
  return found;
}

StateMachine::Found StateMachine::find_filter(const Name& name, Incarnation incarnation,
                                              const std::string& filter) const {
  Found found = find_since(name, incarnation);
  if (found.result != Result::done || found.session->incarnation == incarnation) return found;
  const auto& subscriptions = found.session->inbox->subscriptions;
  const auto present = subscriptions.find(filter);
  if (present && present->incarnation > found.session->incarnation) {
    found.result = Result::fenced;
  }
  return found;
}

void StateMachine::refuse(Work& work, Result result, std::uint32_t target) {
  if (result == Result::invalid) ++invalid_;
  work.list(result, target);
}

UsageRef StateMachine::usage_of(const Session& session) {
  return session.inbox != nullptr ? session.inbox->usage : usage_of(tenant_of(session.key()));
}

void StateMachine::count_record(Session& session) {
  const std::size_t bytes =
      session.key_size + session.user_size + (session.will ? session.will->size_bytes() : 0);
  if (bytes == session.record_bytes) return;
  usage_of(session)->record_bytes += bytes - std::exchange(session.record_bytes, bytes);
}

void StateMachine::uncount_session(const Session& session) {
  const UsageRef usage = usage_of(session);
  --usage->sessions;
  usage->record_bytes -= session.record_bytes;
}

void StateMachine::put_session(Work& work, Session& session, bool is_new) {
  count_record(session);
  work.put(session_key(session.key()),
           session_value(session, table_.owner_of(session), work.context.level), is_new);
}

std::optional<std::uint64_t> StateMachine::next_due_us() const {
  if (outbox_.size() >= kMaxOutbox) return std::nullopt;
  if (!ended_.empty()) return 0;
  std::optional<std::uint64_t> due_us = table_.next_due_us();
  for (const auto& due_ms :
       {queues_.next_due_ms(), streams_.next_due_ms(), receipts_.next_due_ms()}) {
    if (due_ms) due_us = std::min(*due_ms * 1000, due_us.value_or(UINT64_MAX));
  }
  return due_us;
}

std::optional<Owner> StateMachine::owner(const Name& name, Incarnation route) const {
  const Found found = find(name);
  if (found.session == nullptr || (route != 0 && route < found.session->birth)) return std::nullopt;
  return table_.owner_of(*found.session);
}

std::optional<SessionState> StateMachine::session_state(const Name& name) const {
  const Found found = find(name);
  if (found.session == nullptr || found.session->inbox == nullptr) return std::nullopt;
  const Inbox& inbox = *found.session->inbox;
  SessionState state;
  state.incarnation = found.session->incarnation;
  state.birth = found.session->birth;
  inbox.subscriptions.for_each([&state](std::string_view filter, const Subscription& one) {
    state.subscriptions.emplace_back(filter, one);
  });
  for (const auto& [packet_id, accepted] : inbox.traffic().accepted)
    state.accepted.push_back(accepted);
  state.received.assign(inbox.traffic().received.begin(), inbox.traffic().received.end());
  state.head =
      inbox.traffic().messages.empty() ? inbox.last + 1 : inbox.traffic().messages.begin()->first;
  state.routed_after = inbox.routed_after;
  state.is_cut_off = inbox.idle.is_cut_off;
  state.last = inbox.last;
  state.sent_up_to = inbox.sent_up_to;
  if (const auto& all = inbox.traffic().positions)
    state.positions.assign(all->by_filter.begin(), all->by_filter.end());
  return state;
}

std::optional<StateMachine::Page> StateMachine::page(const Name& name, Seq from,
                                                     std::size_t count) const {
  const Found found = find(name);
  if (found.session == nullptr || found.session->inbox == nullptr) return std::nullopt;
  const Inbox& inbox = *found.session->inbox;
  const auto& messages = inbox.traffic().messages;
  Page page{.seqs = {}, .last = inbox.last};
  for (auto at = messages.lower_bound(from); at != messages.end() && page.seqs.size() < count;
       ++at) {
    if (!is_hidden(*found.session, at->first, at->second.expiry_ms)) page.seqs.push_back(at->first);
  }
  return page;
}

// Returns a one-byte key, so that all keys with the same first byte (the hash byte) stay together.
// Byte 0 cannot be a split point, because nothing precedes it.
std::optional<std::string> StateMachine::split_key(std::string_view hint) const {
  const unsigned byte = hint.empty() ? 0 : static_cast<unsigned char>(hint.front());
  for (const unsigned candidate : {byte, byte + 1}) {
    if (candidate == 0 || candidate > 255) continue;
    std::string key(1, static_cast<char>(candidate));
    if (key > boundary_.start && boundary_.contains(key)) return key;
  }
  return std::nullopt;
}

}  // namespace skald::inbox
