// The RPC thread: a KJ event loop that is also a CAF execution unit.
//
// Actors pinned to it (KjPinned) run only here, between the callbacks of connections, so they use
// KJ's objects as plain members. Other threads reach them by messages, through RemoteJobs.
//
// The loop ticks every kNetworkTickMs. All timeouts here use awake_us(), which stops while the
// thread does not run. With KJ's own timers, a process that was paused would conclude that all
// other nodes had been silent.
//
// In idle mode, the loop ticks half as often. Each tick still advances awake_us() by only about
// kNetworkTickMs, so all timeouts get longer. This gives idle peers, which answer more slowly,
// enough time.
#pragma once

#include <kj/async-io.h>
#include <kj/async-unix.h>

#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <thread>
#include <utility>

#include "actors/loop/actor_stats.h"
#include "actors/loop/remote_jobs.h"
#include "config/base/result.h"

namespace skald::actors {

class KjLoop final : public caf::execution_unit, private kj::TaskSet::ErrorHandler {
 public:
  explicit KjLoop(caf::actor_system& system);
  ~KjLoop() override;
  KjLoop(const KjLoop&) = delete;
  KjLoop& operator=(const KjLoop&) = delete;

  /// Starts the thread. `prepare` runs first on that thread, and may wait on promises. If it
  /// throws, start() returns the exception as an Error.
  Status start(std::function<void(KjLoop&)> prepare);
  /// Ends the thread. The pinned actors must have ended. Do not call this on the loop's own thread.
  void stop();

  /// Schedules `job` and takes over one reference to it, as CAF's schedulers do. Thread-safe.
  void exec_later(caf::resumable* job) override;

  /// A clock that stops while the thread does not run. Thread-safe.
  std::uint64_t awake_us() const { return awake_us_.load(std::memory_order_relaxed); }
  bool in_idle_mode() const { return in_idle_mode_.load(std::memory_order_relaxed); }

  // Only the loop's thread may call the functions below.
  kj::AsyncIoContext& io() { return *io_; }
  /// Sets the callback for each tick, replacing the previous one.
  void on_tick(std::function<void()> callback) { on_tick_ = std::move(callback); }
  /// Switches idle mode on or off. Call it from the tick callback.
  void set_idle_mode(bool in_idle_mode) {
    in_idle_mode_.store(in_idle_mode, std::memory_order_relaxed);
  }
  /// Runs `promise` to its end; a failure is logged.
  void run(kj::Promise<void> promise) { tasks_->add(kj::mv(promise)); }
  /// Destroys `object` in a later turn of the event loop, so it is safe to call this from one of
  /// the object's own callbacks.
  template <class T>
  void discard(T object) {
    run(kj::evalLater([object = kj::mv(object)]() mutable { T gone = kj::mv(object); }));
  }

 private:
  // Maximum number of jobs that run in one round, so that I/O gets its turn.
  static constexpr std::size_t kJobsPerRound = 256;
  static constexpr std::size_t kMessagesPerJob = 64;

  void taskFailed(kj::Exception&& exception) override;
  void serve(const std::function<void(KjLoop&)>& prepare, std::function<void(Status)> ready);
  void watch();
  void run_jobs();
  void tick();

  std::atomic<std::uint64_t> awake_us_{1};
  std::atomic<bool> in_idle_mode_{false};
  std::uint64_t ticked_us_ = 0;  // time of the last tick, by Clock::cluster_us()
  std::function<void()> on_tick_;
  std::deque<caf::resumable*> jobs_;  // used only on the loop's thread
  bool running_jobs_ = false;
  RemoteJobs remote_jobs_;
  std::thread thread_;
  // These pointers are valid only while the thread runs.
  kj::AsyncIoContext* io_ = nullptr;
  kj::UnixEventPort::FdObserver* observer_ = nullptr;
  kj::TaskSet* tasks_ = nullptr;
  kj::PromiseFulfiller<void>* end_ = nullptr;
};

/// An actor that runs only on its KjLoop (as Pinned does on a libevent loop).
class KjPinned : public WithStats<caf::event_based_actor> {
 public:
  /// Requires: `config.host` is the loop (spawn_kj_pinned sets it).
  explicit KjPinned(caf::actor_config& config)
      : WithStats(config, "rpc"), loop_(static_cast<KjLoop*>(config.host)) {}

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit*) override {
    WithStats::enqueue(std::move(element), loop_);
  }
  void enqueue(caf::strong_actor_ptr sender, caf::message_id id, caf::message content,
               caf::execution_unit*) override {
    WithStats::enqueue(std::move(sender), id, std::move(content), loop_);
  }

  caf::behavior make_behavior() final { return behavior_of(*this, make_handlers()); }

  KjLoop& loop() const { return *loop_; }

 private:
  /// Called once, on the loop, before the first message.
  virtual Handlers make_handlers() = 0;

  KjLoop* loop_;
};

template <class Actor, class... Args>
caf::actor spawn_kj_pinned(KjLoop& loop, Args&&... args) {
  caf::actor_config config{&loop};
  return loop.system().spawn_class<Actor, caf::no_spawn_options>(config,
                                                                 std::forward<Args>(args)...);
}

}  // namespace skald::actors
