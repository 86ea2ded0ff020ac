#include "mqtt/state/stream/read.h"

#include <snappy.h>

#include <algorithm>
#include <numeric>
#include <vector>

#include "mqtt/protocol/publication_codec.h"

namespace skald::stream {
namespace {

using Bound = Window::Bound;

/// A lookup in the store takes as long as reading this many bytes.
constexpr std::size_t kLookupBytes = 2048;
constexpr std::size_t kMaxOffsetBytes = 10;

class Reading {
 public:
  Reading(const Partition& partition, const Fetch& fetch, Get get, Outlines& outlines)
      : partition_(partition),
        log_(partition.log()),
        fetch_(fetch),
        get_(get),
        outlines_(outlines) {}

  Fetched run() {
    if (const Header& header = partition_.header();
        from_.offset >= header.gap_from && from_.offset < header.gap_to)
      from_ = {std::min(header.gap_to, end_.offset)};
    if (from_.offset > end_.offset) return {.result = Fetched::Result::beyond, .rest = {end_}};
    narrow();
    if (fetch_.max_bytes > 0) scan();
    if (has_failed_) return {};
    const bool is_open = !fetch_.backward && fetch_.window.to.offset == kNoOffset &&
                         fetch_.window.until_ms == Window::kNever;
    out_.result = Fetched::Result::done;
    out_.rest = {from_, is_open ? Window{}.to : to_};
    out_.at_end = from_.offset >= to_.offset;
    return std::move(out_);
  }
  std::size_t cost_bytes() const { return cost_bytes_; }

 private:
  struct Match {
    Offset offset;
    std::uint64_t stamp_ms;
    std::string_view bytes;
  };

  /// Cuts the window to what is kept, and to its times.
  void narrow() {
    out_.was_overtaken = from_.offset < partition_.first();
    if (out_.was_overtaken) from_ = {partition_.first()};
    if (to_.offset >= end_.offset) to_ = end_;
    if (const Bound since = begin_of_times(); since.offset > from_.offset) {
      from_ = since;
      out_.was_overtaken = false;
    }
    if (const Bound until = end_of_times(); until.offset < to_.offset) to_ = until;
    if (from_.offset == end_.offset) from_ = end_;
  }

  void scan() {
    if (from_.offset >= to_.offset) return;
    if (from_.block == 0) from_.block = block_of(from_.offset);
    if (to_.block == 0) to_.block = block_of(to_.offset - 1) + 1;
    while (from_.offset < to_.offset && may_go_on()) {
      const Chunk& chunk =
          fetch_.backward ? log_.chunk_of(to_.offset - 1) : log_.chunk_from(from_.offset);
      std::vector<std::uint64_t> blocks = blocks_of(chunk);
      if (fetch_.backward) std::ranges::reverse(blocks);
      for (const std::uint64_t number : blocks) {
        if (!may_go_on() || !take(number)) return;
      }
      pass({chunk.first, chunk.first_block}, {chunk.end(), chunk.end_block()});
    }
  }

  bool may_go_on() const { return !has_failed_ && cost_bytes_ < kReadBytes; }
  /// Takes this part, which lies at the window's near end, out of the window.
  void pass(Bound begin, Bound end) { fetch_.backward ? to_ = begin : from_ = end; }

  /// The view is valid until the next call.
  std::string_view record(Tag tag, std::uint64_t number) {
    std::optional<std::string> value = get_(record_key(partition_.prefix(), tag, number));
    has_failed_ |= !value;
    value_ = std::move(value).value_or("");
    cost_bytes_ += kLookupBytes + value_.size();
    return value_;
  }
  /// Its messages are not compressed, and are valid until the next call.
  Block block(std::uint64_t number) {
    Block found;
    has_failed_ |= !kFormat.read(record(Tag::block, number), found);
    if (found.is_compressed) {
      has_failed_ |= !uncompress(found, messages_);
      cost_bytes_ += messages_.size();
    }
    if (has_failed_ || found.messages.size() < kReadBytes || outline(number)) return found;
    std::vector<std::string> topics;
    mqtt::PublicationView message;
    for (Reader in(found.messages); !in.rest().empty() && mqtt::read_publication(in, message);)
      topics.emplace_back(message.topic);
    outlines_.add(outline_key(number),
                  {found.first, found.count, found.stamp_ms, std::move(topics)});
    return found;
  }
  std::string outline_key(std::uint64_t number) const {
    std::string key = record_key(partition_.prefix(), Tag::block, number);
    put_be64(key, fetch_.birth);
    return key;
  }
  const Outline* outline(std::uint64_t number) {
    const Outline* const found = outlines_.empty() ? nullptr : outlines_.find(outline_key(number));
    if (found != nullptr) cost_bytes_ += kLookupBytes;
    return found;
  }
  /// A block without its messages. One read loads at most one large block for that.
  Block head(std::uint64_t number) {
    if (const Outline* known = outline(number))
      return {known->first, known->count, known->stamp_ms};
    has_failed_ |= outlines_.added() != added_before_;
    return has_failed_ ? Block{} : block(number);
  }

