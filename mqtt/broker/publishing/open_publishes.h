// Tracks publishes that wait for answers of their receivers, and sends the ack or refusal after the
// last answer.
//
// A part of the loop's broker. Flow control bounds the number of client publishes here
// (mqtt/broker/dispatch/back_pressure.h). The number of wills is bounded by those pending in the
// inbox ranges.
#pragma once

#include "config/base/slots.h"
#include "mqtt/broker/connections/departures.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/publishing/publish.h"
#include "mqtt/broker/sessions/persistent_sessions.h"

namespace skald::broker {

class OpenPublishes {
 public:
  OpenPublishes(LoopState& loop, Departures& departures, PersistentSessions& sessions)
      : loop_(loop), departures_(departures), sessions_(sessions) {}

  /// Sets the completion of the publish that was just received, or of its birth copy. Until it is
  /// settled, its bytes count against the publisher's flow-control credit, and the session is not
  /// detached.
  void defer(session::Session& from, Publish& publish);
  /// Takes the completion and reservation of the publish, and returns its id. The count of awaited
  /// answers starts at one, so the caller must call answered() once it has addressed all receivers.
  std::uint64_t open(Publish& publish);
  /// Merges the publish that was just received into its predecessor `id`, so that both are acked
  /// together. This is cheaper than calling defer() and open() for each publish of a long burst.
  /// Returns false if they cannot be merged.
  bool join(std::uint64_t id, session::Session& from, std::size_t bytes);

  void await(std::uint64_t id, std::uint32_t answers = 1) { open_.at(id).answers += answers; }
  /// Records one receiver's answer. If any receiver refuses, the whole publish is refused. "No
  /// matching subscribers" is reported only if all answers say so, and kDropped only if no
  /// receiver has the message.
  void answered(std::uint64_t id, const PublishOutcome& outcome = {});
  /// Stops waiting for one overdue answer, which counts as a refusal unless the publish needs no
  /// ack. Returns false, and keeps waiting, for a publish that never times out.
  bool give_up(std::uint64_t id, RefusalRef why);
  bool give_up(std::uint64_t id, std::string_view holder) {
    return give_up(id, timeout_of(holder));
  }
  /// Stops reading the publisher until the publish is settled.
  void pause_publisher(std::uint64_t id, session::Session& publisher, dispatch::PauseReason reason);

  /// Finishes a publish that all receivers have got, or that was refused. For a publish tracked by
  /// open(), call answered() instead.
  void settle(const Completion& completion, const PublishOutcome& outcome);
  /// Traces and settles a publish that nobody has got.
  void refuse(Publish& publish, const PublishOutcome& outcome);

 private:
  struct Open {
    explicit Open(Publish& publish)
        : completion(std::move(publish.completion)),
          reservation(std::move(publish.grant.reservation)),
          comes_again(rules_of(publish.origin).comes_again) {}

    Completion completion;
    Reservation reservation;
    bool comes_again;
    std::uint32_t answers = 1;  // the number of answers that are still awaited
    PublishOutcome outcome{codec::ReasonCode::no_matching_subscribers};
    dispatch::PausePtr pause;
  };

  void settle(const DeferredAck& ack, const PublishOutcome& outcome);
  void tell_refusal(Connection& client, const DeferredAck& ack, const PublishOutcome& outcome);

  LoopState& loop_;
  Departures& departures_;
  PersistentSessions& sessions_;
  Slots<Open> open_;
};

}  // namespace skald::broker
