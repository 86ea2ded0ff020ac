#include "kv/store/crc32c.h"

#include <array>
#include <bit>
#include <cstring>

namespace skald::store {
namespace {

static_assert(std::endian::native == std::endian::little, "the sliced loop reads little-endian");

using Tables = std::array<std::array<std::uint32_t, 256>, 8>;

constexpr Tables make_tables() {
  Tables t{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = (crc >> 1) ^ ((crc & 1) != 0 ? 0x82f63b78U : 0U);
    t[0][i] = crc;
  }
  for (std::size_t s = 1; s < 8; ++s) {
    for (std::size_t i = 0; i < 256; ++i) {
      t[s][i] = (t[s - 1][i] >> 8) ^ t[0][t[s - 1][i] & 0xff];
    }
  }
  return t;
}

constexpr Tables kTables = make_tables();

#if defined(__x86_64__)
/// Takes whole words from the front of `data`, several times as fast as the tables.
[[gnu::target("sse4.2")]] std::uint32_t by_processor(std::string_view& data, std::uint64_t crc) {
  const std::size_t size = data.size() / 8 * 8;
  for (std::size_t at = 0; at < size; at += 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, data.data() + at, 8);
    crc = __builtin_ia32_crc32di(crc, word);
  }
  data.remove_prefix(size);
  return static_cast<std::uint32_t>(crc);
}
#endif

}  // namespace

std::uint32_t crc32c(std::string_view data, std::uint32_t crc) {
  crc = ~crc;
#if defined(__x86_64__)
  if (data.size() >= 64 && __builtin_cpu_supports("sse4.2")) crc = by_processor(data, crc);
#endif
  const char* p = data.data();
  std::size_t n = data.size();
  for (; n >= 8; n -= 8, p += 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, p, 8);
    word ^= crc;
    crc = 0;
    for (std::size_t s = 0; s < 8; ++s) crc ^= kTables[7 - s][(word >> (8 * s)) & 0xff];
  }
  for (; n > 0; --n, ++p) {
    crc = (crc >> 8) ^ kTables[0][(crc ^ static_cast<unsigned char>(*p)) & 0xff];
  }
  return ~crc;
}

}  // namespace skald::store
