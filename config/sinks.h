// Validates `[[sink]]` tables (docs/guides/sinks.md), and derives the settings of each sink's
// queues.
//
// Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "config/options.h"
#include "config/queues.h"

namespace skald::config {

inline constexpr std::size_t kMaxSinks = 64;
/// The configuration's names for the values of SinkType, in the order of the enum.
inline constexpr std::string_view kSinkTypes[] = {"http", "postgresql", "kafka", "influxdb",
                                                  "mqtt"};
/// The name of a sink's queue is one of these prefixes plus the sink's name. It cannot collide with
/// the name of a `[[queue]]`, which may not contain a colon.
inline constexpr std::string_view kSinkQueue = "sink:";
inline constexpr std::string_view kSinkDeadQueue = "dead:";
/// Likewise for the dead letters of a bridge, which may have the name of a sink.
inline constexpr std::string_view kBridgeDeadQueue = "dead:bridge:";

inline bool is_of_a_sink(std::string_view queue) { return queue.contains(':'); }

/// True if the sink's target, or its `select`, gets the metrics of Sparkplug B messages.
bool decodes_sparkplug(const SinkOptions& sink);

QueueOptions queue_of(const SinkOptions& sink);
QueueOptions dead_queue_of(const BridgeOptions& bridge);
/// The queues of all `[[queue]]` tables, plus one for each bridge and two for each sink.
std::vector<QueueOptions> all_queues(const Options& options);

/// The types of sinks that have this key; empty: all.
std::vector<std::string> types_with_key(std::string_view key);

/// True for "Name: value".
bool is_http_header(std::string_view line);
/// The first fault of one `[[sink]]`. The message contains no secret. The SQL in `select` is left
/// to mqtt/connectors/sink/shaper.h.
std::optional<QueueFault> fault_of_sink(const Options& options, std::size_t index);

}  // namespace skald::config
