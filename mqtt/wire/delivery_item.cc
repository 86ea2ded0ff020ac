#include "mqtt/wire/delivery_item.h"

#include <bit>
#include <cstring>

namespace skald::wire {
namespace {

constexpr std::uint8_t kForAll = 1;
constexpr std::uint8_t kForMember = 2;

/// The fixed-size header of an item; the item's strings follow it. The struct is copied to the wire
/// as it is, for speed. These items are most of the traffic between nodes, and varint encoding
/// would cost a tenth of the processing time.
///
/// The first string is the tenant. It is followed either by topic, properties and payload, or by
/// the original PUBLISH packet, which contains all three and can be forwarded unchanged.
struct Head {
  std::uint64_t node = 0;
  std::uint64_t session = 0;
  std::uint64_t sequence = 0;
  std::uint64_t stamp_ms = 0;
  std::uint64_t sender = 0;
  std::uint32_t payload = 0;
  std::uint32_t properties = 0;
  std::uint16_t topic = 0;
  std::uint16_t tenant = 0;
  std::uint8_t flags = 0;
  std::uint8_t before_topic = 0;  ///< bytes of the packet before the topic
  std::uint8_t after_topic = 0;   ///< bytes between the topic and the properties
  std::uint8_t unused = 0;
};
static_assert(sizeof(Head) == 56 && std::endian::native == std::endian::little);

constexpr unsigned kQos = 3;
constexpr unsigned kRetain = 1 << 2;
/// If this flag is set, three varints follow the Head: the number of the publisher's liveness
/// epoch, retain_number and expiry_ms. Most items omit them, because all are 0.
constexpr unsigned kHasMore = 1 << 3;
constexpr unsigned kPacket = 1 << 4;
constexpr unsigned kPacketIsV5 = 1 << 5;
constexpr std::uint32_t kMostBytes = 1 << 28;  // no MQTT packet is larger

/// Returns the original PUBLISH packet, and records its layout in `head`. Empty if there is none,
/// or if read_packet() could not parse it.
std::string_view packet_of(const mqtt::PublicationView& publication, Head& head) {
  const std::string_view packet = publication.frame;
  if (packet.empty()) return {};
  const auto before = static_cast<std::size_t>(publication.topic.data() - packet.data());
  const std::size_t known = before + publication.topic.size() + publication.properties.size() +
                            publication.payload.size();
  const bool has_id = publication.info.qos != codec::QoS::at_most_once;
  const std::size_t id_at = has_id ? before + publication.topic.size() : 0;
  if (before > 0xFF || known > packet.size() || packet.size() - known > 0xFF ||
      publication.frame_packet_id_offset != id_at) {
    return {};
  }
  head.before_topic = static_cast<std::uint8_t>(before);
  head.after_topic = static_cast<std::uint8_t>(packet.size() - known);
  head.flags |= kPacket | (publication.frame_is_v5 ? kPacketIsV5 : 0);
  return packet;
}

void read_packet(Reader& reader, const Head& head, mqtt::PublicationView& publication) {
  const std::size_t names = std::size_t{head.before_topic} + head.topic;
  const std::size_t body = std::size_t{head.properties} + head.payload;
  const std::string_view packet = reader.raw(names + head.after_topic + body);
  const bool has_id = (head.flags & kQos) != 0;
  if (head.before_topic == 0 || (has_id && head.after_topic < 2)) reader.fail();
  if (!reader.ok()) return;
  publication.topic = packet.substr(head.before_topic, head.topic);
  publication.properties = packet.substr(packet.size() - body, head.properties);
  publication.payload = packet.substr(packet.size() - head.payload);
  publication.frame = packet;
  publication.frame_packet_id_offset = has_id ? static_cast<std::uint32_t>(names) : 0;
  publication.frame_is_v5 = (head.flags & kPacketIsV5) != 0;
}

void read_for_all(Reader& reader, DeliveryItemView& item) {
  mqtt::PublicationView& publication = item.publication;
  Head head;
  const std::string_view bytes = reader.raw(sizeof head);
  if (!reader.ok()) return;
  std::memcpy(&head, bytes.data(), sizeof head);
  const bool impossible = (head.flags & kQos) > 2 || head.flags >= 2 * kPacketIsV5 ||
                          head.properties > kMostBytes || head.payload > kMostBytes;
  if (impossible) return reader.fail();
  item.sender = head.sender;
  mqtt::PublicationInfo& info = publication.info;
  info = {.publisher = {{NodeId{head.node}, EpochNumber{0}}, head.session},
          .sequence = head.sequence,
          .stamp_ms = head.stamp_ms,
          .qos = static_cast<codec::QoS>(head.flags & kQos),
          .retain = (head.flags & kRetain) != 0};
  if ((head.flags & kHasMore) != 0) {
    info.publisher.epoch.number.value = reader.varint();
    info.retain_number = reader.varint();
    info.expiry_ms = reader.varint();
  }
  publication.tenant = reader.raw(head.tenant);
  if ((head.flags & kPacket) != 0) return read_packet(reader, head, publication);
  publication.topic = reader.raw(head.topic);
  publication.properties = reader.raw(head.properties);
  publication.payload = reader.raw(head.payload);
}

Member read_member(Reader& reader) {
  const std::uint64_t session = reader.varint();
  const std::uint64_t loop = reader.varint();
  if (session == 0 || loop > 0xFFFF) reader.fail();
  return {session, reader.varint(), static_cast<std::uint16_t>(loop)};
}

}  // namespace

void put_item(std::string& out, const mqtt::PublicationView& for_all, std::uint64_t sender) {
  constexpr std::size_t kSmall = 512;  // a small item is appended in one piece
  const mqtt::PublicationInfo& info = for_all.info;
  const std::uint64_t more =
      info.publisher.epoch.number.value | info.retain_number | info.expiry_ms;
  Head head{
      .node = info.publisher.epoch.node.value,
      .session = info.publisher.session,
      .sequence = info.sequence,
      .stamp_ms = info.stamp_ms,
      .sender = sender,
      .payload = static_cast<std::uint32_t>(for_all.payload.size()),
      .properties = static_cast<std::uint32_t>(for_all.properties.size()),
      .topic = static_cast<std::uint16_t>(for_all.topic.size()),
      .tenant = static_cast<std::uint16_t>(for_all.tenant.size()),
      .flags = static_cast<std::uint8_t>(static_cast<unsigned>(info.qos) |
                                         (info.retain ? kRetain : 0) | (more != 0 ? kHasMore : 0))};
  const std::string_view packet = packet_of(for_all, head);
  char bytes[1 + sizeof head + kSmall];
  bytes[0] = static_cast<char>(kForAll);
  std::memcpy(bytes + 1, &head, sizeof head);
  std::size_t end = 1 + sizeof head;
  if (!packet.empty() && more == 0 && for_all.tenant.size() + packet.size() <= kSmall) {
    for (const std::string_view string : {for_all.tenant, packet}) {
      if (!string.empty()) std::memcpy(bytes + end, string.data(), string.size());
      end += string.size();
    }
    out.append(bytes, end);
    return;
  }
  out.append(bytes, end);
  if (more != 0) {
    put_varint(out, info.publisher.epoch.number.value);
    put_varint(out, info.retain_number);
    put_varint(out, info.expiry_ms);
  }
  out.append(for_all.tenant);
  if (!packet.empty()) {
    out.append(packet);
  } else {
    out.append(for_all.topic).append(for_all.properties).append(for_all.payload);
  }
}

void put_member(std::string& out, const Member& member) {
  put_u8(out, kForMember);
  put_varint(out, member.session);
  put_varint(out, member.loop);
  put_varint(out, member.group);
}

bool next_item(Reader& reader, DeliveryItemView& item) {
  if (!reader.ok() || reader.done()) return false;
  std::uint8_t kind = reader.u8();
  item.member.session = 0;
  item.publication.shared = {};
  item.publication.frame = {};
  if (kind == kForMember) {
    item.member = read_member(reader);
    kind = reader.u8();
  }
  if (kind != kForAll) reader.fail();
  read_for_all(reader, item);
  return reader.ok();
}

}  // namespace skald::wire
