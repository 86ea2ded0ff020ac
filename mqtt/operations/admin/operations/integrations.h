// The operations (operation.h) on bridges and sinks.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "config/keys.h"
#include "mqtt/operations/admin/operations/backfill.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/set_up.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

/// The state of a bridge on one node. The counters start at 0 when the bridge starts there.
struct BridgeInfo {
  std::string name;                   ///< the bridge's name
  NodeId node;                        ///< the node that runs it; the counters start there at 0
  bool up = false;                    ///< it is connected to the other broker
  std::uint64_t connects = 0;         ///< how often it has connected
  std::uint64_t sent = 0;             ///< messages to the other broker
  std::uint64_t received = 0;         ///< messages from the other broker
  std::uint64_t dropped = 0;          ///< messages of QoS 0 dropped, in both directions
  std::vector<std::string> troubles;  ///< its present problems, in words
  std::string remote_text{};  ///< the other broker's last Reason String; empty for the role read
  bool paused = false;        ///< an operator has paused it
  SKALD_RECORD(name, node, up, connects, sent, received, dropped, troubles, remote_text, paused)
};

struct Bridges {
  Scope scope;                      ///< the nodes that have answered
  std::vector<BridgeInfo> bridges;  ///< the bridges, by name and node
  SKALD_RECORD(scope, bridges)
};

struct ListBridges {
  using Answer = Bridges;
  static constexpr OperationInfo kInfo{.name = "bridges",
                                       .help = "the bridges of all nodes to other brokers",
                                       .role = config::Role::read,
                                       .handler = {Handler::parts, Handler::own, Handler::all}};

  void merge(Bridges& whole, Bridges& part) const {
    const auto key = [](const BridgeInfo& one) { return std::tie(one.name, one.node); };
    join(whole.bridges, part.bridges, key);
  }
  static std::string view(const Bridges& answer, const ClusterStatus& status) {
    Rows rows = {{"BRIDGE", "NODE", "UP", "CONNECTS", "SENT", "RECEIVED", "DROPPED", "TROUBLE"}};
    std::string notes;
    for (const BridgeInfo& one : answer.bridges) {
      rows.push_back({one.name, name_of(status, one.node),
                      one.up       ? "yes"
                      : one.paused ? "paused"
                                   : "no",
                      std::to_string(one.connects), std::to_string(one.sent),
                      std::to_string(one.received), std::to_string(one.dropped),
                      or_dash(one.troubles.empty() ? "" : one.troubles.front())});
      if (!one.remote_text.empty())
        notes +=
            one.name + ": the other broker last said: " + config::escaped(one.remote_text) + "\n";
    }
    return table(rows) + notes + below(answer.scope, status, false);
  }
};

/// The state of a sink. The counters start at 0 when the sink starts on its node.
struct SinkInfo {
  std::string name{};    ///< the sink's name
  std::string tenant{};  ///< the tenant whose messages it takes
  /// One of "http", "postgresql", "kafka", "influxdb", "mqtt" (a rule), or "" if it is removed.
  std::string type{};
  NodeId node{};  ///< the node that runs it, if any; the counters start there at 0
  /// One of "running", "lagging", "failing", "starting", "standby", "paused" or "removed". Of a
  /// removed sink, only the queue is left.
  std::string state{};
  std::string last_error{};           ///< its last error; empty: none
  std::uint64_t last_error_ms = 0;    ///< when that was, in ms since 1970
  std::uint64_t delivered = 0;        ///< messages that the target has confirmed
  std::uint64_t dead_letters = 0;     ///< messages that it has given up
  std::uint64_t failures = 0;         ///< tries that have failed
  std::uint64_t lag_messages = 0;     ///< messages in the sink's queue
  std::uint64_t lag_s = 0;            ///< age of the oldest queued message
  std::string remote_text{};          ///< the target's last error text; empty for the role read
  std::uint64_t without_rows = 0;     ///< messages of which the settings have left no row
  std::uint64_t resent = 0;           ///< confirmed messages that went again, for `resend_s`
  std::string blocked_id{};           ///< the message that blocks the sink; empty: none
  std::string blocked_topic{};        ///< the topic of that message
  std::uint64_t blocked_tries = 0;    ///< how often it was tried
  std::uint64_t without_birth = 0;    ///< Sparkplug messages given up for lack of a birth
  std::string without_birth_topic{};  ///< the topic of the last such message
  std::uint64_t bad_metrics = 0;      ///< Sparkplug metrics left out for quality or time
  std::uint64_t birth_bytes = 0;      ///< memory of the Sparkplug births that it knows
  SKALD_RECORD(name, tenant, type, node, state, last_error, last_error_ms, delivered, dead_letters,
               failures, lag_messages, lag_s, remote_text, without_rows, resent, blocked_id,
               blocked_topic, blocked_tries, without_birth, without_birth_topic, bad_metrics,
               birth_bytes)
};

struct Sinks {
  Scope scope;                  ///< the nodes that have answered
  std::vector<SinkInfo> sinks;  ///< the sinks and rules, by name
  SKALD_RECORD(scope, sinks)
};

struct ListSinks {
  using Answer = Sinks;
  static constexpr OperationInfo kInfo{
      .name = "sinks",
      .help = "the sinks: their states, lags and last errors",
      .role = config::Role::read,
      .handler = {Handler::parts, Handler::own | Handler::inbox, Handler::all}};

