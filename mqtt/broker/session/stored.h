// The types that a persistent session's connection uses to resume from its inbox and read messages
// from it.
//
// The session core does not queue a persistent session's QoS 1 and 2 messages. They are stored in
// the inbox, ordered by seq, and pushed to the session as they are committed (`deliver_stored`). If
// the session cannot send one at once, it is *behind*, and reads its queue (`take_fetch`) until it
// has caught up.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "mqtt/state/inbox/types.h"

namespace skald::session {

/// The inbox state from which Session::accept() resumes a session. The spans need only stay valid
/// during that call.
struct Resume {
  bool session_present = false;
  /// The sequence of this connection's first publish; above all sequences of earlier connections.
  std::uint64_t first_sequence = 1;
  std::span<const inbox::Accepted> accepted{};  // QoS 2 publishes that the client has not released
  std::span<const inbox::Seq> received{};       // messages between PUBREC and PUBCOMP, in order
  inbox::Seq head = 1;                          // all messages below this seq are finished
  inbox::Seq last = 0;                          // the newest message
  inbox::Seq sent_up_to = 0;  // messages up to here may have been sent, so they get the DUP flag
  /// True if the queue may have grown beyond `last` without the session being told. The session
  /// then reads the queue to its end.
  bool unsure = false;
  /// The seq of the oldest unacknowledged message, if the client keeps disconnecting without
  /// acknowledging it; otherwise 0. To find the message that causes this, up to a window's worth of
  /// messages from this seq on is sent one at a time.
  inbox::Seq suspect = 0;
  std::optional<inbox::Mark> mark{};

  /// Requires: `state` outlives the result.
  static Resume of(const inbox::SessionState& state, bool session_present) {
    return {.session_present = session_present,
            .first_sequence = state.incarnation,
            .accepted = state.accepted,
            .received = state.received,
            .head = state.head,
            .last = state.last,
            .sent_up_to = state.sent_up_to,
            .mark = state.mark};
  }
};

/// A request to read unfinished messages in order, except those in Resume::received. The limits say
/// how much the session expects to take or drop; the first message is returned even if it exceeds
/// them.
struct Fetch {
  inbox::Seq from = 0;
  std::uint32_t max_messages = 0;
  std::size_t max_bytes = 0;
};

/// The outcome for a stored message.
enum class Stored : std::uint8_t {
  sent,  // appears in take_finished() once the client has acknowledged it
  // Not sent (expired, too large, not authorised or superseded); appears in take_finished().
  finished,
  seen,  // ignored, because the session has already sent or skipped this message
  // Not sent, because there is no room or earlier messages are missing. The session fetches it from
  // the inbox later.
  no_room,
};

}  // namespace skald::session
