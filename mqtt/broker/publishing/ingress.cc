#include "mqtt/broker/publishing/ingress.h"

#include <utility>

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/publishing/sparkplug.h"

namespace skald::broker {

using session::Session;

bool Ingress::submit(Publish&& publish, Session* publisher) {
  const Verdict verdict = parts_.admission.judge(publish);
  if (verdict.admits()) {
    accept(std::move(publish), publisher);
  } else if (verdict.step == Verdict::Step::refuse) {
    refuse(publish, publisher, verdict.refusal);
  } else {
    publish.keep();
    waiting_.emplace(++last_id_, Waiting{std::move(publish),
                                         loop_.dispatch.back_pressure().pause(
                                             *publisher, dispatch::PauseReason::room),
                                         loop_.now_ms + ReceiverKind::kTimeoutMs});
    wait(last_id_, verdict);
  }
  return verdict.step != Verdict::Step::refuse;
}

void Ingress::accept(Publish&& publish, Session* publisher) {
  if (publisher != nullptr && publisher->limits().sparkplug) [[unlikely]]
    copy_birth(publish, *publisher);
  if (parts_.held.must_hold(publish)) return parts_.held.hold(std::move(publish), publisher);
  parts_.publishes.hand_out(publish, publisher);
}

/// If the publish is a Sparkplug birth, its retained copy goes first.
void Ingress::copy_birth(const Publish& birth, Session& publisher) {
  const mqtt::PublicationRef certificate = certificate_of(birth.publication);
  const bool is_stand_in = publisher.shell == nullptr;
  if (!certificate || birth.origin == Origin::delayed ||
      (!is_stand_in && Connection::of(publisher).peer().queue))
    return;
  Publish copy{mqtt::PublicationView::of(certificate), Origin::birth_copy, birth.author,
               birth.session, birth.line};
  if (is_stand_in) {
    copy.completion = [](const PublishOutcome&) {};
  } else {
    parts_.open.defer(publisher, copy);
  }
  submit(std::move(copy), &publisher);
}

void Ingress::refuse(Publish& publish, Session* publisher, const RefusalRef& why) {
  if (why->kind != Refusal::Kind::timeout && publish.origin != Origin::delayed)
    ++loop_.stats.totals().refused_disk_full;
  // Some receivers may have a resent publish, so it gets no negative ack. Its client repeats it.
  if (publish.is_resent && publisher != nullptr && why->kind != Refusal::Kind::final) {
    const auto ticket = std::exchange(std::get<DeferredAck>(publish.completion).ticket, {});
    const session::End end =
        why->kind == Refusal::Kind::passing ? session::End::quota : session::End::server_busy;
    Connection::of(*publisher)
        .close_after_acks(codec::ReasonCode::quota_exceeded, end, why->why.c_str(), ticket);
  }
  parts_.open.refuse(publish, PublishOutcome::refused(why));
}

// -- publishes that wait

void Ingress::wait(std::uint64_t id, const Verdict& verdict) {
  Waiting& waiting = waiting_.at(id);
  waiting.publish.grant = {};
  waiting.verdict = verdict;
  waiting.answers = parts_.admission.ask(waiting.publish, verdict.step, [this, id](bool passes) {
    const auto found = waiting_.find(id);
    if (found == waiting_.end()) return;
    found->second.passes &= passes;
    if (--found->second.answers == 0) judge_again(id);
  });
}

void Ingress::judge_again(std::uint64_t id) {
  Waiting& waiting = waiting_.at(id);
  Publish& publish = waiting.publish;
  Session* const publisher = loop_.dispatch.find(publish.session);
  if (publisher == nullptr) {
    return parts_.open.refuse(
        waiting_.extract(id).mapped().publish,
        PublishOutcome::refused(refusal("its connection has ended while it waited for room")));
  }
  Verdict verdict;
  if (loop_.now_ms >= waiting.until_ms) {
    verdict = Verdict::refuse(parts_.admission.why_overdue(publish, waiting.verdict.step));
    if (!publish.is_refusable()) {  // it has waited only to be retained
      parts_.held.do_not_retain(publish, *verdict.refusal);
      verdict = parts_.admission.judge(publish);
    }
  } else if (waiting.answers > 0 ||
             (rules_of(publish.origin).comes_again && !loop_.node.shared.leases().may_act())) {
    return;  // without the serve lease, another node may be publishing it by now
  } else if (waiting.passes) {
    verdict = parts_.admission.judge(publish, waiting.verdict.step);
  } else {
    verdict = Verdict::refuse(waiting.verdict.refusal);
  }
  if (verdict.step > Verdict::Step::refuse) return wait(id, verdict);
  const auto done = waiting_.extract(id);
  if (!verdict.admits()) return refuse(done.mapped().publish, publisher, verdict.refusal);
  accept(std::move(done.mapped().publish), publisher);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

void Ingress::tick() {
  parts_.admission.tick();
  for (auto next = waiting_.begin(); next != waiting_.end();) judge_again(next++->first);
}

}  // namespace skald::broker
