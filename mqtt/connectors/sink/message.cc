#include "mqtt/connectors/sink/message.h"

#include <algorithm>

#include "config/base/coding.h"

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
  std::string_view rest = packet.bytes();
  payload = packet.rest();
  // The id of the Message Expiry Interval property. The encoder writes it before the publisher's
  // own properties.
  constexpr char kExpiry = 0x02;
  constexpr std::size_t kExpiryBytes = 5;
  if (rest.starts_with(kExpiry)) {
    expiry_ms = now_ms + std::uint64_t{1000} * Reader(rest.substr(1)).be32();
    rest.remove_prefix(std::min(kExpiryBytes, rest.size()));
  }
  queue::take_envelope(rest, *this);
  properties = read_properties(rest);
}

std::size_t Message::size() const {
  std::size_t size = bytes_.size();
  if (!rows) return size;
  for (const MadeRow& row : *rows) size += row.size();
  return size;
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
