// Does the I/O for one sink, whose logic is in mqtt/connectors/sink/sink.h. It reads messages from
// the local node through a socket pair, and sends them to the target.
//
// A sink has its own thread instead of an actor on a loop, because the targets' libraries block in
// name lookups and at shutdown. So a hung target delays nothing else.
#pragma once

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>

#include "actors/loop/actor_stats.h"
#include "actors/sink/node_socket.h"
#include "actors/sink/sinks.h"
#include "actors/sink/target.h"
#include "mqtt/connectors/sink/sink.h"

namespace skald::actors {

class SinkThread : public std::enable_shared_from_this<SinkThread> {
 public:
  SinkThread(config::SinkOptions options, SinkHost host);

  // The main thread calls the following functions.
  void start();
  /// True if the sink was started with these options, and its secret files have not changed since.
  bool has(const config::SinkOptions& options) const;
  /// Stops sending new batches. The batch in flight is finished and acknowledged, which avoids
  /// duplicates.
  void begin_stop() { is_stopping_ = true; }
  /// Gives up the batch in flight, too.
  void cancel() { is_cancelled_ = true; }
  /// Returns false if the thread has not ended by then.
  bool await_end(std::chrono::steady_clock::time_point until) const {
    return end_.wait_until(until) == std::future_status::ready;
  }
  /// A thread that has not ended is detached, and ends later. After this call it no longer uses its
  /// SinkHost.
  void finish_stop();

 private:
  void run();
  void step();
  int connect(auth::ClientKind kind);
  void hang_up();
  void exchange();
  void send(const sink::Batch& batch);
  bool runs_here();
  std::string take_skip();
  bool is_erased(bool takes);
  void report();
  std::uint64_t now_ms() const;

  const config::SinkOptions options_;
  const std::string queue_key_;
  const Result<config::SinkOptions> with_secrets_;
  const std::uint64_t boot_ms_;  // boot time, in ms since 1970
  std::mutex mutex_;
  std::optional<SinkHost> host_;  // guarded by mutex_
  std::atomic<bool> is_stopping_ = false;
  std::atomic<bool> is_cancelled_ = false;
  std::optional<ActorStats> actor_stats_;  // exists while the sink runs
  std::promise<void> ended_;
  const std::future<void> end_ = ended_.get_future();
  std::thread thread_;
  // Used only by the sink's thread.
  sink::Sink core_;
  std::unique_ptr<Target> target_;
  bool sends_messages_ = false;  // the batch in flight is not empty
  std::optional<NodeSocket> socket_;
};

}  // namespace skald::actors
