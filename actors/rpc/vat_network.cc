#include "actors/rpc/vat_network.h"

#include <capnp/serialize.h>
#include <kj/debug.h>
#include <snappy.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

namespace skald::actors {
namespace {

constexpr std::size_t kWord = sizeof(capnp::word);
constexpr std::size_t kInputWords = (16 << 10) / kWord;
/// Segments up to this size are copied together, so that they share a TLS record.
constexpr std::size_t kCopiedWords = (4 << 10) / kWord;
/// A write of this size takes no further messages, because TLS encrypts each write in one step.
constexpr std::size_t kWriteBytes = 256 << 10;

static_assert(std::endian::native == std::endian::little);  // as the segment table is
static_assert(VatNetwork::kSegmentsMax / 2 < kInputWords);  // a segment table always fits

constexpr std::uint32_t kBlockMark = 0xFFFF'FFFF;
/// Only writes of these sizes are compressed.
constexpr std::size_t kBlockBytesMin = 128;
constexpr std::size_t kBlockBytesMax = 256 << 10;

std::size_t block_words(std::size_t bytes) { return 1 + (bytes + kWord - 1) / kWord; }

void make_block(std::string& messages) {
  if (messages.size() < kBlockBytesMin || messages.size() > kBlockBytesMax) return;
  std::string packed;
  snappy::Compress(messages.data(), messages.size(), &packed);
  const std::uint32_t head[] = {kBlockMark, static_cast<std::uint32_t>(packed.size())};
  messages.assign(reinterpret_cast<const char*>(head), sizeof head).append(packed);
  messages.resize(block_words(packed.size()) * kWord);
}

/// Returns false if the block is malformed.
bool read_block(kj::ArrayPtr<const char> block, std::deque<kj::Array<capnp::word>>& messages) {
  std::uint32_t head[2];
  std::memcpy(head, block.begin(), sizeof head);
  const char* const packed = block.begin() + kWord;
  std::size_t bytes = 0;
  if (!snappy::GetUncompressedLength(packed, head[1], &bytes) || bytes == 0 ||
      bytes > kBlockBytesMax || bytes % kWord != 0)
    return false;
  auto all = kj::heapArray<capnp::word>(bytes / kWord);
  if (!snappy::RawUncompress(packed, head[1], all.asChars().begin())) return false;
  for (std::size_t at = 0, words = 0; at < all.size(); at += words) {
    std::memcpy(head, &all[at], sizeof head);
    if (head[0] >= VatNetwork::kSegmentsMax) return false;
    words = capnp::expectedSizeInWordsFromPrefix(all.slice(at, all.size()));
    if (words > all.size() - at) return false;
    messages.push_back(kj::heapArray<capnp::word>(words));
    std::memcpy(messages.back().asBytes().begin(), &all[at], words * kWord);
  }
  return true;
}

class Incoming final : public capnp::IncomingRpcMessage {
 public:
  explicit Incoming(kj::Array<capnp::word> words)
      : words_(kj::mv(words)),
        reader_(words_, {.traversalLimitInWords = VatNetwork::kMessageBytesMax / kWord}) {}

  capnp::AnyPointer::Reader getBody() override { return reader_.getRoot<capnp::AnyPointer>(); }
  std::size_t sizeInWords() override { return words_.size(); }

 private:
  kj::Array<capnp::word> words_;
  capnp::FlatArrayMessageReader reader_;
};

}  // namespace

class VatNetwork::Outgoing final : public capnp::OutgoingRpcMessage, public kj::Refcounted {
 public:
  Outgoing(VatNetwork& network, unsigned words) : network_(network), builder_(words) {}

  capnp::AnyPointer::Builder getBody() override { return builder_.getRoot<capnp::AnyPointer>(); }
  void send() override { network_.send(kj::addRef(*this)); }
  std::size_t sizeInWords() override { return builder_.sizeInWords(); }
  auto segments() { return builder_.getSegmentsForOutput(); }

