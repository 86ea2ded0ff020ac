#include "mqtt/state/stream/log.h"

#include <snappy.h>

#include <algorithm>
#include <vector>

#include "config/base/release.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/queue/blank.h"

namespace skald::stream {
namespace {

constexpr std::size_t kPageBytes = kPageEntries * kEntryBytes;
/// Smaller blocks are left to the store, which compresses several together.
constexpr std::size_t kCompressFromBytes = 1024;

/// Writes a record whose key does not exist.
void add(Step& step, std::string key, std::string value) {
  step.writes.push_back({range::Write::Kind::put, std::move(key), std::move(value), true});
}

Skew skew_of(std::string_view messages, std::uint64_t stamp_ms) {
  Skew skew{Skew::kMaxMs, -Skew::kMaxMs};
  mqtt::PublicationView message;
  for (Reader in(messages); !in.rest().empty() && mqtt::read_publication(in, message);) {
    const std::int64_t ms = Skew::signed_ms(message.info.stamp_ms) - Skew::signed_ms(stamp_ms);
    if (!queue::is_placeholder(message)) skew.add({ms, ms});
  }
  return skew.least_ms <= skew.most_ms ? skew : Skew{};
}

}  // namespace

/// The store rewrites a block several times, because each partition grows at another key. If the
/// block is compressed already, those rewrites are few and cheap.
std::string block_value(Block block) {
  std::string compressed;
  block.is_compressed = block.messages.size() >= kCompressFromBytes &&
                        snappy::Compress(block.messages.data(), block.messages.size(),
                                         &compressed) < block.messages.size();
  if (block.is_compressed) block.messages = compressed;
  return kFormat.encode(kNoLevel, block);
}

/// A step of the wall clock begins a new chunk, so that a search by time stays exact. But the
/// messages of nodes whose clocks differ must not get a chunk each.
bool Log::parts_at(const Skew& next, std::uint64_t now_ms) const {
  constexpr std::int64_t kStepMs = 10'000;
  constexpr std::uint64_t kTwoChunksMs = 60'000;
  const std::optional<Skew>& skew = open().skew;
  return skew &&
         (next.least_ms < skew->least_ms - kStepMs || next.most_ms > skew->most_ms + kStepMs) &&
         (chunks_.size() == 1 || chunks_[chunks_.size() - 2].first_ms + kTwoChunksMs <= now_ms);
}

void Log::append(Step& step, std::string_view messages, std::span<const std::uint32_t> keys) {
  const Skew skew = skew_of(messages, step.now_ms);
  if (open().messages >= kChunkMessages || open().blocks >= kChunkBlocks ||
      parts_at(skew, step.now_ms))
    close(step);
  Chunk& chunk = chunks_.back();
  if (chunk.messages == 0 && allows(step.level, Feature::stream_skew)) chunk.skew = skew;
  if (chunk.skew) chunk.skew->add(skew);
  const auto count = static_cast<std::uint32_t>(keys.size());
  const std::size_t before = entries_.size();
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (i > 0 && keys[i] == keys[i - 1]) continue;
    put_be32(entries_, keys[i]);
    put_be16(entries_, static_cast<std::uint16_t>(chunk.blocks));
  }
  for (std::size_t page = before / kPageBytes; page < entries_.size() / kPageBytes; ++page) {
    add(step, record_key(prefix_, Tag::page, page), entries_.substr(page * kPageBytes, kPageBytes));
  }
  const std::size_t bytes = kRecordBytes + messages.size() + entries_.size() - before;
  add(step, record_key(prefix_, Tag::block, chunk.end_block()),
      block_value({chunk.end(), count, step.now_ms, messages}));
  if (chunk.messages == 0) chunk.first_ms = step.now_ms;
  chunk.last_ms = step.now_ms;
  chunk.messages += count;
  ++chunk.blocks;
  chunk.entries = static_cast<std::uint32_t>(entries_.size() / kEntryBytes);
  chunk.bytes += bytes;
  bytes_ += bytes;
  messages_ += count;
  write_tail(step);
}

void Log::write_tail(Step& step) const {
  const std::string_view rest =
      std::string_view(entries_).substr(entries_.size() / kPageBytes * kPageBytes);
  queue::put(step.writes, record_key(prefix_, Tag::tail),
             kFormat.encode(step.level, Tail{open(), rest}));
}

