// Helpers for writing packets and properties whose lengths are not known in advance.
//
// One byte each is reserved for Remaining Length and Property Length, which is nearly always
// enough. If a length needs more bytes, the data after it is shifted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::codec {

/// Prefixes the bytes written during its lifetime with their length, a variable byte integer, which
/// the destructor fills in.
class LengthPrefixed {
 public:
  explicit LengthPrefixed(std::string& out) : out_(out) {
    out_.push_back('\0');
    begin_ = out_.size();
  }
  ~LengthPrefixed();
  LengthPrefixed(const LengthPrefixed&) = delete;
  LengthPrefixed& operator=(const LengthPrefixed&) = delete;

 private:
  std::string& out_;
  std::size_t begin_;
};

/// Writes the first byte of a packet. Whatever is appended during this object's lifetime becomes
/// the body, and the destructor fills in the Remaining Length.
class PacketWriter {
 public:
  PacketWriter(PacketType type, unsigned flags, std::string& out)
      : body_(put_first(type, flags, out)) {}

 private:
  static std::string& put_first(PacketType type, unsigned flags, std::string& out) {
    out.push_back(static_cast<char>(static_cast<unsigned>(type) << 4 | flags));
    return out;
  }

  LengthPrefixed body_;
};

inline void put_u8(unsigned value, std::string& out) { out.push_back(static_cast<char>(value)); }

inline void put_id(Property id, std::string& out) { put_u8(static_cast<unsigned>(id), out); }

// Each function below writes one property. The overloads that take a std::optional write nothing if
// it is empty.
inline void put_byte_property(Property id, unsigned value, std::string& out) {
  put_id(id, out);
  put_u8(value, out);
}
inline void put_u16_property(Property id, std::uint16_t value, std::string& out) {
  put_id(id, out);
  put_u16(value, out);
}
inline void put_u32_property(Property id, std::uint32_t value, std::string& out) {
  put_id(id, out);
  put_u32(value, out);
}
inline void put(Property id, const std::optional<bool>& value, std::string& out) {
  if (value) put_byte_property(id, *value ? 1 : 0, out);
}
inline void put(Property id, const std::optional<std::uint16_t>& value, std::string& out) {
  if (value) put_u16_property(id, *value, out);
}
inline void put(Property id, const std::optional<std::uint32_t>& value, std::string& out) {
  if (value) put_u32_property(id, *value, out);
}
inline void put(Property id, const std::optional<std::string>& value, std::string& out) {
  if (!value) return;
  put_id(id, out);
  put_string(*value, out);
}
void put_user_properties(const UserProperties& properties, std::string& out);

}  // namespace skald::codec
