// An actor that runs only on its loop.
//
// CAF resumes an actor on the execution unit that is passed to enqueue(). This class always passes
// its loop, just as CAF pins its own brokers to the multiplexer.
#pragma once

#include <caf/event_based_actor.hpp>
#include <utility>

#include "actors/loop/actor_stats.h"
#include "actors/loop/loop.h"

namespace skald::actors {

class Pinned : public WithStats<caf::event_based_actor> {
 public:
  /// Requires: `config.host` is the loop (spawn_pinned sets it).
  explicit Pinned(caf::actor_config& config)
      : WithStats(config, static_cast<Loop*>(config.host)->name()),
        loop_(static_cast<Loop*>(config.host)) {}

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit*) override {
    const Loop::Arrival arrival(*loop_, arrivals_);
    WithStats::enqueue(std::move(element), loop_);
  }
  void enqueue(caf::strong_actor_ptr sender, caf::message_id id, caf::message content,
               caf::execution_unit*) override {
    WithStats::enqueue(std::move(sender), id, std::move(content), loop_);
  }

  caf::behavior make_behavior() final { return behavior_of(*this, make_handlers()); }

  Loop& loop() { return *loop_; }
  /// Call this in an I/O callback before sending, so that messages go through the loop.
  void enter() { context(loop_); }

 private:
  /// Called once, on the loop, before the first message.
  virtual Handlers make_handlers() = 0;

  Loop* loop_;
  Loop::Arrivals arrivals_;
};

/// Spawns an actor that runs only on `loop`. `Options` are those of caf::actor_system::spawn.
template <class Actor, caf::spawn_options Options = caf::no_spawn_options, class... Args>
caf::actor spawn_pinned(Loop& loop, Args&&... args) {
  caf::actor_config config{&loop};
  return loop.system().spawn_class<Actor, Options>(config, std::forward<Args>(args)...);
}

}  // namespace skald::actors
