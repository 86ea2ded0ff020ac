// The open connections of a loop, their timers, and those that rest or are about to be freed.
//
// A part of the loop's broker. Invariant: a session is destroyed only at the end of a round
// (end_buried), so nobody is in the middle of using it. Until then it is closed and takes nothing.
#pragma once

#include <cstddef>
#include <vector>

#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/timing_wheel.h"

namespace skald::broker {

class Connection;

class Connections {
 public:
  explicit Connections(LoopState& loop) : loop_(loop), wheel_(loop.now_ms) {}

  void add(Connection& session);
  /// It has used up its bandwidth for now.
  void rest(Connection& session);
  void stop_resting(Connection& session);
  void bury(Connection& session);
  bool has_buried() const { return !buried_.empty(); }
  void end_buried();

  /// Connection::on_timer() of those whose time has come.
  void advance_wheel();
  /// Those that may send or get more again.
  void wake_rested();

  TimingWheel& wheel() { return wheel_; }
  /// A copy: who goes through them may close some.
  std::vector<Connection*> all() const { return open_; }
  std::size_t size() const { return open_.size(); }
  /// Requires: `position` < size(). The order changes when one ends.
  Connection& at(std::size_t position) { return *open_[position]; }
  /// Calls visit(Connection&) for one of `parts` equal parts; all have had their turn after as many
  /// consecutive values of `turn`.
  template <class Visit>
  void visit_part(std::size_t turn, std::size_t parts, Visit visit) {
    const std::size_t end = size() * (turn % parts + 1) / parts;
    for (std::size_t i = size() * (turn % parts) / parts; i < end; ++i) visit(at(i));
  }

 private:
  LoopState& loop_;
  TimingWheel wheel_;
  std::vector<Connection*> open_;  // by Connection::position
  std::vector<Connection*> buried_;
  std::vector<Connection*> resting_;  // see Connection::rested
};

}  // namespace skald::broker
