// Reports closed connections to their inboxes, and to the connections that wait to take over.
//
// A part of the loop's broker. inbox::DetachSequencer decides when each report is due.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/state/inbox/detach_sequencer.h"

namespace skald::broker {

class Connection;

class Departures {
 public:
  Departures(LoopState& loop, InboxCalls& inbox) : loop_(loop), inbox_(inbox) {}

  /// hold() delays the session's Detach while an operation is in flight; release() ends that delay.
  void hold(std::uint64_t session) {
    if (SKALD_GUARD(Guard::kDetachLast)) sequencer_.hold(session);
  }
  void release(std::uint64_t session) { carry_out(session, sequencer_.release(session)); }
  /// Like release(), for a publish that has reached all its receivers. `accepted` and
  /// `sequence` are those of its DeferredAck.
  void published(std::uint64_t session, std::uint16_t accepted, std::uint64_t sequence);

  /// Reports that the connection has closed. `detach` is sent once every hold() on the session has
  /// been released (inbox::DetachSequencer).
  void leave(std::uint64_t session, std::optional<inbox::Detach> detach) {
    carry_out(session, sequencer_.leave(session, std::move(detach)));
  }
  void drop_will(std::uint64_t session) { sequencer_.drop_will(session); }
  /// Describes the old connection in a takeover, for the new connection.
  struct Displaced {
    std::string address;
    std::uint16_t takeovers = 0;
    std::uint32_t rivals = 0;
  };
  /// Registers a takeover. `displaced` describes the old connection, and is absent if that has
  /// already closed.
  void evict(const inbox::Evict& evict, std::optional<Displaced> displaced);
  /// Corrects the count of consecutive takeovers that `session` passes on to its successor. This is
  /// needed if the connection is taken over before it learns its own count.
  void in_a_row(std::uint64_t session, std::uint16_t takeovers);
  void completed(const DetachWait& wait, const inbox::Completion&);

  /// Calls Connection::say_goodbye() when the connection's Detach is committed, and its will is
  /// either published or waits for its return. forget() cancels that.
  void await_detach(Connection& connection);
  /// Lets a DISCONNECT decide about the will, although the node had sent the client away before.
  void disconnected_late(const Connection& connection, bool is_clean);
  /// Call this when inbox::Settled arrives.
  void settled(std::uint64_t session);
  void forget(std::uint64_t session) { awaiting_.erase(session); }

  /// True while any connection is between await_detach() and its goodbye.
  bool has_awaiting() const { return !awaiting_.empty(); }
  bool empty() const { return sequencer_.empty(); }

 private:
  static constexpr std::size_t kMaxDisplaced = 1000;

  struct Awaiting {
    Connection* connection = nullptr;
    bool detach = true;
    bool will = false;
  };

  void carry_out(std::uint64_t session, inbox::DetachSequencer::Next next);
  void stop_awaiting(std::uint64_t session, bool Awaiting::* what);

  LoopState& loop_;
  InboxCalls& inbox_;
  inbox::DetachSequencer sequencer_;
  /// The last kMaxDisplaced connections that were taken over, by session number. Several new
  /// connections may need the same entry.
  absl::flat_hash_map<std::uint64_t, Displaced> displaced_;
  std::deque<std::uint64_t> displaced_line_;
  // Connections that were sent away, and stay open for now, by session number.
  absl::flat_hash_map<std::uint64_t, Awaiting> awaiting_;
};

}  // namespace skald::broker
