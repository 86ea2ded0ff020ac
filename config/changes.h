// Finds the changes in a new configuration that need a restart.
//
// Pure. Key::needs (config/keys.h) says whether a key needs a restart. Users and tenants are not
// keys; a reload always applies them.
#pragma once

#include <string>
#include <vector>

#include "config/options.h"

namespace skald::config {

/// One line for each changed key that needs a restart: "[node] loops = 4 (now 2)". None of these
/// keys holds a secret.
std::vector<std::string> waiting_for_restart(const Options& running, const Options& wanted);

/// True if both configurations use TLS between nodes. A reload then takes the certificate files of
/// `wanted`.
bool keeps_node_tls(const Options& running, const Options& wanted);

}  // namespace skald::config
