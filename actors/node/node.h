// Runs a node: creates its loops and actors, serves clients until told to stop, and then shuts down
// in order.
#pragma once

#include <functional>

#include "actors/process/service_manager.h"
#include "actors/process/watched_files.h"
#include "config/base/result.h"
#include "config/load.h"

namespace skald::actors {

/// Reads the configuration again from its original source.
using Reload = std::function<Result<config::Loaded>()>;

/// Serves with `config` on the calling thread until SIGTERM or SIGINT. Returns the exit code: 0
/// after an orderly stop, 1 if the node could not start.
///
/// The configuration is reloaded on SIGHUP, on `skald ctl reload`, and when one of `files` changes.
/// The node then calls `reload`, and applies the new users, permissions, tenants, limits and log
/// level. On any error, it keeps all old settings. SIGRTMIN reopens the log file. The node reports
/// its state to the service manager, if there is one. `trusts_clock` is `--trust-clock`.
int run_node(const config::Loaded& config, const Reload& reload, WatchedFiles& files,
             const Supervision& supervision = {}, bool trusts_clock = false);

}  // namespace skald::actors
