#include "mqtt/broker/queues/consumer.h"

#include <algorithm>

#include "config/problems/kinds.h"
#include "kv/timing.h"
#include "mqtt/broker/loop/timing_wheel.h"
#include "mqtt/queue/block.h"
#include "mqtt/queue/dead_letter.h"
#include "mqtt/queue/guards.h"
#include "mqtt/queue/names.h"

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
      earlier_(session.last_stored()),
      settle_{{loop.node.epoch, number}},
      follows_(replaced != nullptr && (replaced->follows_ || replaced->buffer_.taken_up_to() > 0)) {
}

// -- from the queue to the client

void Consumer::hear(const queue::Claims& claims, bool has_room) {
  if (!is_active_) return;
  is_ordered_ = claims.ordered;
  ack_timeout_s_ = claims.ack_timeout_s;
  prefetch_ = claims.prefetch;
  delays_retries_ = claims.delays_retries;
  if (!subscription_.topics || subscription_.topics->empty()) topics_ = claims.topics;
  alone_ = std::max(alone_, claims.alone);
  revoked_ = std::max(revoked_, claims.revoked);
  buffer_.hear(claims);
  if (!buffer_.wants(claims)) return;
  fetch_ms_ = fetch_pause_ms_ = 0;
  if (!has_room) return;
  buffer_.add(claims);
  siblings_.buffered_bytes += claims.messages.size();
  for (const queue::Claims::Repeat& one : claims.repeats) {
    if (one.number > buffer_.taken_up_to()) tries_[one.number] = one.tries;
  }
}

void Consumer::fetch() {
  if (!is_active_ || !buffer_.has_gap() || buffer_.bytes() > 2 * queue::kClaimsBytes ||
      loop_.now_ms < fetch_ms_)
    return;
  const std::uint32_t scale = loop_.node.options.cluster.time_scale;
  if (fetch_ms_ != 0 && loop_.now_ms < fetch_ms_ + loop_.node.shared.delay_us({}) / 1000 * scale)
    return;
  fetch_pause_ms_ =
      std::clamp(2 * fetch_pause_ms_, timing::kFetchClaimsAgainMs, timing::kFetchClaimsAgainMaxMs);
  fetch_ms_ = loop_.now_ms + fetch_pause_ms_ * scale;
  loop_.ready.inbox.emplace_back(FetchMessages{
      {std::string(session_.tenant()), queue::inbox_of(queue_)}, number(), buffer_.wanted()});
}

void Consumer::send(session::WireForms& forms) {
  // While the session has finished messages, left_inbox() may still tell of one.
  for (; !handed_.empty() && !session_.has_finished(); handed_.erase(handed_.begin())) {
    const auto [claim, seq] = *handed_.begin();
    if (seq == 0 || !session_.has_received(seq)) break;
    finish(claim, Outcome::done);
  }
  siblings_.buffered_bytes -= buffer_.bytes();
  buffer_.take_while([&](std::uint64_t claim, mqtt::PublicationView& publication) {
    return send_one(forms, claim, publication);
  });
  siblings_.buffered_bytes += buffer_.bytes();
  if (!tries_.empty()) tries_.erase(tries_.begin(), tries_.upper_bound(buffer_.taken_up_to()));
}

/// Like Session::judge_claim(). A redelivery gets its number of tries as a user property, unless
/// that makes it too large for the client.
Session::Offer Consumer::judge(std::uint64_t claim, mqtt::PublicationView& publication,
                               const session::Delivery& delivery) {
  if (!topics_.empty() && !topic::matches(topics_, publication.topic)) [[unlikely]] {
    loop_.workspace.symptoms.add(
        problem::Kind::access_denied, session_.tenant(), session_.client_id(),
        "its filter does not cover a message on " + problem::shown(publication.topic) +
            ", which stays in " + group_);
    return Session::Offer::unwanted;
  }
  const Session::Offer offer = session_.judge_claim(publication, delivery, loop_.now_ms);
  if (tries_.empty() || offer != Session::Offer::taken || !tries_.contains(claim)) return offer;
  properties_ = publication.properties;
  queue::put_user_property(properties_, "tries", std::to_string(tries_[claim]));
  const std::string_view plain = std::exchange(publication.properties, properties_);
  if (session_.judge_claim(publication, delivery, loop_.now_ms) != offer)
    publication.properties = plain;
  return offer;
}

