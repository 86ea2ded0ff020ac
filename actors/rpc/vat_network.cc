#include "actors/rpc/vat_network.h"

#include <capnp/serialize.h>
#include <kj/debug.h>
#include <snappy.h>

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <utility>

#include "actors/rpc/push_codec.h"

namespace skald::actors {
namespace {

constexpr std::size_t kWord = sizeof(capnp::word);
constexpr std::size_t kInputWords = (16 << 10) / kWord;
constexpr capnp::ReaderOptions kReading{.traversalLimitInWords =
                                            VatNetwork::kMessageBytesMax / kWord};

static_assert(std::endian::native == std::endian::little);  // as the segment table is

constexpr std::uint32_t kBlockMark = 0xFFFF'FFFF;
/// Only writes of these sizes are compressed.
constexpr std::size_t kBlockBytesMin = 128;
constexpr std::size_t kBlockBytesMax = 256 << 10;

/// The first word of a message or block.
struct Head {
  explicit Head(const capnp::word& word) { std::memcpy(numbers, &word, sizeof numbers); }
  bool is_block() const { return numbers[0] == kBlockMark; }
  std::uint32_t more_segments() const { return numbers[0]; }
  std::uint32_t block_bytes() const { return numbers[1]; }

  std::uint32_t numbers[2];
};

std::size_t block_words(std::size_t bytes) { return 1 + (bytes + kWord - 1) / kWord; }

void make_block(std::string& messages) {
  if (messages.size() < kBlockBytesMin || messages.size() > kBlockBytesMax) return;
  std::string packed;
  snappy::Compress(messages.data(), messages.size(), &packed);
  const std::uint32_t head[] = {kBlockMark, static_cast<std::uint32_t>(packed.size())};
  messages.assign(reinterpret_cast<const char*>(head), sizeof head).append(packed);
  messages.resize(block_words(packed.size()) * kWord);
}

kj::Array<capnp::word> read_block(kj::ArrayPtr<const capnp::word> block) {
  const char* const packed = block.asChars().begin() + kWord;
  const std::size_t packed_bytes = Head(block[0]).block_bytes();
  std::size_t bytes = 0;
  KJ_REQUIRE(snappy::GetUncompressedLength(packed, packed_bytes, &bytes) && bytes > 0 &&
                 bytes <= kBlockBytesMax && bytes % kWord == 0,
             "a compressed block is malformed");
  auto all = kj::heapArray<capnp::word>(bytes / kWord);
  KJ_REQUIRE(snappy::RawUncompress(packed, packed_bytes, all.asChars().begin()),
             "a compressed block is malformed");
  return all;
}

/// The size of the message or block that `input` begins with, as far as `input` tells it. A message
/// is a table (the number of segments minus one, then their sizes in words, padded to a word),
/// followed by the segments.
std::size_t expected_words(kj::ArrayPtr<const capnp::word> input) {
  if (input.size() == 0) return 1;
  const Head head(input[0]);
  KJ_REQUIRE(head.is_block() || head.more_segments() < VatNetwork::kSegmentsMax,
             "a message has too many segments");
  const std::size_t words = head.is_block() ? block_words(head.block_bytes())
                                            : capnp::expectedSizeInWordsFromPrefix(input);
  KJ_REQUIRE(words <= VatNetwork::kMessageBytesMax / kWord, "a message is too large");
  return words;
}

kj::Array<capnp::word> copy_of(kj::ArrayPtr<const capnp::word> words) {
  auto copy = kj::heapArray<capnp::word>(words.size());
  std::memcpy(copy.asBytes().begin(), words.begin(), words.size() * kWord);
  return copy;
}

class Incoming final : public capnp::IncomingRpcMessage {
 public:
  explicit Incoming(kj::ArrayPtr<const capnp::word> words)
      : words_(copy_of(words)), reader_(words_, kReading) {}

  capnp::AnyPointer::Reader getBody() override { return reader_.getRoot<capnp::AnyPointer>(); }
  std::size_t sizeInWords() override { return words_.size(); }

 private:
  kj::Array<capnp::word> words_;
  capnp::FlatArrayMessageReader reader_;
};

}  // namespace

class VatNetwork::Outgoing final : public capnp::OutgoingRpcMessage {
 public:
  Outgoing(VatNetwork& network, unsigned words) : network_(network), builder_(words) {}

