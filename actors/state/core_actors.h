// Lets the main thread monitor a node's essential actors while the node serves, and stop them in
// order at shutdown.
//
// Used from the main thread only.
#pragma once

#include <algorithm>
#include <caf/actor.hpp>
#include <caf/message_handler.hpp>
#include <caf/others.hpp>
#include <caf/scoped_actor.hpp>
#include <chrono>
#include <functional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "actors/state/messages.h"

namespace skald::actors {

class CoreActors {
 public:
  /// `otherwise` is the fallback for messages that match none of the handlers in take_mail().
  CoreActors(caf::actor_system& system, caf::message_handler otherwise)
      : main_(system), otherwise_(std::move(otherwise)) {}

  /// The address for messages to the main thread.
  caf::actor address() { return caf::actor(main_); }
  template <class Message>
  void send(const caf::actor& to, Message message) {
    main_->send(to, std::move(message));
  }

  /// Handles one message, or returns false if none arrives within `timeout`. It polls instead of
  /// using CAF's timeouts, which follow the wall clock. If that clock were set back, the main
  /// thread would block and stop handling signals.
  template <class... Handlers>
  bool take_mail(std::chrono::milliseconds timeout, Handlers... handlers) {
    const auto until = std::chrono::steady_clock::now() + timeout;
    while (!main_->has_next_message()) {
      if (std::chrono::steady_clock::now() >= until) return false;
      std::this_thread::sleep_for(std::min(timeout, std::chrono::milliseconds(20)));
    }
    const auto other = [this](caf::message_view& view) -> caf::result<caf::message> {
      caf::message message = view.move_content_to_message();
      otherwise_(message);
      return caf::delegated<caf::message>{};  // send no reply
    };
    main_->receive(
        std::move(handlers)..., [this](const caf::down_msg& down) { on_down(down.source); },
        caf::others >> other, caf::after(std::chrono::milliseconds(0)) >> [] {});
    return true;
  }

  void watch(const caf::actor& actor);
  /// The name of the first watched actor that has ended, or empty.
  const std::string& ended() const { return ended_; }

  /// Sends Stop to `actors` and waits for their answers, calling `meanwhile` periodically. Returns
  /// false on timeout.
  bool stop(const std::vector<caf::actor>& actors, const std::function<void()>& meanwhile);
  /// Ends these watched actors and waits for them. On timeout, logs the names of the late actors
  /// and returns false.
  bool end(const std::vector<caf::actor>& actors);

 private:
  void on_down(const caf::actor_addr& gone);

  std::vector<std::pair<caf::actor_addr, std::string>> watched_;
  std::string ended_;
  caf::scoped_actor main_;
  caf::message_handler otherwise_;
};

}  // namespace skald::actors
