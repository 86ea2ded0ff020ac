// Limits the TLS handshakes that a loop begins in one round. A handshake costs as much as hundreds
// of messages. In the order of arrival, a storm would spend the loop on clients that give up before
// they are in.
//
// Further sockets wait here, unread and without a deadline. As in Admission, the newest go first
// while the oldest has waited for long.
//
// A pure value, owned by the shell of a loop. Bound: its sockets count as connections of the node.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <utility>
#include <vector>

#include "mqtt/broker/sessions/admission.h"

namespace skald::broker {

template <class Socket>
class HandshakeLine {
 public:
  static constexpr std::size_t kPerRound = 8;
  /// Sockets that are checked for a hang-up in one round: more than are accepted in one.
  static constexpr std::size_t kChecksPerRound = 96;

  /// True: its handshake may begin now. Otherwise it waits.
  bool enter(const Socket& socket, mqtt::TimeMs now_ms) {
    if (waiting_.empty() && begun_ < kPerRound) {
      ++begun_;
      return true;
    }
    waiting_.push_back({socket, now_ms});
    return false;
  }

  /// Ends a round, and returns the sockets whose turn has come. `drop_if_gone` closes a socket
  /// whose client has hung up, and tells whether it did.
  template <class Drop>
  std::vector<Socket> end_round(mqtt::TimeMs now_ms, Drop drop_if_gone) {
    std::vector<Socket> turn;
    const std::size_t room = kPerRound - std::exchange(begun_, 0);
    if (waiting_.empty()) return turn;
    sweep(drop_if_gone);
    while (turn.size() < room && !waiting_.empty()) {
      const bool is_long = waiting_.front().since_ms + Admission::kLongMs <= now_ms;
      Socket socket = std::move((is_long ? waiting_.back() : waiting_.front()).socket);
      is_long ? waiting_.pop_back() : waiting_.pop_front();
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

  template <class Drop>
  void sweep(Drop drop_if_gone) {
    if (swept_ >= std::ssize(waiting_)) swept_ = 0;
    const auto first = waiting_.begin() + swept_;
    const auto last = first + std::min<std::ptrdiff_t>(kChecksPerRound, waiting_.end() - first);
    const auto kept =
        std::remove_if(first, last, [&](const Waiting& one) { return drop_if_gone(one.socket); });
    swept_ += kept - first;
    waiting_.erase(kept, last);
  }

  std::deque<Waiting> waiting_;  // the oldest first
  std::ptrdiff_t swept_ = 0;     // where the next sweep begins
  std::size_t begun_ = 0;        // in this round
};

}  // namespace skald::broker
