// The blocks in which a queue stores its messages. Loops write them, and the queue's leader reads
// them for consumers.
#pragma once

#include <absl/container/inlined_vector.h>

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "mqtt/protocol/publication.h"
#include "mqtt/state/queue/types.h"

namespace skald::queue {

class Queue;

/// A block of messages is closed at this size. Blocks are read whole, even for a consumer that
/// needs only one message, so they should stay small.
inline constexpr std::size_t kBlockBytes = 64 << 10;
/// Limit on the message bytes in one batch (Claims). The last message may exceed it.
inline constexpr std::size_t kClaimsBytes = 256 << 10;

/// Requires: !is_full(append).
void add_message(Append& append, const mqtt::PublicationView& publication);
inline bool is_full(const Append& append) {
  return append.heads.size() >= kMaxBlockMessages || append.block.size() >= kBlockBytes;
}

/// Reads messages from stored blocks. It caches the blocks, because the consumers served after one
/// command mostly need the same few.
class BlockReader {
 public:
  /// Returns the stored value of a key, or nullopt if it cannot be read now.
  using Get = std::function<std::optional<std::string>(const std::string& key)>;

  explicit BlockReader(Get get) : get_(std::move(get)) {}

  /// Returns the encoded publication at `offset`, or an empty view if it cannot be read now. The
  /// view is valid until the next call. Requires: the queue still has the message.
  std::string_view message(const Queue& queue, Offset offset);
  /// One batch of the consumer's open claims with their messages, starting at claim number `from`.
  /// Requires: the queue has the consumer.
  Claims claims(const Queue& queue, const ConsumerId& consumer, std::uint64_t from);

 private:
  static constexpr std::size_t kKeptBytes = 4 << 20;

  struct Block {
    std::string bytes;
    absl::InlinedVector<std::string_view, 8> messages;
  };

  const Get get_;
  const Queue* queue_ = nullptr;                    // the queue that blocks_ belong to
  std::map<Offset, Block, std::greater<>> blocks_;  // by first offset
  std::size_t bytes_ = 0;
};

}  // namespace skald::queue
