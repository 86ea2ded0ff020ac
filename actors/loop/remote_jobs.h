// Passes CAF jobs from any thread to an execution unit that waits on file descriptors. It consists
// of a locked queue and an eventfd that is signalled once until the queue is taken.
#pragma once

#include <caf/resumable.hpp>
#include <deque>
#include <mutex>
#include <vector>

namespace skald::actors {

class RemoteJobs {
 public:
  RemoteJobs();
  ~RemoteJobs();
  RemoteJobs(const RemoteJobs&) = delete;
  RemoteJobs& operator=(const RemoteJobs&) = delete;

  /// Queues `job` and takes over one reference to it. Unless it `wakes`, the job waits for
  /// the next take(). Thread-safe.
  void push(caf::resumable* job, bool wakes = true);
  /// Wakes the thread if any job waits. Thread-safe.
  void hurry();
  /// Makes take() return false, which tells the receiving thread to stop. Thread-safe.
  void stop();

  /// Watch this descriptor edge-triggered. It fires when take() has something to do.
  int fd() const { return fd_; }
  /// Appends the queued jobs to `jobs`. The caller takes over their references. Returns false after
  /// stop().
  bool take(std::deque<caf::resumable*>& jobs);

 private:
  void wake();

  int fd_ = -1;
  std::mutex mutex_;
  std::vector<caf::resumable*> jobs_;  // guarded by mutex_
  bool is_woken_ = false;              // guarded by mutex_
  bool stopping_ = false;              // guarded by mutex_
};

}  // namespace skald::actors
