// Bytes on their way to one client: written by the session, not yet taken by the socket.
//
// Small packets are copied into one contiguous buffer, which is cheaper than writev below about 2
// KB. Large payloads are referenced in place. An Output without pending bytes returns its buffer to
// the loop's BufferPool, so idle connections hold none.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/protocol/publication.h"

namespace skald::session {

/// Spare output buffers of one loop. Not thread safe.
class BufferPool {
 public:
  struct Buffer {
    std::unique_ptr<char[]> bytes;
    std::uint32_t capacity = 0;
  };

  /// A buffer of at least `capacity` bytes.
  Buffer take(std::size_t capacity);
  void give(Buffer buffer);
  /// Lowers the limit on the total size of spare buffers.
  void keep_at_most(std::size_t bytes) { spare_bytes_max_ = std::min(bytes, kSpareBytes); }

  static constexpr std::uint32_t kLargeFrom = 16 * 1024;
  /// The sum of the buffers of kLargeFrom bytes or more that were needed. The owner may reset it.
  std::size_t large_bytes_taken = 0;

 private:
  /// Limit on the total size of spare buffers; enough for a burst to a hundred clients. Buffers are
  /// reused because the kernel must zero fresh memory, which slows a fan-out by about 10%.
  static constexpr std::size_t kSpareBytes = 16 * 1024 * 1024;
  static constexpr std::uint32_t kSmallest = 4096;
  static constexpr std::uint32_t kLargestKept = 512 * 1024;

  std::vector<Buffer> spare_;
  std::size_t spare_bytes_ = 0;
  std::size_t spare_bytes_max_ = kSpareBytes;
};

class Output {
 public:
  /// One piece for writev.
  struct Piece {
    const char* data;
    std::size_t size;
  };

  explicit Output(BufferPool& pool) : pool_(&pool) {}
  ~Output() { clear(); }
  Output(const Output&) = delete;
  Output& operator=(const Output&) = delete;

  bool empty() const { return pending_ == 0; }
  /// Bytes waiting, referenced payloads included.
  std::size_t size() const { return pending_; }

  /// The number of waiting bytes in control packets that will be sent ahead of other output.
  std::size_t urgent_size() const { return urgent_ ? urgent_->bytes.size() - urgent_->sent : 0; }

  /// The memory that this output takes, without referenced payloads.
  std::size_t own_bytes() const { return buffer_.capacity + urgent_size(); }
  /// How many bytes extend() can give without a larger buffer, at least.
  std::size_t room() const { return buffer_.capacity - end_; }
  /// The number of referenced payloads, and the publication of each, oldest first.
  std::size_t references() const { return references_ ? references_->size() : 0; }
  const mqtt::PublicationRef& reference(std::size_t i) const {
    return (*references_)[i].publication;
  }

  /// Reserves `n` bytes at the end for the caller to fill; they count as written at once. The
  /// pointer is valid until the next call. Requires: the packet is completed (possibly by
  /// append_payload) before the next append_control or consume.
  char* extend(std::size_t n) {
    if (buffer_.capacity - end_ < n) grow(n);
    char* at = buffer_.bytes.get() + end_;
    end_ += static_cast<std::uint32_t>(n);
    pending_ += n;
    return at;
  }
  void append(std::string_view bytes) {
    if (!bytes.empty()) std::memcpy(extend(bytes.size()), bytes.data(), bytes.size());
  }
  /// Appends the payload of `publication` without copying it.
  void append_payload(mqtt::PublicationRef publication);
  /// Appends whole control packets, such as acks and PINGRESP, that should not wait behind bulk
  /// data. They overtake a large backlog, but stay in order among themselves.
  void append_control(std::string_view packets);

  /// Fills `pieces` with the first pending bytes in order; returns how many are set.
  std::size_t pieces(Piece* pieces, std::size_t max) const;
  /// The number of bytes to send next so that they end with a packet, and are at most `most`. Only
  /// a longer packet, or a run of control packets that overtakes, is cut. Requires: !empty().
  std::size_t whole_packets(std::size_t most) const;
  /// Removes the first `n` pending bytes, which the socket has taken. Requires: n <= size().
  void consume(std::size_t n);
  /// Drops everything.
  void clear();

 private:
  /// A payload that goes out after the buffer's bytes up to `position`.
  struct Reference {
    std::uint32_t position;
    mqtt::PublicationRef publication;
  };
  struct Urgent {
    std::string bytes;
    std::size_t sent = 0;
  };
  struct PacketEnd {
    std::uint32_t buffer;  // end offset of the packet in the buffer
    std::size_t size;      // size of the whole packet, including a referenced payload
    bool referenced;
  };

  /// Control packets overtake the rest only if at least this many bytes are waiting.
  static constexpr std::size_t kUrgentFrom = 16 * 1024;

  void grow(std::size_t n);
  void rebase(std::uint32_t by);
  PacketEnd packet_end(std::uint32_t start) const;
  bool is_urgent_next() const { return urgent_ && packet_sent_ == 0 && packet_ >= control_end_; }
  std::uint32_t urgent_position() const;
  std::size_t consume_urgent(std::size_t n);
  std::size_t consume_packet(std::size_t n);

  // The fields that extend() uses come first, so that they share a cache line.
  BufferPool::Buffer buffer_;
  std::uint32_t end_ = 0;
  std::uint32_t packet_ = 0;  // offset of the first packet that is not yet fully sent
  std::size_t pending_ = 0;
  BufferPool* pool_;
  std::uint32_t packet_sent_ = 0;  // bytes already sent of the packet at packet_
  std::uint32_t control_end_ = 0;  // end of the last control packet in the buffer
  std::unique_ptr<std::vector<Reference>> references_;
  std::unique_ptr<Urgent> urgent_;
};

}  // namespace skald::session
