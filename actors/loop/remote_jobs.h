// The way from any thread to an execution unit that waits on file descriptors: a guarded queue of
// CAF jobs and, for when it was empty, an eventfd.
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

  /// Takes over one reference to `job`. Any thread.
  void push(caf::resumable* job);
  /// From now on take() says that the unit must end. Any thread.
  void stop();

  /// To be watched edge-triggered: it has an edge when take() has something to do.
  int fd() const { return fd_; }
  /// Moves the jobs to the end of `jobs`, with their references; false after stop().
  bool take(std::deque<caf::resumable*>& jobs);

 private:
  void wake();

  int fd_ = -1;
  std::mutex mutex_;
  std::vector<caf::resumable*> jobs_;  // guarded by mutex_
  bool stopping_ = false;              // guarded by mutex_
};

}  // namespace skald::actors
