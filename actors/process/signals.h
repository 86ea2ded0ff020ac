// The signals that control a node: SIGTERM and SIGINT stop it, SIGHUP reloads its configuration,
// and SIGRTMIN reopens its log file.
#pragma once

#include <chrono>

namespace skald::actors {

/// Blocks the signals, so that they wait for next_signal(). Call it before creating any thread,
/// because threads inherit the mask.
void hold_signals();
/// Waits up to `timeout` for a signal. Returns its number, or 0 if none arrived.
int next_signal(std::chrono::milliseconds timeout);
/// True if SIGTERM or SIGINT is pending. Used while the node waits during startup.
bool told_to_end();

}  // namespace skald::actors
