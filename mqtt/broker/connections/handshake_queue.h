// Limits the TLS or MQTT handshakes that a loop begins in one round. In a connection storm, the
// oldest clients often time out before they are served, so serving in order of arrival wastes work.
// Sockets therefore queue here, not in the listener's backlog, which is strictly FIFO.
//
// Queued sockets are not read, and have no timeout. Once the oldest has waited for a long time, the
// newest are served first, as in Admission.
//
// This class does no I/O. The queue is bounded, because its sockets count against the node's
// connection limit.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/connections/admission.h"
#include "mqtt/protocol/codec/decoder.h"

namespace skald::broker {

/// The maximum number of handshakes that begin in one round. It is low for TLS, where one handshake
/// costs as much as hundreds of messages.
inline constexpr std::size_t kTlsHandshakesPerRound = 8;
inline constexpr std::size_t kPlainHandshakesPerRound = 64;

/// True if `sent`, the input from a client that has hung up, is empty or just a CONNECT. A client
/// that has sent more must still be served, because it may have published without waiting for
/// CONNACK.
inline bool is_only_connect(std::string_view sent) {
  const codec::FrameResult first = codec::next_frame(sent, sent.size());
  return sent.empty() || (first.status == codec::FrameStatus::complete &&
                          first.frame.type() == codec::PacketType::connect &&
                          first.frame.bytes.size() == sent.size());
}

template <class Socket>
class HandshakeQueue {
 public:
  /// The number of queued sockets that a round checks for a hang-up, once the oldest has waited for
  /// a long time. Two more are checked for each socket that was queued in that round.
  static constexpr std::size_t kChecksPerRound = 96;

  explicit HandshakeQueue(std::size_t per_round) : per_round_(per_round) {}

  /// Returns true if the socket's handshake may begin now. Otherwise queues the socket.
  bool enter(const Socket& socket, mqtt::TimeMs now_ms) {
    if (waiting_.empty() && begun_ < per_round_) {
      ++begun_;
      return true;
    }
    waiting_.push_back({socket, now_ms});
    ++come_;
    return false;
  }

  /// Ends a round, and returns the sockets whose handshake may begin. If a socket's client has hung
  /// up, the callback `drop_if_gone` must dispose of the socket and return true.
  template <class Drop>
  std::vector<Socket> end_round(mqtt::TimeMs now_ms, Drop drop_if_gone) {
    std::vector<Socket> turn;
    const std::size_t room = per_round_ - std::exchange(begun_, 0);
    const std::size_t checks = kChecksPerRound + 2 * std::exchange(come_, 0);
    if (is_long(now_ms)) sweep(checks, drop_if_gone);
    while (turn.size() < room && !waiting_.empty()) {
      const bool newest = is_long(now_ms);
      Socket socket = std::move((newest ? waiting_.back() : waiting_.front()).socket);
      newest ? waiting_.pop_back() : waiting_.pop_front();
      if (!drop_if_gone(socket)) turn.push_back(std::move(socket));
    }
    return turn;
  }

  template <class Drop>
  void clear(Drop drop) {
    for (const Waiting& one : std::exchange(waiting_, {})) drop(one.socket);
  }
  bool empty() const { return waiting_.empty(); }
  std::size_t size() const { return waiting_.size(); }

 private:
  struct Waiting {
    Socket socket;
    mqtt::TimeMs since_ms = 0;
  };

  bool is_long(mqtt::TimeMs now_ms) const {
    return !waiting_.empty() && waiting_.front().since_ms + Admission::kLongMs <= now_ms;
  }

  template <class Drop>
  void sweep(std::size_t checks, Drop drop_if_gone) {
    if (swept_ >= std::ssize(waiting_)) swept_ = 0;
    const auto first = waiting_.begin() + swept_;
    const auto last = first + std::min<std::ptrdiff_t>(checks, waiting_.end() - first);
    const auto kept =
        std::remove_if(first, last, [&](const Waiting& one) { return drop_if_gone(one.socket); });
    // Wrap around as soon as the sweep reaches the end. Otherwise it would only ever check new
    // sockets.
    swept_ = last == waiting_.end() ? 0 : kept - waiting_.begin();
    waiting_.erase(kept, last);
  }

  const std::size_t per_round_;
  std::deque<Waiting> waiting_;  // the oldest first
  std::ptrdiff_t swept_ = 0;     // index in waiting_ of the next socket to check for a hang-up
  std::size_t begun_ = 0;        // handshakes begun in this round
  std::size_t come_ = 0;         // sockets queued in this round
};

}  // namespace skald::broker
