// Notices that one key fills a partition, and so erases the history of its other keys.
//
// Owned by its Partition. It is not stored, and no command depends on it. Boyer and Moore's
// majority vote finds the key with most of the recent bytes.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <string>
#include <string_view>

namespace skald::stream {

class FloodWatch {
 public:
  /// A flood has most of the bytes, and this many times those of the average other key.
  static constexpr std::uint64_t kFactor = 20;

  /// `key` is a Key::indexed().
  void add(std::uint32_t key, std::uint64_t bytes) {
    keys_ |= std::uint64_t{1} << key % 64;
    all_bytes_ += bytes;
    if (key == key_) {
      lead_ += bytes;
      own_bytes_ += bytes;
    } else if (lead_ > bytes) {
      lead_ -= bytes;
    } else {
      key_ = key;
      lead_ = own_bytes_ = bytes;
      topic_.clear();
    }
  }
  /// Takes the last message of a block. Older bytes count half for each eighth of the partition.
  void end_block(std::uint32_t key, std::string_view topic, std::uint64_t partition_bytes) {
    constexpr std::size_t kTopicBytes = 256;
    if (key == key_ && topic_.empty() && dominates()) topic_ = topic.substr(0, kTopicBytes);
    if (all_bytes_ < partition_bytes / 4) return;
    for (std::uint64_t* bytes : {&lead_, &own_bytes_, &all_bytes_}) *bytes /= 2;
  }
  /// Reports that a chunk of `first_ms` is erased for lack of room. A flood that goes on erases the
  /// next one within a sixteenth of that age.
  void erased(std::uint64_t first_ms, std::uint64_t now_ms) {
    until_ms_ = now_ms + std::clamp<std::uint64_t>((now_ms - first_ms) / 8, 30'000, 600'000);
  }

  /// A topic of the key that floods the partition; empty if there is none.
  std::string_view topic(std::uint64_t now_ms) const {
    return now_ms < until_ms_ && dominates() ? topic_ : std::string_view();
  }

 private:
  bool dominates() const {
    const std::uint64_t rest = all_bytes_ - own_bytes_;
    if (own_bytes_ <= rest || std::has_single_bit(keys_)) return false;
    return own_bytes_ * static_cast<std::uint64_t>(std::popcount(keys_) - 1) >= kFactor * rest;
  }

  std::uint64_t keys_ = 0;  // a bit for each key that has come, by its hash
  std::uint32_t key_ = 0;   // the candidate
  std::uint64_t lead_ = 0;
  std::uint64_t own_bytes_ = 0;
  std::uint64_t all_bytes_ = 0;
  std::uint64_t until_ms_ = 0;
  std::string topic_;
};

}  // namespace skald::stream
