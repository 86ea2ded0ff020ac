// Tracks the messages that seem to make the client of a persistent session disconnect again and
// again.
//
// A client that cannot take a message (a buffer that is too small, a handler that crashes)
// disconnects, reconnects and gets the same message again, for ever, while all later ones wait.
// From the third connection on, such a client gets one message at a time (Resume::suspect), so its
// next disconnect identifies the culprit.
//
// Each node has one instance. It tracks at most kMax sessions, and forgets the one that
// disconnected longest ago.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "mqtt/state/inbox/types.h"

namespace skald::session {

struct Stuck {
  inbox::Seq seq = 0;      // the oldest unacknowledged message; 0: none
  std::uint32_t ends = 0;  // consecutive connections that ended without acking `seq`

  bool is_suspect() const { return ends >= 2; }
  bool is_proven() const { return ends >= 3; }
  /// True if the problem should be reported now: at the 3rd, 6th, 12th, ... disconnect. The
  /// interval doubles because the client may keep reconnecting for weeks.
  bool is_to_be_told() const {
    return ends % 3 == 0 && ends != 0 && ((ends / 3) & (ends / 3 - 1)) == 0;
  }
};

class StuckMessages {
 public:
  static constexpr std::size_t kMax = 10'000;

  /// Call when a connection of the session has ended. `seq` is the oldest message that was sent but
  /// not acknowledged; 0: none. `birth` distinguishes sessions with the same name.
  void ended(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq);
  Stuck of(const inbox::Name& name, inbox::Incarnation birth) const;
  std::size_t size() const { return sessions_.size(); }

 private:
  struct Entry {
    inbox::Incarnation birth = 0;
    Stuck stuck;
    std::uint64_t turn = 0;
  };

  std::map<inbox::Name, Entry> sessions_;
  std::map<std::uint64_t, inbox::Name> turns_;  // sessions by last update, oldest first
  std::uint64_t last_turn_ = 0;
};

}  // namespace skald::session
