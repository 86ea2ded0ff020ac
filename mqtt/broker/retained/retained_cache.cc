#include "mqtt/broker/retained/retained_cache.h"

#include <algorithm>

namespace skald::broker {

static std::size_t bytes_of(const RetainedRead& read) {
  std::size_t bytes = 0;
  for (const retain::Entry& entry : read.entries) bytes += entry.whole_bytes();
  return bytes;
}

void RetainedCache::begin(const RetainedRead& read) { reading_bytes_ += bytes_of(read); }

void RetainedCache::end(RetainedRead& read, mqtt::TimeMs now_ms) {
  const std::size_t bytes = bytes_of(read);
  reading_bytes_ -= std::min(reading_bytes_, bytes);  // the loop of an earlier epoch may have asked
  while (!by_age_.empty() && bytes_ + bytes > kBytesMax) drop_oldest();
  messages_.reserve(read.messages.size());
  for (std::size_t i = 0; i < read.messages.size(); ++i) {
    retain::Entry& entry = read.entries[i];
    if (!read.messages[i] || !messages_.try_emplace(&*entry, std::move(read.messages[i])).second)
      continue;
    bytes_ += entry.whole_bytes();
    by_age_.emplace_back(now_ms, std::move(entry));
  }
}

void RetainedCache::tick(mqtt::TimeMs now_ms) {
  while (!by_age_.empty() && by_age_.front().first + kKeptMs <= now_ms) drop_oldest();
}

void RetainedCache::clear() {
  messages_.clear();
  by_age_.clear();
  bytes_ = 0;
}

void RetainedCache::drop_oldest() {
  messages_.erase(&*by_age_.front().second);
  bytes_ -= by_age_.front().second.whole_bytes();
  by_age_.pop_front();
}

}  // namespace skald::broker
