#include "mqtt/broker/publishing/publishes.h"

namespace skald::broker {

using codec::ReasonCode;
using session::Session;

void Publishes::hand_out(Publish& publish, Session* publisher) {
  dispatch::Dispatch& dispatch = loop_.dispatch;
  const dispatch::PublishResult result =
      publish.only_inbox ? dispatch.put_into(publish.only_inbox, publish.publication)
      : publish.match != nullptr
          ? dispatch.publish(*publish.match, publish.publication, publisher, loop_.now_ms)
          : dispatch.publish(publish.publication, publisher, loop_.now_ms);
  if (result.pending || result.awaits_nodes) {
    send(publish, publisher, result);
  } else {
    open_.settle(publish.completion,
                 {result.matched ? ReasonCode::success : ReasonCode::no_matching_subscribers});
  }
}

void Publishes::send_dispatched(Publish& publish, Session& from,
                                const dispatch::PublishResult& result) {
  const std::uint64_t id = send(publish, &from, result);
  joinable_ = result.pending ? 0 : id;
}

bool Publishes::join(Session& from, const mqtt::PublicationView& publication) {
  if (!open_.join(joinable_, from, publication.size_bytes())) return false;
  nodes_.send(&from, publication.info.qos, joinable_);
  return true;
}

/// Returns the id in OpenPublishes.
std::uint64_t Publishes::send(Publish& publish, Session* publisher,
                              const dispatch::PublishResult& result) {
  if (publisher != nullptr) {
    if (publish.once && publish.done_below == 0)
      publish.done_below = publisher->lowest_open_sequence();
    if (result.pending) loop_.commits.count(publish.line);
  }
  const Outgoing outgoing{publish, publisher, open_.open(publish)};
  for (ReceiverKind* kind : kinds_) kind->send(outgoing);
  open_.answered(outgoing.id,
                 {result.only_stored && !publish.retains ? ReasonCode::no_matching_subscribers
                                                         : ReasonCode::success});
  return outgoing.id;
}

}  // namespace skald::broker
