#include "mqtt/broker/publishing/publishes.h"

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/guards.h"
#include "mqtt/presence_guards.h"
#include "mqtt/queue/guards.h"

namespace skald::broker {

using codec::QoS;
using codec::ReasonCode;
using session::Session;

void Publishes::send(Session& from, const dispatch::PublishResult& result) {
  const bool joins = !result.pending && open_.join(joinable_, from);
  const std::uint64_t id = joins ? joinable_ : open_.open(open_.defer(from));
  joinable_ = result.pending ? 0 : id;
  send({loop_.workspace.publication, &from, id}, result);
}

void Publishes::hand_out(mqtt::PublicationView& publication, Session* publisher,
                         const Publish& publish) {
  const auto* peer = publisher == nullptr || publisher->shell == nullptr || publication.info.retain
                         ? nullptr
                         : &Connection::of(*publisher).peer();
  const dispatch::PublishResult result =
      peer != nullptr && peer->queue ? loop_.dispatch.put_into(peer->queue, publication)
                                     : loop_.dispatch.publish(publication, publisher, loop_.now_ms);
  if (!result.pending && !result.awaits_nodes) {
    return open_.settle(publish,
                        result.matched ? ReasonCode::success : ReasonCode::no_matching_subscribers);
  }
  if (std::holds_alternative<PresencePublish>(publish)) {
    return send({.publication = publication,
                 .publish = open_.open(publish),
                 .is_will = true,
                 .once = SKALD_GUARD(presence::Guard::kEventOnce),
                 .done_below = publication.info.sequence},
                result);
  }
  if (const auto* delayed = std::get_if<DelayedPublish>(&publish)) {
    return send({.publication = publication,
                 .publisher = publisher,
                 .publish = open_.open(publish),
                 .once = SKALD_GUARD(queue::Guard::kReleasedOnce),
                 .done_below = delayed->done_below},
                result);
  }
  send({publication, publisher, open_.open(publish), std::holds_alternative<WillPublish>(publish),
        may_come_again(publish) && SKALD_GUARD(Guard::kInsertOnce)},
       result);
}

void Publishes::hand_out_again(Session& from) {
  mqtt::PublicationView& publication = loop_.workspace.publication;
  ClientPublish publish = open_.defer(from);
  publish.accepted = loop_.workspace.publish.packet_id;
  publish.sequence = publication.info.sequence;
  hand_out(publication, &from, publish);
  publication.shared = {};
}

void Publishes::send(Outgoing outgoing, const dispatch::PublishResult& result) {
  if (outgoing.once && outgoing.publisher != nullptr && outgoing.done_below == 0)
    outgoing.done_below = outgoing.publisher->lowest_open_sequence();
  if (result.pending && outgoing.publisher != nullptr)
    loop_.commits.count(outgoing.publisher->number);
  for (ReceiverKind* kind : kinds_) kind->send(outgoing);
  open_.answered(outgoing.publish, result.only_stored && !outgoing.publication.info.retain
                                       ? ReasonCode::no_matching_subscribers
                                       : ReasonCode::success);
}

}  // namespace skald::broker
