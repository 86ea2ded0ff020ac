// Field lists: a binary format is declared once, and that declaration both writes and reads it.
//
//   struct Lease {
//     ...
//     void fields(auto& f) {
//       f(holder, until_ms);
//       if (f.since(2)) f(reason);
//     }
//   };
//
// `f` is a Fields. The struct's header need not include this one. A list must not change its struct
// unless f.reads(). f(...) encodes by type, with the pieces of coding.h:
//
//   bool, unsigned, enum   varint; an enum needs a function `highest(Enum)` beside it
//   string, string_view    varint size | bytes; a view that was read points into the input
//   optional               bool | the value, if present
//   vector                 varint count | the elements, each of at least one byte
//   variant                u8 index | the alternative; so add alternatives only at the end
//   pair, struct           their fields; a free function `fields(f, value)` may list them, too
//   lambda                 is called with `f`, as a list without a struct
//
// Reading never trusts the bytes: a number outside its type, or a count beyond the input, fails it.
#pragma once

#include <bit>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/coding.h"
#include "config/base/result.h"

namespace skald {

/// The level to pass where the writer knows none. Such a format must not use Fields::since().
inline constexpr std::uint32_t kNoLevel = UINT32_MAX;

template <class Stream>
class Fields {
 public:
  explicit Fields(Stream& stream, std::uint32_t level = kNoLevel)
      : stream_(stream), level_(level) {}

  static constexpr bool reads() { return std::is_same_v<Stream, Reader>; }
  Stream& stream() { return stream_; }
  std::uint32_t level() const { return level_; }
  /// The highest level for which since() has returned true, or 1.
  std::uint32_t level_used() const { return level_used_; }

  /// True if the bytes have the fields that `level` added (docs/guides/upgrades.md).
  bool since(std::uint32_t level) {
    SKALD_ASSERT(level_ != kNoLevel);
    if (level <= level_ && level > level_used_) level_used_ = level;
    return level <= level_;
  }
  /// Fails the reading unless `is_valid`. Writing ignores it.
  void check([[maybe_unused]] bool is_valid) {
    if constexpr (reads()) {
      if (!is_valid) stream_.fail();
    }
  }

  /// Writing also takes constants. It casts their `const` away, so that one list serves both ways.
  template <class... T>
  void operator()(T&&... values) {
    if constexpr (reads()) {
      (one(values), ...);
    } else {
      (one(const_cast<std::remove_cvref_t<T>&>(values)), ...);
    }
  }
  /// Numbers in the full width of their types, big-endian.
  template <class... T>
  void fixed(T&... numbers) {
    if constexpr (reads()) {
      ((numbers = stream_.template be<T>()), ...);
    } else {
      (put_be(stream_, numbers), ...);
    }
  }
  /// A byte that always has this value.
  void constant(std::uint8_t value) { check(byte(value) == value); }
  /// One byte for several bools and enums, from the lowest bit on. Unused bits must be 0. An
  /// optional contributes only its presence; list its value afterwards.
  void bits(auto&... values) {
    unsigned all = 0;
    unsigned used = 0;
    if constexpr (reads()) all = stream_.u8();
    (bits_of(values, all, used), ...);
    SKALD_ASSERT(used <= 8);
    check(all >> used == 0);
    if constexpr (!reads()) put_u8(stream_, static_cast<std::uint8_t>(all));
  }
  /// `number` as its difference from `before`, modulo 2^64. Then `before` becomes `number`.
  void delta(std::uint64_t& number, std::uint64_t& before) {
    before += varint(number - before);
    if (reads()) number = before;
  }

  /// A vector of at most `most` elements, whose fields `each` lists.
  template <class Vector>
  void list(Vector& all, auto each, std::size_t most = SIZE_MAX) {
    using T = typename Vector::value_type;
    std::uint64_t count = varint(all.size());
    if constexpr (reads()) {
      if (count == 0) return;
      if (count > most || count > stream_.rest().size()) return stream_.fail();
      // A false count must not make a small input allocate much memory.
      all.reserve(std::is_scalar_v<T> || count < 1024 ? count : 1024);
      for (; count > 0 && stream_.ok(); --count) each(all.emplace_back());
    } else {
      for (T& element : all) each(element);
    }
  }
  template <class T>
  void at_most(std::size_t most, std::vector<T>& all) {
    const auto each = [this](T& element) { this->one(element); };
    list(all, each, most);
  }
  /// A variant that holds one of `Kinds`, whose tags count from `first`.
  template <class... Kinds>
  void one_of(auto& variant, std::uint8_t first) {
    if constexpr (reads()) {
      const std::uint8_t tag = stream_.u8();
      check(((tag == first++ && (one(variant.template emplace<Kinds>()), true)) || ...));
    } else {
      const bool is_listed = (put_if(std::get_if<Kinds>(&variant), first++) || ...);
      SKALD_ASSERT(is_listed);
    }
  }

  // The next three take the rest of the input, so no field can follow them.

  /// Bytes without a size.
  void rest(auto& text) {
    if constexpr (reads()) {
      text = stream_.raw(stream_.rest().size());
    } else {
      stream_.append(text);
    }
  }
  /// Like list(), without a count.
  void list_to_end(auto& all, auto each) {
    if constexpr (reads()) {
      while (!stream_.rest().empty()) each(all.emplace_back());
    } else {
      for (auto& element : all) each(element);
    }
  }
  /// At most `most` enums, nearly all 0: their count, then index and value of the others.
  template <class T>
  void sparse(std::size_t most, std::vector<T>& all) {
    const std::uint64_t count = varint(all.size());
    if constexpr (reads()) {
      if (count > most) return stream_.fail();
      all.resize(count);
      for (std::uint64_t next = 0; !stream_.rest().empty();) {
        const std::uint64_t index = stream_.varint();
        if (index < next || index >= count) return stream_.fail();
        one(all[index]);
        check(all[index] != T{});
        next = index + 1;
      }
    } else {
      for (std::size_t index = 0; index < count; ++index) {
        if (all[index] != T{}) (*this)(index, all[index]);
      }
    }
  }

