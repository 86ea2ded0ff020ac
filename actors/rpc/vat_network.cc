#include "actors/rpc/vat_network.h"

#include <capnp/serialize.h>
#include <kj/debug.h>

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
  kj::byte* const input = in_.asBytes().begin();
  const std::size_t has = in_end_ - in_begin_;
  std::uint32_t more_segments = 0;
  if (has >= kWord) std::memcpy(&more_segments, input + in_begin_, sizeof more_segments);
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
      capnp::expectedSizeInWordsFromPrefix(in_.slice(in_begin_ / kWord, in_end_ / kWord));
  if (words > kMessageBytesMax / kWord) return KJ_EXCEPTION(FAILED, "a message is too large");
  auto message = kj::heapArray<capnp::word>(words);
  const std::size_t taken = std::min(has, words * kWord);
  kj::byte* const rest = std::copy_n(input + in_begin_, taken, message.asBytes().begin());
  in_begin_ += taken;
  auto parse = [message = kj::mv(message)]() mutable {
    return Received(kj::heap<Incoming>(kj::mv(message)));
  };
  if (taken == words * kWord) return parse();
  return stream_.read(rest, words * kWord - taken).then(kj::mv(parse));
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
      if (segment.size() > kCopiedWords) {
        large.add(copied_.size(), segment.asBytes());
      } else {
        copied_.append(segment.asChars().begin(), segment.size() * kWord);
      }
    }
  }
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
