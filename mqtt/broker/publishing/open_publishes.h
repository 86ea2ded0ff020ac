// Tracks publishes that wait for answers of their receivers, and sends the ack or refusal after the
// last answer.
//
// A part of the loop's broker. Flow control bounds the number of client publishes here
// (mqtt/dispatch/back_pressure.h). The number of wills is bounded by those pending in the inbox
// ranges.
#pragma once

#include <absl/container/flat_hash_map.h>

#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/publishing/publish.h"
#include "mqtt/broker/sessions/departures.h"
#include "mqtt/broker/sessions/persistent_sessions.h"

namespace skald::broker {

class OpenPublishes {
 public:
  OpenPublishes(LoopState& loop, Departures& departures, PersistentSessions& sessions)
      : loop_(loop), departures_(departures), sessions_(sessions) {}

  /// Defers the ack of the publish that was just received. Until it is settled, its bytes count
  /// against the publisher's flow-control credit, and the session is not detached.
  ClientPublish defer(session::Session& from, bool is_copy = false);
  /// Starts tracking the publish and returns its id. The count of awaited answers starts at one, so
  /// the caller must call answered() once it has addressed all receivers.
  std::uint64_t open(const Publish& publish);
  /// Merges the publish that was just received into its predecessor `id`, so that both are acked
  /// together. This is cheaper than calling defer() and open() for each publish of a long burst.
  /// Returns false if they cannot be merged.
  bool join(std::uint64_t id, session::Session& from);

  void await(std::uint64_t id, std::uint32_t answers = 1) { open_.at(id).answers += answers; }
  /// Records one receiver's answer. If any receiver refuses, the whole publish is refused. "No
  /// matching subscribers" is reported only if all answers say so, and kDropped only if no
  /// receiver has the message.
  void answered(std::uint64_t id, codec::ReasonCode reason = codec::ReasonCode::success);
  /// Stops waiting for one overdue answer, which counts as a refusal unless the publish needs no
  /// ack. Returns false, and keeps waiting, for a publish that never times out (may_come_again()).
  bool give_up(std::uint64_t id);
  /// For a publish that has passed no admission. Call it at most once.
  void release_at_end(std::uint64_t id, StorageAccounts::Reservation reservation) {
    open_.at(id).reservation = reservation;
  }
  /// Stops reading the publisher until the publish is settled.
  void pause_publisher(std::uint64_t id, session::Session& publisher, dispatch::PauseReason reason);

  /// Finishes a publish that all receivers have got, or that was refused. For a publish tracked by
  /// open(), call answered() instead.
  void settle(const Publish& publish, codec::ReasonCode reason);
  /// Refuses the publish that was just received. Even a resent QoS 2 publish that was accepted
  /// earlier can be refused, because permissions are checked again. Without that check, a client
  /// could reuse an accepted packet id to publish on any topic.
  void refuse(session::Session& from, codec::ReasonCode reason, const char* why);

 private:
  struct Open {
    Publish publish;
    std::uint32_t answers = 1;  // the number of answers that are still awaited
    codec::ReasonCode reason = codec::ReasonCode::no_matching_subscribers;
    dispatch::PausePtr pause{};
    StorageAccounts::Reservation reservation{};
  };

  void refuse(session::Session& session, const ClientPublish& publish, codec::ReasonCode reason);

  LoopState& loop_;
  Departures& departures_;
  PersistentSessions& sessions_;
  absl::flat_hash_map<std::uint64_t, Open> open_;
  std::uint64_t last_id_ = 0;
};

}  // namespace skald::broker
