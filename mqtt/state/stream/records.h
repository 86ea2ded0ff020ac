// The stored records of a partition. They lie in an inbox range, under the prefix of its name.
//
// Key: prefix | u8 tag | rest
//   header  nothing
//   recent  publisher                        see queue::RecentNumbers; may outlive the partition
//   chunk   be64 first offset                a closed Chunk
//   page    be64 number                      kPageEntries entries of the open chunk
//   tail    nothing                          the open Chunk, and its entries beyond the pages
//   index   be64 (first offset + bucket)     the entries of a closed chunk whose keys fall there
//   block   be64 number                      a Block
// An *entry* says that a block has a key: be32 Key::indexed() | be16 block within the chunk.
//
// Blocks and buckets are numbered, so a chunk can be erased without reading it. They come last, so
// that a rebuild can seek past them.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/fields.h"
#include "mqtt/state/queue/records.h"
#include "mqtt/state/stream/types.h"

namespace skald::stream {

/// The values are greater than those of queue::Tag.
enum class Tag : std::uint8_t { header = 24, recent, chunk, page, tail, index, block };

/// For all values, and for the answers to operations.
inline constexpr Format kFormat{1, "stream"};

template <class... Number>
std::string record_key(std::string_view prefix, Tag tag, Number... number) {
  return queue::key_of(prefix, static_cast<queue::Tag>(tag), Offset{number}...);
}

/// The bytes that a block needs beside its messages, as neighbouring keys share their prefix.
inline constexpr std::size_t kRecordBytes = 28;
inline constexpr std::size_t kEntryBytes = 6;
inline constexpr std::size_t kPageEntries = 128;

/// How far the wall times that some messages show are ahead of the stamps of their Appends.
struct Skew {
  std::int64_t least_ms = 0;
  std::int64_t most_ms = 0;

  void add(const Skew& more) {
    least_ms = std::min(least_ms, more.least_ms);
    most_ms = std::max(most_ms, more.most_ms);
  }
  void fields(auto& f) {
    auto least = static_cast<std::uint64_t>(least_ms), most = static_cast<std::uint64_t>(most_ms);
    f.fixed(least, most);
    if (f.reads()) *this = {static_cast<std::int64_t>(least), static_cast<std::int64_t>(most)};
    f.check(least_ms >= -kMaxMs && least_ms <= most_ms && most_ms <= kMaxMs);
  }

  /// Greater times count as this one, so that no sum overflows.
  static constexpr std::int64_t kMaxMs = 1LL << 60;
  static std::int64_t signed_ms(std::uint64_t ms) {
    return static_cast<std::int64_t>(std::min<std::uint64_t>(ms, kMaxMs));
  }
};

/// Consecutive blocks, which are indexed and erased together.
struct Chunk {
  static constexpr std::uint32_t kBucketEntries = 512;  ///< on average

  Offset first = 0;
  std::uint64_t first_block = 1;
  std::uint32_t messages = 0;
  std::uint32_t blocks = 0;
  std::uint32_t entries = 0;
  std::uint64_t bytes = 0;  ///< of its blocks and entries
  // The stamps of its first and last Append.
  std::uint64_t first_ms = 0;
  std::uint64_t last_ms = 0;
  std::optional<Skew> skew{};  ///< unknown if the chunk began below level 4

  Offset end() const { return first + messages; }
  std::uint64_t end_block() const { return first_block + blocks; }
  std::uint64_t buckets() const {
    return (std::uint64_t{entries} + kBucketEntries - 1) / kBucketEntries;
  }
  std::uint64_t bucket_of(std::uint32_t key) const { return key * buckets() >> 32; }
  void fields(auto& f) {
    f(first, first_block, messages, blocks, entries, bytes, first_ms, last_ms);
    if (f.since(4)) f(skew);
  }
};

struct Tail {
  Chunk open{};
  std::string_view entries{};

  void fields(auto& f) { f(open, entries); }
};

/// The messages of one Append. Their `stamp_ms` is wall time, and they name no tenant. Their
/// publisher is only in their queue::Stamp, which they lack below level 5.
struct Block {
  Offset first = 0;
  std::uint32_t count = 0;
  std::uint64_t stamp_ms = 0;  ///< of the Append, in node time
  std::string_view messages{};
  /// By Snappy, whose releases may choose different bytes. So sizes are counted before that.
  bool is_compressed = false;

  void fields(auto& f) {
    f(first, count, stamp_ms, is_compressed);
    f.rest(messages);
  }
};

struct Header {
  Declaration declaration{};
  Offset kept_from = 0;          ///< earlier messages are purged, and are being erased
  std::uint64_t changed_ms = 0;  ///< when it took the declaration
  // Messages for which there was no room:
  std::uint64_t refused = 0;  ///< their publishers got an error
  std::uint64_t dropped = 0;  ///< QoS 0
  Offset resized_at = 0;      ///< earlier chunks were made for other limits
  Cut cut{};                  ///< of the last Trim
  /// The offsets that the last restore has skipped, because lost messages may have had them.
  Offset gap_from = 0;
  Offset gap_to = 0;
  std::uint64_t blanks = 0;  ///< the number of applied queue::Blanks
  /// The size to which a Shrink is taking the partition, or else kWholeStream. 0: it has an equal
  /// part of max_bytes, as below level 5 and in the journal.
  std::uint64_t allowance = 0;
  static constexpr std::uint64_t kWholeStream = UINT64_MAX;

  /// Takes a newer version. `end` is the end of the partition's log.
  void follow(const Declaration& next, Offset end, std::uint64_t now_ms) {
    if (next.is_deleted || next.birth != declaration.birth || next.purges != declaration.purges)
      kept_from = end;
    if (next.birth != declaration.birth) refused = dropped = 0;
    if (allowance != 0) allowance = kWholeStream;
    declaration = next;
    changed_ms = now_ms;
  }
  void fields(auto& f) {
    f(declaration, kept_from, changed_ms, refused, dropped);
    if (f.since(3)) f(resized_at, cut, gap_from, gap_to, blanks);
    if (f.since(5)) f(allowance);
  }
};

}  // namespace skald::stream
