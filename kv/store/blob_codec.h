// The bytes of a blob file, and of the address that LevelDB keeps in place of a large value.
//
//   file     records
//   record   be32 CRC-32C of the rest | u8 1 if the value is compressed by Snappy | bytes key |
//            bytes value
//   address  "\0blob" | be64 file | be32 offset | be32 size of the record
//
// No other value has the form of an address, because each begins with a version above 0.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skald::store {

struct BlobAddress {
  std::uint64_t file = 0;
  std::uint32_t offset = 0;
  std::uint32_t size = 0;

  bool operator==(const BlobAddress&) const = default;
};

std::string encode(const BlobAddress& address);
/// Nothing if `value` is an ordinary one.
std::optional<BlobAddress> blob_address(std::string_view value);

void append_blob(std::string& file, std::string_view key, std::string_view value);

/// A record whose checksum is right. Its views point into the file's bytes.
struct BlobRecord {
  std::string_view bytes;  ///< the whole record
  std::string_view key;
  std::string_view stored;
  bool is_compressed = false;

  /// The record at the start of `bytes`; nothing if it is damaged.
  static std::optional<BlobRecord> at(std::string_view bytes);
  std::optional<std::string> value() const;
  /// The same into memory that is reused; false if it fails. Requires: is_compressed.
  bool unpack(std::string& plain) const;
};

}  // namespace skald::store
