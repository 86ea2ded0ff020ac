// Publishes the messages of operators, which come by HTTP or from `skald ctl`. They pass the checks
// of a client's publish, with all rights, and without the rates of a single client.
//
// A part of the loop's broker. The caller bounds the number of open requests.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/monitoring/traffic.h"
#include "mqtt/broker/publishing/stand_ins.h"

namespace skald::broker {

class OperatorPublishes {
 public:
  static constexpr mqtt::TimeMs kTimeoutMs = 10'000;

  struct Message {
    std::string topic;
    std::string payload;
    std::string properties;  ///< as codec::PublishHead::forward_properties
    std::uint64_t expiry_s;  ///< 0: never
    codec::QoS qos;
    bool retain;
    bool payload_is_utf8;
  };
  struct Outcome {
    /// A message of QoS 0 is `answered` with success as soon as its turn has come.
    enum class State : std::uint8_t { unsent, unanswered, answered };
    State state = State::unsent;
    codec::ReasonCode reason = codec::ReasonCode::success;
    RefusalRef refusal{};
  };
  using Done = std::function<void(const std::vector<Outcome>&)>;

  /// All arguments must outlive this object.
  OperatorPublishes(LoopState& loop, Traffic& traffic, TenantLimits& limits, StandIns& stand_ins)
      : loop_(loop), traffic_(traffic), limits_(limits), stand_ins_(stand_ins) {}

  /// Publishes the messages in order. `done` gets the outcome of each, within kTimeoutMs and a
  /// tick. `token_name` is empty unless the messages have come by HTTP.
  /// Requires: there are messages, and each would make a well-formed PUBLISH.
  void publish(const std::string& tenant, std::string token_name, std::vector<Message> messages,
               Done done);
  void tick();
  /// Ends all requests at once, also later ones.
  void stop();
  bool empty() const { return requests_.empty(); }

 private:
  struct Request {
    auth::Access access;
    mqtt::Publisher publisher;
    std::string token_name;
    std::vector<Message> messages;
    Done done;
    mqtt::TimeMs until_ms = 0;
    std::vector<Outcome> outcomes = std::vector<Outcome>(messages.size());
    std::size_t sent = 0;
    std::size_t answered = 0;
  };
  /// Stands for the session of a client that connects for a tenant's request, and leaves after a
  /// pause. So a late will does not replace what an operator has retained since.
  struct Visit {
    std::uint64_t birth = 0;
    mqtt::TimeMs until_ms = 0;
  };

  bool step(std::uint64_t id, session::Session* stand_in);
  PublishOutcome judge(Request& request, const Message& message, mqtt::PublicationView& publication,
                       session::Session& stand_in);
  void settle(std::uint64_t id, std::size_t index, const PublishOutcome& outcome);
  void finish(std::uint64_t id);

  LoopState& loop_;
  Traffic& traffic_;
  TenantLimits& limits_;
  StandIns& stand_ins_;
  std::string client_id_;  // differs for each node and start, because sequences begin anew
  std::map<std::uint64_t, Request> requests_;  // the oldest first
  std::map<std::string_view, Visit> visits_;   // by interned tenant
  std::uint64_t last_request_ = 0;
  std::uint64_t last_sequence_ = 0;
  bool is_stopped_ = false;
};

}  // namespace skald::broker
