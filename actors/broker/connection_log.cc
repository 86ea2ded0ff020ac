#include "actors/broker/connection_log.h"

#include <algorithm>
#include <array>

#include "actors/process/clock.h"
#include "actors/process/log.h"
#include "config/base/hex.h"
#include "config/base/text.h"
#include "config/base/utf8.h"
#include "config/log_value.h"

namespace skald::actors {

using logged::escaped;
using session::End;

namespace {

/// The text that follows "disconnected" in the log line.
const char* words(End end) {
  switch (end) {
    case End::by_client:
      return ".";
    case End::none:
    case End::connection_closed:
      return ": connection closed by client.";
    case End::keep_alive:
    case End::connect_timeout:
      return ": exceeded timeout.";
    case End::taken_over:
      return ": session taken over.";
    case End::malformed:
      return ": malformed packet.";
    case End::protocol_error:
      return ": protocol error.";
    case End::receive_maximum:
      return ": receive maximum exceeded.";
    case End::packet_too_large:
      return ": oversize packet.";
    case End::topic_alias:
      return ": topic alias invalid.";
    case End::quota:
      return ": quota exceeded.";
    case End::not_authorized:
      return ": not authorised.";
    case End::bad_credentials:
      return ": bad username or password.";
    case End::client_id_invalid:
      return ": client identifier not valid.";
    case End::server_busy:
      return ": server busy.";
    case End::shutting_down:
      return ": server shutting down.";
    case End::administrative:
      return ": administrative action.";
    case End::internal:
      return ": internal error.";
  }
  return ".";
}

/// State for rate-limiting the log lines about new connections, so that outsiders cannot flood the
/// log. There is one per loop, like the EventLog.
struct ConnectionLines {
  std::uint64_t second = 0;
  std::uint32_t written = 0;
  std::uint64_t left_out = 0;
};

}  // namespace

void log_connection(const broker::Peer& from) {
  if (!is_logged(LineLevel::notice)) return;
  thread_local ConnectionLines lines;
  const std::uint64_t second = Clock::monotonic_us() / 1'000'000;
  if (second != lines.second) {
    if (lines.left_out > 0) log_info("New connections: {} more not written.", lines.left_out);
    lines = {.second = second};
  }
  if (lines.written == EventLog::kLinesPerSecond) {
    ++lines.left_out;
    return;
  }
  ++lines.written;
  log_info("New connection from {}:{} on port {}.", from.address, from.port, from.local_port);
}

void ConnectionLog::accepted(mqtt::TimeMs now_ms, const broker::Connection& connection,
                             std::string_view user, bool clean_start) {
  if (!is_logged(LineLevel::notice)) return events_.count(EventKind::client_connected);
  const session::Session& session = connection.session();
  const broker::Peer& from = connection.peer();
  const std::string id = escaped(session.client_id());
  const auto line = [&] {
    const std::string who = user.empty() ? "" : ", u'" + escaped(user) + "'";
    return fmt::format("New client connected from {}:{} as {} (p{}, c{}, k{}{}).", from.address,
                       from.port, id, static_cast<int>(session.version()), clean_start ? 1 : 0,
                       session.keep_alive_s(), who);
  };
  events_.note(EventKind::client_connected, LineLevel::notice, now_ms,
               {{"tenant", escaped(session.tenant())},
                {"client_id", id},
                {"user", escaped(user)},
                {"address", from.address},
                {"port", std::to_string(from.port)}},
               line);
}

void ConnectionLog::ended(mqtt::TimeMs now_ms, const broker::Connection& connection) {
  const session::Session& session = connection.session();
  const broker::Peer& from = connection.peer();
  const bool was_client = !session.tenant().empty();
  const EventKind kind = event_of(session.end(), was_client);
  const LineLevel level = connection.was_probe() ? LineLevel::debug : LineLevel::notice;
  if (!is_logged(level)) return events_.count(kind);
  const codec::Connect* refused = session.refused();
  const std::string& requested = refused != nullptr ? refused->client_id : session.client_id();
  const std::string id = requested.empty() ? "<unknown>" : escaped(requested);
  const std::string user = refused == nullptr
                               ? ""
                               : escaped(refused->user_name.value_or(
                                     connection.identity() ? connection.identity()->user : ""));
  const auto line = [&] {
    return fmt::format(
        "Client {} [{}:{}] disconnected{}{}{}", id, from.address, from.port, words(session.end()),
        *session.end_message() == '\0' ? "" : std::string(" (") + session.end_message() + ")",
        user.empty() ? "" : " u'" + user + "'");
  };
  events_.note(kind, level, now_ms,
               {{"tenant", escaped(session.tenant())},
                {"client_id", id},
                {"address", from.address},
                {"port", std::to_string(from.port)},
                {"user", user},
                {"detail", session.end_message()}},
               line);
}

void ConnectionLog::refused(mqtt::TimeMs now_ms, EventKind kind, std::string_view tenant,
                            const broker::LoopClient& connection, std::string_view what) {
  if (!is_logged(LineLevel::warning)) return events_.count(kind);
  events_.note(kind, LineLevel::warning, now_ms,
               {{"tenant", escaped(tenant)},
                {"client_id", escaped(connection.session().client_id())},
                {"address", connection.peer().address},
                {"what", std::string(what)}});
}

/// The sample is logged at the default level. Clients often ignore their SUBACK, and MQTT 3 cannot
/// refuse a publish, so this line may be the only hint why messages are missing.
void ConnectionLog::denied(mqtt::TimeMs now_ms, EventKind kind,
                           const broker::LoopClient& connection, std::string_view topic,
                           std::string_view rule) {
  const LineLevel level = rule.empty() ? LineLevel::info : LineLevel::notice;
  if (!is_logged(level)) return events_.count(kind);
  std::string words;
  for (const std::string_view word : words_of(rule))
    words.append(words.empty() ? "" : " ").append(escaped(word));
  events_.note(kind, level, now_ms,
               {{"tenant", escaped(connection.identity()->tenant)},
                {"client_id", escaped(connection.client_id())},
                {"address", connection.peer().address},
                {"what", escaped(topic)},
                {"user", escaped(connection.identity()->user)},
                {"rule", words}});
}

void ConnectionLog::done(mqtt::TimeMs now_ms, EventKind kind, std::string_view tenant,
                         std::string_view what, std::string_view client_id) {
  if (!wants_details()) {
    events_.count(kind);
    return;
  }
  events_.note(
      kind, config::LogLevel::debug, now_ms,
      {{"tenant", escaped(tenant)}, {"client_id", escaped(client_id)}, {"what", escaped(what)}});
}

void ConnectionLog::stalled(mqtt::TimeMs now_ms, const broker::Connection& connection,
                            const mqtt::Publication& next) {
  const std::string client = escaped(connection.session().client_id());
  const std::string topic = escaped(next.topic());
  const std::size_t bytes = next.payload().size();
  events_.note(EventKind::client_stalled, LineLevel::warning, now_ms,
               {{"tenant", escaped(connection.session().tenant())},
                {"client_id", client},
                {"topic", topic},
                {"bytes", std::to_string(bytes)}},
               [&] {
                 return fmt::format(
                     "Client {} [{}:{}] has acknowledged nothing for a minute and gets no more "
                     "messages: its window is full (topic '{}', {} bytes).",
                     client, connection.peer().address, connection.peer().port, topic, bytes);
               });
}

void ConnectionLog::stalled_member(mqtt::TimeMs now_ms, const broker::Connection& connection) {
  const std::string client = escaped(connection.session().client_id());
  const std::size_t held = connection.session().open_claims();
  events_.note(EventKind::client_stalled, LineLevel::warning, now_ms,
               {{"tenant", escaped(connection.session().tenant())},
                {"client_id", client},
                {"claims", std::to_string(held)}},
               [&] {
                 return fmt::format(
                     "Client {} [{}:{}] has acknowledged nothing for a minute, and holds {} "
                     "messages of its queues or groups.",
                     client, connection.peer().address, connection.peer().port, held);
               });
}

void ConnectionLog::stuck(mqtt::TimeMs now_ms, const broker::Connection& connection,
                          const mqtt::Publication& message, std::uint32_t ends, bool dropped) {
  const std::string client = escaped(connection.session().client_id());
  const std::string topic = escaped(message.topic());
  const std::string bytes = std::to_string(message.payload().size());
  events_.note(
      EventKind::message_stuck, LineLevel::warning, now_ms,
      {{"tenant", escaped(connection.session().tenant())},
       {"client_id", client},
       {"topic", topic},
       {"bytes", bytes},
       {"connections", std::to_string(ends)}},
      [&] {
        return fmt::format(
            "{} connections of client {} have ended without an acknowledgement for one message "
            "(topic '{}', {} bytes): {}.",
            ends, client, topic, bytes,
            dropped ? "it is dropped, as mqtt.set_aside_after says"
                    : "all later ones wait behind it");
      });
}

void ConnectionLog::takeover_loop(mqtt::TimeMs now_ms, const broker::Connection& connection,
                                  std::string_view other) {
  const std::string& tenant = connection.identity()->tenant;
  const std::string& client_id = connection.session().client_id();
  while (!takeover_loops_.empty() &&
         (takeover_loops_.size() == kTakeoverLoopsMax ||
          now_ms > takeover_loops_.front().told_ms + kTakeoverLoopSilenceMs)) {
    takeover_loops_.pop_front();
  }
  for (const TakeoverLoop& told : takeover_loops_) {
    if (told.tenant == tenant && told.client_id == client_id) return;
  }
  takeover_loops_.push_back({now_ms, tenant, client_id});
  const std::string id = escaped(client_id);
  const broker::Peer& from = connection.peer();
  const std::string address = from.address + ":" + std::to_string(from.port);
  events_.note(EventKind::client_id_shared, LineLevel::warning, now_ms,
               {{"tenant", escaped(connection.identity()->tenant)},
                {"client_id", id},
                {"address", address},
                {"other", std::string(other)}},
               [&] {
                 return fmt::format(
                     "Client id {} is used by several devices, which disconnect each other: {} "
                     "and {}.",
                     id, address, other);
               });
}

}  // namespace skald::actors
