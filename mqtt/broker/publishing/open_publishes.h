// Publishes that wait for answers of their receivers, and the ack or refusal when the last one has
// come.
//
// A part of the loop's broker. Bound: the credit of publishers (mqtt/dispatch/back_pressure.h), and
// the outboxes of ranges for wills.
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

  /// The publish of the workspace is answered later. Until it is settled, it uses its publisher's
  /// credit, and the session is not detached.
  ClientPublish defer(session::Session& from, bool is_copy = false);
  /// Returns its id. It awaits one answer: the caller's own.
  std::uint64_t open(const Publish& publish);
  /// Instead of defer() and open(), if the open publish `id` is the one before the publish of the
  /// workspace: both are settled together. So a publisher that sends many costs little more than
  /// one that sends few. False: it is not open.
  bool join(std::uint64_t id, session::Session& from);

  void await(std::uint64_t id, std::uint32_t answers = 1) { open_.at(id).answers += answers; }
  /// One refusal refuses the publish. It has no subscribers if all answers say so.
  void answered(std::uint64_t id, codec::ReasonCode reason = codec::ReasonCode::success);
  /// An answer is overdue, and counts as a refusal. False: the publish has to wait for it.
  bool give_up(std::uint64_t id);
  /// Its publisher is not read until the publish is settled.
  void hold_publisher(std::uint64_t id, session::Session& publisher);

  /// For a publish that is not open here: all receivers have it, or it was refused.
  void settle(const Publish& publish, codec::ReasonCode reason);
  /// The publish of the workspace. Rights are judged each time that one is to be handed out, or an
  /// id that was accepted once would open every topic.
  void refuse(session::Session& from, codec::ReasonCode reason, const char* why);

 private:
  struct Open {
    Publish publish;
    std::uint32_t answers = 1;  // that it awaits
    codec::ReasonCode reason = codec::ReasonCode::no_matching_subscribers;
    bool holds_publisher = false;
  };

  void refuse(session::Session& session, const ClientPublish& publish, codec::ReasonCode reason);

  LoopState& loop_;
  Departures& departures_;
  PersistentSessions& sessions_;
  absl::flat_hash_map<std::uint64_t, Open> open_;
  std::uint64_t last_id_ = 0;
};

}  // namespace skald::broker
