// Functions that log errors, warnings and advice about a node's configuration, at startup and on a
// reload.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"
#include "mqtt/access/auth/directory.h"

namespace skald::actors {

/// Logs each line of `text`, prefixed with `before`.
void log_errors(std::string_view before, const std::string& text);
void log_warnings(const std::vector<std::string>& lines);
/// Logs the settings that differ between `running` and `wanted` and take effect only after a
/// restart.
void log_waiting_for_restart(const config::Options& running, const config::Options& wanted);
/// Logs whether anonymous clients may connect. Also warns if users are configured but all listeners
/// are on loopback addresses.
void log_who_is_let_in(const auth::Directory& users, const config::Options& options);

/// If a public listener would refuse every client, logs advice on how to let clients in. `users`
/// must include the stored users.
void log_how_to_let_in(const auth::Directory& users, const config::Options& options);

}  // namespace skald::actors
