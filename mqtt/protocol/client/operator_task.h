// An operator's request, which the node carries out through an internal MQTT client. So it has the
// same effect and cost as if any other client had sent it.
//
// This class does no I/O; mqtt/protocol/client/operator_client.h drives it. Times come from a
// monotonic clock.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "config/base/result.h"
#include "mqtt/protocol/client/client.h"

namespace skald::client {

class OperatorTask {
 public:
  /// The maximum total time for connecting and getting the answer to the request.
  static constexpr std::uint64_t kTimeoutMs = 10'000;
  static constexpr std::uint64_t kShownPerSecond = 100;
  /// Our Maximum Packet Size in bytes. The node does not send us larger messages.
  static constexpr std::uint32_t kPacketMax = 1 << 20;

  /// Ends a session by connecting under its client id with a clean start, and leaves no session
  /// behind. With a `note`, it leaves an empty one, and adds that subscription to it.
  struct EndSession {
    std::string client_id;
    std::string note{};
  };
  /// Subscribes with QoS 0. Reads all messages immediately, so that publishers need not wait, but
  /// shows at most kShownPerSecond per second. Runs until an error occurs.
  struct Follow {
    std::string filter;
    std::function<void(const codec::PublishView&)> show;
  };
  using Request = std::variant<EndSession, Follow>;

  OperatorTask(Request request, std::uint64_t now_ms);

  /// Consumes the complete packets in `in`.
  void received(std::string& in, std::uint64_t now_ms);
  /// Call this when the connection has ended, or could not be made. An unfinished task then fails.
  void closed(const std::string& why) { finish(Error{"the node: " + why}); }
  /// Call this about once a second. Returns false if the task has failed or timed out; the caller
  /// must then close the connection.
  bool tick(std::uint64_t now_ms);

  std::string& output() { return client_.output(); }
  /// The outcome as text for the operator; absent while the task runs. Once it is set, the node
  /// closes the connection.
  const std::optional<Result<std::string>>& result() const { return result_; }
  /// Returns the number of messages skipped since the last call because there were too many to
  /// show.
  std::uint64_t take_left_out() { return std::exchange(left_out_, 0); }

 private:
  void begin();
  void on_done(codec::ReasonCode reason);
  void on_message(const Event& event, std::uint64_t now_ms);
  void finish(Result<std::string> result);

  const Request request_;
  Client client_{"it"};
  std::optional<std::uint64_t> deadline_ms_;  // absent while following a filter
  std::optional<Result<std::string>> result_;
  std::uint64_t second_ = 0;  // the second (now_ms / 1000) in which the last message arrived
  std::uint64_t shown_ = 0;   // messages received in that second, including those not shown
  std::uint64_t left_out_ = 0;
};

}  // namespace skald::client