void Log::close(Step& step) {
  const Chunk& chunk = open();
  std::vector<std::string> buckets(chunk.buckets());
  for (std::size_t at = 0; at < entries_.size(); at += kEntryBytes) {
    const std::string_view entry(&entries_[at], kEntryBytes);
    buckets[chunk.bucket_of(Reader(entry).be32())].append(entry);
  }
  for (std::size_t i = 0; i < buckets.size(); ++i)
    add(step, record_key(prefix_, Tag::index, chunk.first + i), std::move(buckets[i]));
  for (std::size_t page = 0; page < entries_.size() / kPageBytes; ++page)
    queue::erase(step.writes, record_key(prefix_, Tag::page, page));
  add(step, record_key(prefix_, Tag::chunk, chunk.first), kFormat.encode(step.level, chunk));
  std::string().swap(entries_);
  begin_chunk();
  write_tail(step);
}

void Log::skip_to(Step& step, Offset offset) {
  if (open().messages > 0) close(step);
  chunks_.back().first = offset;
}

void Log::erase_oldest(Step& step, const Cut& cut) {
  if (chunks_.size() == 1) close(step);
  const Chunk& chunk = chunks_.front();
  for (std::uint64_t block = cut.block; block < chunk.end_block(); ++block)
    queue::erase(step.writes, record_key(prefix_, Tag::block, block));
  for (std::uint64_t bucket = 0; bucket < chunk.buckets(); ++bucket)
    queue::erase(step.writes, record_key(prefix_, Tag::index, chunk.first + bucket));
  queue::erase(step.writes, record_key(prefix_, Tag::chunk, chunk.first));
  step.expired_bytes += chunk.bytes - cut.bytes;
  messages_ -= chunk.messages;
  bytes_ -= chunk.bytes;
  chunks_.pop_front();
}

bool Log::load(Tag tag, std::string_view value) {
  if (tag == Tag::page) {
    entries_.append(value);
    return value.size() == kPageBytes;
  }
  Tail tail;
  if (!(tag == Tag::chunk ? kFormat.read(value, tail.open) : kFormat.read(value, tail)))
    return false;
  const Chunk& chunk = tail.open;
  const bool follows = chunk.first >= open().first && chunk.first_block == open().first_block;
  const bool is_sound = chunk.blocks <= chunk.entries && chunk.entries <= chunk.messages &&
                        chunk.blocks <= kChunkBlocks &&
                        (chunk.blocks > 0) == (chunk.messages > 0) &&
                        chunk.messages < kChunkMessages + queue::kMaxBlockMessages;
  if (!is_sound || (chunks_.size() > 1 && !follows)) return false;
  chunks_.back() = chunk;
  bytes_ += chunk.bytes;
  messages_ += chunk.messages;
  if (tag == Tag::tail) return entries_.append(tail.entries).size() == chunk.entries * kEntryBytes;
  begin_chunk();
  return chunk.messages > 0;
}

const Chunk& Log::chunk_of(Offset offset) const {
  return *std::prev(std::ranges::upper_bound(chunks_, offset, {}, &Chunk::first));
}

const Chunk& Log::chunk_from(Offset offset) const {
  return *std::ranges::upper_bound(chunks_, offset, {}, &Chunk::end);
}

std::uint64_t Log::messages_from(Offset offset) const {
  std::uint64_t messages = messages_;
  for (auto chunk = chunks_.begin(); chunk != chunks_.end() && chunk->first < offset; ++chunk)
    messages -= std::min(offset, chunk->end()) - chunk->first;
  return messages;
}

std::string_view Log::open_entries(std::uint64_t from_block) const {
  const std::string_view all = entries_;
  std::size_t low = 0;
  for (std::size_t high = open().entries; low < high;) {
    const std::size_t middle = (low + high) / 2;
    const std::uint16_t block = Reader(all.substr(middle * kEntryBytes + 4)).be16();
    open().first_block + block < from_block ? low = middle + 1 : high = middle;
  }
  return all.substr(low * kEntryBytes);
}

}  // namespace skald::stream
