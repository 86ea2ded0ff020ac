#include "mqtt/sink/message.h"

#include <algorithm>

#include "mqtt/codec/types.h"
#include "mqtt/publication_codec.h"
#include "mqtt/queue/dead_letter.h"

namespace skald::sink {

Message::Message(std::string_view body) : bytes_(body) {
  using Name = codec::Property;
  Reader packet(bytes_);
  topic = packet.raw(packet.be16());
  packet_id = packet.be16();
  encoded_ = packet.bytes();
  payload = packet.rest();
  // The id of the Message Expiry Interval property. The encoder writes it before the publisher's
  // own properties. The sink does not pass it on to the target.
  constexpr char kExpiry = 0x02;
  constexpr std::size_t kExpiryBytes = 5;
  if (encoded_.starts_with(kExpiry))
    encoded_.remove_prefix(std::min(kExpiryBytes, encoded_.size()));
  std::string_view rest = encoded_;
  take_envelope(rest, *this);
  for (Reader reader(rest); !reader.rest().empty();) {
    const auto text = [&reader] { return reader.raw(reader.be16()); };
    const auto name = static_cast<Name>(reader.u8());
    if (name == Name::user_property) {
      properties.push_back({Property::Kind::user, text(), text()});
    } else if (name == Name::content_type) {
      properties.push_back({Property::Kind::text, "content_type", text()});
    } else if (name == Name::response_topic) {
      properties.push_back({Property::Kind::text, "response_topic", text()});
    } else if (name == Name::correlation_data) {
      properties.push_back({Property::Kind::binary, "correlation_data", text()});
    } else if (name == Name::payload_format_indicator) {
      properties.push_back(
          {Property::Kind::text, "payload_format", reader.u8() != 0 ? "utf-8" : "bytes"});
    }
  }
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

}  // namespace skald::sink
