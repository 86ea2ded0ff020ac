#include "actors/rpc/kj_loop.h"

#include <kj/debug.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <future>

#include "actors/loop/ticker.h"
#include "actors/process/clock.h"
#include "actors/process/log.h"
#include "actors/process/thread_name.h"
#include "actors/rpc/connection.h"
#include "kv/timing.h"

namespace skald::actors {
namespace {

thread_local const KjLoop* current_loop = nullptr;

/// The number of events that run before the sockets are polled again. With KJ's default of no
/// limit, two busy peers delay timers by seconds.
constexpr unsigned kBusyPollInterval = 64;

/// Routes the library's log messages to our log.
class LogCallback final : public kj::ExceptionCallback {
 public:
  void logMessage(kj::LogSeverity severity, const char* file, int line, int,
                  kj::String&& text) override {
    const auto level =
        severity < kj::LogSeverity::ERROR ? spdlog::level::debug : spdlog::level::err;
    spdlog::log(level, fmt::format("rpc: {}:{}: {}", file, line, text.cStr()));
  }
};

}  // namespace

KjLoop::KjLoop(caf::actor_system& system) : caf::execution_unit(&system) {}

KjLoop::~KjLoop() {
  stop();
  for (caf::resumable* job : jobs_) caf::intrusive_ptr_release(job);
}

Status KjLoop::start(std::function<void(KjLoop&)> prepare) {
  std::promise<Status> outcome;
  thread_ = std::thread([this, &outcome, prepare = std::move(prepare)] {
    serve(prepare, [&outcome](Status status) { outcome.set_value(std::move(status)); });
  });
  Status status = outcome.get_future().get();
  if (!status) thread_.join();
  return status;
}

void KjLoop::stop() {
  if (!thread_.joinable()) return;
  remote_jobs_.stop();
  thread_.join();
}

void KjLoop::serve(const std::function<void(KjLoop&)>& prepare, std::function<void(Status)> ready) {
  name_thread("rpc");
  LogCallback log;
  current_loop = this;
  kj::AsyncIoContext io = kj::setupAsyncIo();
  io.waitScope.setBusyPollInterval(kBusyPollInterval);
  kj::UnixEventPort::FdObserver observer(io.unixEventPort, remote_jobs_.fd(),
                                         kj::UnixEventPort::FdObserver::OBSERVE_READ);
  kj::TaskSet tasks(*this);
  auto end = kj::newPromiseAndFulfiller<void>();
  io_ = &io;
  observer_ = &observer;
  tasks_ = &tasks;
  end_ = end.fulfiller.get();
  ticked_us_ = Clock::cluster_us();
  const auto failed = kj::runCatchingExceptions([&] { prepare(*this); });
  KJ_IF_MAYBE (exception, failed) {
    ready(Error{brief(*exception)});
  } else {
    ready(Status());
    watch();
    tick();
    end.promise.wait(io.waitScope);
  }
  on_tick_ = nullptr;
  current_loop = nullptr;
}

void KjLoop::taskFailed(kj::Exception&& exception) { log_error("rpc: {}", brief(exception)); }

void KjLoop::exec_later(caf::resumable* job) {
  if (current_loop != this) {
    remote_jobs_.push(job);
    return;
  }
  jobs_.push_back(job);
  if (!running_jobs_) run(kj::evalLater([this] { run_jobs(); }));
}

void KjLoop::watch() {
  run(observer_->whenBecomesReadable().then([this] {
    if (!remote_jobs_.take(jobs_)) end_->fulfill();
    run_jobs();
    watch();
  }));
}

void KjLoop::run_jobs() {
  running_jobs_ = true;
  for (std::size_t i = 0; i < kJobsPerRound && !jobs_.empty(); ++i) {
    caf::resumable* job = jobs_.front();
    jobs_.pop_front();
    if (job->resume(this, kMessagesPerJob) == caf::resumable::resume_later) {
      jobs_.push_back(job);
    } else {
      caf::intrusive_ptr_release(job);
    }
  }
  running_jobs_ = false;
  if (!jobs_.empty()) run(kj::evalLater([this] { run_jobs(); }));
}

void KjLoop::tick() {
  // Advance awake_us_ by about one tick at most. If this thread was stalled, it has not read the
  // other nodes' messages yet, and those nodes must not time out because of that.
  const std::uint64_t now_us = Clock::cluster_us();
  awake_us_ +=
      std::min(now_us - ticked_us_, (timing::kNetworkTickMs + timing::kNetworkJitterMs) * 1000);
  ticked_us_ = now_us;
  if (on_tick_) on_tick_();
  // KJ measures a delay from the start of the current event loop turn, so a tick may fire slightly
  // early. Wait at least kNetworkJitterMs, so that an early tick is not followed by a second one
  // for the same period.
  const std::uint64_t period_ms =
      in_idle_mode() ? 2 * timing::kNetworkTickMs : timing::kNetworkTickMs;
  const std::uint64_t scale = Clock::time_scale();
  const std::uint64_t behind_ms = period_ms + timing::kNetworkBehindMs - timing::kNetworkJitterMs;
  const std::uint64_t wait_us =
      timing::kNetworkJitterMs * 1000 * scale + until_beat_us(period_ms * scale, behind_ms * scale);
  run(io_->provider->getTimer().afterDelay(wait_us * kj::MICROSECONDS).then([this] { tick(); }));
}

}  // namespace skald::actors
