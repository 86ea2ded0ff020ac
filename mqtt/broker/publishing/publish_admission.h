// Decides whether there is room for a publish, before anybody gets it and before it is retained:
// it is refused first, or not at all (docs/guides/room.md). It finds the receivers that would store
// the publish, asks StorageAccounts for the bytes that they would store, and judges their own
// limits.
//
// A part of the loop's broker. Ingress carries out its verdicts.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <functional>
#include <vector>

#include "mqtt/broker/publishing/held_publishes.h"
#include "mqtt/broker/publishing/inbox_inserts.h"

namespace skald::broker {

class PublishAdmission {
 public:
  /// The parts that this class uses; they must outlive it.
  struct Parts {
    const TenantLimits& limits;
    InboxCalls& inbox;
    InboxInserts& inserts;
    QueueAppends& appends;
    HeldPublishes& held;
  };

  PublishAdmission(LoopState& loop, const Parts& parts) : loop_(loop), parts_(parts) {}

  /// Sets the grant of a publish that it admits; the grant must be new. Only one that
  /// is_refusable() is refused. `done` is the earlier verdict that has just been carried out.
  Verdict judge(Publish& publish, Verdict::Step done = Verdict::Step::wait);
  /// Sends the questions that `step` calls for, and returns their number. `answered` is called for
  /// each, with false if a session is absent or behind.
  std::size_t ask(const Publish& publish, Verdict::Step step,
                  const std::function<void(bool)>& answered);
  /// Explains why a publish is still at `step` when its time is over.
  RefusalRef why_overdue(const Publish& publish, Verdict::Step step);
  void tick() { blocked_.clear(); }

 private:
  Demand find_receivers(const Publish& publish);
  Verdict judge_parts(Publish& publish, Demand& copies);
  Verdict judge_transit(const Demand& demand);
  Verdict judge_receivers(const Publish& publish, Verdict::Step done);
  RefusalRef refusal_by_backlog(const Publish& publish) const;
  bool may_ask_sessions(std::string_view tenant) const;
  bool stores(const dist::InboxMatches::Inbox& one) const {
    return one.qos != codec::QoS::at_most_once && &one != no_local_;
  }

  LoopState& loop_;
  const Parts parts_;
  // The result of find_receivers(), valid until the next match. A member saves an allocation.
  const dist::InboxMatches* inboxes_ = nullptr;
  const dist::InboxMatches::Inbox* no_local_ = nullptr;  // the publisher's, if it stores nothing
  std::vector<QueueAppends::Pipeline*> queues_;
  // Hashes of the sessions that have answered since the last tick that they are absent or behind.
  absl::flat_hash_set<std::uint64_t> blocked_;
};

}  // namespace skald::broker
