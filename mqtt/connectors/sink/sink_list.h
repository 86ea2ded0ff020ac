// A list of sinks, as text. Lists are joined by appending them.
//
// A sink's queue takes publishes only while the sink is listed, so that of a removed sink stops
// growing.
#pragma once

#include <string>
#include <string_view>

#include "config/options.h"
#include "config/queues.h"
#include "config/sinks.h"

namespace skald::sink {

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

inline bool lists(std::string_view list, std::string_view tenant, std::string_view queue_name) {
  return list.find(list_entry(tenant, queue_name)) != std::string_view::npos;
}

}  // namespace skald::sink
