#include "actors/rpc/buffered_stream.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"

namespace skald::actors {

kj::Promise<std::size_t> BufferedStream::tryRead(void* to, std::size_t min, std::size_t max) {
  auto* const bytes = static_cast<kj::byte*>(to);
  const std::size_t had = std::min(in_end_ - in_begin_, max);
  std::copy_n(in_.begin() + in_begin_, had, bytes);  // `bytes` is null for an empty message
  in_begin_ += had;
  if (had >= min) return had;
  if (max - had >= in_.size()) {
    return inner_->tryRead(bytes + had, min - had, max - had).then([had](std::size_t n) {
      return had + n;
    });
  }
  return inner_->tryRead(in_.begin(), min - had, in_.size())
      .then([this, rest = bytes + had, had, most = max - had](std::size_t n) {
        in_begin_ = std::min(n, most);
        in_end_ = n;
        std::copy_n(in_.begin(), in_begin_, rest);
        return had + in_begin_;
      });
}

kj::Promise<void> BufferedStream::write(const void* bytes, std::size_t size) {
  const kj::ArrayPtr<const kj::byte> piece(static_cast<const kj::byte*>(bytes), size);
  return write(kj::arrayPtr(&piece, 1));
}

kj::Promise<void> BufferedStream::write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) {
  KJ_IF_MAYBE (exception, failure_) return kj::cp(*exception);
  std::size_t size = 0;
  for (const auto& piece : pieces) size += piece.size();
  if (size <= kSmallBytes && out_.size() <= kGatheredBytes) {
    for (const auto& piece : pieces) out_.append(piece.asChars().begin(), piece.size());
    if (!flushes_) flush_by(kj::evalLast([this] { return flush(); }));
    return kj::READY_NOW;
  }
  SKALD_ASSERT(large_.size() == 0);  // the library never overlaps writes
  large_.addAll(pieces);
  auto done = kj::newPromiseAndFulfiller<void>();
  large_done_ = kj::mv(done.fulfiller);
  if (!flushes_) flush_by(kj::evalNow([this] { return flush(); }));
  return kj::mv(done.promise);
}

void BufferedStream::flush_by(kj::Promise<void> flushing) {
  flushes_ = true;
  writing_ = flushing.eagerlyEvaluate([this](kj::Exception&& exception) {
    if (large_done_.get() != nullptr) large_done_->reject(kj::cp(exception));
    failure_ = kj::mv(exception);
  });
}

/// Writes until no output is left.
kj::Promise<void> BufferedStream::flush() {
  if (out_.empty() && large_.size() == 0) {
    flushes_ = false;
    if (ends_) inner_->shutdownWrite();
    return kj::READY_NOW;
  }
  leaving_.clear();
  std::swap(leaving_, out_);
  kj::Vector<kj::ArrayPtr<const kj::byte>> pieces;
  if (!leaving_.empty()) pieces.add(kj::arrayPtr(leaving_.data(), leaving_.size()).asBytes());
  pieces.addAll(large_);
  const bool is_large = large_.size() > 0;
  large_.clear();
  leaving_pieces_ = pieces.releaseAsArray();
  return inner_->write(leaving_pieces_).then([this, is_large] {
    if (is_large) std::exchange(large_done_, nullptr)->fulfill();
    return flush();
  });
}

void BufferedStream::shutdownWrite() {
  if (flushes_) {
    ends_ = true;
  } else {
    inner_->shutdownWrite();
  }
}

}  // namespace skald::actors
