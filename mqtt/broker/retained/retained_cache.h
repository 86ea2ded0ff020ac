// Keeps the retained messages whose payloads a loop has read from disk. Clients that want the same
// message share one copy.
//
// Owned by the loop's RetainedFeeds. Beyond kBytesMax, the oldest messages go; all go after
// kKeptMs.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <deque>

#include "mqtt/broker/interface/messages.h"

namespace skald::broker {

class RetainedCache {
 public:
  static constexpr std::size_t kBytesMax = 8 << 20;
  static constexpr std::size_t kReadingBytesMax = 1 << 20;
  static constexpr mqtt::TimeMs kKeptMs = 10'000;

  /// The whole message, or null if it must be read. The pointer is valid until the cache changes.
  const mqtt::PublicationRef* find(const retain::Entry& entry) const {
    if (!entry.is_on_disk()) return &entry;
    const auto found = messages_.find(&*entry);
    return found == messages_.end() ? nullptr : &found->second;
  }
  /// False while enough reads are under way.
  bool may_read() const { return reading_bytes_ < kReadingBytesMax; }
  void begin(const RetainedRead& read);
  /// Takes all messages out of the answer. It keeps them, however large, at least until the next
  /// answer.
  void end(RetainedRead& read, mqtt::TimeMs now_ms);
  void tick(mqtt::TimeMs now_ms);
  /// Drops all messages. Reads that are under way still count.
  void clear();
  std::size_t bytes() const { return bytes_ + reading_bytes_; }

 private:
  void drop_oldest();

  absl::flat_hash_map<const mqtt::Publication*, mqtt::PublicationRef> messages_;
  std::deque<std::pair<mqtt::TimeMs, retain::Entry>> by_age_;  // keeps the keys of messages_ alive
  std::size_t bytes_ = 0;
  std::size_t reading_bytes_ = 0;
};

}  // namespace skald::broker
