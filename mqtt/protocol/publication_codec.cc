#include "mqtt/protocol/publication_codec.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>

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

char* write_info(char* at, const PublicationInfo& info) {
  *at++ = static_cast<char>(static_cast<unsigned>(info.qos) | (info.retain ? kRetain : 0U) |
                            unsigned{info.marks} << kMarksShift);
  const std::uint64_t node = big_endian(info.publisher.epoch.node.value);
  std::memcpy(at, &node, sizeof node);
  at += sizeof node;
#pragma GCC unroll 6
  for (const std::uint64_t v : {info.publisher.epoch.number.value, info.publisher.session,
                                info.sequence, info.retain_number, info.stamp_ms, info.expiry_ms}) {
    at = write_varint(at, v);
  }
  return at;
}

/// Gathers all that precedes the payload for a single append, unless the texts are long. This runs
/// several times for every message to an inbox.
[[gnu::flatten]] void put_parts(std::string& out, const PublicationInfo& info,
                                const std::array<std::string_view, 3>& texts,
                                std::string_view payload) {
  constexpr std::size_t kTextsBytes = 256, kVarintBytes = 10;
  char head[kMaxHead + kTextsBytes + 4 * kVarintBytes];
  char* at = write_info(head, info);
  if (texts[0].size() + texts[1].size() + texts[2].size() <= kTextsBytes) {
    for (const std::string_view text : texts)
      at = std::copy(text.begin(), text.end(), write_varint(at, text.size()));
  } else {
    out.append(head, static_cast<std::size_t>(std::exchange(at, head) - head));
    for (const std::string_view text : texts) put_bytes(out, text);
  }
  at = write_varint(at, payload.size());
  out.append(head, static_cast<std::size_t>(at - head)).append(payload);
}

}  // namespace

void put_publication(std::string& out, const Publication& one) {
  put_parts(out, one.info(), {one.tenant(), one.topic(), one.properties()}, one.payload());
}

void put_publication(std::string& out, const PublicationView& one) {
  put_parts(out, one.info, {one.tenant, one.topic, one.properties}, one.payload);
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

[[gnu::flatten]] PublicationRef read_publication(Reader& reader) {
  PublicationView view;
  if (!read_publication(reader, view)) return {};
  return Publication::make(view.info, view.tenant, view.topic, view.properties, view.payload);
}

}  // namespace skald::mqtt
