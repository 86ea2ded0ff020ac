#include "mqtt/broker/retained/retained_cache.h"

#include <algorithm>

namespace skald::broker {

static std::size_t bytes_of(const RetainedRead& read) {
  std::size_t bytes = 0;
  for (const retain::Entry& entry : read.entries) bytes += entry.whole_bytes();
  return bytes;
}

void RetainedCache::begin(const RetainedRead& read) { reading_bytes_ += bytes_of(read); }

void RetainedCache::end(const RetainedRead& read, mqtt::TimeMs now_ms) {
  const std::size_t bytes = bytes_of(read);
  reading_bytes_ -= std::min(reading_bytes_, bytes);  // the loop of an earlier epoch may have asked
  while (!by_age_.empty() && bytes_ + bytes > kBytesMax) drop_oldest();
  for (std::size_t i = 0; i < read.messages.size(); ++i) {
    if (!read.messages[i] || !messages_.emplace(&*read.entries[i], read.messages[i]).second)
      continue;
    by_age_.emplace_back(now_ms, read.entries[i]);
    bytes_ += read.entries[i].whole_bytes();
  }
}

void RetainedCache::tick(mqtt::TimeMs now_ms) {
  while (!by_age_.empty() && by_age_.front().first + kKeptMs <= now_ms) drop_oldest();
}

void RetainedCache::drop_oldest() {
  messages_.erase(&*by_age_.front().second);
  bytes_ -= by_age_.front().second.whole_bytes();
  by_age_.pop_front();
}

}  // namespace skald::broker
