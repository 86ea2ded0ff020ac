#include "actors/store/flush_barrier.h"

#include <utility>

namespace skald::actors {

void FlushBarrier::flush(std::function<void(Status)> done) {
  if (!thread_) thread_.emplace().start();
  thread_->submit([this, done = std::move(done)] { done(data_.flush()); });
}

void FlushBarrier::flush_first() {
  const std::lock_guard lock(mutex_);
  ++tasks_;
  flush([this](const Status& flushed) {
    const std::lock_guard done(mutex_);
    if (!flushed) status_ = flushed;
    --tasks_;
  });
}

void FlushBarrier::submit(store::WriteSet set, std::uint64_t commit, caf::actor who, bool is_lazy) {
  const std::lock_guard lock(mutex_);
  if (!status_) return;
  if (tasks_ == 0) return log_.submit(std::move(set), commit, std::move(who), is_lazy);
  ++tasks_;
  thread_->submit([this, set = std::move(set), commit, who = std::move(who)]() mutable {
    const std::lock_guard done(mutex_);
    if (status_) log_.submit(std::move(set), commit, std::move(who));
    --tasks_;
  });
}

Status FlushBarrier::status() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

bool FlushBarrier::is_busy() const {
  const std::lock_guard lock(mutex_);
  return tasks_ > 0;
}

void FlushBarrier::reset() {
  thread_.reset();
  tasks_ = 0;
  status_ = {};
}

}  // namespace skald::actors
