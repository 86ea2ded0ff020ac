// Slow work on the disks that no client waits for: flushes, garbage, compactions.
//
// One thread, one task at a time, in order. Owned by the node, or by a FlushBarrier; ends before
// the objects that the tasks use.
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
  /// Drops waiting tasks.
  void stop();
  /// Any thread may call this. Each caller bounds the number of its tasks.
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
