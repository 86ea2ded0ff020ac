// Building blocks of everything Skald stores: records, keys, commands.
//
// There are two kinds of pieces. In *keys*, the byte order must be the sort order: big-endian
// numbers of fixed width and `put_ordered` strings. In *values*, size matters: varints and
// length-prefixed strings. Values are declared as field lists (fields.h).
//
// Writing appends to a std::string and cannot fail. Reading never trusts the bytes: after the first
// piece that does not fit, the Reader has failed for good, and every later piece reads as zero or
// empty. So the caller checks only once, at the end, with `done()`. Views returned by a Reader
// point into its input.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>

namespace skald {

inline void put_u8(std::string& out, std::uint8_t v) { out.push_back(static_cast<char>(v)); }

/// Converts a number to big-endian form, or back.
template <std::unsigned_integral T>
[[gnu::always_inline]] constexpr T big_endian(T v) {
  if constexpr (sizeof v > 1 && std::endian::native == std::endian::little) return std::byteswap(v);
  return v;
}

/// Appends `v` in fixed-width big-endian form, so that the bytes sort in numeric order.
template <std::unsigned_integral T>
void put_be(std::string& out, T v) {
  v = big_endian(v);
  out.append(reinterpret_cast<const char*>(&v), sizeof v);
}
inline void put_be16(std::string& out, std::uint16_t v) { put_be(out, v); }
inline void put_be32(std::string& out, std::uint32_t v) { put_be(out, v); }
inline void put_be64(std::string& out, std::uint64_t v) { put_be(out, v); }

/// 7 bits per byte, least significant first; at most 10 bytes. Does not preserve sort order.
inline void put_varint(std::string& out, std::uint64_t v) {
  if (v < 0x80) return out.push_back(static_cast<char>(v));
  char bytes[10];
  std::size_t size = 0;
  for (; v >= 0x80; v >>= 7) bytes[size++] = static_cast<char>((v & 0x7f) | 0x80);
  bytes[size++] = static_cast<char>(v);
  out.append(bytes, size);
}

/// A varint length, then the bytes. Does not preserve sort order.
inline void put_bytes(std::string& out, std::string_view v) {
  put_varint(out, v.size());
  if (!v.empty()) out.append(v);
}

/// Appends a string to a key, preserving sort order. For example, "a" sorts before "ab", whatever
/// follows them in the key. A zero byte is escaped as 00 ff, and 00 01 ends the string.
inline void put_ordered(std::string& out, std::string_view v) {
  for (std::size_t zero = 0; (zero = v.find('\0')) != v.npos; v.remove_prefix(zero + 1)) {
    out.append(v.substr(0, zero + 1)).push_back('\xff');
  }
  out.append(v).push_back('\0');
  out.push_back('\x01');
}

/// The smallest key above every key that begins with `prefix`; empty when there is none (all ff).
inline std::string prefix_end(std::string_view prefix) {
  std::string end(prefix);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (!end.empty()) end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  return end;
}

/// Reads one piece after the other from `input`, which must outlive the Reader.
class Reader {
 public:
  explicit Reader(std::string_view input) : rest_(input) {}

  /// False once a read has met truncated or invalid input.
  bool ok() const { return ok_; }
  /// True if all reads succeeded and no input is left. Check this at the end of each record.
  bool done() const { return ok_ && rest_.empty(); }
  /// The bytes that are not read yet; empty after a failure.
  std::string_view rest() const { return rest_; }
  /// Call this when a value decodes but is invalid, such as an unknown enum.
  void fail() {
    ok_ = false;
    rest_ = {};
  }

  [[gnu::always_inline]] std::uint8_t u8() { return be<std::uint8_t>(); }
  std::uint16_t be16() { return be<std::uint16_t>(); }
  std::uint32_t be32() { return be<std::uint32_t>(); }
  std::uint64_t be64() { return be<std::uint64_t>(); }

  /// Rejects encodings longer than necessary or beyond 64 bits: each value has one encoding.
  std::uint64_t varint() {
    const auto* bytes = reinterpret_cast<const unsigned char*>(rest_.data());
    if (!rest_.empty() && bytes[0] < 0x80) {
      rest_.remove_prefix(1);
      return bytes[0];
    }
    const std::size_t most = rest_.size() < 10 ? rest_.size() : 10;
    std::uint64_t v = 0;
    for (std::size_t i = 0; i < most; ++i) {
      v |= std::uint64_t{bytes[i] & 0x7fU} << (7 * i);
      if (bytes[i] >= 0x80) continue;
      const bool too_big = i == 9 && bytes[i] > 1;
      const bool padded = i > 0 && bytes[i] == 0;
      if (too_big || padded) break;
      rest_.remove_prefix(i + 1);
      return v;
    }
    fail();
    return 0;
  }

  /// Reads the next `n` bytes.
  std::string_view raw(std::uint64_t n) {
    if (n > rest_.size()) {
      fail();
      return {};
    }
    const std::string_view v = rest_.substr(0, n);
    rest_.remove_prefix(n);
    return v;
  }

  /// Reads a string that `put_bytes` wrote.
  std::string_view bytes() { return raw(varint()); }

  /// Reads a string that `put_ordered` wrote.
  std::string ordered() {
    std::string v;
    ordered(v);
    return v;
  }
  /// The same into `v`, whose memory is reused.
  void ordered(std::string& v) {
    v.clear();
    for (std::size_t zero = 0;
         (zero = rest_.find('\0')) != rest_.npos && zero + 1 < rest_.size();) {
      const char mark = rest_[zero + 1];
      if (mark != '\x01' && mark != '\xff') break;
      v.append(rest_.data(), mark == '\x01' ? zero : zero + 1);
      rest_.remove_prefix(zero + 2);
      if (mark == '\x01') return;
    }
    fail();
    v.clear();
  }

  /// Reads a number that `put_be` wrote.
  template <std::unsigned_integral T>
  [[gnu::always_inline]] T be() {
    if (rest_.size() < sizeof(T)) {
      fail();
      return 0;
    }
    T v;
    std::memcpy(&v, rest_.data(), sizeof v);
    rest_.remove_prefix(sizeof v);
    return big_endian(v);
  }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace skald