 private:
  VatNetwork& network_;
  capnp::MallocMessageBuilder builder_;
};

VatNetwork::VatNetwork(kj::AsyncIoStream& stream, Side side)
    : stream_(stream),
      may_accept_(side == Side::SERVER),
      in_(kj::heapArray<capnp::word>(kInputWords)) {
  peer_.initRoot<VatId>().setSide(side == Side::SERVER ? Side::CLIENT : Side::SERVER);
  auto end = kj::newPromiseAndFulfiller<void>();
  end_ = kj::mv(end.fulfiller);
  ended_ = end.promise.fork();
}

VatNetwork::~VatNetwork() noexcept(false) { end_->fulfill(); }

kj::Promise<kj::Own<VatNetwork::Connection>> VatNetwork::accept() {
  if (std::exchange(may_accept_, false)) return as_connection();
  return kj::NEVER_DONE;
}

kj::Promise<void> VatNetwork::shutdown() {
  end_->fulfill();
  return std::exchange(writing_, kj::READY_NOW).then([this] { stream_.shutdownWrite(); });
}

/// A message is a table (the number of segments minus one, then their sizes in words, padded to a
/// word), followed by the segments.
kj::Promise<VatNetwork::Received> VatNetwork::receiveIncomingMessage() {
  if (!unpacked_.empty()) {
    kj::Array<capnp::word> first = kj::mv(unpacked_.front());
    unpacked_.pop_front();
    return parse(kj::mv(first), false);
  }
  kj::byte* const input = in_.asBytes().begin();
  const std::size_t has = in_end_ - in_begin_;
  std::uint32_t head[2] = {};
  if (has >= kWord) std::memcpy(head, input + in_begin_, sizeof head);
  const bool is_block = head[0] == kBlockMark;
  const std::uint32_t more_segments = is_block ? 0 : head[0];
  if (more_segments >= kSegmentsMax) return KJ_EXCEPTION(FAILED, "a message has too many segments");
  const std::size_t table_bytes = (more_segments + 3) / 2 * kWord;
  if (has < table_bytes) {
    std::memmove(input, input + in_begin_, has);
    in_begin_ = 0;
    in_end_ = has;
    return stream_.tryRead(input + has, 1, kInputWords * kWord - has)
        .then([this](std::size_t bytes) -> kj::Promise<Received> {
          if (bytes == 0) return Received(nullptr);
          in_end_ += bytes;
          return receiveIncomingMessage();
        });
  }
  const std::size_t words =
      is_block
          ? block_words(head[1])
          : capnp::expectedSizeInWordsFromPrefix(in_.slice(in_begin_ / kWord, in_end_ / kWord));
  if (words > kMessageBytesMax / kWord) return KJ_EXCEPTION(FAILED, "a message is too large");
  auto message = kj::heapArray<capnp::word>(words);
  const std::size_t taken = std::min(has, words * kWord);
  kj::byte* const rest = std::copy_n(input + in_begin_, taken, message.asBytes().begin());
  in_begin_ += taken;
  if (taken == words * kWord) return parse(kj::mv(message), is_block);
  return stream_.read(rest, words * kWord - taken)
      .then([this, is_block, message = kj::mv(message)]() mutable {
        return parse(kj::mv(message), is_block);
      });
}

kj::Promise<VatNetwork::Received> VatNetwork::parse(kj::Array<capnp::word> words, bool is_block) {
  if (!is_block) return Received(kj::heap<Incoming>(kj::mv(words)));
  if (!read_block(words.asChars(), unpacked_))
    return KJ_EXCEPTION(FAILED, "a compressed block is malformed");
  return receiveIncomingMessage();
}

kj::Own<capnp::OutgoingRpcMessage> VatNetwork::newOutgoingMessage(unsigned first_segment_words) {
  constexpr unsigned kUsualWords = 64;
  return kj::refcounted<Outgoing>(*this,
                                  first_segment_words == 0 ? kUsualWords : first_segment_words);
}

void VatNetwork::send(kj::Own<Outgoing> message) {
  queued_.push_back(kj::mv(message));
  if (std::exchange(flushes_, true)) return;
  writing_ = kj::evalLast([this] { return flush(); }).eagerlyEvaluate([this](kj::Exception&&) {
    end_->fulfill();
  });
}

/// Writes until no output is left.
kj::Promise<void> VatNetwork::flush() {
  leaving_.clear();
  pieces_.clear();
  copied_.clear();
  if (copied_.capacity() > kWriteBytes) copied_.shrink_to_fit();
  flushes_ = !queued_.empty();
  if (!flushes_) return kj::READY_NOW;
  for (std::size_t bytes = 0; !queued_.empty() && bytes < kWriteBytes; queued_.pop_front()) {
    bytes += queued_.front()->sizeInWords() * kWord;
    leaving_.add(kj::mv(queued_.front()));
  }
  const auto put = [this](std::size_t number) {
    copied_.append(reinterpret_cast<const char*>(&number), sizeof(std::uint32_t));
  };
  // Each large segment, with the position in copied_ at which it belongs.
  kj::Vector<std::pair<std::size_t, kj::ArrayPtr<const kj::byte>>> large;
  for (auto& message : leaving_) {
    const auto segments = message->segments();
    put(segments.size() - 1);
    for (const auto& segment : segments) put(segment.size());
    if (segments.size() % 2 == 0) put(0);
    for (const auto& segment : segments) {
      if (segment.size() > kCopiedWords && !compresses_) {
        large.add(copied_.size(), segment.asBytes());
      } else {
        copied_.append(segment.asChars().begin(), segment.size() * kWord);
      }
    }
  }
  if (compresses_) make_block(copied_);
  const auto copied = kj::arrayPtr(copied_.data(), copied_.size()).asBytes();
  std::size_t begin = 0;
  for (const auto& [position, segment] : large) {
    if (position > begin) pieces_.add(copied.slice(std::exchange(begin, position), position));
    pieces_.add(segment);
  }
  if (begin < copied.size()) pieces_.add(copied.slice(begin, copied.size()));
  return stream_.write(pieces_.asPtr()).then([this] { return flush(); });
}

}  // namespace skald::actors
