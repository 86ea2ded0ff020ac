// A pause: while it exists, the loop does not read one client's publishes and subscribes.
//
// BackPressure::pause() makes it, and the part of the broker that knows the cause owns it. The
// client resumes when its last pause is destroyed. A pause may outlive its session or its
// BackPressure; it then has no effect.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

namespace skald::session {
class Session;
}

namespace skald::dispatch {

class BackPressure;

/// Why a client is not read; describe() explains each.
enum class PauseReason : std::uint8_t {
  subscriber_behind,
  remote_subscriber_behind,
  inbox_behind,
  queue_behind,
  many_sessions,
  many_queues,
  channel_full,
  no_credit,
  earlier_publishes,
  authorization,
  room,
  /// Unlike the others, this pause holds only while the client has time left to wait for QoS 0.
  qos0_behind,
};

/// The reason as a sentence about the client, for `skald ctl waits`.
const char* describe(PauseReason reason);

class Pause {
 public:
  Pause(const Pause&) = delete;
  Pause& operator=(const Pause&) = delete;
  ~Pause();

 private:
  friend class BackPressure;
  Pause(BackPressure& owner, session::Session& client, PauseReason reason, std::size_t index)
      : owner_(&owner), client_(client), reason_(reason), index_(index) {}

  BackPressure* owner_;  // null once it has forgotten the client
  session::Session& client_;
  const PauseReason reason_;
  std::size_t index_;  // among the client's pauses
};

using PausePtr = std::unique_ptr<Pause>;

}  // namespace skald::dispatch
