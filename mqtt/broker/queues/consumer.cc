#include "mqtt/broker/queues/consumer.h"

#include <algorithm>

#include "config/problems/kinds.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/guards.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

using codec::QoS;
using queue::Outcome;
using session::Session;

Consumer::Consumer(LoopState& loop, QueueCalls& calls, Session& session, std::uint64_t number,
                   Subscription subscription, Siblings& siblings, const Consumer* replaced)
    : loop_(loop),
      calls_(calls),
      session_(session),
      subscription_(std::move(subscription)),
      queue_(queue::id_of(subscription_.filter)),
      group_(topic::parse_filter(queue_).group),
      siblings_(siblings),
      terms_{subscription_.topics.value_or("")},
      hand_overs_(session.last_stored()),
      settlement_({loop.node.epoch, number}),
      follows_(replaced != nullptr && (replaced->follows_ || replaced->buffer_.taken_up_to() > 0)) {
}

// -- from the queue to the client

void Consumer::hear(const queue::Claims& claims, bool has_room) {
  if (!is_active_) return;
  terms_.is_ordered = claims.ordered;
  terms_.ack_timeout_s = claims.ack_timeout_s;
  terms_.prefetch = claims.prefetch;
  terms_.delays_retries = claims.delays_retries;
  if (!subscription_.topics || subscription_.topics->empty()) terms_.topics = claims.topics;
  terms_.suspect = std::max(terms_.suspect, claims.alone);
  terms_.revoked = std::max(terms_.revoked, claims.revoked);
  buffer_.hear(claims);
  if (!buffer_.wants(claims)) return;
  backoff_.reset();
  if (!has_room) return;
  buffer_.add(claims);
  siblings_.buffered_bytes += claims.messages.size();
  redeliveries_.add(claims, buffer_.taken_up_to());
}

void Consumer::fetch() {
  if (!is_active_ || !buffer_.has_gap() || buffer_.bytes() > 2 * queue::kClaimsBytes) return;
  const auto delay_ms = [this] { return loop_.node.shared.delay_us({}) / 1000; };
  if (!backoff_.try_fetch(loop_.now_ms, loop_.node.options.cluster.time_scale, delay_ms)) return;
  loop_.ready.inbox.emplace_back(FetchMessages{
      {std::string(session_.tenant()), queue::inbox_of(queue_)}, number(), buffer_.wanted()});
}

void Consumer::send(session::WireForms& forms) {
  while (const auto claim = hand_overs_.take_received(session_)) finish(*claim, Outcome::done);
  siblings_.buffered_bytes -= buffer_.bytes();
  buffer_.take_while([&](std::uint64_t claim, mqtt::PublicationView& publication) {
    return send_one(forms, claim, publication);
  });
  siblings_.buffered_bytes += buffer_.bytes();
  redeliveries_.forget_up_to(buffer_.taken_up_to());
}

/// Like Session::judge_claim(). A redelivery gets its number of tries as a user property, unless
/// that makes it too large for the client.
Session::Offer Consumer::judge(std::uint64_t claim, mqtt::PublicationView& publication,
                               const session::Delivery& delivery) {
  if (!terms_.topics.empty() && !topic::matches(terms_.topics, publication.topic)) [[unlikely]] {
    loop_.workspace.symptoms.add(
        problem::Kind::access_denied, session_.tenant(), session_.client_id(),
        "its filter does not cover a message on " + problem::shown(publication.topic) +
            ", which stays in " + group_);
    return Session::Offer::unwanted;
  }
  const Session::Offer offer = session_.judge_claim(publication, delivery, loop_.now_ms);
  if (offer != Session::Offer::taken || !redeliveries_.contains(claim)) return offer;
  const std::string_view plain = publication.properties;
  publication.properties = redeliveries_.with_tries(claim, plain);
  if (session_.judge_claim(publication, delivery, loop_.now_ms) != offer)
    publication.properties = plain;
  return offer;
}

