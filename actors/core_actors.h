// The actors that a node cannot do without, as its main thread sees them: watched while it serves,
// stopped in order at its end.
//
// Used from the main thread only.
#pragma once

#include <algorithm>
#include <caf/actor.hpp>
#include <caf/scoped_actor.hpp>
#include <chrono>
#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "actors/messages.h"

namespace skald::actors {

class CoreActors {
 public:
  explicit CoreActors(caf::actor_system& system) : main_(system) {}

  /// For messages to the main thread.
  caf::actor address() { return caf::actor(main_); }
  template <class Message>
  void send(const caf::actor& to, Message message) {
    main_->send(to, std::move(message));
  }

  /// Takes one message, false when none comes for `patience`. CAF's own timeouts go by the wall
  /// clock: when that is set back they wait for so much longer, and with them the signals.
  template <class... Handlers>
  bool take_mail(std::chrono::milliseconds patience, Handlers... handlers) {
    const auto until = std::chrono::steady_clock::now() + patience;
    while (!main_->has_next_message()) {
      if (std::chrono::steady_clock::now() >= until) return false;
      std::this_thread::sleep_for(std::min(patience, std::chrono::milliseconds(20)));
    }
    main_->receive(
        std::move(handlers)..., caf::after(std::chrono::milliseconds(0)) >> [] {});
    return true;
  }

  /// Its unexpected end is told by look().
  void watch(const caf::actor& actor);
  /// Takes all mail. Returns the name of an actor that has ended unexpectedly, or nothing.
  /// `handlers` are for the other messages: CAF sets aside a message that one take_mail() does not
  /// handle, and the next one would not see it.
  template <class... Handlers>
  std::string look(Handlers... handlers) {
    std::string dead;
    const auto on_down = [&](const caf::down_msg& down) { dead = name_of(down.source); };
    while (take_mail(std::chrono::milliseconds(0), on_down, handlers...)) {
    }
    return dead;
  }

  /// Sends Stop to all and waits for their answers, `meanwhile` being called now and then; false
  /// when one is late.
  bool stop(const std::vector<caf::actor>& actors, const std::function<void()>& meanwhile);
  /// Waits until all that are watched have ended; false, and logs their names, when some are late.
  bool wait_for_end();

 private:
  std::string name_of(const caf::actor_addr& actor) const;
  void forget(const caf::actor_addr& gone);

  std::vector<std::pair<caf::actor_addr, std::string>> watched_;
  caf::scoped_actor main_;
};

}  // namespace skald::actors
