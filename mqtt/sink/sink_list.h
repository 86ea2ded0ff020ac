// The sinks that nodes have in their configurations, as text that they gossip. Lists are joined by
// appending them.
//
// A sink's queue takes publishes while any node lists the sink. So a node whose file lacks it loses
// no message, and a sink that is gone from all files stops growing.
#pragma once

#include <string>
#include <string_view>

#include "config/options.h"
#include "config/queues.h"
#include "config/sinks.h"

namespace skald::sink {

inline constexpr std::string_view kListGossipKey = "sinks";
/// Stands for the list of a node that has not told its own.
inline constexpr std::string_view kAnySink = "\n*\n";

inline std::string list_entry(std::string_view tenant, std::string_view queue_name) {
  return std::string(1, '\n').append(tenant).append(1, '/').append(queue_name).append(1, '\n');
}

/// A sink of type `mqtt` has this second entry.
inline std::string rule_entry(std::string_view tenant, std::string_view queue_name) {
  return list_entry(tenant, std::string(queue_name) + " mqtt");
}

inline std::string list_of(const config::Options& options) {
  std::string list;
  for (const config::QueueOptions& one : config::all_queues(options)) {
    if (one.name.starts_with(config::kSinkQueue))
      list += list_entry(config::tenant_of(one), one.name);
  }
  for (const config::SinkOptions& one : options.sinks) {
    if (one.type != config::SinkType::mqtt) continue;
    const config::QueueOptions queue = config::queue_of(one);
    list += rule_entry(config::tenant_of(queue), queue.name);
  }
  return list;
}

/// Joins the lists of all nodes in a gossip::Registry but `self`, silent ones too.
std::string list_of_others(const auto& registry, auto self) {
  std::string list;
  for (const auto node : registry.nodes()) {
    const auto* entry = registry.find(node, kListGossipKey);
    const std::string_view more = entry == nullptr ? kAnySink : std::string_view(entry->value);
    if (node != self && list.find(more) == std::string::npos) list += more;
  }
  return list;
}

inline bool lists(std::string_view list, std::string_view tenant, std::string_view queue_name) {
  return list.find(list_entry(tenant, queue_name)) != std::string_view::npos ||
         list.find(kAnySink) != std::string_view::npos;
}

}  // namespace skald::sink
