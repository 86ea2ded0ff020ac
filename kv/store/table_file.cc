#include "kv/store/table_file.h"

#include <snappy.h>

#include <utility>

#include "config/base/coding.h"
#include "kv/store/crc32c.h"
#include "kv/store/files.h"

namespace skald::store {
namespace {

constexpr std::size_t kFooterBytes = 48;
constexpr std::size_t kTrailerBytes = 5;
constexpr std::uint64_t kTableMagic = 0xdb4775248b80fb57;

}  // namespace

Status TableFile::verify(FileSystem& files, const std::string& path) {
  TableFile table(files, path);
  SKALD_RETURN_IF_ERROR(table.open());
  const auto filters = table.handles(table.meta_index_);
  SKALD_RETURN_IF_ERROR(filters);
  table.blocks_.insert(table.blocks_.end(), filters->begin(), filters->end());
  for (std::size_t block = 0; block < table.blocks(); ++block) {
    SKALD_RETURN_IF_ERROR(table.check(block));
  }
  return {};
}

void TableFile::release() {
  if (file_ >= 0) files_.close(std::exchange(file_, -1));
}

Error TableFile::bad(std::uint64_t offset) const {
  return damage(path_ + ": damaged after byte " + std::to_string(offset));
}

Result<std::string> TableFile::bytes_at(std::uint64_t offset, std::uint64_t size) {
  if (offset > size_ || size > size_ - offset)
    return bad(size_ - std::min<std::uint64_t>(size_, kFooterBytes));
  if (file_ < 0 && (file_ = files_.open_read(path_)) < 0) return read_error(path_, file_);
  std::string bytes(size, '\0');
  if (const std::int64_t got = read_fully(files_, file_, offset, bytes); got < 0)
    return read_error(path_, got);
  return bytes;
}

/// The block as it is stored, followed by its type.
Result<std::string> TableFile::checked(Handle block) {
  Result<std::string> bytes = bytes_at(block.offset, std::min(block.size, size_) + kTrailerBytes);
  if (!bytes) return bytes;
  const std::uint64_t stored = little_endian(std::string_view(*bytes).substr(block.size + 1));
  bytes->resize(block.size + 1);
  if (masked(crc32c(*bytes)) != stored) return bad(block.offset);
  return bytes;
}

Result<TableFile::Entries> TableFile::entries(Handle block) {
  const Result<std::string> stored = checked(block);
  SKALD_RETURN_IF_ERROR(stored);
  std::string bytes = stored->substr(0, block.size);
  if (stored->back() != 0 && !snappy::Uncompress(stored->data(), block.size, &bytes))
    return bad(block.offset);
  if (bytes.size() < 4) return bad(block.offset);
  const std::uint64_t restart_bytes = 4 + 4 * little_endian(bytes.substr(bytes.size() - 4));
  if (restart_bytes > bytes.size()) return bad(block.offset);
  Entries all;
  std::string key;
  for (Reader in(std::string_view(bytes).substr(0, bytes.size() - restart_bytes));
       !in.rest().empty();) {
    const std::uint64_t shared = in.varint(), own = in.varint(), value_bytes = in.varint();
    key = key.substr(0, shared).append(in.raw(own));
    all.emplace_back(key, in.raw(value_bytes));
    if (!in.ok()) return bad(block.offset);
  }
  return all;
}

Result<std::vector<TableFile::Handle>> TableFile::handles(Handle index) {
  const Result<Entries> found = entries(index);
  SKALD_RETURN_IF_ERROR(found);
  std::vector<Handle> all;
  for (const auto& [key, value] : *found) {
    Reader in(value);
    all.push_back({in.varint(), in.varint()});
  }
  return all;
}

Status TableFile::open() {
  const std::int64_t size = files_.size(path_);
  if (size < 0) return read_error(path_, size);
  size_ = static_cast<std::uint64_t>(size);
  const Result<std::string> footer = bytes_at(size_ - kFooterBytes, kFooterBytes);
  SKALD_RETURN_IF_ERROR(footer);
  Reader in(std::string_view(*footer).substr(0, kFooterBytes - 8));
  meta_index_ = {in.varint(), in.varint()};
  const Handle index{in.varint(), in.varint()};
  if (in.rest().find_first_not_of('\0') != std::string_view::npos ||
      little_endian(footer->substr(kFooterBytes - 8)) != kTableMagic)
    return bad(size_ - kFooterBytes);
  auto found = handles(index);
  SKALD_RETURN_IF_ERROR(found);
  blocks_ = std::move(*found);
  return {};
}

/// Blocks lie end to end. The data is followed by a filter, which has no entries, or by an empty
/// index of filters.
bool TableFile::search() {
  constexpr std::uint64_t kPieceBytes = 4096;
  std::string rest;  // from the beginning of the next block on
  std::uint32_t crc = 0;
  for (Handle next; next.offset + next.size + kTrailerBytes <= size_;) {
    if (const std::uint64_t end = next.offset + rest.size();
        rest.size() < next.size + kTrailerBytes) {
      const Result<std::string> more = bytes_at(end, std::min(kPieceBytes, size_ - end));
      if (!more) return false;
      rest += *more;
    }
    const std::string_view trailer = std::string_view(rest).substr(next.size, kTrailerBytes);
    crc = crc32c(trailer.substr(0, 1), crc);
    if ((trailer[0] & ~1) != 0 || masked(crc) != little_endian(trailer.substr(1))) {
      ++next.size;
      continue;
    }
    if (const Result<Entries> found = entries(next); !found || found->empty()) return true;
    blocks_.push_back(next);
    rest.erase(0, next.size + kTrailerBytes);
    next = {next.offset + next.size + kTrailerBytes, crc = 0};
  }
  return false;
}

Status TableFile::check(std::size_t block) {
  const Result<std::string> bytes = checked(blocks_[block]);
  return bytes ? Status() : bytes.error();
}

Result<std::vector<Version>> TableFile::read(std::size_t block) {
  const Result<Entries> found = entries(blocks_[block]);
  SKALD_RETURN_IF_ERROR(found);
  std::vector<Version> all;
  for (const auto& [key, value] : *found) all.push_back(Version::of(key, value));
  return all;
}

/// The filter block ends with the offsets of its filters, the offset of those, and the logarithm of
/// the bytes of table that each filter covers.
std::string TableFile::filter_of(std::size_t block) {
  const auto filters = handles(meta_index_);
  if (!filters || filters->empty() || filters->front().size < 5) return {};
  const Result<std::string> bytes = checked(filters->front());
  if (!bytes) return {};
  const std::size_t size = filters->front().size;
  const auto word_at = [&bytes](std::size_t at) { return little_endian(bytes->substr(at, 4)); };
  const std::uint64_t at =
      word_at(size - 5) + 4 * (blocks_[block].offset >> ((*bytes)[size - 1] & 63));
  if (at + 8 >= size || word_at(at) > size) return {};
  return bytes->substr(word_at(at), word_at(at + 4) - word_at(at));
}

}  // namespace skald::store
