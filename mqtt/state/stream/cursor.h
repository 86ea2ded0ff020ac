// The reading of one partition, on the reader's side: the messages that have been fetched, and the
// window that is left.
//
// A pure value, owned by a Scan. It has at most one Fetch open.
#pragma once

#include <optional>
#include <string>

#include "mqtt/protocol/publication.h"
#include "mqtt/state/queue/envelope.h"
#include "mqtt/state/stream/types.h"

namespace skald::stream {

class Cursor {
 public:
  enum class State : std::uint8_t {
    unheard,  ///< no Fetch has succeeded yet
    behind,
    at_end,
    beyond,  ///< see Fetched::Result
  };

  Cursor(std::uint32_t partition, const Window& window, bool backward)
      : partition_(partition), backward_(backward), window_(window) {}

  /// Takes the answer to the open Fetch.
  void hear(Fetched fetched);
  /// Drops the messages, so that they are fetched again.
  void drop();
  /// Goes on to the next message. Requires: !empty().
  void pop();

  std::uint32_t partition() const { return partition_; }
  const Window& window() const { return window_; }
  State state() const { return state_; }
  /// True if any answer has said so.
  bool was_overtaken() const { return was_overtaken_; }
  std::uint64_t needs() const { return needs_; }
  /// The time of receipt of the next message. Requires: !empty() || needs() > 0.
  std::uint64_t next_ms() const { return empty() ? needs_ms_ : front_.info.stamp_ms; }
  bool empty() const { return buffer_.empty(); }
  /// The size of the messages after the next one, and the memory of all.
  std::size_t bytes_ahead() const { return buffer_.size() - at_; }
  std::size_t memory() const { return buffer_.size(); }
  /// The next message and its offset, valid until the next change. Requires: !empty().
  const mqtt::PublicationView& front() const { return front_; }
  Offset offset() const { return offset_; }
  /// Its stamp, which front() is without. A client may see only the id.
  const std::optional<queue::Stamp>& stamp() const { return stamp_; }
  /// The bound of a window that goes on with the next message.
  Offset position() const;

  // These flags are maintained by the owner.
  bool is_asked = false;
  bool is_postponed = false;  ///< its last Fetch has failed, or there was no memory for it

 private:
  const std::uint32_t partition_;
  const bool backward_;
  State state_ = State::unheard;
  bool ignores_answer_ = false;
  bool was_overtaken_ = false;
  Window window_;
  std::uint64_t needs_ = 0;
  std::uint64_t needs_ms_ = 0;
  std::string buffer_;        // like Fetched::messages
  std::size_t front_at_ = 0;  // where the next message begins in buffer_
  std::size_t at_ = 0;        // where it ends
  Offset offset_ = 0;
  mqtt::PublicationView front_;
  std::optional<queue::Stamp> stamp_;
};

}  // namespace skald::stream
