// The messages of one partition: its blocks, in chunks, with an index by key (records.h).
//
// Owned by its Partition. It keeps 80 bytes of memory for each chunk, and the entries of the open
// chunk. It never reads the store.
#pragma once

#include <deque>
#include <span>
#include <string>
#include <string_view>

#include "mqtt/state/queue/queue.h"
#include "mqtt/state/stream/records.h"

namespace skald::stream {

using queue::Step;

/// The record of a block that is not compressed yet.
std::string block_value(Block block);

class Log {
 public:
  /// A chunk is closed when it has this many.
  static constexpr std::uint32_t kChunkMessages = 8192;
  static constexpr std::uint32_t kChunkBlocks = 2048;

  /// `prefix` must outlive this object.
  explicit Log(std::string_view prefix) : prefix_(prefix), chunks_(1) {}

  /// Adds a block. `keys` has Key::indexed() for each of its messages, and at least one.
  void append(Step& step, std::string_view messages, std::span<const std::uint32_t> keys);
  /// Writes the index of the open chunk, and begins another one. Requires: it has messages.
  void close(Step& step);
  /// The next block begins at this higher offset. Call append() next.
  void skip_to(Step& step, Offset offset);
  /// Erases the oldest chunk, whose blocks before `cut` are gone. Requires: !empty().
  void erase_oldest(Step& step, const Cut& cut);
  /// Loads one record during a rebuild, in key order. False: the record is malformed.
  bool load(Tag tag, std::string_view value);

  /// All chunks, oldest first. The last is the open one, and the only one that may be empty.
  const std::deque<Chunk>& chunks() const { return chunks_; }
  const Chunk& open() const { return chunks_.back(); }
  /// The chunk that has the offset. For one in a gap, the first returns the chunk before, and the
  /// second the one after. Requires: the offset lies within the log.
  const Chunk& chunk_of(Offset offset) const;
  const Chunk& chunk_from(Offset offset) const;
  /// The number of messages from this offset on.
  std::uint64_t messages_from(Offset offset) const;
  /// The entries of the open chunk, from this block on.
  std::string_view open_entries(std::uint64_t from_block) const;
  bool empty() const { return chunks_.front().messages == 0; }
  Offset end() const { return open().end(); }
  std::uint64_t bytes() const { return bytes_; }
  std::size_t memory() const { return chunks_.size() * sizeof(Chunk) + entries_.size(); }

 private:
  bool parts_at(const Skew& next, std::uint64_t now_ms) const;
  void begin_chunk() { chunks_.push_back({open().end(), open().end_block()}); }
  void write_tail(Step& step) const;

  const std::string_view prefix_;
  std::deque<Chunk> chunks_;
  std::string entries_;  // of the open chunk, in the order of their blocks
  std::uint64_t bytes_ = 0;
  std::uint64_t messages_ = 0;
};

}  // namespace skald::stream
