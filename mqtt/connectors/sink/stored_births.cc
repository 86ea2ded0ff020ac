#include "mqtt/connectors/sink/stored_births.h"

#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/sink_state.h"

namespace skald::sink {
namespace {

constexpr std::string_view kAllCertificates = "$sparkplug/certificates/#";

}  // namespace

StoredBirths::StoredBirths(const config::SinkOptions& options, client::Client& client)
    : options_(options), client_(client) {
  codec::Subscribe subscribe;
  subscribe.entries = {{std::string(kAllCertificates), {codec::QoS::at_most_once}}};
  client_.request(std::move(subscribe));
}

std::uint16_t StoredBirths::request(std::string_view topic, const auto& operation, codec::QoS qos) {
  codec::PublishHead head;
  head.topic = topic;
  head.qos = qos;
  return client_.request(head, queue::encoded(operation, kNoLevel));
}

/// If the tenant's limits refuse the subscription, the sink does without certificates.
bool StoredBirths::hear(const client::Event& event) {
  constexpr unsigned kQosBits = 6;
  if (event.is_end()) return false;
  const codec::PacketType type = event.frame.type();
  if (type == codec::PacketType::suback) {
    request(queue::kReadStateTopic, queue::ReadState{}, codec::QoS::at_most_once);
  } else if (type == codec::PacketType::puback) {
    if (codec::is_error(event.reason)) return false;
    if (const auto stored = storing_.extract(event.id)) client_.send(stored.mapped());
  } else if (type == codec::PacketType::publish) {
    if ((event.frame.flags() & kQosBits) != 0) return false;
    codec::PublishView publish;
    codec::DecodeError error;
    if (!is_loaded_ && client_.decode(event, publish, error)) on_publish(publish);
  }
  return true;
}

void StoredBirths::on_publish(const codec::PublishView& publish) {
  if (publish.topic != queue::kReadStateTopic) {
    // A live copy has no envelope from the node, and its birth is in the queue. Outside the filter,
    // no later birth would replace the certificate.
    Row birth{{},
              publish.topic.substr(std::min(publish.topic.size(), kAllCertificates.size() - 1)),
              publish.payload};
    std::string_view properties = publish.forward_properties;
    if (publish.retain && topic::matches(options_.filter, birth.topic) &&
        queue::take_envelope(properties, birth))
      births_.add_certificate(birth);
    return;
  }
  Births::Changes page;
  is_loaded_ = !queue::decode(publish.payload, page) || page.empty();
  if (is_loaded_)
    return client_.send(codec::Unsubscribe{UINT16_MAX, {std::string(kAllCertificates)}, {}});
  for (const queue::PutState& entry : page) births_.load(entry);
  request(queue::kReadStateTopic, queue::ReadState{page.back().key}, codec::QoS::at_most_once);
}

const MetricNames* StoredBirths::take(const SparkplugTopic& topic, const Message& message) {
  open_.push_back({message.packet_id});
  return births_.take(topic, message, open_.back().changes);
}

void StoredBirths::acknowledge(const codec::Ack& ack) {
  const auto found = std::ranges::find(open_, ack.packet_id, &Open::packet_id);
  if (found == open_.end() || found->changes.empty()) {
    client_.send(ack);
    if (found != open_.end()) open_.erase(found);
  } else {
    found->ack = ack;
  }
  // The ack waits for the node's, because a node that has paused a client still reads its acks.
  for (; !open_.empty() && open_.front().ack; open_.pop_front()) {
    const Open& first = open_.front();
    for (std::size_t i = 0; i + 1 < first.changes.size(); ++i)
      request(queue::kPutStateTopic, first.changes[i], codec::QoS::at_most_once);
    storing_[request(queue::kPutStateTopic, first.changes.back(), codec::QoS::at_least_once)] =
        *first.ack;
  }
}

}  // namespace skald::sink
