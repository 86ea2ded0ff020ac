#include "actors/loop/envelope.h"

#include <caf/actor.hpp>
#include <caf/behavior.hpp>
#include <caf/local_actor.hpp>
#include <caf/result.hpp>
#include <caf/sec.hpp>
#include <caf/send.hpp>

#include "actors/process/log.h"

namespace skald::actors {

caf::behavior behavior_of(caf::local_actor& self, Handlers handlers) {
  return {[&self, handlers = std::move(handlers)](const Envelope& envelope) -> caf::result<void> {
    Envelope reply;
    if (!handlers.handle(envelope, reply)) {
      log_error("the actor {} has no handler for {}", self.name(), envelope.type_name());
      return caf::sec::unexpected_message;
    }
    if (!reply.empty()) {
      send_from(self, caf::actor_cast<caf::actor>(self.current_sender()), std::move(reply));
    }
    return caf::delegated<void>{};  // CAF itself need not answer
  }};
}

void send_from(caf::local_actor& self, const caf::actor& to, Envelope envelope) {
  if (to) to->eq_impl(caf::make_message_id(), self.ctrl(), self.context(), std::move(envelope));
}

void send_to(const caf::actor& to, Envelope envelope) { caf::anon_send(to, std::move(envelope)); }

void send_for(const caf::actor& sender, const caf::actor& to, Envelope envelope) {
  caf::send_as(sender, to, std::move(envelope));
}

void send_after(std::chrono::milliseconds delay, const caf::actor& to, Envelope envelope) {
  caf::delayed_anon_send(to, delay, std::move(envelope));
}

}  // namespace skald::actors
