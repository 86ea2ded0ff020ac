// Runs slow work on a background thread, such as flushes, compactions and password hashing.
//
// A single thread runs the tasks in order. The owner must stop it before destroying the objects
// that the tasks use.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>

namespace skald::actors {

class Background {
 public:
  Background() = default;
  ~Background() { stop(); }
  Background(const Background&) = delete;
  Background& operator=(const Background&) = delete;

  void start();
  /// Waits for the running task, ends the thread, and drops the tasks that are still queued.
  void stop();
  /// Queues a task. Thread-safe. The queue has no limit, so each caller must bound the number of
  /// its own tasks.
  void submit(std::function<void()> task);

 private:
  void run();

  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::function<void()>> tasks_;  // guarded by mutex_
  bool stopping_ = false;                    // guarded by mutex_
  std::thread thread_;
};

}  // namespace skald::actors
