#include "mqtt/publication_codec.h"

namespace skald::mqtt {
namespace {

constexpr unsigned kRetain = 1U << 2;
constexpr unsigned kMarksShift = 3;
constexpr std::size_t kMaxName = 65535;  // the longest tenant or topic that a Publication can hold
constexpr std::size_t kMaxBytes = std::size_t{1} << 28;  // no MQTT packet is larger

/// Maximum size of an encoded PublicationInfo: one byte, one 64-bit number and six varints.
constexpr std::size_t kMaxHead = 1 + 8 + 6 * 10;

char* write_varint(char* at, std::uint64_t v) {
  for (; v >= 0x80; v >>= 7) *at++ = static_cast<char>((v & 0x7f) | 0x80);
  *at++ = static_cast<char>(v);
  return at;
}

/// Writes all numbers with a single append, because this runs for every message to an inbox.
void put_info(std::string& out, const PublicationInfo& info) {
  char head[kMaxHead];
  char* at = head;
  *at++ = static_cast<char>(static_cast<unsigned>(info.qos) | (info.retain ? kRetain : 0U) |
                            unsigned{info.marks} << kMarksShift);
#pragma GCC unroll 8
  for (int shift = 56; shift >= 0; shift -= 8) {
    *at++ = static_cast<char>((info.publisher.epoch.node.value >> shift) & 0xff);
  }
#pragma GCC unroll 6
  for (const std::uint64_t v : {info.publisher.epoch.number.value, info.publisher.session,
                                info.sequence, info.retain_number, info.stamp_ms, info.expiry_ms}) {
    at = write_varint(at, v);
  }
  out.append(head, static_cast<std::size_t>(at - head));
}

}  // namespace

void put_publication(std::string& out, const Publication& publication) {
  put_info(out, publication.info());
  put_bytes(out, publication.tenant());
  put_bytes(out, publication.topic());
  put_bytes(out, publication.properties());
  put_bytes(out, publication.payload());
}

void put_publication(std::string& out, const PublicationView& publication) {
  put_info(out, publication.info);
  for (const std::string_view text :
       {publication.tenant, publication.topic, publication.properties, publication.payload}) {
    put_bytes(out, text);
  }
}

/// A message of a queue is read several times on its way. The copy of the reader stays in
/// registers.
[[gnu::flatten]] bool read_publication(Reader& from, PublicationView& publication) {
  Reader reader = from;
  const unsigned flags = reader.u8();
  PublicationInfo& info = publication.info;
  info.retain = (flags & kRetain) != 0;
  info.marks = static_cast<std::uint8_t>(flags >> kMarksShift);
  info.qos = static_cast<codec::QoS>(flags & 3U);
  info.publisher.epoch.node.value = reader.be64();
  info.publisher.epoch.number.value = reader.varint();
  info.publisher.session = reader.varint();
  info.sequence = reader.varint();
  info.retain_number = reader.varint();
  info.stamp_ms = reader.varint();
  info.expiry_ms = reader.varint();
  publication.tenant = reader.bytes();
  publication.topic = reader.bytes();
  publication.properties = reader.bytes();
  publication.payload = reader.bytes();
  const bool impossible = (flags & 3U) > 2 || publication.tenant.size() > kMaxName ||
                          publication.topic.size() > kMaxName ||
                          publication.properties.size() > kMaxBytes ||
                          publication.payload.size() > kMaxBytes;
  if (impossible) reader.fail();
  from = reader;
  return reader.ok();
}

PublicationRef read_publication(Reader& reader) {
  PublicationView view;
  if (!read_publication(reader, view)) return {};
  return Publication::make(view.info, view.tenant, view.topic, view.properties, view.payload);
}

}  // namespace skald::mqtt
