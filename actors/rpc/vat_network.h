// The transport under Cap'n Proto's RPC system, for one connection between two nodes ("vats").
//
// It speaks the same bytes as capnp::TwoPartyVatNetwork. That class writes each message separately
// and reads it in two or three parts, each with its own promises and system call. A call takes
// three messages: the call, its return, and the confirmation of the return. This class sends all
// messages of one event loop turn together, and reads all available input at once. Large segments
// are not copied.
//
// After compress(), the messages of one write may travel as one block: u32 0xFFFFFFFF in place of
// the number of segments, u32 size, and that many bytes of Snappy, padded to a word.
//
// Peer limits the calls in flight, and thereby the queue of outgoing messages. Any error ends the
// connection. Used only on the RPC thread.
#pragma once

#include <capnp/rpc-twoparty.h>
#include <kj/async-io.h>
#include <kj/vector.h>

#include <cstddef>
#include <deque>
#include <string>

namespace skald::actors {

class VatNetwork final : public capnp::TwoPartyVatNetworkBase,
                         private capnp::TwoPartyVatNetworkBase::Connection {
 public:
  using Connection = capnp::TwoPartyVatNetworkBase::Connection;
  using Side = capnp::rpc::twoparty::Side;
  using VatId = capnp::rpc::twoparty::VatId;

  /// Limits on an incoming message. They must never shrink, because a receiver with a smaller limit
  /// than the sender's would close the connection. Our calls stay far below (Peer::kCallBytes).
  static constexpr std::size_t kMessageBytesMax = 64 << 20;
  static constexpr std::size_t kSegmentsMax = 511;

  /// `stream` must outlive this object, and this object its RpcSystem.
  VatNetwork(kj::AsyncIoStream& stream, Side side);
  ~VatNetwork() noexcept(false);

  /// Fulfilled when the connection has failed, or either side has closed it.
  kj::Promise<void> ended() { return ended_.addBranch(); }

  /// Requires: the other end reads compressed blocks.
  void compress() { compresses_ = true; }

  VatId::Reader getPeerVatId() override { return peer_.getRoot<VatId>(); }
  kj::Maybe<kj::Own<Connection>> connect(VatId::Reader) override { return as_connection(); }
  kj::Promise<kj::Own<Connection>> accept() override;

 private:
  class Outgoing;
  using Received = kj::Maybe<kj::Own<capnp::IncomingRpcMessage>>;

  kj::Own<capnp::OutgoingRpcMessage> newOutgoingMessage(unsigned first_segment_words) override;
  kj::Promise<Received> receiveIncomingMessage() override;
  kj::Promise<void> shutdown() override;

  kj::Own<Connection> as_connection() { return {this, kj::NullDisposer::instance}; }
  void send(kj::Own<Outgoing> message);
  kj::Promise<void> flush();
  kj::Promise<Received> parse(kj::Array<capnp::word> words, bool is_block);

  kj::AsyncIoStream& stream_;
  capnp::MallocMessageBuilder peer_{4};
  bool may_accept_;
  kj::Own<kj::PromiseFulfiller<void>> end_;
  kj::ForkedPromise<void> ended_ = nullptr;

  kj::Array<capnp::word> in_;
  std::size_t in_begin_ = 0;  // the unparsed bytes of in_; they begin at a word boundary
  std::size_t in_end_ = 0;
  std::deque<kj::Array<capnp::word>> unpacked_;  // the further messages of a compressed block
  bool compresses_ = false;

  std::deque<kj::Own<Outgoing>> queued_;
  // The write in progress: its messages, copies of their small parts, and what the stream writes.
  kj::Vector<kj::Own<Outgoing>> leaving_;
  std::string copied_;
  kj::Vector<kj::ArrayPtr<const kj::byte>> pieces_;
  bool flushes_ = false;                       // flush() is scheduled, running, or has failed
  kj::Promise<void> writing_ = kj::READY_NOW;  // declared last: uses the other members
};

}  // namespace skald::actors
