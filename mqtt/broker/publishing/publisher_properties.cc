#include "mqtt/broker/publishing/publisher_properties.h"

#include <algorithm>

#include "mqtt/protocol/codec/limits.h"
#include "mqtt/protocol/codec/property_reader.h"
#include "mqtt/protocol/codec/writer.h"

namespace skald::broker {

bool add_publisher_properties(mqtt::PublicationView& publication, const PublisherNames& names,
                              WallTime wall, std::string& buffer) {
  using Pair = std::pair<std::string_view, std::string_view>;
  const std::string stamp = std::to_string(wall.of(publication.info.stamp_ms));
  const Pair added[] = {{"$timestamp", stamp},
                        {"$clientid", names.client_id},
                        {"$client_username", names.user},
                        {"$token_name", names.token_name}};
  std::string block;
  codec::put_varint(static_cast<std::uint32_t>(publication.properties.size()), block);
  codec::Reader in(block.append(publication.properties));
  codec::DecodeError error;
  codec::PropertyReader sent(in, codec::PacketType::publish, error);
  buffer.clear();
  std::size_t count = 0, other_bytes = 0;
  for (codec::PropertyItem item; sent.next(item);) {
    const bool is_forged = item.id == codec::Property::user_property &&
                           std::ranges::count(added, item.text, &Pair::first) > 0;
    if (is_forged) continue;
    buffer += item.encoded;
    item.id == codec::Property::user_property ? ++count : other_bytes += item.encoded.size();
  }
  for (const auto& [name, value] : added) {
    if (value.empty()) continue;
    ++count;
    codec::put_id(codec::Property::user_property, buffer);
    codec::put_string(name, buffer);
    codec::put_string(value, buffer);
  }
  publication.properties = buffer;
  publication.frame = {};
  publication.shared = {};
  return count <= codec::kUserPropertiesMax &&
         buffer.size() - other_bytes <= codec::kUserPropertyBytesMax;
}

}  // namespace skald::broker
