#include "mqtt/broker/wire/delivery_item.h"

#include <bit>
#include <cstring>

namespace skald::wire {
namespace {

constexpr std::uint8_t kFull = 1;
constexpr std::uint8_t kForMember = 2;
constexpr std::uint8_t kShort = 3;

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
/// The header of a short item; the packet follows it. The fields are those of Head.
struct Sizes {
  std::uint16_t payload = 0;
  std::uint16_t properties = 0;
  std::uint8_t topic = 0;
  std::uint8_t flags = 0;
  std::uint8_t before_topic = 0;
  std::uint8_t after_topic = 0;
};
static_assert(sizeof(Head) == 56 && sizeof(Sizes) == 8 &&
              std::endian::native == std::endian::little);

constexpr unsigned kQos = 3;
constexpr unsigned kRetain = 1 << 2;
/// If this flag is set, three varints follow the Head: the number of the publisher's liveness
/// epoch, retain_number and expiry_ms. Most items omit them, because all are 0.
constexpr unsigned kHasMore = 1 << 3;
constexpr unsigned kPacket = 1 << 4;
constexpr unsigned kPacketIsV5 = 1 << 5;
constexpr std::uint32_t kMostBytes = 1 << 28;  // no MQTT packet is larger

template <class Header>
void put_struct(std::string& out, std::uint8_t kind, const Header& header) {
  char bytes[1 + sizeof header] = {static_cast<char>(kind)};
  std::memcpy(bytes + 1, &header, sizeof header);
  out.append(bytes, sizeof bytes);
}

template <class Header>
Header read_struct(Reader& reader) {
  Header header;
  const std::string_view bytes = reader.raw(sizeof header);
  if (reader.ok()) std::memcpy(&header, bytes.data(), sizeof header);
  return header;
}

void read_flags(Reader& reader, std::uint8_t flags, mqtt::PublicationInfo& info) {
  if ((flags & kQos) > 2 || flags >= 2 * kPacketIsV5) return reader.fail();
  info.qos = static_cast<codec::QoS>(flags & kQos);
  info.retain = (flags & kRetain) != 0;
}

/// Returns the original PUBLISH packet, and records its layout in `head`. Empty if there is none,
/// or if read_packet() could not parse it.
template <class Header>
std::string_view packet_of(const mqtt::PublicationView& publication, Header& head) {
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

template <class Header>
void read_packet(Reader& reader, const Header& head, mqtt::PublicationView& publication) {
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

Member read_member(Reader& reader) {
  const std::uint64_t session = reader.varint();
  const std::uint64_t loop = reader.varint();
  if (session == 0 || loop > 0xFFFF) reader.fail();
  return {session, reader.varint(), static_cast<std::uint16_t>(loop)};
}

void put_member(std::string& out, const Member& member) {
  put_u8(out, kForMember);
  put_varint(out, member.session);
  put_varint(out, member.loop);
  put_varint(out, member.group);
}

bool has_more(const mqtt::PublicationInfo& info) {
  return (info.publisher.epoch.number.value | info.retain_number | info.expiry_ms) != 0;
}

/// Returns the flags that a publication has in every kind of item.
std::uint8_t flags_of(const mqtt::PublicationInfo& info) {
  return static_cast<std::uint8_t>(static_cast<unsigned>(info.qos) | (info.retain ? kRetain : 0));
}

void put_full(std::string& out, const mqtt::PublicationView& publication, std::uint64_t sender) {
  const mqtt::PublicationInfo& info = publication.info;
  Head head{.node = info.publisher.epoch.node.value,
            .session = info.publisher.session,
            .sequence = info.sequence,
            .stamp_ms = info.stamp_ms,
            .sender = sender,
            .payload = static_cast<std::uint32_t>(publication.payload.size()),
            .properties = static_cast<std::uint32_t>(publication.properties.size()),
            .topic = static_cast<std::uint16_t>(publication.topic.size()),
            .tenant = static_cast<std::uint16_t>(publication.tenant.size()),
            .flags = static_cast<std::uint8_t>(flags_of(info) | (has_more(info) ? kHasMore : 0))};
  const std::string_view packet = packet_of(publication, head);
  put_struct(out, kFull, head);
  if (has_more(info)) {
    put_varint(out, info.publisher.epoch.number.value);
    put_varint(out, info.retain_number);
    put_varint(out, info.expiry_ms);
  }
  out.append(publication.tenant);
  if (!packet.empty()) {
    out.append(packet);
  } else {
    out.append(publication.topic).append(publication.properties).append(publication.payload);
  }
}

/// Returns false, and writes nothing, if the publication has no packet or is too large.
bool put_short(std::string& out, const mqtt::PublicationView& publication) {
  if (publication.frame.size() > 0xFFFF || publication.topic.size() > 0xFF) return false;
  Sizes sizes{.payload = static_cast<std::uint16_t>(publication.payload.size()),
              .properties = static_cast<std::uint16_t>(publication.properties.size()),
              .topic = static_cast<std::uint8_t>(publication.topic.size()),
              .flags = flags_of(publication.info)};
  const std::string_view packet = packet_of(publication, sizes);
  if (packet.empty()) return false;
  put_struct(out, kShort, sizes);
  out.append(packet);
  return true;
}

}  // namespace

bool ItemWriter::continues(const mqtt::PublicationView& publication, std::uint64_t sender) const {
  const mqtt::PublicationInfo& info = publication.info;
  return may_continue_ && info.sequence == info_.sequence + 1 && info.stamp_ms == info_.stamp_ms &&
         info.publisher == info_.publisher && sender == sender_ && !has_more(info) &&
         publication.tenant == tenant_;
}

void ItemWriter::put(std::string& out, const mqtt::PublicationView& publication,
                     std::uint64_t sender, const Member& member) {
  if (member.session != 0) put_member(out, member);
  if (continues(publication, sender) && put_short(out, publication)) {
    ++info_.sequence;
    return;
  }
  put_full(out, publication, sender);
  may_continue_ = !has_more(publication.info);
  info_ = publication.info;
  sender_ = sender;
  if (tenant_ != publication.tenant) tenant_ = publication.tenant;
}

void ItemReader::read_full(mqtt::PublicationView& publication) {
  const auto head = read_struct<Head>(reader_);
  if (head.properties > kMostBytes || head.payload > kMostBytes) reader_.fail();
  may_continue_ = (head.flags & kHasMore) == 0;
  sender_ = head.sender;
  info_ = {.publisher = {{NodeId{head.node}, EpochNumber{0}}, head.session},
           .sequence = head.sequence,
           .stamp_ms = head.stamp_ms};
  if (!may_continue_) {
    info_.publisher.epoch.number.value = reader_.varint();
    info_.retain_number = reader_.varint();
    info_.expiry_ms = reader_.varint();
  }
  publication.info = info_;
  read_flags(reader_, head.flags, publication.info);
  tenant_ = reader_.raw(head.tenant);
  if ((head.flags & kPacket) != 0) return read_packet(reader_, head, publication);
  publication.topic = reader_.raw(head.topic);
  publication.properties = reader_.raw(head.properties);
  publication.payload = reader_.raw(head.payload);
}

void ItemReader::read_short(mqtt::PublicationView& publication) {
  const auto sizes = read_struct<Sizes>(reader_);
  if (!may_continue_ || (sizes.flags & (kPacket | kHasMore)) != kPacket) return reader_.fail();
  publication.info = info_;
  publication.info.sequence = ++info_.sequence;
  read_flags(reader_, sizes.flags, publication.info);
  read_packet(reader_, sizes, publication);
}

bool ItemReader::next(DeliveryItemView& item) {
  if (!reader_.ok() || reader_.done()) return false;
  std::uint8_t kind = reader_.u8();
  item.member.session = 0;
  item.publication.shared = {};
  item.publication.frame = {};
  if (kind == kForMember) {
    item.member = read_member(reader_);
    kind = reader_.u8();
  }
  if (kind == kShort) {
    read_short(item.publication);
  } else if (kind == kFull) {
    read_full(item.publication);
  } else {
    reader_.fail();
  }
  item.publication.tenant = tenant_;
  item.sender = sender_;
  return reader_.ok();
}

}  // namespace skald::wire
