// The interface through which a loop's broker reports events about clients and messages. The loop
// actor's implementation counts the events and writes them to the log.
#pragma once

#include <string_view>

#include "mqtt/broker/monitoring/events.h"
#include "mqtt/protocol/publication.h"

namespace skald::broker {

class Connection;
class LoopClient;

class ClientLog {
 public:
  /// The client got its CONNACK.
  virtual void accepted(mqtt::TimeMs now_ms, const Connection& connection, std::string_view user,
                        bool clean_start) = 0;
  /// The connection is over. Its session holds the reason.
  virtual void ended(mqtt::TimeMs now_ms, const Connection& connection) = 0;
  /// The client lacks the right to a topic or filter. `rule` has decided; it is empty unless this
  /// denial is in the sample (denials.h).
  virtual void denied(mqtt::TimeMs now_ms, EventKind kind, const LoopClient& connection,
                      std::string_view topic, std::string_view rule) = 0;
  /// Reports a refusal for the limit or timeout that `what` names.
  virtual void refused(mqtt::TimeMs now_ms, EventKind kind, std::string_view tenant,
                       const LoopClient& connection, std::string_view what) = 0;
  /// Reports the outcome of a client's request. `what` is the topic or filter, as the client wrote
  /// it.
  virtual void done(mqtt::TimeMs now_ms, EventKind kind, std::string_view tenant,
                    std::string_view what, std::string_view client_id) = 0;
  /// The client has acknowledged nothing for a minute, and gets no more messages. `next` is the
  /// message that it is stuck at.
  virtual void stalled(mqtt::TimeMs now_ms, const Connection& connection,
                       const mqtt::Publication& next) = 0;
  /// The same for a client that holds messages of groups or queues.
  virtual void stalled_member(mqtt::TimeMs now_ms, const Connection& connection) = 0;
  /// Reports that the client has disconnected `ends` times in a row without acknowledging
  /// `message`. `dropped` is true if the message is now skipped.
  virtual void stuck(mqtt::TimeMs now_ms, const Connection& connection,
                     const mqtt::Publication& message, std::uint32_t ends, bool dropped) = 0;
  /// Several devices use the client id of `connection`, and keep disconnecting each other. The
  /// previous one came from the address `other`.
  virtual void takeover_loop(mqtt::TimeMs now_ms, const Connection& connection,
                             std::string_view other) = 0;
  /// True if the argument `what` of done() is used. Otherwise callers may leave it empty.
  virtual bool wants_details() const = 0;

 protected:
  ~ClientLog() = default;
};

}  // namespace skald::broker
