// A connection's view of its inbox::Mark, up to which it may send messages that have an expiry.
//
// The mark stays about one window ahead, plus what the client takes during two commits. So a prompt
// client never waits for it, and few messages count as sent after a crash. It is raised by the
// inbox::Finish that the connection sends anyway, with one request in flight.
#pragma once

#include <cstddef>
#include <cstdint>

#include "mqtt/state/inbox/types.h"

namespace skald::session {

class SentMark {
 public:
  /// `first` is the answer to an inbox::Attach whose reach was `window`.
  SentMark(const inbox::Mark& first, std::size_t window)
      : sent_before_(first.before), mark_(first), window_(window), reach_(window) {}

  // These three are for messages that have an expiry.
  /// True if the message may be sent or dropped now. If it only lacks the mark, and `has_room`, the
  /// connection is blocked until raised().
  bool admits(inbox::Seq seq, bool has_room);
  /// True if the message may have reached the client on an earlier connection.
  bool sent_before(inbox::Seq seq) const { return seq <= sent_before_; }
  /// A message that had expired by this time may have left the inbox since it was read.
  mqtt::TimeMs swept_ms() const { return mark_.stamp_ms; }

  bool is_blocked() const { return is_blocked_; }
  /// Call this when the client is done with further messages.
  void finished(std::size_t count) { used_ += count; }
  /// True if a Finish should leave at once, because expiring messages could soon lack the mark.
  bool is_urgent() const { return has_expiring_ && is_short(0); }
  /// Returns inbox::Finish::reach for a Finish of `batch` messages. Unless that is 0, pass its
  /// answer to raised().
  std::uint32_t ask(std::size_t batch);
  void raised(const inbox::Mark& mark);

 private:
  /// The messages beyond the window that must suffice until a request is answered.
  std::size_t reserve(std::size_t batch) const;
  bool is_short(std::size_t batch) const;

  inbox::Seq sent_before_;
  inbox::Mark mark_;
  std::size_t window_;
  std::size_t reach_;     // of the last request
  std::size_t used_ = 0;  // messages finished since then
  std::size_t pace_ = 0;  // messages that the client finishes while a request is in flight
  bool has_expiring_ = false;
  bool is_asking_ = false;
  bool is_blocked_ = false;
};

}  // namespace skald::session
