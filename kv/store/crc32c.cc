#include "kv/store/crc32c.h"

#include <array>
#include <bit>
#include <cstring>
#include <utility>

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
constexpr std::size_t kStripeBytes = 128;

/// For each byte of a checksum, what kStripeBytes zeros make of it. That is linear, so only single
/// bits pass through the zeros; all values would exceed clang's limit on the steps of a constant.
constexpr auto kBehindStripe = [] {
  std::array<std::array<std::uint32_t, 256>, 4> t{};
  for (std::uint32_t bit = 0; bit < 32; ++bit) {
    std::uint32_t crc = 1U << bit;
    for (std::size_t n = 0; n < kStripeBytes; ++n) crc = (crc >> 8) ^ kTables[0][crc & 0xff];
    const std::size_t first = std::size_t{1} << bit % 8;
    for (std::size_t i = 0; i < first; ++i) t[bit / 8][first + i] = t[bit / 8][i] ^ crc;
  }
  return t;
}();

std::uint32_t behind_stripe(std::uint64_t crc) {
  return kBehindStripe[0][crc & 0xff] ^ kBehindStripe[1][(crc >> 8) & 0xff] ^
         kBehindStripe[2][(crc >> 16) & 0xff] ^ kBehindStripe[3][(crc >> 24) & 0xff];
}

[[gnu::target("sse4.2")]] std::uint64_t add_word(std::uint64_t crc, const char* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, 8);
  return __builtin_ia32_crc32di(crc, word);
}

/// Takes whole words from the front of `data`, several times as fast as the tables. The instruction
/// takes three cycles, but one can begin in each. So three stripes are summed at once.
[[gnu::target("sse4.2")]] std::uint32_t by_processor(std::string_view& data, std::uint64_t crc) {
  const char* at = data.data();
  const char* const end = at + data.size();
  for (; std::cmp_greater_equal(end - at, 3 * kStripeBytes); at += 3 * kStripeBytes) {
    std::uint64_t second = 0, third = 0;
    for (std::size_t i = 0; i < kStripeBytes; i += 8) {
      crc = add_word(crc, at + i);
      second = add_word(second, at + kStripeBytes + i);
      third = add_word(third, at + 2 * kStripeBytes + i);
    }
    crc = behind_stripe(behind_stripe(crc) ^ second) ^ third;
  }
  for (; end - at >= 8; at += 8) crc = add_word(crc, at);
  data = {at, end};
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
