// Stats of each long-lived actor of this process, as `skald ctl actors` shows them.
//
// Each long-lived actor has an ActorStats: stats that any thread can read without asking the actor,
// so even a hung actor is listed. Connections have none; their loop counts them.
#pragma once

#include <algorithm>
#include <atomic>
#include <caf/fwd.hpp>
#include <caf/mailbox_element.hpp>
#include <caf/resumable.hpp>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "actors/loop/envelope.h"

namespace skald::actors {

class ActorStats {
 public:
  /// `thread`: the display name of the thread that runs the actor.
  explicit ActorStats(std::string thread);
  ~ActorStats();
  ActorStats(const ActorStats&) = delete;
  ActorStats& operator=(const ActorStats&) = delete;

  void queued() { queued_.fetch_add(1, std::memory_order_relaxed); }
  /// Records that the actor has run and that `waiting` messages are left.
  void ran(const char* kind, std::uint64_t waiting) {
    kind_.store(kind, std::memory_order_relaxed);
    const std::uint64_t queued = queued_.load(std::memory_order_relaxed);
    handled_.store(queued - std::min(waiting, queued), std::memory_order_relaxed);
  }
  /// Sets a remark on the actor's state, for operators.
  void say(std::string state);

  struct Info {
    std::uint64_t number = 0;  // identifies the actor, never reused
    std::string kind;
    std::string thread;
    std::string state;
    std::uint64_t waiting = 0;
    std::uint64_t handled = 0;
  };
  /// The stats of all actors that have run.
  static std::vector<Info> all();

 private:
  const std::string thread_;
  std::atomic<const char*> kind_{nullptr};
  std::atomic<std::uint64_t> queued_{0};
  std::atomic<std::uint64_t> handled_{0};
  std::string state_;  // the remark set by say(); guarded by the registry's mutex
  // Declared last, because its initializer registers this object, after which other threads may
  // read the other members.
  const std::uint64_t number_;
};

/// Adds an ActorStats (stats for `skald ctl actors`) to the actor class `Base`.
template <class Base>
class WithStats : public Base {
 public:
  explicit WithStats(caf::actor_config& config, std::string thread = "worker")
      : Base(config), actor_stats_(std::move(thread)) {}

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* unit) override {
    actor_stats_.queued();
    Base::enqueue(std::move(element), unit);
  }
  caf::resumable::resume_result resume(caf::execution_unit* unit, std::size_t most) override {
    const auto result = Base::resume(unit, most);
    const bool has_more = result == caf::resumable::resume_later;
    actor_stats_.ran(this->name(), has_more ? this->mailbox().size() : 0);
    return result;
  }

  /// Hides CAF's send(), which would take a message without its envelope.
  void send(const caf::actor& to, Envelope envelope) { send_from(*this, to, std::move(envelope)); }

  ActorStats& actor_stats() { return actor_stats_; }

 private:
  ActorStats actor_stats_;
};

}  // namespace skald::actors
