// Hands a publication to the receivers that answer later (receiver_kind.h). A publish of QoS 1 or 2
// is acknowledged when all of them have it, or have counted its drop.
//
// A part of the loop's broker.
#pragma once

#include <vector>

#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"

namespace skald::broker {

class Publishes {
 public:
  /// All outlive it.
  Publishes(LoopState& loop, OpenPublishes& open, std::vector<ReceiverKind*> kinds)
      : loop_(loop), open_(open), kinds_(std::move(kinds)) {}

  /// The publish of the workspace, which the dispatch core has just handed out with this result.
  void send(session::Session& from, const dispatch::PublishResult& result);
  /// Dispatches a publication that has waited. `publisher` is null for wills and for sessions that
  /// are gone.
  void hand_out(mqtt::PublicationView& publication, session::Session* publisher,
                const Publish& publish);
  /// A QoS 2 publish that was accepted on an earlier connection and may not have reached everyone:
  /// that of the workspace.
  void hand_out_again(session::Session& from);
  /// True: the burst had publishes that wait for receivers.
  bool burst_done() {
    joinable_ = 0;
    return std::exchange(has_sent_, false);
  }
  /// See ReceiverKind.
  void send_rest() {
    for (ReceiverKind* kind : kinds_) kind->send_rest();
  }

  /// A full disk takes nothing that must be stored before it is handed to anyone. A publish that
  /// makes room is taken: one that clears a retained message.
  bool is_refused_by_disk(const session::Session& from) const {
    return loop_.disk_full && must_be_stored(from);
  }
  /// At once, and before anything is promised: the client may try again.
  void refuse_by_disk(session::Session& from);

 private:
  void send(Outgoing outgoing, const dispatch::PublishResult& result);
  bool must_be_stored(const session::Session& from) const;

  LoopState& loop_;
  OpenPublishes& open_;
  const std::vector<ReceiverKind*> kinds_;
  std::uint64_t joinable_ = 0;  // the last publish of this burst, if no receiver can refuse it
  bool has_sent_ = false;       // in this burst
};

}  // namespace skald::broker
