#include "kv/store/blob_codec.h"

#include <snappy.h>

#include <memory>

#include "config/base/coding.h"
#include "kv/store/crc32c.h"

namespace skald::store {
namespace {

constexpr std::string_view kAddressMark("\0blob", 5);
constexpr std::size_t kChecksumBytes = 4;

}  // namespace

std::string encode(const BlobAddress& address) {
  std::string value(kAddressMark);
  put_be64(value, address.file);
  put_be32(value, address.offset);
  put_be32(value, address.size);
  return value;
}

std::optional<BlobAddress> blob_address(std::string_view value) {
  if (!value.starts_with(kAddressMark)) return std::nullopt;
  Reader reader(value.substr(kAddressMark.size()));
  const BlobAddress address{reader.be64(), reader.be32(), reader.be32()};
  return reader.done() ? std::optional(address) : std::nullopt;
}

/// As in LevelDB's tables, compression must save an eighth.
void append_blob(std::string& file, std::string_view key, std::string_view value) {
  const auto buffer =
      std::make_unique_for_overwrite<char[]>(snappy::MaxCompressedLength(value.size()));
  std::size_t size = 0;
  snappy::RawCompress(value.data(), value.size(), buffer.get(), &size);
  const std::string_view packed(buffer.get(), size);
  const bool compresses = size < value.size() / 8 * 7;
  const std::size_t start = file.size();
  file.append(kChecksumBytes, '\0');
  put_u8(file, compresses);
  put_bytes(file, key);
  put_bytes(file, compresses ? packed : value);
  std::string checksum;
  put_be32(checksum, crc32c(std::string_view(file).substr(start + kChecksumBytes)));
  checksum.copy(file.data() + start, kChecksumBytes);
}

std::optional<BlobRecord> BlobRecord::at(std::string_view bytes) {
  Reader reader(bytes);
  const std::uint32_t checksum = reader.be32();
  BlobRecord record;
  record.is_compressed = reader.u8() != 0;
  record.key = reader.bytes();
  record.stored = reader.bytes();
  if (!reader.ok()) return std::nullopt;
  record.bytes = bytes.substr(0, bytes.size() - reader.rest().size());
  if (crc32c(record.bytes.substr(kChecksumBytes)) != checksum) return std::nullopt;
  return record;
}

std::optional<std::string> BlobRecord::value() const {
  std::string plain;
  if (!is_compressed) return std::string(stored);
  if (!unpack(plain)) return std::nullopt;
  return plain;
}

bool BlobRecord::unpack(std::string& plain) const {
  return snappy::Uncompress(stored.data(), stored.size(), &plain);
}

}  // namespace skald::store
