// Remembers the offsets, times and topics of large blocks, so that reads (read.h) need not load
// their payloads again only to pass them.
//
// One for each inbox store. Bound: at kBytesMax it forgets everything.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/state/stream/types.h"

namespace skald::stream {

struct Outline {
  Offset first = 0;
  std::uint32_t count = 0;
  std::uint64_t stamp_ms = 0;
  std::optional<std::vector<std::string>> topics{};  ///< absent if they are too many or too long
};

class Outlines {
 public:
  static constexpr std::size_t kBytesMax = 1 << 20;
  static constexpr std::size_t kTopicsBytesMax = 2 << 10;

  /// `key` must also tell apart the births of a stream. The result is valid until the next change.
  const Outline* find(const std::string& key) const {
    const auto found = all_.find(key);
    return found == all_.end() ? nullptr : &found->second;
  }
  void add(std::string key, Outline outline) {
    constexpr std::size_t kNodeBytes = 128;
    std::size_t bytes = 0;
    for (const std::string& topic : outline.topics.value()) bytes += sizeof topic + topic.size();
    if (bytes > kTopicsBytesMax) {
      outline.topics.reset();
      bytes = 0;
    }
    if (bytes_ >= kBytesMax) clear();
    bytes_ += kNodeBytes + key.size() + bytes;
    all_.insert_or_assign(std::move(key), std::move(outline));
    ++added_;
  }
  void clear() {
    all_.clear();
    bytes_ = 0;
  }
  bool empty() const { return all_.empty(); }
  /// The number of calls of add().
  std::uint64_t added() const { return added_; }

 private:
  std::map<std::string, Outline> all_;
  std::size_t bytes_ = 0;
  std::uint64_t added_ = 0;
};

}  // namespace skald::stream
