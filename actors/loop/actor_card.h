// Stats of each long-lived actor of this process, as `skald ctl actors` shows them.
//
// Each long-lived actor has an ActorCard: stats that any thread can read without asking the actor,
// so even a hung actor is listed. Connections have no card; their loop counts them.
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

namespace skald::actors {

class ActorCard {
 public:
  /// `thread`: the display name of the thread that runs the actor.
  explicit ActorCard(std::string thread);
  ~ActorCard();
  ActorCard(const ActorCard&) = delete;
  ActorCard& operator=(const ActorCard&) = delete;

  void queued() { queued_.fetch_add(1, std::memory_order_relaxed); }
  /// Records that the actor has run and that `waiting` messages are left.
  void ran(const char* kind, std::uint64_t waiting) {
    kind_.store(kind, std::memory_order_relaxed);
    const std::uint64_t queued = queued_.load(std::memory_order_relaxed);
    handled_.store(queued - std::min(waiting, queued), std::memory_order_relaxed);
  }
  /// Sets a remark on the actor's state, for operators.
  void say(std::string state);

  struct Seen {
    std::uint64_t number = 0;  // the card's number, never reused
    std::string kind;
    std::string thread;
    std::string state;
    std::uint64_t waiting = 0;
    std::uint64_t handled = 0;
  };
  /// The stats of all actors that have run.
  static std::vector<Seen> all();

 private:
  const std::string thread_;
  std::atomic<const char*> kind_{nullptr};
  std::atomic<std::uint64_t> queued_{0};
  std::atomic<std::uint64_t> handled_{0};
  std::string state_;  // the remark set by say(); guarded by the card registry's mutex
  // Declared last, because its initializer registers the card, after which other threads may read
  // the other members.
  const std::uint64_t number_;
};

/// Adds an ActorCard (stats for `skald ctl actors`) to the actor class `Base`.
template <class Base>
class Carded : public Base {
 public:
  explicit Carded(caf::actor_config& config, std::string thread = "worker")
      : Base(config), card_(std::move(thread)) {}

  using Base::enqueue;
  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* unit) override {
    card_.queued();
    Base::enqueue(std::move(element), unit);
  }
  caf::resumable::resume_result resume(caf::execution_unit* unit, std::size_t most) override {
    const auto result = Base::resume(unit, most);
    const bool has_more = result == caf::resumable::resume_later;
    card_.ran(this->name(), has_more ? this->mailbox().size() : 0);
    return result;
  }

  ActorCard& card() { return card_; }

 private:
  ActorCard card_;
};

}  // namespace skald::actors
