// The shell of one sink (mqtt/sink/sink.h): a socket pair to its own node, and its target.
//
// It is a thread and no actor on a loop, because the libraries of targets block: in name lookups,
// and while they end. So a target that hangs holds up nothing else.
#pragma once

#include <atomic>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "actors/loop/actor_card.h"
#include "actors/sink/sinks.h"
#include "actors/sink/target.h"
#include "mqtt/sink/sink.h"

namespace skald::actors {

class SinkThread : public std::enable_shared_from_this<SinkThread> {
 public:
  SinkThread(config::SinkOptions options, SinkHost host);

  // For the main thread.
  void start();
  /// True if these options, and the secrets in their files, are those of its start.
  bool has(const config::SinkOptions& options) const;
  /// It begins no further batch. The one under way has a moment left, which spares a second copy.
  void begin_stop();
  /// Afterwards it does not use its host. A thread that a library holds up ends by itself later.
  void finish_stop();

 private:
  void run();
  void step();
  void connect();
  void hang_up();
  void read();
  void write();
  void send(const sink::Batch& batch);
  bool runs_here();
  void report();
  std::uint64_t now_ms() const;

  const config::SinkOptions options_;
  const Result<config::SinkOptions> with_secrets_;
  const std::uint64_t boot_ms_;  // since 1970
  std::mutex mutex_;
  std::optional<SinkHost> host_;                    // guarded by mutex_
  std::atomic<std::uint64_t> stop_ms_{UINT64_MAX};  // when it gives up its last batch
  std::optional<ActorCard> card_;                   // from start to stop
  std::promise<void> ended_;
  std::thread thread_;
  // Of the thread.
  sink::Sink core_;
  std::unique_ptr<Target> target_;
  int fd_ = -1;
  std::string in_;
};

}  // namespace skald::actors
