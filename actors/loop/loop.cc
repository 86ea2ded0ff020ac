#include "actors/loop/loop.h"

#include <utility>

#include "actors/loop/alarm.h"
#include "actors/loop/pinned.h"
#include "actors/process/allocator.h"
#include "actors/process/thread_name.h"
#include "config/base/assert.h"

namespace skald::actors {

namespace {

thread_local const Loop* current_loop = nullptr;
thread_local const Loop* deferred_loop = nullptr;  // that of the thread's Deferral

Loop* loop_of(const caf::actor& actor) {
  auto* const pinned = dynamic_cast<Pinned*>(caf::actor_cast<caf::abstract_actor*>(actor));
  return pinned == nullptr ? nullptr : &pinned->loop();
}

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
  alarm_.reset();
  event_free(wake_event_);
  event_base_free(base_);
}

void Loop::add_alarm() { alarm_ = std::make_unique<Alarm>(base_, &Loop::on_wake, this); }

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
    remote_jobs_.push(job, deferred_loop != this);
  }
}

void Loop::wake_within(std::uint64_t us) { alarm_->wake_within(us); }

void Loop::gather_for(std::uint64_t us, std::size_t bytes) {
  gathers_bytes_.store(static_cast<std::int64_t>(bytes), std::memory_order_relaxed);
  gathers_until_us_.store(us == 0 ? 0 : Clock::monotonic_us() + us, std::memory_order_relaxed);
}

void Loop::gather_syncs(bool gathers) {
  if (gathers_syncs_ != gathers && gathers_syncs_.exchange(gathers)) take_remote_jobs();
}

Loop::Deferral::Deferral(const caf::actor& to, std::size_t bytes) {
  Loop* const loop = loop_of(to);
  if (loop == nullptr) return;
  const std::uint64_t now_us = Clock::monotonic_us(), until_us = loop->gathers_until_us_;
  if (now_us >= until_us || (loop->gathers_bytes_ -= static_cast<std::int64_t>(bytes)) <= 0) return;
  deferred_loop = loop_ = loop;
  for_us_ = until_us - now_us;
}

Loop::Deferral::Deferral(const caf::actor& to) { deferred_loop = loop_ = loop_of(to); }

/// The job is there by now, so the end of the gathering cannot miss it.
Loop::Deferral::~Deferral() {
  deferred_loop = nullptr;
  if (for_us_ != 0) {
    loop_->wake_within(for_us_);
  } else if (loop_ != nullptr && !loop_->gathers_syncs_) {
    loop_->remote_jobs_.hurry();
  }
}

/// Each side writes its own mark and then reads the other's. So of two senders at the same time, at
/// least one sees the other, and does so after the job was queued.
Loop::Arrival::~Arrival() {
  if (deferred_loop == &loop_) {
    all_.has_deferred = true;
    if (all_.urgent != urgent_before_) loop_.remote_jobs_.hurry();
  } else {
    ++all_.urgent;
    if (all_.has_deferred && all_.has_deferred.exchange(false)) loop_.remote_jobs_.hurry();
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
