// Direct messages, and the changes of their receipts; see receipt.h.
#include <utility>

#include "config/base/release.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/guards.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {
namespace {

constexpr std::size_t kListedReceipts = 100;

}  // namespace

/// While a client is connected, its range does not know which messages it has been sent.
bool StateMachine::may_be_sent(const Session& session, Seq seq) {
  return (session.online() || seq <= session.inbox->sent_up_to) &&
         SKALD_GUARD(Guard::kSentIsInDoubt);
}

void StateMachine::put_receipt(Work& work, std::string_view prefix, Receipt receipt) {
  receipt.changed_ms = work.context.stamp_us / 1000;
  work.put(receipt_key(prefix, receipt_number(receipt.id)),
           kReceiptFormat.encode(work.context.level, receipt));
  receipts_.keep(prefix, usage_of(name_of(prefix).tenant), std::move(receipt));
}

/// Call this when a message leaves its queue. It does nothing unless that has a receipt.
void StateMachine::settle_receipt(Work& work, const Session& session, Seq seq,
                                  Receipt::Outcome outcome) {
  const Receipt* const found = receipts_.find_queued(session.key(), seq);
  if (found == nullptr) return;
  Receipt receipt = *found;
  // One connection may drop what an earlier one has sent.
  const bool is_in_doubt = outcome > Receipt::Outcome::in_doubt &&
                           seq <= session.inbox->sent_up_to && SKALD_GUARD(Guard::kSentIsInDoubt);
  receipt.outcome = is_in_doubt ? Receipt::Outcome::in_doubt : outcome;
  receipt.seq = 0;
  put_receipt(work, session.key(), std::move(receipt));
}

void StateMachine::answer_with(Work& work, const Found& found, ReceiptAnswer answer) {
  for (Receipt& one : answer.receipts) {
    const bool is_queued =
        one.seq != 0 && found.session != nullptr && found.session->inbox != nullptr;
    if (is_queued && may_be_sent(*found.session, one.seq))
      one.outcome = Receipt::Outcome::in_flight;
  }
  work.list(Result::done).answer = kReceiptFormat.encode(work.context.level, answer);
}

void StateMachine::run(Work& work, const SendDirect& send) {
  Found found = find(send.name);
  if (found.result != Result::done) return refuse(work, found.result);
  const std::uint64_t number = receipt_number(send.id);
  const mqtt::PublicationInfo& info = send.message->info();
  if (!has_numbers(work) || !is_direct(info) || info.sequence != number ||
      send.message->tenant() != send.name.tenant)
    return refuse(work, Result::invalid);
  catch_up(work, found);
  const Receipt* const known = receipts_.find(found.key, number);
  if (known != nullptr && known->id != send.id) return refuse(work, Result::invalid);
  const bool is_free = known == nullptr ||
                       (allows(work.context.level, Feature::resend_missed) ? known->is_missed()
                                                                           : known->is_untaken());
  const bool is_repeated = !is_free && SKALD_GUARD(Guard::kIdSendsOnce);
  ReceiptAnswer answer{is_repeated ? ReceiptAnswer::Result::repeated
                                   : send_direct(work, found, send)};
  if (send.is_for_many && answer.result > ReceiptAnswer::Result::repeated && send.has_room &&
      !receipts_.is_full(found.key)) {
    const auto why = answer.result == ReceiptAnswer::Result::no_client ? Receipt::Outcome::no_client
                     : answer.result == ReceiptAnswer::Result::full
                         ? Receipt::Outcome::no_room
                         : Receipt::Outcome::no_subscription;
    put_receipt(
        work, found.key,
        {send.id, std::string(send.message->topic()), why, 0, work.context.stamp_us / 1000});
  }
  if (answer.result <= ReceiptAnswer::Result::repeated)
    answer.receipts = {*receipts_.find(found.key, number)};
  answer_with(work, found, std::move(answer));
}

