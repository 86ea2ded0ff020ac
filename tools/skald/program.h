// The `skald` binary, which has these commands:
// * `node` runs the broker, and `init` writes a first set-up for it.
// * `passwd`, `cert` and `token` create password entries, node certificates and HTTP tokens.
// * `ctl` and `console` inspect and control a running node.
// * `salvage` saves what can be read in a damaged data directory.
// * `import` migrates from Mosquitto.
// * `bench` generates load.
#pragma once

#include "config/load.h"

namespace skald::tools {

/// Returns the exit code. main.cc has only main(), so that tests can link all commands.
int run_program(int argc, char** argv);

/// config::load(), with the checks and warnings that need other layers, and the files of secrets.
Result<config::Loaded> load_checked(const config::LoadRequest& request);

}  // namespace skald::tools
