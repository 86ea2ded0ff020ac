#include "actors/sink/sink_thread.h"

#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>

#include "actors/process/clock.h"
#include "actors/process/entropy.h"
#include "actors/process/log.h"
#include "config/sinks.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/queue/names.h"

namespace skald::actors {
namespace {

constexpr std::uint64_t kSinkTickMs = 100;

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
  if (!options.lacks.empty()) return options == options_;
  const Result<config::SinkOptions> whole = with_secrets(options);
  return whole && with_secrets_ && *whole == *with_secrets_;
}

void SinkThread::finish_stop() {
  await_end({}) ? thread_.join() : thread_.detach();
  const std::lock_guard lock(mutex_);
  host_->status->drop(options_.name);
  host_.reset();
  actor_stats_.reset();
}

// -- the sink's thread

void SinkThread::run() {
  pthread_setname_np(pthread_self(), "sink");
  while (!is_stopping_) step();
  core_.close("it ends", now_ms());
  hang_up();
  target_.reset();
  ended_.set_value();
}

void SinkThread::step() {
  const bool is_here = runs_here();
  if (!is_here && core_.is_connected()) core_.close("another node runs it", now_ms());
  if (is_erased(true)) core_.drop_copies(now_ms());
  if (!core_.is_connected()) hang_up();
  if (!is_here && !core_.keeps_lines()) target_.reset();
  if (is_here && !socket_ && core_.wants_node(now_ms())) {
    const int fd = connect(auth::ClientKind::sink);
    if (fd >= 0) socket_.emplace(fd);
    socket_ ? core_.connected() : core_.close("the node has no file descriptor left", now_ms());
  }
  core_.skip(take_skip(), now_ms());
  report();
  exchange();
  if (is_stopping_ || is_erased(false)) return;
  if (const std::optional<sink::Batch> batch = core_.next(now_ms())) send(*batch);
}

/// Returns a socket to the node, or -1.
int SinkThread::connect(auth::ClientKind kind) {
  const std::lock_guard lock(mutex_);
  int ends[2];
  if (!host_ || socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0)
    return -1;
  host_->serve(ends[1], auth::own_identity(kind, options_.tenant));
  return ends[0];
}

void SinkThread::hang_up() {
  if (socket_) socket_->hang_up(core_.output());
  socket_.reset();
}

/// Passes bytes in both directions. Waits for them until the next batch is due, or for a tick.
void SinkThread::exchange() {
  if (!socket_) return void(poll(nullptr, 0, kSinkTickMs));
  const auto feed = [this] { socket_->in.erase(0, core_.received(socket_->in, now_ms())); };
  socket_->write(core_.output());
  feed();
  const std::uint64_t now = now_ms();
  const bool is_open =
      socket_->wait(core_.reads(), !core_.output().empty(),
                    static_cast<int>(std::clamp(core_.due_ms(), now, now + kSinkTickMs) - now));
  while (core_.is_connected() && core_.reads() && socket_->read()) feed();
  if (!is_open && core_.is_connected())
    core_.close("its own node has closed the connection", now_ms());
  socket_->write(core_.output());  // acks of messages without rows must not hold up a batch
}

void SinkThread::send(const sink::Batch& batch) {
  sends_messages_ = !batch.empty();
  const auto is_wanted = [this] {
    // A target that works has the batch already, and would get it twice.
    if (sends_messages_) return !is_cancelled_ && !(core_.target_fails() && is_erased(false));
    return !is_stopping_ && (core_.keeps_lines() || runs_here());
  };
  if (!target_) {
    auto made =
        Target::make(options_, is_wanted, [this] { return connect(auth::ClientKind::rule); });
    if (!made) return core_.answered({sink::Outcome::Kind::failed, made.error().message}, now_ms());
    target_ = std::move(*made);
  }
  const sink::Message* const suspect = core_.suspect();
  const sink::Outcome outcome =
      suspect != nullptr ? target_->probe(*suspect) : target_->send(batch, now_ms());
  const bool has_failed = outcome.kind == sink::Outcome::Kind::failed;
  has_failed && !is_wanted() ? core_.close("it stops on this node", now_ms())
                             : core_.answered(outcome, now_ms());
  if (has_failed) target_.reset();
}

bool SinkThread::runs_here() {
  const std::lock_guard lock(mutex_);
  return host_ && !options_.paused && options_.lacks.empty() &&
         host_->runs_here(options_.name, queue_key_);
}

std::string SinkThread::take_skip() {
  const std::lock_guard lock(mutex_);
  return host_ ? host_->status->take_skip(options_.name) : "";
}

bool SinkThread::is_erased(bool takes) {
  const std::lock_guard lock(mutex_);
  return host_ && host_->status->is_erased(options_.name, takes);
}

void SinkThread::report() {
  const bool is_here = runs_here();
  const std::lock_guard lock(mutex_);
  if (!host_) return;
  for (const Notice& notice : core_.take_notices()) log_notice(notice);
  const sink::Stats& stats = core_.stats();
  const sink::Message* const blocking = core_.blocking();
  const std::string tenant(config::tenant_or_default(options_.tenant));
  if (is_here) core_.set_room(host_->budgets->room(tenant, tenant::Place::inboxes).share.memory);
  host_->status->set(
      {.name = options_.name,
       .tenant = tenant,
       .type = std::string(config::kSinkTypes[static_cast<std::size_t>(options_.type)]),
       .state = is_here           ? core_.state()
                : options_.paused ? "paused"
                                  : "standby",
       .last_error = stats.last_error,
       .last_error_ms =
           stats.last_error_ms == 0 ? 0 : stats.last_error_ms - boot_ms_ + Clock::boot_ms(),
       .delivered = stats.delivered,
       .dead_letters = stats.dead_letters,
       .failures = stats.failures,
       .remote_text = stats.remote_text,
       .without_rows = stats.without_rows,
       .resent = stats.resent,
       .blocked_id = std::string(blocking == nullptr ? "" : blocking->id),
       .blocked_topic = std::string(blocking == nullptr ? "" : blocking->topic),
       .blocked_tries = core_.blocking_tries(),
       .without_birth = stats.without_birth,
       .without_birth_topic = stats.without_birth_topic,
       .bad_metrics = stats.bad_metrics,
       .birth_bytes = core_.birth_bytes()});
}

}  // namespace skald::actors