  /// The first block of the chunk for which `is_late` holds, as it does for all later ones.
  Bound first_block(const Chunk& chunk, auto is_late) {
    Bound found{chunk.end(), chunk.end_block()};
    for (std::uint64_t low = std::max(chunk.first_block, partition_.front().block);
         low < found.block && !has_failed_;) {
      const std::uint64_t middle = low + (found.block - low) / 2;
      const Block one = head(middle);
      is_late(one) ? void(found = {one.first, middle}) : void(low = middle + 1);
    }
    return found;
  }
  std::uint64_t block_of(Offset offset) {
    const Chunk& chunk = log_.chunk_of(offset);
    if (offset == chunk.first) return chunk.first_block;
    return first_block(chunk, [offset](const Block& one) { return one.first > offset; }).block - 1;
  }

  /// The stamps of those Appends to the chunk that may have wanted messages.
  Period stamps_in(const Chunk& chunk) const {
    constexpr std::int64_t kDayMs = 86'400'000;
    constexpr std::uint64_t kStoredWithinMs = 60'000;
    const Period stamps{fetch_.window.since_ms, fetch_.window.until_ms};
    if (!fetch_.shown || (!chunk.skew && fetch_.max_bytes == 0)) return stamps;
    if (!chunk.skew) {  // it may have been written with the present difference, or with none
      const std::uint64_t until_ms = std::max(stamps.until_ms, fetch_.shown->until_ms);
      return {std::min(stamps.since_ms, fetch_.shown->since_ms),
              until_ms + std::min(kStoredWithinMs, Window::kNever - until_ms)};
    }
    const std::int64_t since_ms = Skew::signed_ms(fetch_.shown->since_ms);
    // A reader takes all that follows its start. What was written on a clock far ahead would seem
    // recent for years, and make each reader start there.
    if (fetch_.max_bytes == 0 &&
        chunk.skew->most_ms > since_ms - Skew::signed_ms(stamps.since_ms) + kDayMs)
      return stamps;
    const auto stamp = [](std::uint64_t shown_ms, std::int64_t skew_ms) -> std::uint64_t {
      if (shown_ms == Window::kNever) return shown_ms;
      return std::max<std::int64_t>(0, Skew::signed_ms(shown_ms) - skew_ms);
    };
    return {stamp(fetch_.shown->since_ms, chunk.skew->most_ms),
            stamp(fetch_.shown->until_ms, chunk.skew->least_ms)};
  }
  Bound first_since(const Chunk& chunk, std::uint64_t time_ms) {
    if (chunk.first_ms >= time_ms) return {chunk.first, chunk.first_block};
    if (chunk.last_ms < time_ms) return {chunk.end(), chunk.end_block()};
    return first_block(chunk, [time_ms](const Block& one) { return one.stamp_ms >= time_ms; });
  }
  // Wall times may go back, so any chunk may have wanted messages.
  Bound begin_of_times() {
    for (const Chunk& chunk : log_.chunks()) {
      const std::uint64_t since_ms = fetch_.window.since_ms == 0 ? 0 : stamps_in(chunk).since_ms;
      if (chunk.messages > 0 && chunk.last_ms >= since_ms) return first_since(chunk, since_ms);
    }
    return end_;
  }
  Bound end_of_times() {
    if (fetch_.window.until_ms == Window::kNever) return end_;
    for (auto chunk = log_.chunks().rbegin(); chunk != log_.chunks().rend(); ++chunk) {
      const std::uint64_t until_ms = stamps_in(*chunk).until_ms;
      if (chunk->messages > 0 && chunk->first_ms < until_ms) return first_since(*chunk, until_ms);
    }
    return {log_.chunks().front().first, log_.chunks().front().first_block};
  }

  /// The blocks of the chunk that lie in the window and may have a match, in order.
  std::vector<std::uint64_t> blocks_of(const Chunk& chunk) {
    const std::uint64_t first = std::max(from_.block, chunk.first_block);
    const std::uint64_t end = std::min(to_.block, chunk.end_block());
    std::vector<std::uint64_t> blocks;
    if (const Period stamps = stamps_in(chunk);
        chunk.last_ms < stamps.since_ms || chunk.first_ms >= stamps.until_ms)
      return blocks;
    if (!key_) {
      blocks.resize(end - std::min(end, first));
      std::iota(blocks.begin(), blocks.end(), first);
      return blocks;
    }
    blocks = blocks_with(key_->indexed(), chunk,
                         &chunk == &log_.open()
                             ? log_.open_entries(first)
                             : record(Tag::index, chunk.first + chunk.bucket_of(key_->indexed())));
    std::erase_if(blocks, [&](std::uint64_t one) { return one < first || one >= end; });
    return blocks;
  }

  bool matches(std::string_view topic) const {
    return takes_all_ || topic::matches(fetch_.filter, topic);
  }

