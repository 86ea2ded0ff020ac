// The target of a sink: it takes one batch at a time and returns the outcome. mqtt/connectors/sink/
// handles batching, order and retries.
//
// Used by one thread; its calls block. After a failure, the target is replaced by a new instance.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/outcome.h"

namespace skald::actors {

/// Connects to the own node as an auth::ClientKind::rule. Returns the socket, or -1.
using ConnectRule = std::function<int()>;

class Target {
 public:
  using Outcome = sink::Outcome;

  /// Creates the target. Its blocking calls end early when `is_wanted` returns false. Fails only if
  /// a file with a secret is unreadable or invalid. Only send() uses `connect`.
  static Result<std::unique_ptr<Target>> make(const config::SinkOptions& options,
                                              std::function<bool()> is_wanted,
                                              ConnectRule connect = {});
  virtual ~Target() = default;

  /// Delivers the batch to the target, and returns within `timeout_ms`. With an empty batch it only
  /// connects, and runs the checks that need no message. `now_ms` is of the sink::Sink's clock.
  Outcome send(const sink::Batch& batch, std::uint64_t now_ms);
  /// Sends something harmless that shows whether the target refuses more than this message.
  Outcome probe(const sink::Message& suspect);
  /// Tests the target for an operator. On success, `why` says what was checked.
  Outcome test();

 protected:
  /// The longest time that a target may block between two checks of may_wait().
  static constexpr int kSliceMs = 50;

  virtual Outcome deliver(const sink::Rows& rows) = 0;
  /// Gets a batch of several messages that was refused. Returns an outcome that names its bad rows,
  /// or else the `refusal`.
  virtual Outcome sort_out(const sink::Batch&, Outcome refusal) { return refusal; }
  virtual Outcome probe_like(const sink::Row&) { return {.proves_nothing = true}; }
  virtual Outcome examine() { return deliver({}); }

  std::uint64_t sent_ms() const { return sent_ms_; }
  bool may_wait() const;
  Outcome timed_out() const;
  static Outcome failed(std::string why, std::string remote_text = {}) {
    return {.kind = Outcome::Kind::failed,
            .why = std::move(why),
            .remote_text = std::move(remote_text)};
  }
  /// A failure with the server's or library's `words`. After note_sending(), these may quote a
  /// message, and become Outcome::remote_text.
  Outcome failure(const std::string& why, const std::string& words) const {
    return has_sent_ ? failed(why, words) : failed(why + ": " + words);
  }
  /// Call before a message leaves.
  void note_sending() { has_sent_ = true; }
  /// The options, including the secrets read from files.
  const config::SinkOptions& options() const { return options_; }

 private:
  Outcome in_time(const std::function<Outcome()>& work);

  config::SinkOptions options_;
  std::uint64_t sent_ms_ = 0;
  std::function<bool()> is_wanted_;
  std::uint64_t until_us_ = 0;
  bool has_sent_ = false;
};

/// Returns `options` with the secrets filled in from `password_file`, `headers_file`,
/// `token_file` and `signing_secret_file`.
Result<config::SinkOptions> with_secrets(config::SinkOptions options);

// The factories that Target::make() uses.
std::unique_ptr<Target> make_http_target();
std::unique_ptr<Target> make_postgresql_target();
std::unique_ptr<Target> make_kafka_target();
std::unique_ptr<Target> make_mqtt_target(ConnectRule connect);

}  // namespace skald::actors
