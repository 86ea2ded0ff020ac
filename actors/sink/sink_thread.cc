#include "actors/sink/sink_thread.h"

#include <poll.h>
#include <pthread.h>
#include <spdlog/spdlog.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "actors/process/clock.h"
#include "actors/process/entropy.h"
#include "config/sinks.h"
#include "mqtt/inbox/keys.h"
#include "mqtt/queue/names.h"

namespace skald::actors {
namespace {

constexpr std::uint64_t kSinkTickMs = 100;
constexpr std::uint64_t kLastBatchMs = 500;
constexpr std::uint64_t kThreadEndMs = 2000;

std::string key_of_queue(const config::QueueOptions& queue) {
  return inbox::inbox_prefix({std::string(config::tenant_of(queue)),
                              queue::inbox_of(queue::id_of(queue.name, config::filter_of(queue)))});
}

}  // namespace

SinkThread::SinkThread(config::SinkOptions options, SinkHost host)
    : options_(std::move(options)),
      queue_key_(key_of_queue(config::queue_of(options_))),
      with_secrets_(with_secrets(options_)),
      boot_ms_(Clock::boot_ms()),
      host_(std::move(host)),
      core_(options_, random_u64()) {}

std::uint64_t SinkThread::now_ms() const { return boot_ms_ + Clock::monotonic_us() / 1000; }

// -- the main thread

void SinkThread::start() {
  actor_stats_.emplace("sink " + options_.name).ran("sink", 0);
  report();
  thread_ = std::thread([self = shared_from_this()] { self->run(); });
}

bool SinkThread::has(const config::SinkOptions& options) const {
  const Result<config::SinkOptions> whole = with_secrets(options);
  return whole && with_secrets_ && *whole == *with_secrets_;
}

void SinkThread::begin_stop() { stop_ms_ = now_ms() + kLastBatchMs; }

void SinkThread::finish_stop() {
  const std::uint64_t until_ms = stop_ms_ + kThreadEndMs;
  const std::chrono::milliseconds left(until_ms - std::min(until_ms, now_ms()));
  ended_.get_future().wait_for(left) == std::future_status::ready ? thread_.join()
                                                                  : thread_.detach();
  const std::lock_guard lock(mutex_);
  host_->status->drop(options_.name);
  host_.reset();
  actor_stats_.reset();
}

// -- the sink's thread

void SinkThread::run() {
  pthread_setname_np(pthread_self(), "sink");
  while (stop_ms_ == UINT64_MAX) step();
  core_.close("it ends", now_ms());
  hang_up();
  target_.reset();
  ended_.set_value();
}

void SinkThread::step() {
  const bool is_here = runs_here();
  if (!is_here && core_.is_connected()) core_.close("another node runs it", now_ms());
  if (!core_.is_connected()) hang_up();
  if (!is_here) target_.reset();
  if (is_here && fd_ < 0 && core_.wants_node(now_ms())) connect();
  write();
  report();
  const std::uint64_t now = now_ms();
  const int events = (core_.reads() ? POLLIN : 0) | (core_.output().empty() ? 0 : POLLOUT);
  pollfd socket{fd_, static_cast<short>(events), 0};
  poll(&socket, 1, static_cast<int>(std::clamp(core_.due_ms(), now, now + kSinkTickMs) - now));
  if ((socket.revents & POLLIN) != 0) read();
  if ((socket.revents & (POLLHUP | POLLERR)) != 0 && core_.is_connected())
    core_.close("its own node has closed the connection", now_ms());
  if (const std::optional<sink::Batch> batch = core_.next(now_ms())) send(*batch);
}

void SinkThread::connect() {
  const std::lock_guard lock(mutex_);
  int ends[2];
  if (!host_ || socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
    return core_.close("the node has no file descriptor left", now_ms());
  host_->serve(ends[1], options_.tenant);
  fd_ = ends[0];
  core_.connected();
}

/// Closes the socket to the node, after waiting briefly for the node to close its end. If we closed
/// first, the node could get a write error and miss our last acks.
void SinkThread::hang_up() {
  if (fd_ < 0) return;
  write();
  pollfd socket{fd_, POLLRDHUP, 0};
  poll(&socket, 1, kSinkTickMs);
  close(std::exchange(fd_, -1));
  in_ = {};
}

void SinkThread::read() {
  char buffer[64 << 10];
  while (core_.is_connected() && core_.reads()) {
    const ssize_t size = recv(fd_, buffer, sizeof buffer, 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (size <= 0) return core_.close("its own node has closed the connection", now_ms());
    in_.append(buffer, size);
    in_.erase(0, core_.received(in_, now_ms()));
  }
}

void SinkThread::write() {
  std::string& out = core_.output();
  if (fd_ < 0 || out.empty()) return;
  out.erase(0, std::max<ssize_t>(0, ::send(fd_, out.data(), out.size(), MSG_NOSIGNAL)));
}

void SinkThread::send(const sink::Batch& batch) {
  const auto is_wanted = [this] { return now_ms() < stop_ms_ && runs_here(); };
  if (!target_) {
    auto made = Target::make(options_, is_wanted);
    if (!made) return core_.answered({sink::Outcome::Kind::failed, made.error().message}, now_ms());
    target_ = std::move(*made);
  }
  const sink::Outcome outcome = target_->send(batch);
  const bool has_failed = outcome.kind == sink::Outcome::Kind::failed;
  has_failed && !is_wanted() ? core_.close("it stops on this node", now_ms())
                             : core_.answered(outcome, now_ms());
  if (has_failed) target_.reset();
}

bool SinkThread::runs_here() {
  const std::lock_guard lock(mutex_);
  return host_ && host_->runs_here(queue_key_);
}

void SinkThread::report() {
  const std::lock_guard lock(mutex_);
  if (!host_) return;
  for (const Notice& notice : core_.take_notices())
    spdlog::log(notice.level == Notice::Level::info ? spdlog::level::info : spdlog::level::warn,
                "{}", notice.text);
  const sink::Stats& stats = core_.stats();
  host_->status->set(
      {.name = options_.name,
       .tenant = std::string(config::tenant_of({.tenant = options_.tenant})),
       .type = std::string(config::kSinkTypes[static_cast<std::size_t>(options_.type)]),
       .state = host_->runs_here(queue_key_) ? core_.state() : "standby",
       .last_error = stats.last_error,
       .last_error_ms =
           stats.last_error_ms == 0 ? 0 : stats.last_error_ms - boot_ms_ + Clock::boot_ms(),
       .delivered = stats.delivered,
       .dead_letters = stats.dead_letters,
       .failures = stats.failures,
       .remote_text = stats.remote_text});
}

}  // namespace skald::actors
