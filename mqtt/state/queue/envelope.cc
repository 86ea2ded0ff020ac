#include "mqtt/state/queue/envelope.h"

#include <algorithm>
#include <charconv>

#include "mqtt/state/queue/dead_letter.h"

namespace skald::queue {

Id::Id(std::uint64_t now_ms, std::uint16_t loop, std::uint64_t counter) {
  char* at = text_;
  const auto put = [&](std::uint64_t bits, int digits) {
    if (at != text_) *at++ = '-';
    while (digits-- > 0) *at++ = "0123456789abcdef"[bits >> (4 * digits) & 15];
  };
  put(now_ms >> 16, 8);
  put(now_ms, 4);
  put(0x7000U | (loop & 0xFFFU), 4);
  put(0x8000U | (counter >> 48 & 0x3FFFU), 4);
  put(counter, 12);
}

std::uint64_t Stamps::next_us(std::uint64_t stamp_ms, std::uint64_t random) {
  count_ = (last_us_ == 0 ? random : count_ + 1) % 1000;
  std::uint64_t time_us = stamp_ms * 1000 + count_;
  if (time_us <= last_us_ && last_us_ - time_us < kMaxShiftUs)
    time_us += ((last_us_ - time_us) / 1000 + 1) * 1000;
  last_us_ = std::max(last_us_, time_us);
  return time_us;
}

/// Changes the highest 14 bits of the counter, which are random and almost never change otherwise.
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
  char text[Id::kSize + 32];
  char* at = std::copy_n(envelope.id.data(), Id::kSize, text);
  *at++ = ' ';
  at = std::to_chars(at, at + 20, envelope.time_ms).ptr;
  if (envelope.micros != 0) {
    char* const point = at;
    at = std::to_chars(at, at + 4, 1000 + envelope.micros).ptr;
    *point = '.';
  }
  for (const char c :
       {' ', static_cast<char>('0' + envelope.qos), ' ', envelope.retain ? '1' : '0'})
    *at++ = c;
  put_user_property(properties, "$sink", {text, at});
  put_user_property(properties, "$client", envelope.client_id);
  put_user_property(properties, "$user", envelope.user);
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
  properties = reader.rest();
  return true;
}

}  // namespace skald::queue
