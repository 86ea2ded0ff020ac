#include "mqtt/connectors/bridge/state_guard.h"

#include "mqtt/connectors/bridge/settings.h"

namespace skald::bridge {

void StateGuard::set(const std::vector<config::BridgeOptions>& bridges) {
  owned_.clear();
  for (const config::BridgeOptions& options : bridges) {
    const Settings settings = Settings::of(options, {});
    owned_.push_back({options.tenant.empty() ? std::string(auth::kDefaultTenant) : options.tenant,
                      settings.local_state_topic(), settings.local_client_id()});
  }
}

bool StateGuard::allows(const auth::Identity& client, std::string_view client_id,
                        std::string_view topic) const {
  if (ignores(topic)) return true;
  bool is_owned = false;
  for (const Owned& one : owned_) {
    if (one.tenant != client.tenant || one.topic != topic) continue;
    if (client.kind == auth::ClientKind::bridge && client_id == one.client_id) return true;
    is_owned = true;
  }
  if (is_owned) return false;
  // The topic does not belong to one of this node's bridges. Internal clients (operators and
  // bridges) may publish to it. A network client may publish only to the state topic for its own
  // client id.
  return client.is_own() || topic == state_topic_of(client_id);
}

}  // namespace skald::bridge
