// The bridges in the list of sinks (mqtt/connectors/sink/sink_list.h).
//
// A bridge's session takes publishes only while the bridge is listed for that tenant. So the
// session of a bridge that has left a file stops growing, and keeps its messages for its return.
#pragma once

#include "mqtt/access/auth/authority.h"
#include "mqtt/connectors/sink/sink_list.h"

namespace skald::bridge {

inline std::string list_of(const config::Options& options) {
  std::string list;
  for (const config::BridgeOptions& one : options.bridges) {
    list += sink::list_entry(config::tenant_or_default(one.tenant),
                             std::string(auth::kOwnClientIds) + one.name);
  }
  return list;
}

/// Requires: the session is persistent. Of the node's own clients, only bridges have such a one.
inline bool is_removed(std::string_view list, std::string_view tenant, std::string_view client_id) {
  return client_id.starts_with(auth::kOwnClientIds) && !sink::lists(list, tenant, client_id);
}

}  // namespace skald::bridge
