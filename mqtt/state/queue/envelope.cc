#include "mqtt/state/queue/envelope.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "config/base/random.h"
#include "mqtt/state/queue/dead_letter.h"

namespace skald::queue {

Id::Id(std::uint64_t now_ms, std::uint16_t prefix, std::uint64_t bits) {
  char* at = text_;
  const auto put = [&](std::uint64_t value, int digits) {
    if (at != text_) *at++ = '-';
    while (digits-- > 0) *at++ = "0123456789abcdef"[value >> (4 * digits) & 15];
  };
  put(now_ms >> 16, 8);
  put(now_ms, 4);
  put(0x7000U | (prefix & 0xFFFU), 4);
  put(0x8000U | (bits >> 48 & 0x3FFFU), 4);
  put(bits, 12);
}

std::uint64_t Stamps::next_us(std::uint64_t last_us, std::uint64_t stamp_ms,
                              std::uint64_t now_ms) const {
  std::uint64_t micros = (last_us % 1000 / nodes + 1) * nodes + rank;
  if (micros >= 1000) micros = rank % 1000;
  const std::uint64_t free_ms = last_us / 1000 + (micros <= last_us % 1000 ? 1 : 0);
  return std::min(std::max(stamp_ms, free_ms), now_ms + kAheadMaxMs) * 1000 + micros;
}

std::uint64_t Stamps::next_ms(std::uint64_t last_ms, std::uint64_t time_ms) {
  return std::clamp(last_ms + 1, time_ms, time_ms + kAheadMaxMs);
}

/// Changes the highest 14 of the random bits.
std::string id_of_row(std::string_view message_id, std::size_t number) {
  constexpr std::size_t kGroup = 19;  // the fourth group of digits
  std::string id(message_id);
  if (id.size() != Id::kSize) return id;
  std::size_t bits = 0;
  std::from_chars(&id[kGroup], &id[kGroup + 4], bits, 16);
  std::to_chars(&id[kGroup], &id[kGroup + 4], 0x8000U | ((bits + number) & 0x3FFFU), 16);
  return id;
}

void put_envelope(std::string& properties, const Envelope& envelope) {
  char text[Id::kSize + 48];
  char* at = std::copy_n(envelope.id.data(), Id::kSize, text);
  *at++ = ' ';
  at = std::to_chars(at, at + 20, envelope.time_ms).ptr;
  if (envelope.micros != 0) {
    char* const point = at;
    at = std::to_chars(at, at + 4, 1000 + envelope.micros).ptr;
    *point = '.';
  }
  if (envelope.generation != 0) {
    *at++ = '~';
    at = std::to_chars(at, at + 16, envelope.generation, 16).ptr;
  } else if (envelope.later_ms != 0) {
    *at++ = '+';
    at = std::to_chars(at, at + 5, envelope.later_ms).ptr;
  }
  for (const char c :
       {' ', static_cast<char>('0' + envelope.qos), ' ', envelope.retain ? '1' : '0'})
    *at++ = c;
  put_user_property(properties, "$sink", {text, at});
  put_user_property(properties, "$client", envelope.client_id);
  put_user_property(properties, "$user", envelope.user);
}

void put_envelope(std::string& properties, const Stamp& stamp, const mqtt::PublicationInfo& info,
                  std::uint64_t generation) {
  const Id id = stamp.id();
  Envelope envelope{.id = id.text(),
                    .qos = static_cast<std::uint8_t>(info.qos),
                    .retain = info.retain,
                    .client_id = stamp.client_id,
                    .user = stamp.user,
                    .later_ms = stamp.later_ms,
                    .generation = generation};
  envelope.set_time_us(stamp.time_us);
  put_envelope(properties, envelope);
}

std::uint64_t author_of(std::string_view user, std::uint64_t number) {
  return Random(mqtt::persistent_epoch(user, {}).node.value).next() + number;
}

bool take_envelope(std::string_view& properties, Envelope& envelope) {
  Reader reader(properties);
  const std::string_view text = read_user_property(reader, "$sink");
  const std::string_view client_id = read_user_property(reader, "$client");
  const std::string_view user = read_user_property(reader, "$user");
  if (!reader.ok() || text.size() < Id::kSize + 6) return false;
  envelope = {.id = text.substr(0, Id::kSize),
              .qos = static_cast<std::uint8_t>(text[text.size() - 3] & 3),
              .retain = text.back() == '1',
              .client_id = client_id,
              .user = user};
  const char* const end = std::from_chars(&text[Id::kSize + 1], &text.back(), envelope.time_ms).ptr;
  if (*end == '.' && &text.back() - end > 3) std::from_chars(end + 1, end + 4, envelope.micros);
  if (const std::size_t plus = text.find('+'); plus < text.size() - 1)
    std::from_chars(&text[plus + 1], &text.back(), envelope.later_ms);
  if (const std::size_t tilde = text.find('~'); tilde < text.size() - 1)
    std::from_chars(&text[tilde + 1], &text.back(), envelope.generation, 16);
  properties = reader.rest();
  return true;
}

void put_stamp(mqtt::PublicationView& message, std::string& properties, const Stamp& stamp) {
  properties.clear();
  put_be64(properties, stamp.id_bits);
  put_varint(properties, stamp.time_us - message.info.stamp_ms * 1000);
  put_varint(properties, stamp.later_ms);
  put_bytes(properties, stamp.client_id);
  put_bytes(properties, stamp.user);
  message.properties = properties.append(message.properties);
  message.info.marks = kUnmarked;
}

std::optional<Stamp> take_stamp(mqtt::PublicationView& message) {
  if (std::exchange(message.info.marks, kMarksUnknown) == kMarksUnknown) return std::nullopt;
  Reader in(message.properties);
  const Stamp stamp{in.be64(), message.info.stamp_ms * 1000 + in.varint(),
                    static_cast<std::uint16_t>(in.varint()), in.bytes(), in.bytes()};
  message.properties = in.rest();
  return stamp;
}

}  // namespace skald::queue
