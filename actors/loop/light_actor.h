// An actor with a small memory footprint, so that each session can have one. Like a Pinned actor,
// it runs only on its loop. It supports CAF's handles, links, monitors and messages.
//
// It lacks an event_based_actor's state for behaviours, requests, streams and timeouts, which takes
// 850 bytes per actor. It understands exit messages and CAF's identity requests, bounces other
// requests, and drops everything else. An exit message only calls on_exit_message(); the actor ends
// by calling cleanup() when it is done.
#pragma once

#include <caf/behavior.hpp>
#include <caf/local_actor.hpp>
#include <caf/resumable.hpp>
#include <caf/system_messages.hpp>
#include <cstddef>
#include <memory>
#include <vector>

#include "actors/loop/loop.h"

namespace skald::actors {

class LightActor : public caf::local_actor, public caf::resumable {
 public:
  using behavior_type = caf::behavior;  // makes CAF use caf::actor as this actor's handle type

  /// The mailbox limit; further messages are bounced or dropped.
  static constexpr std::size_t kMessagesMax = 1024;

  /// Requires: `config.host` is the loop (spawn_pinned sets it).
  explicit LightActor(caf::actor_config& config);

  using caf::local_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit*) override;

  void launch(caf::execution_unit* host, bool lazy, bool hide) override;
  /// Unlike local_actor::cleanup(), this does not wake CAF's clock thread to cancel timeouts.
  bool cleanup(caf::error&& reason, caf::execution_unit* host) override;

  Loop& loop() { return *loop_; }

 protected:
  /// Call this in an I/O callback before sending, so that messages go through the loop.
  void enter() { context(loop_); }
  bool ended() const { return getf(is_cleaned_up_flag); }
  /// Called on the loop after send_exit, or when a linked actor has ended.
  virtual void on_exit_message(const caf::exit_msg& exit) = 0;

 private:
  using Mailbox = std::vector<caf::mailbox_element_ptr>;

  void handle(caf::mailbox_element_ptr& element);
  resume_result resume(caf::execution_unit* host, std::size_t max_messages) override;
  subtype_t subtype() const override { return scheduled_actor; }
  void intrusive_ptr_add_ref_impl() override;
  void intrusive_ptr_release_impl() override;

  Loop* loop_;
  // Allocated only while messages are waiting or the actor is scheduled to run. Guarded by mtx_.
  std::unique_ptr<Mailbox> mailbox_;
};

}  // namespace skald::actors
