// Publishes the messages of operators for one tenant, in order, over one internal MQTT connection.
// So they have the same effect as if any other client had sent them.
//
// This class does no I/O; mqtt/client/publishers.h drives it. Times come from a monotonic clock.
// The caller bounds the number of open requests. Messages wait here, unencoded, while the node does
// not read, so that a request that times out can tell which of them were never sent.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "mqtt/client/client.h"

namespace skald::client {

class Publisher {
 public:
  static constexpr std::uint64_t kTimeoutMs = 10'000;
  /// An unused connection stays open for this long, if a request has asked for that.
  static constexpr std::uint64_t kLingerMs = 1000;
  static constexpr std::size_t kOutputMax = 64 << 10;

  struct Message {
    std::string topic;
    std::string payload;
    std::string properties{};    ///< as codec::PublishHead::forward_properties
    std::uint32_t expiry_s = 0;  ///< 0: never
    codec::QoS qos = codec::QoS::at_least_once;
    bool retain = false;
  };
  struct Outcome {
    enum class State : std::uint8_t {
      unsent,
      unanswered,
      sent,  ///< QoS 0, which gets no answer
      answered,
    };
    State state = State::unsent;
    codec::ReasonCode reason = codec::ReasonCode::success;
    std::string why{};  ///< the Reason String of a refusal
  };
  /// Gets the outcome of each message. It must not use the publisher.
  using Done = std::function<void(const std::vector<Outcome>&)>;

  Publisher();

  /// `done` is called once, within kTimeoutMs and a tick. Requires: is_open(), and there are
  /// messages.
  void add(std::vector<Message> messages, bool lingers, Done done, std::uint64_t now_ms);
  /// Consumes the complete packets in `in`.
  void received(std::string& in);
  /// Call this when the connection has ended. All open requests end, too.
  void closed();
  /// Call this about once a second.
  void tick(std::uint64_t now_ms);

  /// The bytes to send. Once they are taken, the next call may give more.
  std::string& output();
  /// False once the connection is ending, so that new requests need another publisher.
  bool is_open() const { return state_ != State::closed; }

 private:
  enum class State : std::uint8_t { connecting, connected, closed };
  struct Request {
    std::vector<Message> messages;
    std::vector<Outcome> outcomes;
    Done done;
    std::uint64_t deadline_ms = 0;
    std::size_t sent = 0;
    std::size_t finished = 0;
  };
  using Requests = std::map<std::uint64_t, Request>;
  struct InFlight {
    std::uint64_t request = 0;
    std::size_t index = 0;
  };

  void send_next(Requests::iterator one);
  void on_ack(const Event& ack);
  void settle(Requests::iterator one, std::size_t index, Outcome outcome);
  void finish(Requests::iterator one);

  Client client_;
  State state_ = State::connecting;
  Requests requests_;  // the oldest first
  std::uint64_t last_request_ = 0;
  std::uint64_t sending_ = 0;                    // all earlier requests are sent
  std::map<std::uint16_t, InFlight> in_flight_;  // by packet id
  std::uint64_t lingers_until_ms_ = 0;           // 0: it does not linger
};

}  // namespace skald::client
