// The target of a sink: it takes one batch at a time, and says how that went. Batches, order and
// retries are the business of mqtt/sink/.
//
// Used by one thread, which it blocks. After a failure it is replaced by a new one.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/sink/batcher.h"

namespace skald::actors {

class Target {
 public:
  using Outcome = sink::Outcome;

  /// `is_wanted`: false ends a call early. The error is about a file with a secret.
  static Result<std::unique_ptr<Target>> make(const config::SinkOptions& options,
                                              std::function<bool()> is_wanted);
  virtual ~Target() = default;

  /// Returns within `timeout_ms`. An empty batch only connects, and checks what needs no message.
  Outcome send(const sink::Batch& batch);
  /// For operators. On success, `why` says what was checked.
  Outcome test();

 protected:
  /// A target waits for no longer than this before it asks may_wait() again.
  static constexpr int kSliceMs = 50;

  virtual Outcome deliver(const sink::Batch& batch) = 0;
  virtual Outcome examine() { return deliver({}); }

  bool may_wait() const;
  Outcome timed_out() const;
  static Outcome failed(std::string why) { return {Outcome::Kind::failed, std::move(why)}; }
  /// With the secrets of its files.
  const config::SinkOptions& options() const { return options_; }

 private:
  Outcome in_time(const std::function<Outcome()>& work);

  config::SinkOptions options_;
  std::function<bool()> is_wanted_;
  std::uint64_t until_us_ = 0;
};

/// The options with the contents of `password_file`, `headers_file` and `signing_secret_file`.
Result<config::SinkOptions> with_secrets(config::SinkOptions options);

// For Target::make().
std::unique_ptr<Target> make_http_target();
std::unique_ptr<Target> make_postgresql_target();
std::unique_ptr<Target> make_kafka_target();

}  // namespace skald::actors
