#include "actors/loop/loop.h"

#include <utility>

#include "actors/process/allocator.h"
#include "actors/process/thread_name.h"
#include "config/base/assert.h"

namespace skald::actors {

namespace {

thread_local const Loop* current_loop = nullptr;

}  // namespace

Loop::Loop(caf::actor_system& system, std::uint16_t index, std::string name)
    : caf::execution_unit(&system),
      index_(index),
      name_(name.empty() ? "loop " + std::to_string(index) : std::move(name)) {
  event_config* config = event_config_new();
  event_config_set_flag(config, EVENT_BASE_FLAG_NOLOCK);
  base_ = event_base_new_with_config(config);
  event_config_free(config);
  SKALD_ASSERT(base_ != nullptr);
  wake_event_ =
      event_new(base_, remote_jobs_.fd(), EV_READ | EV_PERSIST | EV_ET, &Loop::on_wake, this);
  SKALD_ASSERT(wake_event_ != nullptr && event_add(wake_event_, nullptr) == 0);
}

Loop::~Loop() {
  stop();
  for (caf::resumable* job : jobs_) caf::intrusive_ptr_release(job);
  event_free(wake_event_);
  event_base_free(base_);
}

void Loop::start() {
  thread_ = std::thread([this] { run(); });
}

void Loop::stop() {
  if (!thread_.joinable()) return;
  remote_jobs_.stop();
  thread_.join();
}

void Loop::exec_later(caf::resumable* job) {
  if (current_loop == this) {
    jobs_.push_back(job);
  } else {
    remote_jobs_.push(job);
  }
}

void Loop::on_wake(evutil_socket_t, short, void* self) noexcept {
  static_cast<Loop*>(self)->take_remote_jobs();
}

void Loop::take_remote_jobs() {
  if (!remote_jobs_.take(jobs_)) running_ = false;
}

void Loop::run_jobs() {
  for (std::size_t i = 0; i < kJobsPerRound && !jobs_.empty(); ++i) {
    caf::resumable* job = jobs_.front();
    jobs_.pop_front();
    run_job(job);
  }
}

void Loop::run_jobs_behind(std::size_t waiting) {
  while (jobs_.size() > waiting) {
    caf::resumable* job = jobs_[waiting];
    jobs_.erase(jobs_.begin() + static_cast<std::ptrdiff_t>(waiting));
    run_job(job);
  }
}

void Loop::run_job(caf::resumable* job) {
  const caf::resumable::resume_result result = job->resume(this, kMessagesPerJob);
  if (result == caf::resumable::resume_later) return jobs_.push_back(job);
  caf::intrusive_ptr_release(job);
  if (result == caf::resumable::shutdown_execution_unit) running_ = false;
}

void Loop::run() {
  name_thread(name_);
  current_loop = this;
  running_ = true;
  while (running_) {
    run_jobs();
    if (!steps_.empty()) {
      const auto step = std::move(steps_.front());
      steps_.pop_front();
      step();
    }
    if (client_ != nullptr) client_->on_round();
    follow_release_of_memory();
    // Always pass EVLOOP_ONCE. With EVLOOP_NONBLOCK alone, the call would keep running as long as
    // any socket is ready.
    event_base_loop(base_, EVLOOP_ONCE | (jobs_.empty() && steps_.empty() ? 0 : EVLOOP_NONBLOCK));
  }
  current_loop = nullptr;
}

}  // namespace skald::actors
