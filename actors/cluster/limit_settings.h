// Limits of tenants that operators have changed, as settings of the cluster (gossip/settings.h).
//
// Pure functions. A node alone keeps such settings, too, though it tells nobody.
#pragma once

#include <string>

#include "actors/admin/questions.h"
#include "gossip/settings.h"
#include "mqtt/tenant/changes.h"

namespace skald::actors {

/// The key of the setting that the command changes. Its value is that of the command.
std::string setting_of(const admin::SetLimit& command);
/// Leaves out what this release does not understand.
tenant::Changes limits_in(const gossip::Settings& settings);
/// The answer when the setting has changed.
admin::Done limit_set(const admin::SetLimit& command);

}  // namespace skald::actors
