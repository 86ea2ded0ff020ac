// A node: connects loops and actors together, serves until told to stop, and stops in order.
#pragma once

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <functional>
#include <memory>
#include <vector>

#include "actors/acceptor.h"
#include "actors/loop/loop.h"
#include "actors/node_state.h"
#include "actors/service_manager.h"
#include "actors/watched_files.h"
#include "config/base/result.h"
#include "config/load.h"

namespace skald::actors {

/// Reads the configuration again, from where it came.
using Reload = std::function<Result<config::Loaded>()>;

/// Serves with `config` until SIGTERM or SIGINT, on the calling thread. On SIGHUP, on `skald ctl
/// reload` and when one of `files` changes, users, permissions, tenants, limits and the log level
/// are taken from `reload`; when anything is wrong with it, all of the old ones stay. SIGRTMIN
/// opens the log file anew. Returns the exit code: 0 after an orderly stop, 1 when it could not
/// start. A service manager is told when it serves, reloads and stops, and that it lives.
int run_node(const config::Loaded& config, const Reload& reload, WatchedFiles& files,
             const Supervision& supervision = {});

}  // namespace skald::actors