ReceiptAnswer::Result StateMachine::send_direct(Work& work, const Found& found,
                                                const SendDirect& send) {
  using enum ReceiptAnswer::Result;
  Session* const session = found.session;
  const mqtt::Publication& message = *send.message;
  const bool is_persistent = session != nullptr && session->inbox != nullptr;
  const std::optional<Owner> owner =
      session != nullptr && session->online() ? table_.owner_of(*session) : send.unrecorded;
  if (!is_persistent && !owner) return no_client;
  if (!send.has_room) return no_room;
  if (receipts_.is_full(found.key)) return full;
  Receipt receipt{.id = send.id,
                  .topic = std::string(message.topic()),
                  .outcome = is_persistent ? Receipt::Outcome::queued : Receipt::Outcome::in_flight,
                  .created_ms = work.context.stamp_us / 1000,
                  .expiry_ms = message.info().expiry_ms,
                  .awaits_answer = send.awaits_answer,
                  .response_topic = send.response_topic};
  if (is_persistent) {
    DirectMatch match{message};
    session->inbox->subscriptions.for_each(
        [&match](std::string_view filter, const Subscription& one) {
          match.add(filter, one.options, one.id);
        });
    if (match.qos == codec::QoS::at_most_once) return no_subscription;
    const Traffic& traffic = session->inbox->traffic();
    if (!send.share.exceeds(traffic.counted_bytes, traffic.counted_messages) ||
        !make_room(work, *session, send.cap, message_bytes(message)))
      return full;
    const Insert::Target target{{}, 0, match.qos, false, std::move(match.subscription_ids), {}, {}};
    Content content{message};
    receipt.seq = enqueue(work, *session, target, content, true);
    deliver(work, *session, receipt.seq, send.message, target, false);
  } else {
    work.applied.effects.emplace_back(
        range::EffectScope::leader_only,
        Deliver{.owner = *owner, .publication = send.message, .subscription_ids = {}});
  }
  put_receipt(work, found.key, std::move(receipt));
  return done;
}

void StateMachine::run(Work& work, const AskReceipt& ask) {
  using Answer = ReceiptAnswer::Result;
  Found found = find(ask.name);
  if (found.result != Result::done) return refuse(work, found.result);
  if (has_numbers(work)) catch_up(work, found);
  if (ask.id.empty())
    return answer_with(work, found, {Answer::done, receipts_.newest(found.key, kListedReceipts)});
  const std::uint64_t number = receipt_number(ask.id);
  if (ask.cancels && ask.name.client_id == kWholeFleet && !receipts_.is_full(found.key))
    put_receipt(work, found.key,
                {ask.id, {}, Receipt::Outcome::cancelled, 0, work.context.stamp_us / 1000});
  const Receipt* receipt = receipts_.find(found.key, number);
  if (receipt == nullptr || receipt->id != ask.id)
    return answer_with(work, found, {Answer::no_receipt});
  if (ask.cancels && receipt->seq != 0 && !may_be_sent(*found.session, receipt->seq)) {
    drop_message(work, *found.session, receipt->seq, Receipt::Outcome::cancelled);
    receipt = receipts_.find(found.key, number);
  }
  const bool is_late = ask.cancels && receipt->outcome != Receipt::Outcome::cancelled;
  answer_with(work, found, {is_late ? Answer::too_late : Answer::done, {*receipt}});
}

/// A position is a mark, and the prefix of the last client.
std::string StateMachine::visit_receipts(
    std::uint8_t hash, const std::string& tenant, const std::string& id, bool with_others,
    std::string_view after, std::int64_t& steps,
    absl::FunctionRef<void(std::string_view, const Receipt*)> visit) const {
  constexpr char kInReceipts = 'r', kInSessions = 's';
  const std::string first = tenant_prefix(hash, tenant);
  const std::uint64_t number = receipt_number(id);
  const std::string_view last = after.substr(after.empty() ? 0 : 1);
  std::string next;
  SessionOrder::Probe from{std::uint64_t{hash} << 56, {}};
  if (after.starts_with(kInSessions)) {
    from = {name_hash(name_of(last)), last};
  } else {
    receipts_.each(first, last, number, [&](std::string_view prefix, const Receipt* found) {
      if (found != nullptr && found->id == id) {
        Receipt receipt = *found;
        const Session* const session = receipt.seq == 0 ? nullptr : find(name_of(prefix)).session;
        if (session != nullptr && session->inbox != nullptr && may_be_sent(*session, receipt.seq))
          receipt.outcome = Receipt::Outcome::in_flight;
        visit(prefix, &receipt);
      }
      if (--steps <= 0) next = kInReceipts + std::string(prefix);
      return next.empty();
    });
  }
  const SessionSet& all = table_.sessions();
  for (auto at = all.upper_bound(from);
       with_others && next.empty() && at != all.end() && hash_byte(at->hash) == hash; ++at) {
    const std::string_view prefix = at->session->key();
    if (prefix.starts_with(first) && receipts_.find(prefix, number) == nullptr)
      visit(prefix, nullptr);
    if (--steps <= 0) next = kInSessions + std::string(prefix);
  }
  return next;
}

void StateMachine::run(Work& work, const ReportDirect& report) {
  const Found found = find(report.name);
  if (found.result != Result::done) return refuse(work, found.result);
  const Receipt* const known = receipts_.find(found.key, report.number);
  if (known == nullptr) return;
  Receipt receipt = *known;
  const bool settles = report.outcome && receipt.outcome == Receipt::Outcome::in_flight;
  const bool answers = report.answer && receipt.awaits_answer && !receipt.answer;
  if (settles) receipt.outcome = *report.outcome;
  if (answers) receipt.answer = report.answer;
  if (settles || answers) put_receipt(work, found.key, std::move(receipt));
}

}  // namespace skald::inbox
