// The calls of Link.push (node.capnp) on the two connections to one other node: it makes ours from
// the frames of the SendQueue, and answers those of the other node.
//
// The library makes all other calls. For this one it would take a hundred allocations, and could
// only work on the RPC thread. So these messages are built here (push_codec.h), and the thread that
// has a few small frames writes them itself, without waking another one.
//
// Thread-safe, but only push_small() is meant for other threads than the RPC thread.
#pragma once

#include <array>
#include <cstdint>
#include <mutex>
#include <vector>

#include "actors/rpc/send_queue.h"
#include "actors/rpc/vat_network.h"
#include "gossip/open_calls.h"

namespace skald::actors {

class Pushes {
 public:
  /// Limit on the frame bytes in one call; a larger frame is sent in pieces. On a thin link,
  /// gossip::LinkFlow sets a lower one.
  static constexpr std::size_t kCallBytes = 1 << 20;
  /// Larger work is left to the RPC thread, which copies and encrypts beside its sender.
  static constexpr std::size_t kSmallBytes = 16 << 10;

  /// `queue` must outlive every call of a function here.
  explicit Pushes(SendQueue& queue) : queue_(queue) {}

  /// Requires: the library has called the other node's Link on `network`, which must live until
  /// close().
  void open(Channel channel, VatNetwork& network);
  /// From now on, nothing is sent.
  void close();

  /// Sends what is queued, if that is little. Returns false if the RPC thread has to call push().
  bool push_small();
  /// Makes one call on each connection that has frames and room. Returns true if it has made any.
  /// A tick also sends all answers that wait.
  bool push(bool is_tick);
  /// Takes the Return of one of our calls. Returns true if frames may have waited for it.
  bool returned(Channel channel, gossip::QuestionId question);

  /// Takes a call of the other node, whose frames have `bytes`, in order to answer it.
  void answer_soon(Channel channel, gossip::QuestionId question, std::size_t bytes,
                   bool is_pressing);

  /// Returns the age of the oldest bulk frame that is not confirmed, and tells it in further calls.
  std::uint64_t measure_delay_us(std::uint64_t now_us);
  bool has_bulk_calls();
  void pinged(std::uint64_t round_trip_us);
  gossip::LinkFlow flow();

 private:
  struct Link {
    VatNetwork* network = nullptr;
    gossip::OpenCalls calls;
    bool is_full = false;  // no further call until one has returned
  };

  Link& link(Channel channel) { return links_[static_cast<std::size_t>(channel)]; }
  void take_frames(Channel channel, std::size_t max_bytes);
  bool write(Channel channel, bool are_answers_due);
  void call(Channel channel, std::string& out);

  SendQueue& queue_;
  std::mutex mutex_;  // guards all members below
  std::array<Link, kChannels> links_;
  gossip::LinkFlow flow_;              // of the bulk channel
  std::uint64_t delay_us_ = 0;         // as last measured
  std::vector<gossip::Piece> pieces_;  // of the next call
};

}  // namespace skald::actors
