// The open connections of a loop and their timers, with lists of the connections that are paused
// (resting) or about to be freed.
//
// A part of the loop's broker. A closed session is destroyed only at the end of a round, in
// end_closed(), when no caller can still be using it. Until then it accepts no messages.
#pragma once

#include <absl/container/btree_set.h>

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/loop/timing_wheel.h"
#include "mqtt/broker/monitoring/client_counts.h"

namespace skald::broker {

class Connection;

class Connections {
 public:
  explicit Connections(LoopState& loop);

  void add(Connection& session);
  /// Pauses a connection, because it has used up its bandwidth for now or must wait for the node's
  /// lease.
  void rest(Connection& session);
  void mark_closed(Connection& session);
  bool has_closed() const { return !closed_.empty(); }
  void end_closed();

  /// A connection is *unplaced* while it counts for no tenant: before its login, while it is
  /// refused, and after the end of its session.
  void set_placed(Connection& connection, bool is_placed);
  /// The unplaced connections are one more holder of the node's connections. Closes the oldest ones
  /// beyond its share, because a new socket, which may be any tenant's, cannot be judged earlier.
  void limit_unplaced();

  /// Gives the connection its identity, after which its tenant and user do not change.
  void set_identity(Connection& connection, auth::IdentityRef identity);
  /// Drops the rights of a client, and checks each of its messages until it is reviewed.
  void doubt(Connection& connection);
  /// Calls doubt() for the clients of "tenant/user".
  void doubt_user(std::string_view name);
  bool has_doubted() const { return !doubted_.empty(); }
  /// Requires: has_doubted().
  Connection& take_doubted() { return *doubted_.extract(doubted_.begin()).value().second; }

  /// Calls Connection::on_timer() for each timer that is due.
  void advance_wheel();
  /// Calls Connection::rested() on each resting connection.
  void wake_rested();

  /// The buffer that all connections read into.
  char* read_buffer() { return read_buffer_.get(); }
  TimingWheel& wheel() { return wheel_; }
  /// Returns a copy, so that the caller may close connections while it iterates.
  std::vector<Connection*> all() const { return open_; }
  std::size_t size() const { return open_.size(); }
  /// The number of connections whose input is paused, because the node has no lease or too many
  /// CONNECTs are queued (see Admission).
  std::size_t unleased() const;
  /// Requires: `position` < size(). The order changes when a connection ends.
  Connection& at(std::size_t position) { return *open_[position]; }
  /// The counts of the connection with this Connection::position. They are kept here, because they
  /// would push each connection into a larger class of the allocator.
  ClientCounts& counts(std::uint32_t position) {
    return position == kEnding ? ending_ : counts_[position];
  }

 private:
  /// The position of the connection that end_closed() is ending.
  static constexpr std::uint32_t kEnding = UINT32_MAX;

  LoopState& loop_;
  TimingWheel wheel_;
  const std::unique_ptr<char[]> read_buffer_;
  std::vector<Connection*> open_;     // by Connection::position
  std::vector<ClientCounts> counts_;  // likewise
  std::vector<std::size_t> users_;    // likewise: its key in by_user_
  ClientCounts ending_;
  std::vector<Connection*> closed_;
  std::set<std::pair<std::uint64_t, Connection*>> unplaced_;      // by Peer::number
  std::set<std::pair<std::uint64_t, Connection*>> doubted_;       // likewise
  absl::btree_set<std::pair<std::size_t, Connection*>> by_user_;  // by a hash of "tenant/user"
  std::vector<Connection*> resting_;  // paused connections, which wake_rested() tries to resume
};

/// Visits every connection at least once per period, a few with each tick. It walks the list
/// backwards, because a removal moves the last connection into the gap, where a forward walk could
/// miss it.
class Sweep {
 public:
  explicit Sweep(std::uint64_t period_ms) : period_ticks_(period_ms / TimingWheel::kTickMs) {}

  /// Calls visit(Connection&).
  template <class Visit>
  void tick(Connections& connections, Visit visit) {
    if (ticks_left_ == 0) {
      ticks_left_ = period_ticks_;
      left_ = connections.size();
    }
    left_ = std::min(left_, connections.size());
    for (std::size_t due = left_ / ticks_left_--; due > 0; --due) visit(connections.at(--left_));
  }

 private:
  const std::size_t period_ticks_;
  std::size_t ticks_left_ = 0;
  std::size_t left_ = 0;  // connections still to visit in this period
};

}  // namespace skald::broker
