#include "mqtt/state/inbox/machine.h"

#include <utility>

#include "config/base/coding.h"
#include "config/base/reuse.h"
#include "mqtt/state/inbox/client.h"
#include "mqtt/state/inbox/codec.h"

namespace skald::inbox {

/// Takes out of a reply what only its records may keep, because no erasure reaches stored replies:
/// receipts and the state of sinks. Their readers ask again. False if it has neither.
static bool withhold(const Command& command, Reply& reply, std::uint32_t level) {
  bool has_any = false;
  for (OperationResult& one : reply.results) {
    if (one.answer.empty()) continue;
    const Operation& operation = command.operations.at(one.operation);
    const auto* const call = std::get_if<QueueCall>(&operation);
    if (call != nullptr && std::holds_alternative<queue::ReadState>(call->operation)) {
      one.result = Result::invalid;
      one.answer.clear();
      has_any = true;
    }
    ReceiptAnswer answer;
    if ((!std::holds_alternative<SendDirect>(operation) &&
         !std::holds_alternative<AskReceipt>(operation)) ||
        !kReceiptFormat.read(one.answer, answer) || answer.receipts.empty())
      continue;
    answer.receipts = {Receipt{}};
    one.answer = kReceiptFormat.encode(level, answer);
    has_any = true;
  }
  return has_any;
}

skald::Result<range::MachineResult> Machine::apply(const range::ApplyContext& context,
                                                   std::string_view command) {
  const Status read = read_command(command, command_);
  using Ran = skald::Result<range::MachineResult>;
  Ran result = read ? Ran(run(context, command_)) : Ran(read.error());
  reuse<kFewReusedBytes>(command_.publications, command_.operations);
  return result;
}

range::MachineResult Machine::run(const range::ApplyContext& context, const Command& command) {
  if (const Name* name = wanted_sample_ ? some_name_of(command, *wanted_sample_) : nullptr) {
    sample_ = inbox_prefix(*name);
    wanted_sample_.reset();
  }
  StateMachine::Applied applied = machine_.apply(context, command);
  range::Effects effects;
  if (leads_) effects = hold(std::move(applied.effects));
  range::MachineResult result{std::move(applied.writes), encode_reply(applied.reply, context.level),
                              std::move(effects)};
  if (withhold(command, applied.reply, context.level))
    result.stored_reply = encode_reply(applied.reply, context.level);
  return result;
}

range::Effects Machine::leader_started(std::uint64_t term, std::uint64_t stamp_us) {
  machine_.set_delivers(leads_ = true);
  return hold(machine_.leader_started(term, stamp_us));
}

void Machine::leader_stopped() {
  machine_.set_delivers(leads_ = false);
  waiting_.clear();
  machine_.leader_stopped();
}

range::Effects Machine::hold(StateMachine::Effects effects) {
  if (effects.empty()) return {};
  waiting_.push_back({++last_ticket_, std::move(effects)});
  std::string ticket;
  put_be64(ticket, last_ticket_);
  return {{range::EffectScope::leader_only, std::move(ticket)}};
}

StateMachine::Effects Machine::take(std::string_view ticket) {
  Reader reader(ticket);
  const std::uint64_t number = reader.be64();
  while (!waiting_.empty() && waiting_.front().ticket <= number) {
    Waiting first = std::move(waiting_.front());
    waiting_.pop_front();
    if (first.ticket == number) return std::move(first.effects);
  }
  return {};
}

}  // namespace skald::inbox
