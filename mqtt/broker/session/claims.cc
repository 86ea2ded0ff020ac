// Messages that the queue of a shared group has given to this client [MQTT-4.8.2], and those that
// it reads from a stream.

#include "config/base/assert.h"
#include "config/base/random.h"
#include "mqtt/broker/session/persistent.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/trace/event.h"
#include "mqtt/protocol/codec/encoder.h"

namespace skald::session {

Session::Offer Session::judge_claim(const mqtt::PublicationView& publication,
                                    const Delivery& delivery, mqtt::TimeMs now_ms) {
  if (publication.info.expiry_ms != 0 && publication.info.expiry_ms <= now_ms) {
    if (is_traced())
      tell_tracer({.what = trace::What::dropped, .message = publication, .reason = kExpired.words});
    return Offer::expired;  // [MQTT-3.3.2-5]
  }
  const auth::Decision right = right_to(publication.topic);
  if (right == auth::Decision::unknown) return Offer::later;
  const codec::PublishHead head{.topic = unmounted(publication.topic),
                                .forward_properties = publication.properties,
                                .subscription_ids = delivery.subscription_ids,
                                .message_expiry_s = remaining_expiry_s(publication.info, now_ms),
                                .packet_id = 1,
                                .qos = delivery.granted};
  const bool fits =
      codec::publish_size(head, publication.payload.size(), version_) <= maximum_packet_size_;
  if (right == auth::Decision::allowed && fits) return Offer::taken;
  if (is_traced()) {
    const Loss& why = is_outside(publication.topic) ? kOutside : fits ? kNotAuthorized : kTooLarge;
    tell_tracer({.what = trace::What::passed_on,
                 .message = publication,
                 .reason = std::string("back to its group: ") + why.words});
  }
  return Offer::unwanted;
}

Session::Offer Session::judge_read(const mqtt::PublicationView& publication,
                                   std::size_t prefix_bytes, mqtt::TimeMs now_ms) {
  // This is no loss: the message was meant to end, and each reader would count it again.
  if (publication.info.expiry_ms != 0 && publication.info.expiry_ms <= now_ms)
    return Offer::expired;
  const auth::Decision right = right_to(publication.topic);
  if (right == auth::Decision::unknown) return Offer::later;
  const bool fits = prefix_bytes + publication.topic.size() <= UINT16_MAX;
  if (right == auth::Decision::allowed && fits) return Offer::taken;
  lose(fits ? kNotAuthorized : kTooLarge, publication);
  return Offer::unwanted;
}

Session::Offer Session::send_claim(WireForms& forms, const Delivery& delivery, const Claim& claim) {
  const codec::QoS qos = delivery.granted;
  SKALD_ASSERT(!persistent_ || qos != codec::QoS::exactly_once);
  if (!request_turn(claim.source, qos)) return Offer::later;
  if (scheduler_) scheduler_->wrote(claim.source, forms.publication().size_bytes());
  if (qos == codec::QoS::at_most_once)
    return send(forms, delivery, qos, 0) ? Offer::taken : Offer::unwanted;
  // Some clients send an ack of their previous connection after they have reconnected. If the ids
  // began at 1 again, it would settle another message. StoredFlow::resume() does the same.
  if (!persistent_ && !std::exchange(has_sent_claim_, true))
    window_.skip_to(
        static_cast<std::uint16_t>(Random(forms.now_ms() ^ claim.consumer << 32).next()));
  const std::uint16_t packet_id = persistent_ ? persistent_->out.borrow(claim) : window_.take(qos);
  if (packet_id == 0) return Offer::later;
  if (!send(forms, delivery, qos, packet_id)) {
    persistent_ ? void(persistent_->out.give_back(packet_id)) : void(window_.release(packet_id));
    return Offer::unwanted;
  }
  if (!persistent_) window_.keep(packet_id, claim);
  scheduler_->took_slot(claim.source);
  return Offer::taken;
}

std::uint16_t Session::window() const {
  return persistent_ ? persistent_->out.window() : window_.size();
}

bool Session::has_received(inbox::Seq seq) const {
  const StoredFlow& out = persistent_->out;
  return seq < out.next() && out.stage(seq) != StoredFlow::Stage::awaits_pubrec;
}

bool Session::keeps_up_with_inbox() const {
  return persistent_->out.free() > 0 && !persistent_->out.behind();
}

std::size_t Session::open_claims() const {
  return persistent_ ? persistent_->out.borrowed() : window_.claims();
}

}  // namespace skald::session