/// Tries to send one queue message to the client. Returns false if the message has to wait.
bool Consumer::send_one(session::WireForms& forms, std::uint64_t claim,
                        mqtt::PublicationView& publication) {
  const auto& [options, id] = subscription_.granted;
  const QoS qos = std::min(publication.info.qos, options.qos);  // [MQTT-4.8.2-3]
  const session::Delivery delivery{
      .granted = session_.allowed_qos(publication.topic, qos, subscription_.filter),
      .retain = options.retain_as_published && publication.info.retain,
      .subscription_ids = {&id, id == 0 ? 0U : 1U},
      .group = &group_};
  if (siblings_.sole_sender != 0 && siblings_.sole_sender != number()) return false;
  if (claim == terms_.suspect && delivery.granted == QoS::at_least_once) {
    siblings_.sole_sender = number();
    if (session_.open_claims(session::Source::groups) > 0) return false;
  }
  Session::Offer offer = judge(claim, publication, delivery);
  if (offer == Session::Offer::taken && session_.persistent() &&
      delivery.granted == QoS::exactly_once) {
    if (!hand_overs_.has_room(session_)) return false;
    hand_over(claim, publication);
    return true;
  }
  if (offer == Session::Offer::taken) {
    // In an ordered queue, wait for earlier messages that are sent through the session's inbox.
    if (terms_.is_ordered && !hand_overs_.empty()) return false;
    forms.reset(publication, loop_.now_ms);
    offer = session_.send_claim(forms, delivery, {session::Source::groups, number(), claim});
  }
  if (offer == Session::Offer::later) return false;
  if (offer != Session::Offer::taken) {
    finish(claim, offer == Session::Offer::expired ? Outcome::expired : Outcome::passed);
  } else if (delivery.granted == QoS::at_most_once) {
    finish(claim, Outcome::done);
  } else {
    sent_.add(claim, delivery.granted);
  }
  return true;
}

void Consumer::hand_over(std::uint64_t claim, mqtt::PublicationView& publication) {
  hand_overs_.begin(claim, publication.size_bytes());
  calls_.hand_over({{std::string(session_.tenant()), session_.client_id()},
                    subscription_.filter,
                    subscription_.incarnation,
                    settlement_.consumer(),
                    claim,
                    buffer_.lowest(),
                    publication.share()},
                   [weak = weak_from_this(), claim,
                    bytes = publication.size_bytes()](const inbox::OperationResult& result) {
                     // If the consumer is gone, ignore the result. The queue's leader finds out by
                     // itself whether the message has reached the inbox.
                     const std::shared_ptr<Consumer> self = weak.lock();
                     if (!self) return;
                     self->hand_overs_.answered(bytes);
                     self->handed_over(claim, result);
                   });
}

void Consumer::handed_over(std::uint64_t claim, const inbox::OperationResult& result) {
  if (result.result == inbox::Result::fenced) return;
  loop_.dispatch.mark_dirty(session_);  // leads to a call of send()
  if (result.incarnation != 0) {
    if (const auto fate = hand_overs_.stored(claim, result.incarnation))
      left_inbox(result.incarnation, *fate);
    return;
  }
  hand_overs_.forget(claim);
  const bool is_done = result.result == inbox::Result::done;
  if (!is_done && is_active_) leave(true);  // a newer connection has ended the subscription
  finish(claim, is_done ? Outcome::done : Outcome::unsent);
}

// -- from the client to the queue

void Consumer::acknowledged(std::uint64_t claim, bool negatively) {
  if (!sent_.remove(claim)) return;  // it has timed out
  negatively ? refused(claim) : finish(claim, Outcome::done);
}

/// It settles at once, so that the queue hears of it before the inbox forgets the message.
void Consumer::left_inbox(inbox::Seq seq, inbox::Receipt::Outcome outcome) {
  using Fate = HandOvers::Fate;
  const std::optional<std::uint64_t> claim = hand_overs_.take_left(seq, outcome);
  if (!claim) return;
  siblings_.refused.erase(seq);
  if (outcome == Fate::rejected) {
    refused(*claim);
  } else if (outcome == Fate::not_authorized || outcome == Fate::too_large) {
    finish(*claim, Outcome::passed);
  } else {
    finish(*claim, outcome == Fate::expired ? Outcome::expired : Outcome::in_doubt);
  }
  if (settlement_.has_outcomes()) settle();
}

