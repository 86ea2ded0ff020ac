// Holds publishes that need a commit before they are dispatched: retained messages until they are
// stored, and QoS 2 publishes of persistent sessions until their inbox has accepted them. Later
// publishes of the same publishers wait behind them.
//
// A part of the loop's broker. dispatch::RetainHold decides which publish waits for which. This
// class talks to the retain range, and is also the entry point for wills.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "kv/route/router.h"
#include "mqtt/broker/access/stored_limits.h"
#include "mqtt/broker/access/tenant_limits.h"
#include "mqtt/broker/guards.h"
#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/publishing/publishes.h"
#include "mqtt/broker/queues/queue_appends.h"
#include "mqtt/broker/sessions/inbox_calls.h"
#include "mqtt/dispatch/retain_hold.h"

namespace skald::broker {

class Connection;

class HeldPublishes {
 public:
  /// The parts that this class uses; they must outlive it.
  struct Parts {
    const TenantLimits& limits;
    const StoredLimits& stored_limits;
    InboxCalls& inbox;
    OpenPublishes& open;
    QueueAppends& appends;
    Publishes& publishes;
  };
  HeldPublishes(LoopState& loop, const Parts& parts);

  /// True if the publish that was just received must wait, either for its own commit or behind an
  /// earlier publish of the same session.
  bool must_hold(const session::Session& from, const mqtt::PublicationInfo& info) const {
    return (info.retain && SKALD_GUARD(Guard::kRetainFirst)) ||
           (hold_.holds(from.number) && SKALD_GUARD(Guard::kBehindHeld)) ||
           (info.qos == codec::QoS::exactly_once && from.persistent() && !from.accepted_before() &&
            SKALD_GUARD(Guard::kAcceptFirst));
  }
  void hold(Connection& from);
  /// The cost of the retained message that the publication would replace or clear.
  tenant::Amount replaced_by(const mqtt::PublicationView& publication) const;
  /// Holds or dispatches the connection's latest publish, which has waited for its admission.
  void resume(Connection& from, const mqtt::PublicationRef& publication,
              const ClientPublish& publish, std::uint16_t packet_id);
  /// If the publish that was just received is a Sparkplug birth message, publishes a retained copy
  /// of it first.
  void copy_birth(session::Session& from);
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
  /// Publishes a due will like any other message, in its session's name. Rights are checked again.
  void publish_will(RangeId range, const inbox::PublishWill& will);
  /// Publishes a presence message, in order with the others of its publisher.
  void publish_presence(const mqtt::PublicationRef& message, PresencePublish publish);
  /// Publishes a delayed message that is due and admitted, in order with the stand-in's others.
  void publish_delayed(session::Session& stand_in, const mqtt::PublicationRef& message,
                       QueueAppends::Author author, DelayedPublish publish);

  void on_replies(const Replies& replies);
  void completed(const AcceptWait& wait, const inbox::Completion& completion);
  void tick(std::uint64_t now_us) { router_.tick(now_us); }
  /// Sends the retained publishes to the range, unless they wait for the commit interval.
  void round() { store(); }
  /// The number of publishes with the RETAIN flag that are being held.
  std::size_t size() const { return hold_.retained(); }

 private:
  void hold(Connection& from, const mqtt::PublicationRef& kept, const ClientPublish& publish,
            std::uint16_t packet_id);
  std::uint64_t hold(std::uint64_t session, const mqtt::PublicationRef& publication,
                     const dispatch::RetainHold::Options& options = {});
  bool may_retain(const mqtt::PublicationView& own);
  void store();
  void release(const std::vector<dispatch::RetainHold::Held>& ready);
  void count_refused(const mqtt::Publication& publication);
  void release_one(const dispatch::RetainHold::Held& held);

  LoopState& loop_;
  const Parts parts_;
  dispatch::RetainHold hold_;
  route::Router router_;  // sends commands to the retain range
  std::uint64_t last_store_ = 0;
  bool epoch_ended_ = false;  // the retain range has reported the end of our liveness epoch
  // Held publishes that the broker has made itself (wills, presence, Sparkplug copies), by number.
  absl::flat_hash_map<std::uint64_t, Publish> own_;
  absl::flat_hash_map<std::uint64_t, StorageAccounts::Reservation> reservations_;  // by number
  std::uint64_t last_will_ = 0;
  // Held publishes with very many persistent subscribers; their publishers are paused.
  std::map<std::uint64_t, dispatch::PausePtr> to_fleets_;
  // The SUBSCRIBE or UNSUBSCRIBE that waits behind a session's held publishes, by session number.
  absl::flat_hash_map<std::uint64_t, Deferred> behind_;
};

}  // namespace skald::broker