  /// Merges the nodes' answers into one row per sink. The state comes from the node that runs the
  /// sink, and the lag from the node that leads the range with the sink's queue.
  void merge(Sinks& whole, Sinks& part) const {
    join(whole.sinks, part.sinks, [](const SinkInfo& one) {
      return std::tuple(one.name, one.tenant, !one.node, one.type.empty());
    });
    for (SinkInfo& one : std::exchange(whole.sinks, {})) {
      if (whole.sinks.empty() || whole.sinks.back().name != one.name ||
          whole.sinks.back().tenant != one.tenant)
        whole.sinks.push_back(one);
      SinkInfo& row = whole.sinks.back();
      row.lag_messages = std::max(row.lag_messages, one.lag_messages);
      row.lag_s = std::max(row.lag_s, one.lag_s);
    }
  }
  static std::string view(const Sinks& answer, const ClusterStatus& status) {
    if (answer.sinks.empty())
      return absence("There is no sink.\n", answer.scope) + below(answer.scope, status, false);
    Rows rows = {{"SINK", "TYPE", "NODE", "STATE", "LAG", "OLDEST", "DELIVERED", "DEAD", "NO ROW"}};
    std::string notes;
    for (const SinkInfo& one : answer.sinks) {
      rows.push_back({one.name, or_dash(one.type), one.node ? name_of(status, one.node) : "-",
                      one.state, std::to_string(one.lag_messages), duration_text(one.lag_s),
                      std::to_string(one.delivered), std::to_string(one.dead_letters),
                      std::to_string(one.without_rows)});
      if (one.state == "removed") {
        notes += one.name +
                 ": no node has this sink, but its queue keeps its messages; `undeclare sink:" +
                 one.name + "` deletes it\n";
      } else if (one.state == "standby") {
        notes += one.name + ": no node runs it; `problems` tells why\n";
      } else if (!one.last_error.empty()) {
        notes += one.name + ": last error, " + time_text(one.last_error_ms) +
                 " UTC: " + with_remote_text(one.last_error, one.remote_text) + "\n";
      }
      if (!one.blocked_id.empty()) {
        notes += one.name + ": blocked by the message " + one.blocked_id + " on " +
                 config::quoted(one.blocked_topic) + ", tried " +
                 std::to_string(one.blocked_tries) + " times; `sink skip " + one.name +
                 "` makes it a dead letter\n";
      }
      if (one.bad_metrics > 0) {
        notes += one.name + ": metrics of bad quality, or old ones without a time, are left out: " +
                 std::to_string(one.bad_metrics) + "\n";
      }
    }
    return table(rows) + notes + below(answer.scope, status, false);
  }
};

struct SinkCommand {
  static constexpr OperationInfo kInfo{
      .name = "sink",
      .help = "`sink test NAME`: try its target or a message; `sink skip NAME`: unblock it",
      .details =
          "`test` tries the target from this node. With a topic, it shows what that message would "
          "become, and sends nothing. `skip` makes the message that blocks the sink a dead letter.",
      .role = config::Role::operate};

  std::string action = "test";
  std::string name;
  std::string topic;
  std::string payload;
  bool hex = false;
  std::string select{};
  std::vector<std::string> with{};

  Parameters parameters() {
    static constexpr std::string_view kActions[] = {"test", "skip"};
    return {
        {"action", one_of(&action, kActions), "", "test or skip"},
        {"name", as_name(&name), "[name]",
         "name of the sink, such as archive; not needed with `select`"},
        {"select", as_string(&select), "--select", "try this SQL in place of its own"},
        {"with", list_up_to(&with, 1024, 64 << 10), "--with",
         "try KEY=VALUE, such as type=mqtt; repeat the key of a list"},
        {"topic", as_string(&topic), "--topic", "show what a message with this topic would become"},
        {"payload", as_data(&payload), "--payload", "the payload of that message"},
        {"hex", &hex, "--hex", "the payload is given in hexadecimal digits"}};
  }
  Status check() const {
    if (action != "test" && action != "skip")
      return Error{"the actions are `sink test NAME` and `sink skip NAME`"};
    if (name.empty() && select.empty() && with.empty())
      return Error{"name a sink, or give `select`"};
    if (topic.empty() && !select.empty()) return Error{"`select` needs a topic"};
    if (topic.empty() && !with.empty()) return Error{"`with` needs a topic"};
    if (topic.empty() && (hex || !payload.empty())) return Error{"a payload needs a topic"};
    if (action == "skip" && !topic.empty()) return Error{"`sink skip` takes no topic"};
    return {};
  }
};

/// Internal: `sink skip` asks all nodes, and the one that runs the sink answers.
struct SkipBlockingMessage {
  static constexpr OperationInfo kInfo{
      .name = "skip_blocking_message",
      .handler = {Handler::parts, Handler::own, Handler::all},
      .unanswered = "no message blocks a sink of this name; `sinks` shows their states"};

  std::string name;

  Parameters parameters() { return {{"name", as_name(&name)}}; }
};

inline constexpr Task<ListBridges, ListSinks, SinkCommand, SkipBlockingMessage, BackfillSink,
                      EditSink<EditDefinition::add>, EditSink<EditDefinition::set>,
                      EditSink<EditDefinition::pause>, EditSink<EditDefinition::resume>,
                      EditSink<EditDefinition::remove>, EditBridge<EditDefinition::add>,
                      EditBridge<EditDefinition::set>, EditBridge<EditDefinition::pause>,
                      EditBridge<EditDefinition::resume>, EditBridge<EditDefinition::remove>>
    kIntegrationsTask{"Bridges and sinks"};

}  // namespace skald::admin