  void find_matches(const Block& one) {
    matches_.clear();
    Reader reader(one.messages);
    mqtt::PublicationView message;
    for (Offset offset = one.first; offset < one.first + one.count; ++offset) {
      const std::string_view rest = reader.rest();
      if (!mqtt::read_publication(reader, message)) break;
      if (offset >= from_.offset && offset < to_.offset && !queue::is_placeholder(message) &&
          shown_.contains(message.info.stamp_ms) && matches(message.topic))
        matches_.push_back(
            {offset, message.info.stamp_ms, rest.substr(0, rest.size() - reader.rest().size())});
    }
    if (fetch_.backward) std::ranges::reverse(matches_);
  }

  /// Adds the matches of a block to the answer. Returns false if the answer is full.
  bool take(std::uint64_t number) {
    if (const Outline* known = outline(number);
        known != nullptr && known->topics &&
        std::ranges::none_of(*known->topics, [this](const auto& one) { return matches(one); })) {
      pass({known->first, number}, {known->first + known->count, number + 1});
      return true;
    }
    const Block one = block(number);
    if (has_failed_) return false;
    find_matches(one);
    const std::size_t before = out_.messages.size();
    for (const auto& [offset, stamp_ms, bytes] : matches_) {
      if (out_.messages.size() + kMaxOffsetBytes + bytes.size() > fetch_.max_bytes) {
        if (out_.messages.empty()) {
          out_.needs = kMaxOffsetBytes + bytes.size();
          out_.needs_ms = stamp_ms;
        }
        pass({offset + 1, number + 1}, {offset, number});
        return false;
      }
      put_varint(out_.messages, offset);
      out_.messages.append(bytes);
    }
    pass({one.first, number}, {one.first + one.count, number + 1});
    // If only a part of the next block fitted, the next Fetch would read it again.
    return 2 * out_.messages.size() - before <= fetch_.max_bytes;
  }

  const Partition& partition_;
  const Log& log_;
  const Fetch& fetch_;
  const Get get_;
  Outlines& outlines_;
  const std::uint64_t added_before_ = outlines_.added();
  const Bound end_{log_.end(), log_.open().end_block()};
  const std::optional<Key> key_ = partition_.declaration().layout().key_fixed_by(fetch_.filter);
  const bool takes_all_ = fetch_.filter == partition_.declaration().settings.filter &&
                          partition_.declaration().first_filter.empty();
  const Period shown_ = fetch_.shown.value_or(Period{});
  Bound from_ = fetch_.window.from;
  Bound to_ = fetch_.window.to;
  Fetched out_;
  std::string value_;
  std::string messages_;  // of the last compressed block
  std::vector<Match> matches_;
  std::size_t cost_bytes_ = 0;
  bool has_failed_ = false;
};

}  // namespace

std::vector<std::uint64_t> blocks_with(std::uint32_t key, const Chunk& chunk,
                                       std::string_view entries) {
  std::vector<std::uint64_t> blocks;
  for (Reader in(entries); !in.rest().empty();) {
    const bool has_key = in.be32() == key;
    const std::uint64_t number = chunk.first_block + in.be16();
    if (has_key && (blocks.empty() || blocks.back() != number)) blocks.push_back(number);
  }
  return blocks;
}

bool uncompress(Block& block, std::string& buffer) {
  if (!block.is_compressed) return true;
  if (!snappy::Uncompress(block.messages.data(), block.messages.size(), &buffer)) return false;
  block.messages = buffer;
  block.is_compressed = false;
  return true;
}

Fetched read(const Partition& partition, const Fetch& fetch, Get get, Outlines& outlines,
             std::size_t& cost_bytes) {
  if (fetch.birth != partition.declaration().birth) return {};
  Reading reading(partition, fetch, get, outlines);
  Fetched fetched = reading.run();
  cost_bytes += reading.cost_bytes();
  return fetched;
}

std::optional<Trim> find_trim(const Partition& partition, std::uint64_t now_ms, Get get,
                              std::size_t& cost_bytes) {
  const Chunk& chunk = partition.log().chunks().front();
  const std::uint64_t most = partition.max_bytes(), age_ms = partition.max_age_ms();
  const std::uint64_t kept =
      partition.bytes() > most ? most - most / Partition::kLeastChunks : most;
  for (Cut cut = partition.front();; ++cut.block) {
    const auto value = get(record_key(partition.prefix(), Tag::block, cut.block));
    cost_bytes += kLookupBytes + (value ? value->size() : 0);
    Block block;
    if (!value || !kFormat.read(*value, block)) return std::nullopt;
    std::size_t size = block.messages.size();
    if (block.is_compressed && !snappy::GetUncompressedLength(block.messages.data(), size, &size))
      return std::nullopt;
    size += kRecordBytes + kEntryBytes * chunk.entries * block.count / chunk.messages;
    cut.offset = block.first;
    cut.stamp_ms = block.stamp_ms;
    const std::uint64_t left = partition.log().bytes() - cut.bytes;
    const bool goes =
        left > most || left - size >= kept || (age_ms != 0 && block.stamp_ms + age_ms <= now_ms);
    const bool has_enough = cost_bytes >= kTrimBytes && cut.block > partition.front().block;
    if (!goes || has_enough || cut.block + 1 == chunk.end_block())
      return Trim{partition.declaration().version, cut};
    cut.bytes += size;
  }
}

}  // namespace skald::stream
