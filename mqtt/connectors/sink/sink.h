// One sink (docs/guides/sinks.md): a client of its own node that consumes the sink's queue.
//
// The sink acknowledges a message when the target has confirmed it, or at once if it has no rows
// (shaper.h). A negative ack makes it a dead letter, with the Reason String as its reason. It
// stores only Sparkplug births (stored_births.h): the queue redelivers unacknowledged messages to
// its next connection. Each instance has its own client id, so that it does not close its
// predecessor. The queue serves it once that one has acknowledged its last batch and has left.
//
// This class does no I/O. Its owner (the shell) connects to the node when wants_node() is true,
// passes bytes in both directions, and sends each batch to the target. Times are Unix times in
// milliseconds, and must never decrease.
//
// The sink holds at most queue::kMaxCredit messages, and stops reading while their size is at least
// twice `batch_bytes`. Those that wait while it loads the births do not count.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/base/notice.h"
#include "mqtt/connectors/sink/batcher.h"
#include "mqtt/connectors/sink/shaper.h"
#include "mqtt/connectors/sink/stored_births.h"
#include "mqtt/protocol/client/client.h"

namespace skald::sink {

struct Stats {
  std::uint64_t delivered = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t failures = 0;
  std::uint64_t without_rows = 0;   ///< messages of which `select` or `text_fields` has left no row
  std::uint64_t resent = 0;         ///< messages that went again, for `resend_s`
  std::uint64_t without_birth = 0;  ///< Sparkplug messages that no birth has explained
  std::string without_birth_topic;  ///< of the last one
  std::uint64_t bad_metrics = 0;    ///< see MetricReader
  std::string last_error;
  std::string remote_text;  ///< Outcome::remote_text of the last error
  std::uint64_t last_error_ms = 0;
};

class Sink {
 public:
  static constexpr std::uint64_t kReconnectMs = 250;
  /// An error is reported only after this many consecutive connections have ended without
  /// subscribing. The first tries may fail harmlessly, because a new queue takes a moment to
  /// appear.
  static constexpr std::uint32_t kQuietTries = 12;
  /// After this many dead letters in a row, the sink reports its state as "failing", because the
  /// cause is probably not the messages. It keeps running, though. Otherwise one device that sends
  /// bad messages could stop the sink for everyone.
  static constexpr std::uint32_t kSuspiciousRun = 10;
  static constexpr std::uint64_t kLogEveryMs = 10'000;
  static constexpr std::size_t kReasonBytes = 500;

  /// `options` must outlive this object. No other instance of the sink may have this `seed`.
  Sink(const config::SinkOptions& options, std::uint64_t seed)
      : options_(options), seed_(seed), shaper_(Shaper::make(options)), batcher_(options, seed) {}

  // True when the shell should connect to the node.
  bool wants_node(std::uint64_t now_ms) const { return now_ms >= connect_ms_; }
  void connected();
  /// Call when the connection has ended or must end. output() then has the last bytes to send.
  void close(const std::string& why, std::uint64_t now_ms);
  /// After an erasure: closes, so that the queue sends again what is left, and forgets quotes.
  void drop_copies(std::uint64_t now_ms);
  bool target_fails() const { return target_fails_; }
  bool is_connected() const { return is_connected_; }
  bool reads() const {
    return batcher_.bytes() + client_.output().size() < 2 * std::size_t{options_.batch_bytes};
  }
  /// Returns the number of bytes consumed. It leaves whole packets while reads() is false, so pass
  /// the rest again later.
  std::size_t received(std::string_view in, std::uint64_t now_ms);
  std::string& output() { return client_.output(); }

  // Sending to the target; see Batcher.
  /// True while it may have to resend lines (resend_log.h). It then needs its target, even if the
  /// sink has moved to another node.
  bool keeps_lines() const { return batcher_.keeps_lines(); }
  std::uint64_t due_ms() const;
  std::optional<Batch> next(std::uint64_t now_ms);
  const Message* suspect() const { return batcher_.suspect(); }
  void answered(const Outcome& outcome, std::uint64_t now_ms);

  /// The message that blocks the sink, or null; and how often it has been tried alone.
  const Message* blocking() const { return batcher_.blocking(); }
  std::uint32_t blocking_tries() const { return batcher_.tries(); }
  /// Makes the message with this id a dead letter, if it still blocks the sink.
  void skip(std::string_view id, std::uint64_t now_ms);

  /// "starting", "running" or "failing".
  const char* state() const;
  const Stats& stats() const { return stats_; }
  /// See Births::set_room().
  void set_room(std::uint64_t bytes) { room_ = bytes; }
  std::size_t birth_bytes() const { return births_ ? births_->bytes() : 0; }
  std::vector<Notice> take_notices() { return std::exchange(notices_, {}); }

 private:
  void on_event(const client::Event& event, std::uint64_t now_ms);
  void on_message(std::unique_ptr<Message> message, std::uint64_t now_ms);
  void shape(std::unique_ptr<Message> message, std::uint64_t now_ms);
  std::optional<SparkplugTopic> topic_of_metrics(const Message& message) const;
  void acknowledge(std::uint16_t packet_id);
  void refuse(const Message& message, const Outcome& refusal, std::uint64_t now_ms);
  void note_error(std::string text, std::uint64_t now_ms, std::string remote_text = {});
  std::string queue() const;

  const config::SinkOptions& options_;
  const std::uint64_t seed_;
  Result<Shaper> shaper_;  // with valid options, it fails only for lack of memory
  Batcher batcher_;
  Outcome last_failure_;
  client::Client client_{"the sink"};
  std::uint64_t room_ = UINT64_MAX;
  std::optional<StoredBirths> births_;  // from the first Sparkplug message of a connection on
  std::deque<std::unique_ptr<Message>> unshaped_;  // the messages that came while births_ loaded
  bool is_connected_ = false;
  bool is_subscribed_ = false;
  bool target_fails_ = false;
  std::uint32_t tries_ = 0;       // connections that have ended since the last successful SUBACK
  std::uint32_t refused_ = 0;     // dead letters since the last delivery
  std::uint64_t connect_ms_ = 0;  // earliest time to reconnect
  std::uint64_t log_ms_ = 0;      // earliest time to log again
  bool has_warned_ = false;       // the ongoing failure has been logged
  Stats stats_;
  std::vector<Notice> notices_;
};

}  // namespace skald::sink
