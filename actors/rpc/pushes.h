// The calls of Link.push (node.capnp) on the two connections to one other node: it makes ours from
// the frames of the SendQueue, and answers those of the other node.
//
// The library makes all other calls. For this one it would take a hundred allocations, and could
// only work on the RPC thread. So these messages are built here (push_codec.h), and the thread that
// has a few small frames writes them itself, without waking another one.
//
// Returns and finishes wait for a later call or a tick, because each separate packet would wake the
// other node. Thread-safe; only push_small() is meant for other threads than the RPC thread.
#pragma once

#include <array>
#include <cstdint>
#include <mutex>
#include <vector>

#include "actors/rpc/push_codec.h"
#include "actors/rpc/send_queue.h"
#include "actors/rpc/vat_network.h"
#include "gossip/link_flow.h"

namespace skald::actors {

class Pushes {
 public:
  /// Limit on the frame bytes in one call; a larger frame is sent in pieces. On a thin link,
  /// gossip::LinkFlow sets a lower one.
  static constexpr std::size_t kCallBytes = 1 << 20;
  /// Larger work is left to the RPC thread, which copies and encrypts beside its sender.
  static constexpr std::size_t kSmallBytes = 16 << 10;
  /// Beyond this many unanswered calls on a connection, frames wait and later share larger calls.
  static constexpr std::size_t kCallsUnderWay = 256;

  /// `queue` must outlive every call of a function here.
  explicit Pushes(SendQueue& queue) : queue_(queue) {}

  /// Requires: the library has called the other node's Link on `network`, which lives until close().
  void open(Channel channel, VatNetwork& network);
  /// From now on, nothing is sent.
  void close();

  /// Sends what is queued, if that is little. Returns false if the RPC thread has to call push().
  bool push_small();
  /// Makes one call on each connection that has frames and room. Returns true if it has made any.
  bool push();
  /// Takes the Return of one of our calls. Returns true if frames may have waited for it.
  bool returned(Channel channel, QuestionId question);

  /// Takes a call of the other node, whose frames have `bytes`, in order to answer it.
  void answer_soon(Channel channel, QuestionId question, std::size_t bytes, bool is_pressing);
  /// Sends all answers that wait, with the frames of push().
  void tick();

  /// Returns the age of the oldest bulk frame that is not confirmed, and tells it in further calls.
  std::uint64_t measure_delay_us(std::uint64_t now_us);
  bool has_bulk_calls() const;
  void pinged(std::uint64_t round_trip_us);
  gossip::LinkFlow flow() const;

 private:
  struct Call {
    QuestionId question = 0;
    std::uint64_t queued_us = 0;  // of its oldest frame
    gossip::LinkFlow::Call flow;
  };
  struct Link {
    VatNetwork* network = nullptr;
    std::uint32_t calls_made = 0;
    std::vector<Call> under_way;
    bool is_full = false;                // no further call until one has returned
    std::vector<QuestionId> unfinished;  // ours that have returned
    std::vector<QuestionId> unanswered;  // the other node's
    std::size_t unanswered_bytes = 0;
  };
  struct Written {
    bool has_called = false;
    bool has_rest = false;  // see Socket::write()
  };

  Link& link(Channel channel) { return links_[static_cast<std::size_t>(channel)]; }
  void take_frames(Channel channel, std::size_t max_bytes);
  Written write(Channel channel, bool answers);
  bool write_here(Channel channel, bool answers);
  PushCall begin_call(Channel channel);

  SendQueue& queue_;
  mutable std::mutex mutex_;  // guards all members below
  std::array<Link, kChannels> links_;
  gossip::LinkFlow flow_;                 // of the bulk channel
  std::uint64_t delay_us_ = 0;            // as last measured
  std::vector<SendQueue::Piece> pieces_;  // of the next call
};

}  // namespace skald::actors
