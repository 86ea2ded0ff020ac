// Generates the eight-digit numbers that replace "%t" in topics and filters. They come in scattered
// order, which imitates many devices and defeats a broker's caches.
#pragma once

#include <cstdint>
#include <numeric>
#include <string_view>

namespace skald::bench {

class Numbering {
 public:
  static constexpr std::size_t kDigits = 8;
  // The digit offset that stands for a text without a "%t".
  static constexpr std::size_t kAbsent = ~std::size_t{0};

  /// Uses `count` different numbers; 0 turns numbering off.
  explicit Numbering(std::uint32_t count = 0) : count_(count) {
    while (count_ != 0 && std::gcd(step_, std::uint64_t{count_}) != 1) step_ += 2;
  }

  std::uint32_t count() const { return count_; }

  /// The k-th number. All numbers occur once before any repeats.
  std::uint32_t at(std::uint64_t k) const {
    return static_cast<std::uint32_t>(k % count_ * step_ % count_);
  }

  static void write(std::uint32_t number, char* to) {
    for (std::size_t i = kDigits; i-- > 0; number /= 10) {
      to[i] = static_cast<char>('0' + number % 10);
    }
  }

  /// True if `text` equals `pattern` after the digits of `number` are written into it at offset
  /// `digits_at`.
  static bool is(std::string_view text, std::string_view pattern, std::size_t digits_at,
                 std::uint32_t number) {
    if (text.size() != pattern.size()) return false;
    char digits[kDigits];
    write(number, digits);
    const std::size_t after = digits_at + kDigits;
    return text.substr(0, digits_at) == pattern.substr(0, digits_at) &&
           text.substr(digits_at, kDigits) == std::string_view(digits, kDigits) &&
           text.substr(after) == pattern.substr(after);
  }

 private:
  std::uint32_t count_;
  // The distance between successive numbers, modulo count_. It is about 2^32 divided by the golden
  // ratio, which scatters them well.
  std::uint64_t step_ = 2'654'435'761;
};

}  // namespace skald::bench
