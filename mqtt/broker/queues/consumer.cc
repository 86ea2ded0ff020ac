#include "mqtt/broker/queues/consumer.h"

#include <algorithm>

#include "kv/timing.h"
#include "mqtt/broker/connections/timing_wheel.h"
#include "mqtt/queue/block.h"
#include "mqtt/queue/names.h"

namespace skald::broker {

using codec::QoS;
using queue::Outcome;
using session::Session;

Consumer::Consumer(LoopState& loop, QueueCalls& calls, Session& session, std::uint64_t number,
                   Subscription subscription, std::size_t& buffered_bytes)
    : loop_(loop),
      calls_(calls),
      session_(session),
      subscription_(std::move(subscription)),
      queue_(queue::id_of(subscription_.filter)),
      group_(topic::parse_filter(queue_).group),
      buffered_bytes_(buffered_bytes),
      earlier_(session.backlog(loop.now_ms).last),
      settle_{{loop.node.epoch, number}} {}

// -- from the queue to the client

void Consumer::hear(const queue::Claims& claims, bool has_room) {
  if (!is_active_) return;
  is_ordered_ = claims.ordered;
  buffer_.hear(claims);
  if (!buffer_.wants(claims)) return;
  fetch_ms_ = fetch_pause_ms_ = 0;
  if (!has_room) return;
  buffer_.add(claims);
  buffered_bytes_ += claims.messages.size();
}

void Consumer::fetch() {
  if (!is_active_ || !buffer_.has_gap() || buffer_.bytes() > 2 * queue::kClaimsBytes ||
      loop_.now_ms < fetch_ms_)
    return;
  fetch_pause_ms_ =
      std::clamp(2 * fetch_pause_ms_, timing::kFetchClaimsAgainMs, timing::kFetchClaimsAgainMaxMs);
  fetch_ms_ = loop_.now_ms + fetch_pause_ms_ * loop_.node.options.cluster.time_scale;
  loop_.ready.inbox.emplace_back(FetchMessages{
      {std::string(session_.tenant()), queue::inbox_of(queue_)}, number(), buffer_.wanted()});
}

void Consumer::send(session::WireForms& forms) {
  for (; !handed_.empty(); handed_.erase(handed_.begin())) {
    const auto [claim, seq] = *handed_.begin();
    if (seq == 0 || !session_.has_received(seq)) break;
    finish(claim, Outcome::done);
  }
  buffered_bytes_ -= buffer_.bytes();
  buffer_.take_while([&](std::uint64_t claim, mqtt::PublicationView& publication) {
    return send_one(forms, claim, publication);
  });
  buffered_bytes_ += buffer_.bytes();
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
  Session::Offer offer = session_.judge_claim(publication, delivery, loop_.now_ms);
  if (offer == Session::Offer::taken && session_.persistent() &&
      delivery.granted == QoS::exactly_once) {
    if (handing_bytes_ > queue::kClaimsBytes || !session_.has_received(earlier_)) return false;
    hand_over(claim, publication);
    return true;
  }
  if (offer == Session::Offer::taken) {
    // In an ordered queue, wait for earlier messages that are sent through the session's inbox.
    if (is_ordered_ && !handed_.empty()) return false;
    forms.reset(publication, loop_.now_ms);
    offer = session_.send_claim(forms, delivery, {number(), claim});
  }
  if (offer == Session::Offer::later) return false;
  if (offer != Session::Offer::taken) {
    finish(claim, offer == Session::Offer::expired ? Outcome::expired : Outcome::passed);
  } else if (delivery.granted == QoS::at_most_once) {
    finish(claim, Outcome::done);
  } else {
    ++in_flight_;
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
    return;
  }
  handed_.erase(claim);
  const bool is_done = result.result == inbox::Result::done;
  if (!is_done && is_active_) leave(true);  // a newer connection has ended the subscription
  finish(claim, is_done ? Outcome::done : Outcome::unsent);
}

// -- from the client to the queue

void Consumer::acknowledged(std::uint64_t claim, bool negatively) {
  --in_flight_;
  if (negatively && subscription_.filter.starts_with(topic::kQueue))
    return rejected_.push_back(claim);
  if (negatively) ++session_.counters().dropped_by_client;  // [MQTT-4.8.2-6]
  finish(claim, Outcome::done);
}

void Consumer::finish(std::uint64_t claim, Outcome outcome) {
  settle_.add(claim, outcome);
  has_passed_ |= outcome == Outcome::passed;
  ++finished_;
  stalled_ms_ = 0;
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
  if (finished_ > 0 && (2 * finished_ >= credit_ || (in_flight_ == 0 && !has_work()))) settle();
}

void Consumer::tick() {
  settle_all();
  stalled_ms_ = is_idle() ? 0 : stalled_ms_ + TimingWheel::kTickMs;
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
  buffered_bytes_ -= buffer_.bytes();
  buffer_.clear();
  calls_.call(session_.tenant(), queue_,
              queue::Leave{settle_.consumer, buffer_.taken_up_to(), keeps_sent},
              std::move(answered));
}

}  // namespace skald::broker
