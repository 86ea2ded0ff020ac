// The transport under Cap'n Proto's RPC system, for one connection between two nodes ("vats").
//
// It speaks the same bytes as capnp::TwoPartyVatNetwork. That class writes each message separately
// and reads it in two or three parts, each with its own promises and system call. This class sends
// all messages of one event loop turn together, and reads all available input at once. It also
// lets the calls of Link.push go past the library (pushes.h).
//
// After compress(), the messages of one write may travel as one block: u32 0xFFFFFFFF in place of
// the number of segments, u32 size, and that many bytes of Snappy, padded to a word.
//
// Pushes limits the calls in flight, and thereby the output that waits. Any error ends the
// connection. Used only on the RPC thread, except for write() and called_link().
#pragma once

#include <capnp/rpc-twoparty.h>
#include <capnp/rpc.capnp.h>

#include <atomic>
#include <cstddef>
#include <functional>
#include <mutex>
#include <string>

#include "actors/rpc/socket.h"

namespace skald::actors {

class VatNetwork final : public capnp::TwoPartyVatNetworkBase,
                         private capnp::TwoPartyVatNetworkBase::Connection {
 public:
  using Connection = capnp::TwoPartyVatNetworkBase::Connection;
  using Side = capnp::rpc::twoparty::Side;
  using VatId = capnp::rpc::twoparty::VatId;
  /// Returns true if it has handled the message, which the library then never sees. An exception
  /// ends the connection.
  using Filter = std::function<bool(capnp::rpc::Message::Reader)>;

  /// Limits on an incoming message. They must never shrink, because a receiver with a smaller limit
  /// than the sender's would close the connection. Our calls stay far below (Pushes::kCallBytes).
  static constexpr std::size_t kMessageBytesMax = 64 << 20;
  static constexpr std::size_t kSegmentsMax = 511;

  /// `socket` must outlive this object, and this object its RpcSystem.
  VatNetwork(Socket& socket, Side side);
  ~VatNetwork() noexcept(false);

  /// Fulfilled when the connection has failed, or either side has closed it.
  kj::Promise<void> ended() { return ended_.addBranch(); }

  /// Requires: the other end reads compressed blocks, and no other thread writes yet.
  void compress() { compresses_ = true; }
  void set_filter(Filter filter) { filter_ = std::move(filter); }

  /// Calls `append` with the output, to which it may add whole messages, and then sends all of it.
  /// Returns false if a rest waits for send_rest(). Thread-safe.
  template <class Append>
  bool write(Append append) {
    const std::lock_guard lock(mutex_);
    append(out_);
    return send_output();
  }
  void send_rest() { socket_.send_rest(); }
  /// The number of the other node's Link, as the library has last used it in a call.
  std::uint32_t called_link() const { return called_link_.load(std::memory_order_relaxed); }

  VatId::Reader getPeerVatId() override { return peer_.getRoot<VatId>(); }
  kj::Maybe<kj::Own<Connection>> connect(VatId::Reader) override { return as_connection(); }
  kj::Promise<kj::Own<Connection>> accept() override;

 private:
  class Outgoing;
  using Received = kj::Maybe<kj::Own<capnp::IncomingRpcMessage>>;
  using Words = kj::ArrayPtr<const capnp::word>;

  kj::Own<capnp::OutgoingRpcMessage> newOutgoingMessage(unsigned first_segment_words) override;
  kj::Promise<Received> receiveIncomingMessage() override;
  kj::Promise<void> shutdown() override;

  kj::Own<Connection> as_connection() { return {this, kj::NullDisposer::instance}; }
  Words next_message();
  void make_room(std::size_t words);
  void send(capnp::MessageBuilder& message);
  void flush();
  bool send_output();

  Socket& socket_;
  capnp::MallocMessageBuilder peer_{4};
  bool may_accept_;
  kj::Own<kj::PromiseFulfiller<void>> end_;
  kj::ForkedPromise<void> ended_ = nullptr;
  Filter filter_;

  kj::Array<capnp::word> in_;
  std::size_t in_begin_ = 0;  // the unparsed bytes of in_; they begin at a word boundary
  std::size_t in_end_ = 0;
  kj::Array<capnp::word> block_;  // the messages of a compressed block
  Words block_rest_;              // those that are not parsed yet

  bool compresses_ = false;
  std::atomic<std::uint32_t> called_link_ = 0;
  std::mutex mutex_;
  std::string out_;                             // guarded by mutex_
  bool flushes_ = false;                        // flush() is scheduled
  kj::Promise<void> flushing_ = kj::READY_NOW;  // declared last: uses the other members
};

}  // namespace skald::actors
