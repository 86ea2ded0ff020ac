#include "mqtt/broker/direct/receipt_calls.h"

#include "config/base/assert.h"
#include "config/base/hex.h"
#include "config/base/random.h"
#include "config/base/release.h"
#include "config/keys.h"
#include "mqtt/broker/direct/direct_messages.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/receipt_table.h"

namespace skald::broker {

namespace {

using inbox::Receipt;
using inbox::ReceiptAnswer;

bool is_complete(const Receipt& receipt) {
  const bool may_be_answered =
      receipt.awaits_answer && !receipt.answer && receipt.outcome == Receipt::Outcome::acknowledged;
  return receipt.is_final() && !may_be_answered;
}

std::string receipt_failure(const ReceiptAnswer& answer, const inbox::Name& name,
                            const std::string& id, const RefusalRef& refused) {
  const std::string client = "the client " + config::quoted(name.client_id);
  switch (answer.result) {
    case ReceiptAnswer::Result::no_client:
      return client + " is not connected, and has no persistent session";
    case ReceiptAnswer::Result::no_subscription:
      return client + " has no subscription of QoS 1 or 2 that matches the topic";
    case ReceiptAnswer::Result::full:
      return "the queue of " + client + " is full, or it has too many receipts";
    case ReceiptAnswer::Result::no_room:
      return "the tenant has no room for the message" + (refused ? " (" + refused->why + ")" : "") +
             "; see `usage` and `limits`";
    case ReceiptAnswer::Result::too_late:
      return answer.receipts.at(0).is_final()
                 ? "the message has left its queue; `receipt` tells how"
                 : "the message may have been sent, so it cannot be cancelled";
    default:
      return client + " has no receipt " + config::quoted(id) + "; a receipt is kept for a day";
  }
}

}  // namespace

std::uint64_t ReceiptCalls::begin(Call call) {
  std::string why;
  if (!loop_.node.shared.leases().may_act()) {
    why = "this node does not reach its cluster; `status` tells why; try again";
  } else if (std::size_t& open = open_by_tenant_[call.client.tenant]; open < kOpenMax) {
    ++open;
    return open_.emplace(++last_number_, std::move(call)).first->first;
  } else {
    why = "too many requests wait for receipts; try again";
  }
  call.done(Error{why});
  return 0;
}

void ReceiptCalls::finish(std::uint64_t number, Result<ReceiptAnswer> answer) {
  const Call call = std::move(open_.extract(number).mapped());
  if (--open_by_tenant_.at(call.client.tenant) == 0) open_by_tenant_.erase(call.client.tenant);
  call.done(std::move(answer));
}

void ReceiptCalls::submit(std::uint64_t number, inbox::Operation operation, Reservation room) {
  inbox_.submit(
      std::move(operation),
      QueueWait{[this, number](const inbox::OperationResult& result) { hear(number, result); },
                std::move(room)});
}

void ReceiptCalls::send(const inbox::Name& client, Message message, mqtt::TimeMs wait_ms, Done done,
                        Caller caller) {
  if (message.id.empty()) {
    const std::uint64_t node = Random(loop_.node.epoch.node.value ^ loop_.now_ms).next();
    message.id = hex_id(Random(node + last_number_).next());
  }
  const std::uint64_t number =
      begin({client, message.id, std::move(done), caller, loop_.now_ms + wait_ms, true});
  if (number == 0) return;
  const bool awaits_answer = !message.response_topic.empty();
  if (awaits_answer) message.properties += request_properties(message.response_topic, message.id);
  inbox::SendDirect send{
      client, message.id,
      mqtt::Publication::make({.publisher = inbox::kDirectPublisher,
                               .sequence = inbox::receipt_number(message.id),
                               .stamp_ms = loop_.now_ms,
                               .expiry_ms = loop_.now_ms + mqtt::TimeMs{1000} * message.expiry_s,
                               .qos = message.qos},
                              client.tenant, message.topic, message.properties, message.payload),
      awaits_answer};
  send.is_for_many = caller.is_for_many;
  send.response_topic = message.response_topic;
  const tenant::Amount more =
      tenant::kDiskByte * tenant::key_bytes(client.client_id) +
      tenant::kResidentByte *
          inbox::ReceiptTable::bytes_of(
              client.client_id,
              {.id = message.id, .topic = message.topic, .response_topic = message.response_topic});
  Grant grant;
  const Verdict verdict =
      loop_.accounts.admit({.publication = mqtt::PublicationView::of(send.message),
                            .rules = rules_of(Origin::direct),
                            .sessions = 1,
                            .more = more},
                           grant);
  RefusalRef& refused = open_.at(number).refusal = verdict.refusal;
  if (verdict.step == Verdict::Step::wait)
    refused = refusal_by("pace of large requests", tenant_holder(client.tenant));
  if (!grant.sessions_fit)
    refused = refusal_by(config::TenantKey::total_persistent_session_space_bytes, client.tenant);
  send.share = grant.session_share();
  send.cap = cap_of(limits_.of(client.tenant));
  // Even without room the range is asked, because the id may have a receipt.
  send.has_room = !refused;
  if (!send.has_room)
    send.message = mqtt::Publication::make(send.message->info(), client.tenant, {}, {}, {});
  if (inbox::InMemorySessions* const unrecorded = loop_.node.in_memory_sessions) {
    if (const auto session = unrecorded->find(client))
      send.unrecorded = {loop_.node.epoch, *session};
  }
  submit(number, std::move(send), std::move(grant.reservation));
}

void ReceiptCalls::ask(inbox::AskReceipt question, mqtt::TimeMs wait_ms, Done done, Caller caller) {
  if (!caller.topics.empty() &&
      std::exchange(question.cancels, false)) {  // look at its topic first
    done = [this, question, done](Result<ReceiptAnswer> seen) {
      seen ? ask({question.name, question.id, true}, 0, done) : done(std::move(seen));
    };
  }
  if (const std::uint64_t number = begin(
          {question.name, question.id, std::move(done), std::move(caller), loop_.now_ms + wait_ms}))
    submit(number, std::move(question));
}

void ReceiptCalls::hear(std::uint64_t number, const inbox::OperationResult& result) {
  const auto found = open_.find(number);
  if (found == open_.end()) return;
  Call& call = found->second;
  if (result.result == inbox::Result::fenced) return;  // tick() tells that the outcome is unknown
  if (result.result != inbox::Result::done)
    return finish(
        number,
        Error{"the client's range has refused the request; try another id, or a smaller message"});
  ReceiptAnswer answer;
  SKALD_ASSERT(inbox::kReceiptFormat.read(result.answer, answer).ok());
  if (answer.result == ReceiptAnswer::Result::done)
    answer.result = std::exchange(call.withheld, {});
  if (answer.is_withheld()) {
    call.withheld = answer.result;
    return ask_again(number, call);
  }
  const auto is_hidden = [&call](const Receipt& one) {
    if (one.lacks_response_topic()) return !call.caller.topics.empty();
    return !inbox::is_within(call.caller.topics, one.topic, one.response_topic);
  };
  if (std::erase_if(answer.receipts, is_hidden) > 0 && !call.id.empty())
    return finish(number, Error{"this id belongs to a message beyond the token's topics"});
  if (call.caller.is_for_many && answer.result != ReceiptAnswer::Result::no_room)
    return finish(number, std::move(answer));
  call.is_repeated |= answer.result == ReceiptAnswer::Result::repeated;
  const Receipt* const receipt =
      answer.receipts.empty() || call.id.empty() ? nullptr : &answer.receipts.front();
  if (call.sends && receipt != nullptr && receipt->is_untaken()) {
    answer.result = receipt->outcome == Receipt::Outcome::no_room
                        ? ReceiptAnswer::Result::full
                        : ReceiptAnswer::Result::no_subscription;
  }
  if (answer.result > ReceiptAnswer::Result::repeated)
    return finish(number, Error{receipt_failure(answer, call.client, call.id, call.refusal)});
  if (answer.result == ReceiptAnswer::Result::repeated &&
      receipt->outcome > Receipt::Outcome::in_doubt) {
    const std::string why =
        receipt->is_missed() ? std::string("never sent; ") + rule_of(Feature::resend_missed).refusal
                             : "cancelled; a new one needs another id";
    return finish(number, Error{"the message of this id was " + why});
  }
  const bool awaits_verdict = call.sends && !call.is_repeated && receipt->seq == 0 &&
                              !receipt->is_final() && loop_.now_ms < call.until_ms + kVerdictMs;
  if (receipt == nullptr || is_complete(*receipt) ||
      (loop_.now_ms >= call.until_ms && !awaits_verdict)) {
    if (call.is_repeated) answer.result = ReceiptAnswer::Result::repeated;
    return finish(number, std::move(answer));
  }
  call.is_asked = false;
  if (call.asks < kQuickAsks) ask_again(number, call);
}

void ReceiptCalls::ask_again(std::uint64_t number, Call& call) {
  call.is_asked = true;
  ++call.asks;
  submit(number, inbox::AskReceipt{call.client, call.id});
}

void ReceiptCalls::tick() {
  for (auto next = open_.begin(); next != open_.end();) {
    auto& [number, call] = *next++;
    if (!call.is_asked) {
      ask_again(number, call);
    } else if (loop_.now_ms >= call.until_ms + kTimeoutMs) {
      const std::string advice = call.sends && !call.caller.is_for_many
                                     ? "the message may still be sent; send it again with the id " +
                                           config::quoted(call.id)
                                     : "try again";
      finish(number, Error{"the client's range does not answer; " + advice});
    }
  }
}

}  // namespace skald::broker
