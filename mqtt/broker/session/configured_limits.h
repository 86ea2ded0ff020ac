// Turns an operator's settings for a tenant into limits for its sessions.
//
// A tenant's settings can tighten the node-wide limits of the [mqtt] section, but never relax them.
// All functions here are pure.
#pragma once

#include <string>
#include <vector>

#include "config/options.h"
#include "mqtt/broker/session/limits.h"

namespace skald::session {

/// Limits of a client whose tenant is not known yet, or has no [tenant.NAME] section in the
/// configuration.
Limits node_limits(const config::MqttOptions& mqtt);
Limits limits_of(const config::MqttOptions& mqtt, const config::TenantSettings& tenant);
/// Returns one warning for each tenant that has settings which Skald does not honour.
std::vector<std::string> ignored_settings(const config::Options& options);

}  // namespace skald::session