/// The client has sent a negative ack. That of a sink has a Reason String.
void Consumer::refused(std::uint64_t claim) {
  if (queue::kind_of(queue_) == queue::Kind::sink) {
    settlement_.add_words(claim, loop_.workspace.ack_words);
  } else if (subscription_.filter.starts_with(topic::kQueue)) {
    return terms_.delays_retries ? finish(claim, Outcome::rejected) : settlement_.hold(claim);
  }
  finish(claim, Outcome::discarded);  // [MQTT-4.8.2-6]
}

void Consumer::finish(std::uint64_t claim, Outcome outcome) {
  settlement_.add(claim, outcome);
  if (claim == terms_.suspect && siblings_.sole_sender == number()) siblings_.sole_sender = 0;
}

void Consumer::set_credit(std::uint32_t credit, bool is_told) {
  if (settlement_.set_credit(credit, is_told)) settle();
}

void Consumer::settle() { calls_.call(session_.tenant(), queue_, settlement_.take()); }

void Consumer::settle_all() {
  for (const std::uint64_t claim : settlement_.take_held()) finish(claim, Outcome::rejected);
  if (settlement_.has_outcomes()) settle();
}

void Consumer::end_round() {
  if (!settlement_.has_outcomes()) return;
  if (settlement_.is_half_full(terms_.prefetch) || (sent_.empty() && !has_work())) settle();
}

/// The oldest claim that the client has been given; 0 if there is none. An unsent one counts only
/// in an ordered queue, where it holds back its topic.
std::uint64_t Consumer::oldest_claim() const {
  std::uint64_t oldest = terms_.is_ordered && has_work() ? buffer_.taken_up_to() + 1 : UINT64_MAX;
  if (!sent_.empty()) oldest = sent_.oldest().claim;
  if (!hand_overs_.empty()) oldest = std::min(oldest, hand_overs_.oldest());
  return oldest == UINT64_MAX ? 0 : oldest;
}

bool Consumer::tick(bool may_time_out) {
  settle_all();
  const std::uint64_t oldest = oldest_claim();
  ack_timer_.tick(oldest);
  if (!may_time_out || !ack_timer_.has_expired(terms_.ack_timeout_s) ||
      !SKALD_GUARD(queue::Guard::kAckAwaitedInTime))
    return false;
  // A message of QoS 2 must go to no other member [MQTT-4.8.2-5].
  if (!sent_.empty() && sent_.oldest().qos == QoS::at_least_once && sent_.remove(oldest))
    finish(oldest, Outcome::rejected);
  return true;
}

void Consumer::leave(bool keeps_sent, QueueCalls::Answered answered) {
  if (!keeps_sent && !hand_overs_.empty()) {
    // Send an extra Leave first, to warn a running backup (mqtt/node/stores/backup_pause.h). The
    // Settle below removes messages from the queue, and leaves their only copy in the session's
    // inbox.
    calls_.call(session_.tenant(), queue_,
                queue::Leave{settlement_.consumer(), buffer_.taken_up_to(), true});
  }
  if (!keeps_sent) hand_overs_.take_stored([this](auto claim) { finish(claim, Outcome::done); });
  settle_all();
  is_active_ = false;
  siblings_.buffered_bytes -= buffer_.bytes();
  if (siblings_.sole_sender == number() && sent_.empty()) siblings_.sole_sender = 0;
  buffer_.clear();
  using Blame = queue::Leave::Blame;
  const session::End end = session_.end();
  const bool is_by_node = end == session::End::shutting_down || end == session::End::administrative;
  const Blame blame = is_by_node ? Blame::none : follows_ ? Blame::suspects : Blame::first;
  calls_.call(session_.tenant(), queue_,
              queue::Leave{settlement_.consumer(), buffer_.taken_up_to(), keeps_sent, blame},
              std::move(answered));
}

}  // namespace skald::broker
