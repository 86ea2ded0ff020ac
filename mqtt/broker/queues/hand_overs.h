// The QoS 2 claims that a consumer has moved to its persistent session's inbox, from where they are
// sent like any stored message. Each counts against the credit until the client has received it.
//
// A pure value, owned by the consumer. Bounded by its credit.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "mqtt/broker/session/session.h"
#include "mqtt/state/inbox/types.h"
#include "mqtt/state/queue/block.h"

namespace skald::broker {

class HandOvers {
 public:
  /// Why a message has left the inbox without a positive ack.
  using Fate = inbox::Receipt::Outcome;

  /// `backlog_end` is the last message that is in the session's inbox now.
  explicit HandOvers(inbox::Seq backlog_end) : backlog_end_(backlog_end) {}

  /// True if a further hand-over may begin. Until the client has received its backlog, only as much
  /// is moved as the window takes. Otherwise a client that keeps reconnecting would hoard more of
  /// the group's messages each time.
  bool has_room(const session::Session& session) const {
    const bool hoards = !session.has_received(backlog_end_) &&
                        (unanswered_bytes_ > 0 || !session.keeps_up_with_inbox());
    return unanswered_bytes_ <= queue::kClaimsBytes && !hoards;
  }
  void begin(std::uint64_t claim, std::size_t bytes) {
    seqs_[claim] = 0;
    unanswered_bytes_ += bytes;
  }
  /// Call this for each answer of the inbox, and then stored() or forget() unless it is fenced.
  void answered(std::size_t bytes) { unanswered_bytes_ -= bytes; }
  /// The inbox has stored the claim's message as `seq`. Returns its fate if it has left already.
  std::optional<Fate> stored(std::uint64_t claim, inbox::Seq seq) {
    seqs_[claim] = seq;
    const auto left = unmatched_.extract(seq);
    unmatched_.erase(unmatched_.begin(), unmatched_.upper_bound(seq));
    return left ? std::optional(left.mapped()) : std::nullopt;
  }
  void forget(std::uint64_t claim) { seqs_.erase(claim); }

  /// Removes and returns the claim of a message that has left the inbox. Without one, the fate is
  /// kept for stored(), because it may have overtaken the answer to a hand-over.
  std::optional<std::uint64_t> take_left(inbox::Seq seq, Fate fate) {
    const auto found = std::ranges::find(seqs_, seq, &decltype(seqs_)::value_type::second);
    if (found != seqs_.end()) return seqs_.extract(found).key();
    if (unanswered_bytes_ > 0) unmatched_[seq] = fate;
    return std::nullopt;
  }
  /// True while an answer may still show that this message, which has left, was handed over.
  bool may_own(inbox::Seq seq) const { return unanswered_bytes_ > 0 && unmatched_.contains(seq); }
  /// Removes and returns the oldest claim if the client has received its message.
  std::optional<std::uint64_t> take_received(const session::Session& session) {
    // While the session has finished messages, take_left() may still be called for one.
    if (empty() || session.has_finished()) return std::nullopt;
    const inbox::Seq seq = seqs_.begin()->second;
    if (seq == 0 || !session.has_received(seq)) return std::nullopt;
    return seqs_.extract(seqs_.begin()).key();
  }
  /// Removes each claim whose message the inbox has stored, and calls take(claim).
  template <class Take>
  void take_stored(Take take) {
    std::erase_if(seqs_, [&](const auto& one) {
      if (one.second != 0) take(one.first);
      return one.second != 0;
    });
  }

  bool empty() const { return seqs_.empty(); }
  /// Requires: it is not empty.
  std::uint64_t oldest() const { return seqs_.begin()->first; }

 private:
  const inbox::Seq backlog_end_;
  std::map<std::uint64_t, inbox::Seq> seqs_;  // by claim; 0 until the inbox answers
  std::map<inbox::Seq, Fate> unmatched_;      // see take_left()
  std::size_t unanswered_bytes_ = 0;
};

}  // namespace skald::broker
