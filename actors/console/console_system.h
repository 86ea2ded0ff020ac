// The actor system settings that a console and a node's gateway share.
#pragma once

#include <caf/actor_system_config.hpp>
#include <string>

namespace skald::actors {

/// Configures an actor system for console connections. `certificate` is the path of a file with a
/// certificate and its key. Both sides use this certificate and trust no other.
void configure_console(caf::actor_system_config& config, const std::string& certificate);

}  // namespace skald::actors