 private:
  // These two write `value` and return it, or ignore it and return the number that they read.
  std::uint8_t byte(std::uint8_t value) {
    if constexpr (reads()) value = stream_.u8();
    if constexpr (!reads()) put_u8(stream_, value);
    return value;
  }
  std::uint64_t varint(std::uint64_t value) {
    if constexpr (reads()) value = stream_.varint();
    if constexpr (!reads()) put_varint(stream_, value);
    return value;
  }

  template <class T>
  static constexpr std::uint64_t limit() {
    if constexpr (std::is_enum_v<T>) {
      return static_cast<std::uint64_t>(highest(T{}));
    } else {
      static_assert(std::is_unsigned_v<T>);
      return std::numeric_limits<T>::max();
    }
  }
  template <class T>
  void take(T& value, std::uint64_t number) {
    check(number <= limit<T>());
    if (reads()) value = static_cast<T>(number);
  }
  template <class T>
  void take(std::optional<T>& value, std::uint64_t bit) {
    if (reads() && bit == 0) value.reset();
    if (reads() && bit != 0 && !value) value.emplace();
  }

  template <class T>
  void one(T& value) {
    if constexpr (std::is_scalar_v<T>) {
      take(value, limit<T>() < 0x80 ? byte(static_cast<std::uint8_t>(value))
                                    : varint(static_cast<std::uint64_t>(value)));
    } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, std::string_view>) {
      if constexpr (reads()) assign(value, stream_.bytes());
      if constexpr (!reads()) put_bytes(stream_, value);
    } else if constexpr (requires { value.fields(*this); }) {
      value.fields(*this);
    } else if constexpr (requires { value(*this); }) {
      value(*this);
    } else if constexpr (!std::is_empty_v<T>) {
      fields(*this, value);
    }
  }
  template <class T>
  void one(std::optional<T>& value) {
    bits(value);
    if (value) one(*value);
  }
  template <class T>
  void one(std::vector<T>& all) {
    at_most(SIZE_MAX, all);
  }
  template <class A, class B>
  void one(std::pair<A, B>& pair) {
    (*this)(pair.first, pair.second);
  }
  template <class... Kinds>
  void one(std::variant<Kinds...>& variant) {
    one_of<Kinds...>(variant, 0);
  }

  static void assign(std::string_view& text, std::string_view bytes) { text = bytes; }
  /// Many strings are empty, and clearing takes no call.
  static void assign(std::string& text, std::string_view bytes) {
    text.clear();
    if (!bytes.empty()) text.append(bytes);
  }
  bool put_if(auto* value, std::uint8_t tag) {
    if (value == nullptr) return false;
    byte(tag);
    (*this)(*value);
    return true;
  }
  template <class T>
  void bits_of(T& value, unsigned& all, unsigned& used) {
    using Number = std::conditional_t<std::is_enum_v<T>, T, bool>;
    constexpr auto width = static_cast<unsigned>(std::bit_width(limit<Number>()));
    if constexpr (reads()) take(value, all >> used & ((1U << width) - 1));
    if constexpr (!reads()) all |= static_cast<unsigned>(static_cast<Number>(value)) << used;
    used += width;
  }

  Stream& stream_;
  const std::uint32_t level_;
  std::uint32_t level_used_ = 1;
};
using FieldWriter = Fields<std::string>;
using FieldReader = Fields<Reader>;

/// A whole record, command or message: a version byte, then fields.
///
/// The byte is `version`, plus N - 1 if the newest field in the bytes is of level N. So a reader
/// needs no level, a release rejects fields that it does not know, and a value without new fields
/// has the same bytes at every level.
struct Format {
  std::uint8_t version;   ///< the version byte of level 1; never changes
  std::string_view name;  ///< for errors

  /// Leaves out the fields of levels above `level`.
  void append(std::string& out, std::uint32_t level, const auto&... values) const {
    const std::size_t at = out.size();
    put_u8(out, version);
    FieldWriter f(out, level);
    f(values...);
    if (f.level_used() > 1) out[at] = static_cast<char>(version + f.level_used() - 1);
  }
  std::string encode(std::uint32_t level, const auto&... values) const {
    std::string out;
    append(out, level, values...);
    return out;
  }

  /// Fails unless `bytes` are exactly these values. Requires: the values have their defaults, which
  /// they keep for fields that the bytes lack.
  Status read(std::string_view bytes, auto&&... values) const {
    Reader reader(bytes);
    const std::uint32_t found = reader.u8();
    if (found < version) return error("cannot be read");
    FieldReader f(reader, found - version + 1);
    f(values...);
    if (f.level_used() < f.level()) return error("written by a newer release");
    return reader.done() ? Status() : error("cannot be read");
  }
  template <class T>
  Result<T> decode(std::string_view bytes) const {
    T value{};
    SKALD_RETURN_IF_ERROR(read(bytes, value));
    return value;
  }

  [[gnu::cold]] Status error(const char* why) const {
    return Error{std::string(name) + ": " + why};
  }
};

}  // namespace skald
