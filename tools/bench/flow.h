// Tracks the messages from one publisher to one receiver, and counts exactly how many are lost,
// duplicated or out of order.
//
// While all is in order, a message costs a compare and two increments. Once a message is missing or
// early, a bitmap records the arrivals from the first gap on. It grows by one bit per message, and
// is freed when the gap closes.
#pragma once

#include <cstdint>
#include <vector>

namespace skald::bench {

class Flow {
 public:
  /// Starts counting at the first message that arrives, so that earlier ones do not count as lost.
  /// Use it for a receiver that joins midway.
  void begin_anywhere() { begins_anywhere_ = true; }

  /// Records the arrival of a message. Returns false if its sequence number has arrived before.
  bool take(std::uint64_t sequence) {
    if (sequence == contiguous_ && contiguous_ == end_) [[likely]] {
      ++contiguous_;
      ++end_;
      return true;
    }
    return take_slowly(sequence);
  }

  std::uint64_t unique() const { return contiguous_ - first_ + ahead_; }
  std::uint64_t duplicates() const { return duplicates_; }
  /// The number of messages that arrived after one with a higher sequence number.
  std::uint64_t disordered() const { return disordered_; }
  /// One past the highest sequence seen.
  std::uint64_t end() const { return end_; }
  /// The number of messages in the sequence range [first_, sent) that have not arrived.
  std::uint64_t lost(std::uint64_t sent) const {
    const std::uint64_t expected = sent > first_ ? sent - first_ : 0;
    return expected > unique() ? expected - unique() : 0;
  }

 private:
  bool take_slowly(std::uint64_t sequence) {
    if (begins_anywhere_ && unique() == 0) {
      first_ = sequence;
      contiguous_ = end_ = sequence + 1;
      return true;
    }
    if (sequence < contiguous_) {
      ++duplicates_;
      return false;
    }
    if (bits_.empty()) base_ = contiguous_ & ~std::uint64_t{63};
    const std::uint64_t word = (sequence - base_) >> 6;
    const std::uint64_t bit = std::uint64_t{1} << (sequence & 63);
    if (word >= bits_.size()) bits_.resize(word + 1 + word / 2);
    if ((bits_[word] & bit) != 0) {
      ++duplicates_;
      return false;
    }
    bits_[word] |= bit;
    ++ahead_;
    if (sequence < end_) {
      ++disordered_;
    } else {
      end_ = sequence + 1;
    }
    if (sequence == contiguous_) close_gap();
    return true;
  }

  void close_gap() {
    while (contiguous_ < end_) {
      const std::uint64_t offset = contiguous_ - base_;
      if ((bits_[offset >> 6] >> (offset & 63) & 1) == 0) break;
      ++contiguous_;
      --ahead_;
    }
    if (contiguous_ == end_) {
      bits_.clear();
      return;
    }
    const std::uint64_t done = (contiguous_ - base_) >> 6;  // words that are no longer needed
    if (done < 1024 || done < bits_.size() / 2) return;
    bits_.erase(bits_.begin(), bits_.begin() + static_cast<std::ptrdiff_t>(done));
    base_ += done << 6;
  }

  std::uint64_t first_ = 0;
  std::uint64_t contiguous_ = 0;  // all sequence numbers in [first_, contiguous_) have arrived
  std::uint64_t end_ = 0;
  std::uint64_t ahead_ = 0;  // messages received at or above contiguous_
  std::uint64_t duplicates_ = 0;
  std::uint64_t disordered_ = 0;
  bool begins_anywhere_ = false;
  std::uint64_t base_ = 0;  // sequence of bits_[0]'s lowest bit; a multiple of 64
  std::vector<std::uint64_t> bits_;
};

}  // namespace skald::bench
