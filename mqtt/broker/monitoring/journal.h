// The journal of events about clients and messages in a loop's broker. Its shell counts the events
// and writes them to the log.
#pragma once

#include <string_view>

#include "mqtt/broker/monitoring/events.h"
#include "mqtt/publication.h"

namespace skald::broker {

class Connection;

class Journal {
 public:
  /// The client got its CONNACK.
  virtual void accepted(mqtt::TimeMs now_ms, const Connection& connection, std::string_view user,
                        bool clean_start) = 0;
  /// The connection is over, for the reason that its session has.
  virtual void ended(mqtt::TimeMs now_ms, const Connection& connection) = 0;
  /// Something was refused for a limit of the tenant (out_of_tenant_resource; `what` names it), or
  /// for want of a right (`what` is the topic or filter, as the client wrote it).
  virtual void refused(mqtt::TimeMs now_ms, EventKind kind, std::string_view tenant,
                       const Connection& connection, std::string_view what) = 0;
  /// Something was done for a client. `what` is as the client wrote it.
  virtual void done(mqtt::TimeMs now_ms, EventKind kind, std::string_view tenant,
                    std::string_view what, std::string_view client_id) = 0;
  /// The client has acknowledged nothing for a minute, and gets no more messages: `next` waits.
  virtual void stalled(mqtt::TimeMs now_ms, const Connection& connection,
                       const mqtt::Publication& next) = 0;
  /// So many connections of the client have ended in a row without an acknowledgement for this
  /// message. `dropped`: now it is passed over.
  virtual void stuck(mqtt::TimeMs now_ms, const Connection& connection,
                     const mqtt::Publication& message, std::uint32_t ends, bool dropped) = 0;
  /// Devices with the client id of `connection` disconnect each other; the last one that had it
  /// came from the address `other`.
  virtual void duel(mqtt::TimeMs now_ms, const Connection& connection, std::string_view other) = 0;
  /// Somebody reads the `what` of done(): otherwise it may be empty.
  virtual bool wants_details() const = 0;

 protected:
  ~Journal() = default;
};

}  // namespace skald::broker
