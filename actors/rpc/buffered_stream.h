// A buffer in front of a socket or TLS stream that merges small reads and writes into few system
// calls.
//
// Cap'n Proto writes each message separately and reads it in two or three parts. A call takes three
// messages: the call, its return, and the confirmation of the return. This stream sends all writes
// of one event loop turn together, and reads all available input at once. Large pieces are not
// copied.
//
// The buffer stays small, because Cap'n Proto waits for each large write to finish, and Peer limits
// the calls in flight.
#pragma once

#include <kj/async-io.h>
#include <kj/vector.h>

#include <cstddef>
#include <string>

namespace skald::actors {

class BufferedStream final : public kj::AsyncIoStream {
 public:
  explicit BufferedStream(kj::Own<kj::AsyncIoStream> inner)
      : inner_(kj::mv(inner)), in_(kj::heapArray<kj::byte>(kInBytes)) {}

  kj::Promise<std::size_t> tryRead(void* to, std::size_t min, std::size_t max) override;
  kj::Promise<void> write(const void* bytes, std::size_t size) override;
  kj::Promise<void> write(kj::ArrayPtr<const kj::ArrayPtr<const kj::byte>> pieces) override;
  kj::Promise<void> whenWriteDisconnected() override { return inner_->whenWriteDisconnected(); }
  void shutdownWrite() override;
  void abortRead() override { inner_->abortRead(); }
  void getsockopt(int level, int option, void* value, kj::uint* length) override {
    inner_->getsockopt(level, option, value, length);
  }
  void setsockopt(int level, int option, const void* value, kj::uint length) override {
    inner_->setsockopt(level, option, value, length);
  }
  void getsockname(sockaddr* address, kj::uint* length) override {
    inner_->getsockname(address, length);
  }
  void getpeername(sockaddr* address, kj::uint* length) override {
    inner_->getpeername(address, length);
  }

 private:
  static constexpr std::size_t kInBytes = 16 << 10;
  /// Writes up to this size are copied and complete at once.
  static constexpr std::size_t kSmallBytes = 4 << 10;
  /// While more than this many bytes are buffered, even small writes wait until they are sent.
  static constexpr std::size_t kGatheredBytes = 256 << 10;

  void flush_by(kj::Promise<void> flushing);
  kj::Promise<void> flush();

  kj::Own<kj::AsyncIoStream> inner_;
  kj::Array<kj::byte> in_;
  std::size_t in_begin_ = 0;
  std::size_t in_end_ = 0;
  std::string out_;  ///< small writes that wait for the end of the turn
  kj::Vector<kj::ArrayPtr<const kj::byte>> large_;  ///< the large write that follows out_
  kj::Own<kj::PromiseFulfiller<void>> large_done_;
  std::string leaving_;  ///< the bytes being written
  kj::Array<kj::ArrayPtr<const kj::byte>> leaving_pieces_;
  bool flushes_ = false;  ///< flush() is running or scheduled
  bool ends_ = false;     ///< shut down writing after the flush
  kj::Maybe<kj::Exception> failure_;
  kj::Promise<void> writing_ = kj::READY_NOW;  ///< declared last: uses the other members
};

}  // namespace skald::actors
