// What LevelDB's tables (table_file.h) and record logs (record_log.h) have in common.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skald::store {

inline std::uint64_t little_endian(std::string_view bytes) {
  std::uint64_t value = 0;
  for (std::size_t i = bytes.size(); i > 0; --i)
    value = (value << 8) | static_cast<unsigned char>(bytes[i - 1]);
  return value;
}

/// The form in which a CRC-32C is stored.
inline std::uint32_t masked(std::uint32_t crc) { return ((crc >> 15) | (crc << 17)) + 0xa282ead8U; }

/// One write of a key. That with the highest sequence number is in force.
struct Version {
  std::string key{};
  std::uint64_t sequence = 0;
  std::optional<std::string> value{};  ///< absent for a deletion

  /// From an *internal key*, which ends with 8 bytes of type and sequence number.
  static Version of(std::string_view internal, std::string_view value = {}) {
    if (internal.size() < 8) return {};
    const std::uint64_t tag = little_endian(internal.substr(internal.size() - 8));
    return {std::string(internal.substr(0, internal.size() - 8)), tag >> 8,
            (tag & 0xff) == 0 ? std::nullopt : std::optional<std::string>(value)};
  }
};

}  // namespace skald::store
