// Holds publishes that need a commit before they are dispatched: retained messages until they are
// stored, and QoS 2 publishes of persistent sessions until their inbox has accepted them. Later
// publishes of the same publishers wait behind them.
//
// A part of the loop's broker. dispatch::RetainHold decides which publish waits for which. This
// class talks to the retain range.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/node_hash_map.h>

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "kv/route/router.h"
#include "mqtt/broker/dispatch/retain_hold.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/publishing/publishes.h"
#include "mqtt/broker/publishing/queue_appends.h"
#include "mqtt/broker/publishing/stored_limits.h"

namespace skald::broker {

class Connection;

class HeldPublishes {
 public:
  /// The parts that this class uses; they must outlive it.
  struct Parts {
    const StoredLimits& stored_limits;
    InboxCalls& inbox;
    OpenPublishes& open;
    QueueAppends& appends;
    Publishes& publishes;
  };
  HeldPublishes(LoopState& loop, const Parts& parts);

  /// True if the session's next publish must wait behind an earlier one.
  bool holds(std::uint64_t session) const {
    return hold_.holds(session) && SKALD_GUARD(Guard::kBehindHeld);
  }
  /// True if the publish must wait, either for its own commit or behind an earlier one.
  bool must_hold(const Publish& publish) const {
    return (publish.retains && SKALD_GUARD(Guard::kRetainFirst)) || holds(publish.line) ||
           (publish.packet_id != 0 && !publish.is_resent && SKALD_GUARD(Guard::kAcceptFirst));
  }
  /// Takes an admitted publish. `publisher` is its session, if it has one.
  void hold(Publish&& publish, session::Session* publisher);
  /// Counts that the publish is not retained. It goes on to its receivers, unless it is refused.
  void do_not_retain(Publish& publish, const Refusal& why);
  /// Makes the SUBSCRIBE or UNSUBSCRIBE that was just received wait behind the client's held
  /// publishes. Later packets wait, too. Returns false if the client has no held publishes.
  bool put_behind(const Connection& from);
  struct Deferred {
    codec::ControlPacket packet;
    dispatch::PausePtr pause;
  };
  /// Removes and returns the packets from put_behind() that can now be processed, each with its
  /// session number.
  std::vector<std::pair<std::uint64_t, Deferred>> take_due();
  void drop(std::uint64_t session) { behind_.erase(session); }

  void on_replies(const Replies& replies);
  void completed(const AcceptWait& wait, const inbox::Completion& completion);
  void tick(std::uint64_t now_us) { router_.tick(now_us); }
  /// Sends the retained publishes to the range, unless they wait for the commit interval.
  void round() { store(); }
  /// The number of publishes with the RETAIN flag that are being held.
  std::size_t size() const { return hold_.retained(); }

 private:
  struct Entry {
    explicit Entry(Publish&& held) : publish(std::move(held)) {}

    Publish publish;
    inbox::Incarnation incarnation = 0;  // of the publisher's connection, for Publish::packet_id
    dispatch::PausePtr pause{};
  };

  void count_write(const Publish& publish, std::uint64_t& counter);
  void store();
  void release(const std::vector<dispatch::RetainHold::Held>& ready);
  void refuse(Entry& entry, RefusalRef why);
  void release_one(const dispatch::RetainHold::Held& held);

  LoopState& loop_;
  const Parts parts_;
  dispatch::RetainHold hold_;
  route::Router router_;  // sends commands to the retain range
  std::uint64_t last_store_ = 0;
  RetainedWrites writes_;
  bool epoch_ended_ = false;  // the retain range has reported the end of our liveness epoch
  absl::node_hash_map<std::uint64_t, Entry> entries_;  // by RetainHold::Held::number
  // The SUBSCRIBE or UNSUBSCRIBE that waits behind a session's held publishes, by session number.
  absl::flat_hash_map<std::uint64_t, Deferred> behind_;
};

}  // namespace skald::broker
