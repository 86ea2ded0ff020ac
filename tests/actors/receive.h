// Lets a test's own actor wait for a message of the node's actors.
#pragma once

#include <caf/after.hpp>
#include <caf/scoped_actor.hpp>
#include <chrono>

#include "actors/loop/envelope.h"

namespace skald::actors {

/// Handles the first message that `handlers` take, and leaves the others in the mailbox. Returns
/// false if none arrives in time.
inline bool receive(caf::scoped_actor& self, const Handlers& handlers,
                    std::chrono::seconds timeout = std::chrono::hours(1)) {
  bool is_late = false;
  self->receive(
      [&handlers](const Envelope& envelope) -> caf::result<void> {
        Envelope no_reply;
        if (!handlers.handle(envelope, no_reply)) return caf::skip();
        return caf::unit;
      },
      caf::after(timeout) >> [&is_late] { is_late = true; });
  return !is_late;
}

}  // namespace skald::actors
