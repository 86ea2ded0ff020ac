// One I/O thread: a libevent base that is also a CAF execution unit.
//
// Actors pinned to the loop (pinned.h) run only here, between I/O callbacks. Jobs from the loop's
// own thread go to a local queue without a system call, those from other threads through
// RemoteJobs. After each round of callbacks and jobs, the client's on_round() flushes and sends the
// results.
#pragma once

#include <event2/event.h>

#include <atomic>
#include <caf/actor_system.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "actors/loop/remote_jobs.h"

namespace skald::actors {

class Alarm;

class Loop final : public caf::execution_unit {
 public:
  /// The user of a loop. on_round() is called after each round, on the loop's thread, and must not
  /// throw.
  class Client {
   public:
    virtual ~Client() = default;
    virtual void on_round() noexcept = 0;
  };

  /// `name` is shown to operators. If it is empty, the name is "loop INDEX".
  Loop(caf::actor_system& system, std::uint16_t index, std::string name = {});
  ~Loop() override;
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  /// Spends a file descriptor on wake_within() and gather_for(). Call it before start().
  void add_alarm();
  /// Starts the thread.
  void start();
  /// Ends the thread after the current round; jobs that are still queued are released without
  /// running. The pinned actors must have ended. Do not call this on the loop's own thread.
  void stop();

  /// Schedules `job` and takes over one reference to it, as CAF's schedulers do. Thread-safe.
  void exec_later(caf::resumable* job) override;

  /// Makes a round come within `us` > 0 microseconds. Thread-safe.
  void wake_within(std::uint64_t us);
  /// Announces that the Client would only keep requests for the next `us` microseconds, as long as
  /// they have less than `bytes` together. See Deferral.
  void gather_for(std::uint64_t us, std::size_t bytes);

  /// Announces whether the Client can wait for the results of syncs. Call it on the loop's thread.
  void gather_syncs(bool gathers);

  /// While it lives, its thread sends something that a loop may be gathering. That then does not
  /// wake the loop: it is handled when the gathering ends, or with the actor's next other message.
  class Deferral {
   public:
    /// For requests of `bytes`. `to` may be any actor; only a Pinned one can gather.
    Deferral(const caf::actor& to, std::size_t bytes);
    /// For the result of a sync.
    explicit Deferral(const caf::actor& to);
    ~Deferral();
    Deferral(const Deferral&) = delete;
    Deferral& operator=(const Deferral&) = delete;

   private:
    Loop* loop_ = nullptr;      // null if nothing is deferred
    std::uint64_t for_us_ = 0;  // 0 for a sync
  };
  /// The marks by which threads that send to one actor see each other's messages.
  struct Arrivals {
    std::atomic<std::uint32_t> urgent = 0;  ///< counts the messages that were not deferred
    std::atomic<bool> has_deferred = false;
  };
  /// Lives while its thread enqueues a message. CAF schedules an actor only for its first message.
  /// If that was deferred, this wakes the loop for a second one.
  class Arrival {
   public:
    Arrival(Loop& loop, Arrivals& all) : loop_(loop), all_(all), urgent_before_(all.urgent) {}
    ~Arrival();
    Arrival(const Arrival&) = delete;
    Arrival& operator=(const Arrival&) = delete;

   private:
    Loop& loop_;
    Arrivals& all_;
    const std::uint32_t urgent_before_;
  };

  /// Calls `send`, then immediately runs the actors that its messages woke, ahead of all queued
  /// jobs. This lets Client::on_round() get results from other actors of the loop before it
  /// returns. Call it on the loop's thread.
  template <class Send>
  void run_ahead(Send send) {
    const std::size_t waiting = jobs_.size();
    send();
    run_jobs_behind(waiting);
  }

  /// Runs `step` before a later on_round(), unless the Client has changed by then. Each round takes
  /// one, so I/O waits for a single step however many follow each other. The queue has no limit, so
  /// the caller must bound it. Call it on the loop's thread.
  void run_between_io(std::function<void()> step) { steps_.push_back(std::move(step)); }

  /// Sets the Client that is called after each round. Call this before start(), or on the loop's
  /// thread.
  void set_client(Client* client) {
    client_ = client;
    steps_.clear();
  }
  event_base* base() { return base_; }
  std::uint16_t index() const { return index_; }
  const std::string& name() const { return name_; }

 private:
  // Maximum number of jobs that run in one round, so that I/O gets its turn.
  static constexpr std::size_t kJobsPerRound = 256;
  static constexpr std::size_t kMessagesPerJob = 64;

  static void on_wake(evutil_socket_t fd, short what, void* self) noexcept;
  void run();
  void run_jobs();
  void run_jobs_behind(std::size_t waiting);
  void run_job(caf::resumable* job);
  void take_remote_jobs();

  std::uint16_t index_;
  const std::string name_;
  event_base* base_ = nullptr;
  event* wake_event_ = nullptr;
  std::unique_ptr<Alarm> alarm_;
  std::atomic<std::uint64_t> gathers_until_us_ = 0;  // by Clock::monotonic_us()
  std::atomic<std::int64_t> gathers_bytes_ = 0;
  std::atomic<bool> gathers_syncs_ = false;
  Client* client_ = nullptr;
  std::deque<caf::resumable*> jobs_;         // used only on the loop's thread
  std::deque<std::function<void()>> steps_;  // likewise
  RemoteJobs remote_jobs_;
  bool running_ = false;  // used only on the loop's thread
  std::thread thread_;
};

}  // namespace skald::actors
