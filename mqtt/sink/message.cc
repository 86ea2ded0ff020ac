#include "mqtt/sink/message.h"

#include <algorithm>

#include "mqtt/publication_codec.h"
#include "mqtt/queue/dead_letter.h"

namespace skald::sink {

std::size_t MadeRow::size() const {
  std::size_t size = sizeof *this + topic.size() + payload.size() + client_id.size() + user.size();
  for (const Property& one : properties) size += sizeof one + one.name.size() + one.value.size();
  return size;
}

Message::Message(std::string_view body, std::uint64_t now_ms) : bytes_(body) {
  Reader packet(bytes_);
  topic = packet.raw(packet.be16());
  packet_id = packet.be16();
  encoded_ = packet.bytes();
  payload = packet.rest();
  // The id of the Message Expiry Interval property. The encoder writes it before the publisher's
  // own properties.
  constexpr char kExpiry = 0x02;
  constexpr std::size_t kExpiryBytes = 5;
  if (encoded_.starts_with(kExpiry)) {
    expiry_ms = now_ms + std::uint64_t{1000} * Reader(encoded_.substr(1)).be32();
    encoded_.remove_prefix(std::min(kExpiryBytes, encoded_.size()));
  }
  std::string_view rest = encoded_;
  queue::take_envelope(rest, *this);
  properties = read_properties(rest);
}

std::size_t Message::size() const {
  std::size_t size = bytes_.size();
  if (!rows) return size;
  for (const MadeRow& row : *rows) size += row.size();
  return size;
}

std::string Message::as_dead_letter(std::string_view queue, std::string_view reason) const {
  const std::string marked = queue::as_dead_letter(encoded_, queue, reason);
  mqtt::PublicationView letter;
  letter.topic = topic;
  letter.properties = marked;
  letter.payload = payload;
  std::string out;
  mqtt::put_publication(out, letter);
  return out;
}

Rows rows_of(const Batch& batch) {
  Rows all;
  all.reserve(batch.size());
  for (const Message* message : batch) {
    if (!message->rows) {
      all.push_back(message);
      continue;
    }
    for (const MadeRow& row : *message->rows) all.push_back(&row);
  }
  return all;
}

}  // namespace skald::sink