  capnp::AnyPointer::Builder getBody() override { return builder_.getRoot<capnp::AnyPointer>(); }
  void send() override { network_.send(builder_); }
  std::size_t sizeInWords() override { return builder_.sizeInWords(); }

 private:
  VatNetwork& network_;
  capnp::MallocMessageBuilder builder_;
};

VatNetwork::VatNetwork(Socket& socket, Side side)
    : socket_(socket),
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
  flush();
  socket_.end_output();
  end_->fulfill();
  return kj::READY_NOW;
}

// -- input

kj::Promise<VatNetwork::Received> VatNetwork::receiveIncomingMessage() {
  return kj::evalNow([this]() -> kj::Promise<Received> {
    for (Words words; (words = next_message()).size() > 0;) {
      capnp::FlatArrayMessageReader reader(words, kReading);
      if (!filter_ || !filter_(reader.getRoot<capnp::rpc::Message>()))
        return Received(kj::heap<Incoming>(words));
    }
    return socket_.readable().then([this] {
      in_end_ += socket_.read(in_.asBytes().slice(in_end_, in_.size() * kWord));
      return receiveIncomingMessage();
    });
  });
}

/// Returns a view that lasts until the next call. Empty if more input is needed; in_ then has room.
VatNetwork::Words VatNetwork::next_message() {
  if (block_rest_.size() == 0) {
    const Words input = in_.slice(in_begin_ / kWord, in_end_ / kWord);
    const std::size_t words = expected_words(input);
    if (words > input.size()) {
      make_room(words);
      return {};
    }
    in_begin_ += words * kWord;
    if (!Head(input[0]).is_block()) return input.slice(0, words);
    block_rest_ = block_ = read_block(input);
  }
  const Words rest = block_rest_;
  const std::size_t words = expected_words(rest);
  KJ_REQUIRE(words <= rest.size() && !Head(rest[0]).is_block(), "a compressed block is malformed");
  block_rest_ = rest.slice(words, rest.size());
  return rest.slice(0, words);
}

/// Moves the unparsed bytes to the front of a buffer that holds their message.
void VatNetwork::make_room(std::size_t words) {
  const auto unparsed = in_.asBytes().slice(in_begin_, in_end_);
  kj::Array<capnp::word> before;
  if (words = std::max(words, kInputWords); words != in_.size())
    before = std::exchange(in_, kj::heapArray<capnp::word>(words));
  if (unparsed.begin() != in_.asBytes().begin())
    std::memmove(in_.asBytes().begin(), unparsed.begin(), unparsed.size());
  in_begin_ = 0;
  in_end_ = unparsed.size();
}

// -- output

kj::Own<capnp::OutgoingRpcMessage> VatNetwork::newOutgoingMessage(unsigned first_segment_words) {
  constexpr unsigned kUsualWords = 64;
  return kj::heap<Outgoing>(*this, first_segment_words == 0 ? kUsualWords : first_segment_words);
}

void VatNetwork::send(capnp::MessageBuilder& message) {
  const auto body = message.getRoot<capnp::rpc::Message>().asReader();
  if (body.isCall() && is_for_link(body.getCall()) && body.getCall().getTarget().isImportedCap())
    called_link_ = body.getCall().getTarget().getImportedCap();
  {
    const std::lock_guard lock(mutex_);
    const std::size_t bytes = capnp::computeSerializedSizeInWords(message) * kWord;
    out_.resize(out_.size() + bytes);
    kj::ArrayOutputStream out(kj::arrayPtr(&out_[out_.size() - bytes], bytes).asBytes());
    capnp::writeMessage(out, message);
  }
  if (std::exchange(flushes_, true)) return;
  flushing_ = kj::evalLast([this] {
                flushes_ = false;
                flush();
              }).eagerlyEvaluate(nullptr);
}

void VatNetwork::flush() {
  if (!write([](std::string&) {})) send_rest();
}

bool VatNetwork::send_output() {
  if (compresses_) make_block(out_);
  return socket_.write(out_);
}

}  // namespace skald::actors
