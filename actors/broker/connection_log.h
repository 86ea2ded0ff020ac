// Log lines about connections. They follow Mosquitto's format, so that existing fail2ban filters
// match them.
#pragma once

#include <deque>
#include <string>
#include <string_view>

#include "actors/process/event_log.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/monitoring/client_log.h"

namespace skald::actors {

/// Logs a new connection, up to kLinesPerSecond a second. Call on the connection's loop.
void log_connection(const broker::Peer& from);

/// Counts and logs the events of one loop's broker.
class ConnectionLog final : public broker::ClientLog {
 public:
  void accepted(mqtt::TimeMs now_ms, const broker::Connection& connection, std::string_view user,
                bool clean_start) override;
  void ended(mqtt::TimeMs now_ms, const broker::Connection& connection) override;
  void denied(mqtt::TimeMs now_ms, EventKind kind, const broker::LoopClient& connection,
              std::string_view topic, std::string_view rule) override;
  void refused(mqtt::TimeMs now_ms, EventKind kind, std::string_view tenant,
               const broker::LoopClient& connection, std::string_view what) override;
  void done(mqtt::TimeMs now_ms, EventKind kind, std::string_view tenant, std::string_view what,
            std::string_view client_id) override;
  void stalled(mqtt::TimeMs now_ms, const broker::Connection& connection,
               const mqtt::Publication& next) override;
  void stalled_member(mqtt::TimeMs now_ms, const broker::Connection& connection) override;
  void stuck(mqtt::TimeMs now_ms, const broker::Connection& connection,
             const mqtt::Publication& message, std::uint32_t ends, bool dropped) override;
  /// Warns that several devices share a client id, once in ten minutes for each id.
  void takeover_loop(mqtt::TimeMs now_ms, const broker::Connection& connection,
                     std::string_view other) override;
  bool wants_details() const override { return is_logged(config::LogLevel::debug); }

  EventLog& events() { return events_; }

 private:
  static constexpr std::size_t kTakeoverLoopsMax = 1000;
  static constexpr mqtt::TimeMs kTakeoverLoopSilenceMs = 600'000;

  /// A logged warning that several devices share a client id. It is remembered so that further
  /// takeovers do not repeat it.
  struct TakeoverLoop {
    mqtt::TimeMs told_ms = 0;
    std::string tenant;
    std::string client_id;
  };

  EventLog events_;
  std::deque<TakeoverLoop> takeover_loops_;  // recently logged warnings, oldest first
};

}  // namespace skald::actors