/// Tries to send one queue message to the client. Returns false if the message has to wait.
bool Consumer::send_one(session::WireForms& forms, std::uint64_t claim,
                        mqtt::PublicationView& publication) {
  const auto& [options, id] = subscription_.granted;
  const session::Delivery delivery{
      .granted = std::min(publication.info.qos, options.qos),  // [MQTT-4.8.2-3]
      .retain = options.retain_as_published && publication.info.retain,
      .subscription_ids = {&id, id == 0 ? 0U : 1U},
      .group = &group_};
  if (siblings_.alone != 0 && siblings_.alone != number()) return false;
  if (claim == alone_ && delivery.granted == QoS::at_least_once) {
    siblings_.alone = number();
    if (session_.open_claims(session::Source::groups) > 0) return false;
  }
  Session::Offer offer = judge(claim, publication, delivery);
  if (offer == Session::Offer::taken && session_.persistent() &&
      delivery.granted == QoS::exactly_once) {
    const bool hoards =
        !session_.has_received(earlier_) && (handing_bytes_ > 0 || !session_.keeps_up_with_inbox());
    if (handing_bytes_ > queue::kClaimsBytes || hoards) return false;
    hand_over(claim, publication);
    return true;
  }
  if (offer == Session::Offer::taken) {
    // In an ordered queue, wait for earlier messages that are sent through the session's inbox.
    if (is_ordered_ && !handed_.empty()) return false;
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
  handed_[claim] = 0;
  handing_bytes_ += publication.size_bytes();
  calls_.hand_over({{std::string(session_.tenant()), session_.client_id()},
                    subscription_.filter,
                    subscription_.incarnation,
                    settle_.consumer,
                    claim,
                    buffer_.lowest(),
                    publication.share()},
                   [weak = weak_from_this(), claim,
                    bytes = publication.size_bytes()](const inbox::OperationResult& result) {
                     // If the consumer is gone, ignore the result. The queue's leader finds out by
                     // itself whether the message has reached the inbox.
                     const std::shared_ptr<Consumer> self = weak.lock();
                     if (!self) return;
                     self->handing_bytes_ -= bytes;
                     self->handed_over(claim, result);
                   });
}

void Consumer::handed_over(std::uint64_t claim, const inbox::OperationResult& result) {
  if (result.result == inbox::Result::fenced) return;
  loop_.dispatch.mark_dirty(session_);  // leads to a call of send()
  if (result.incarnation != 0) {
    handed_[claim] = result.incarnation;
    if (const auto left = early_.extract(result.incarnation)) left_inbox(left.key(), left.mapped());
    early_.erase(early_.begin(), early_.upper_bound(result.incarnation));
    return;
  }
  handed_.erase(claim);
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
  using Fate = inbox::Receipt::Outcome;
  const auto found = std::ranges::find(handed_, seq, &decltype(handed_)::value_type::second);
  if (found == handed_.end()) {
    if (handing_bytes_ > 0) early_[seq] = outcome;
    return;
  }
  const std::uint64_t claim = handed_.extract(found).key();
  siblings_.refused.erase(seq);
  if (outcome == Fate::rejected) {
    refused(claim);
  } else if (outcome == Fate::not_authorized || outcome == Fate::too_large) {
    finish(claim, Outcome::passed);
  } else {
    finish(claim, outcome == Fate::expired ? Outcome::expired : Outcome::in_doubt);
  }
  if (finished_ > 0) settle();
}

/// The client has sent a negative ack. That of a sink has a Reason String.
void Consumer::refused(std::uint64_t claim) {
  if (queue::kind_of(queue_) == queue::Kind::sink) {
    settle_.words.emplace_back(claim, loop_.workspace.ack_words);
  } else if (subscription_.filter.starts_with(topic::kQueue)) {
    return delays_retries_ ? finish(claim, Outcome::rejected) : rejected_.push_back(claim);
  }
  finish(claim, Outcome::discarded);  // [MQTT-4.8.2-6]
}

void Consumer::finish(std::uint64_t claim, Outcome outcome) {
  settle_.add(claim, outcome);
  has_passed_ |= outcome == Outcome::passed;
  ++finished_;
  if (claim == alone_ && siblings_.alone == number()) siblings_.alone = 0;
}

void Consumer::set_credit(std::uint32_t credit, bool is_told) {
  if (std::exchange(credit_, credit) == credit || is_told) return;
  settle_.credit = credit;
  settle();
}

void Consumer::settle() {
  finished_ = 0;
  calls_.call(session_.tenant(), queue_, std::exchange(settle_, {settle_.consumer}));
}

void Consumer::settle_all() {
  for (const std::uint64_t claim : std::exchange(rejected_, {})) finish(claim, Outcome::rejected);
  if (finished_ > 0) settle();
}

void Consumer::end_round() {
  const std::uint32_t credit = prefetch_ == 0 ? credit_ : std::min(credit_, prefetch_);
  if (finished_ > 0 && (2 * finished_ >= credit || (sent_.empty() && !has_work()))) settle();
}

/// The oldest claim that the client has been given; 0 if there is none. An unsent one counts only
/// in an ordered queue, where it holds back its topic.
std::uint64_t Consumer::oldest_claim() const {
  std::uint64_t oldest = is_ordered_ && has_work() ? buffer_.taken_up_to() + 1 : UINT64_MAX;
  if (!sent_.empty()) oldest = sent_.oldest().claim;
  if (!handed_.empty()) oldest = std::min(oldest, handed_.begin()->first);
  return oldest == UINT64_MAX ? 0 : oldest;
}

bool Consumer::tick(bool may_time_out) {
  settle_all();
  const std::uint64_t before = std::exchange(oldest_, oldest_claim());
  oldest_ms_ = oldest_ == 0 || oldest_ != before ? 0 : oldest_ms_ + TimingWheel::kTickMs;
  if (!may_time_out || ack_timeout_s_ == 0 || oldest_ms_ < std::uint64_t{1000} * ack_timeout_s_ ||
      !SKALD_GUARD(queue::Guard::kAckAwaitedInTime))
    return false;
  // A message of QoS 2 must go to no other member [MQTT-4.8.2-5].
  if (!sent_.empty() && sent_.oldest().qos == QoS::at_least_once && sent_.remove(oldest_))
    finish(oldest_, Outcome::rejected);
  return true;
}

void Consumer::leave(bool keeps_sent, QueueCalls::Answered answered) {
  if (!keeps_sent && !handed_.empty()) {
    // Send an extra Leave first, to warn a running backup (mqtt/stores/backup_pause.h). The Settle
    // below removes messages from the queue, and leaves their only copy in the session's inbox.
    calls_.call(session_.tenant(), queue_,
                queue::Leave{settle_.consumer, buffer_.taken_up_to(), true});
  }
  std::erase_if(handed_, [&](const auto& one) {
    const bool is_done = !keeps_sent && one.second != 0;
    if (is_done) finish(one.first, Outcome::done);
    return is_done;
  });
  settle_all();
  is_active_ = false;
  siblings_.buffered_bytes -= buffer_.bytes();
  if (siblings_.alone == number() && sent_.empty()) siblings_.alone = 0;
  buffer_.clear();
  using Blame = queue::Leave::Blame;
  const session::End end = session_.end();
  const bool is_by_node = end == session::End::shutting_down || end == session::End::administrative;
  const Blame blame = is_by_node ? Blame::none : follows_ ? Blame::suspects : Blame::first;
  calls_.call(session_.tenant(), queue_,
              queue::Leave{settle_.consumer, buffer_.taken_up_to(), keeps_sent, blame},
              std::move(answered));
}

}  // namespace skald::broker
