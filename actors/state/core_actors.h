// Lets the main thread monitor a node's essential actors while the node serves, and stop them in
// order at shutdown.
//
// Used from the main thread only.
#pragma once

#include <caf/actor.hpp>
#include <caf/scoped_actor.hpp>
#include <chrono>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "actors/loop/envelope.h"

namespace skald::actors {

class CoreActors {
 public:
  /// `otherwise` is the fallback for messages that match none of the handlers in take_mail().
  CoreActors(caf::actor_system& system, Handlers otherwise)
      : main_(system), otherwise_(std::move(otherwise)) {}

  /// The address for messages to the main thread.
  caf::actor address() { return caf::actor(main_); }
  void send(const caf::actor& to, Envelope envelope) { send_from(*main_, to, std::move(envelope)); }

  /// Handles one message, or returns false if none arrives within `timeout`. It polls instead of
  /// using CAF's timeouts, which follow the wall clock. If that clock were set back, the main
  /// thread would block and stop handling signals.
  bool take_mail(std::chrono::milliseconds timeout, const Handlers& handlers = {});

  /// Waits for `count` replies, or until no message has come for a long time.
  template <class Reply>
  void await(std::size_t count) {
    take_mail_while(count, [&count](Reply) { --count; });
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
  void take_mail_while(const std::size_t& left, const Handlers& handlers);
  void on_down(const caf::actor_addr& gone);

  std::vector<std::pair<caf::actor_addr, std::string>> watched_;
  std::string ended_;
  caf::scoped_actor main_;
  Handlers otherwise_;
};

}  // namespace skald::actors
