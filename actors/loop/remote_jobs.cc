#include "actors/loop/remote_jobs.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

#include "config/base/assert.h"

namespace skald::actors {

RemoteJobs::RemoteJobs() : fd_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) { SKALD_ASSERT(fd_ >= 0); }

RemoteJobs::~RemoteJobs() {
  while (!jobs_.empty()) {
    caf::resumable* job = jobs_.back();
    jobs_.pop_back();
    caf::intrusive_ptr_release(job);  // this may end an actor, which may queue more jobs
  }
  close(fd_);
}

void RemoteJobs::push(caf::resumable* job, bool wakes) {
  std::unique_lock lock(mutex_);
  jobs_.push_back(job);
  if (!wakes || std::exchange(is_woken_, true)) return;
  lock.unlock();
  wake();
}

void RemoteJobs::hurry() {
  std::unique_lock lock(mutex_);
  if (jobs_.empty() || std::exchange(is_woken_, true)) return;
  lock.unlock();
  wake();
}

void RemoteJobs::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake();
}

bool RemoteJobs::take(std::deque<caf::resumable*>& jobs) {
  // No need to read the eventfd: it is watched edge-triggered, so each write raises a new event.
  const std::lock_guard lock(mutex_);
  jobs.insert(jobs.end(), jobs_.begin(), jobs_.end());
  jobs_.clear();
  is_woken_ = false;
  return !stopping_;
}

void RemoteJobs::wake() {
  const std::uint64_t one = 1;
  SKALD_ASSERT(write(fd_, &one, sizeof one) == sizeof one);
}

}  // namespace skald::actors
