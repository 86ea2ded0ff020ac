// Sets the fail points of a test build (meson -Dfail_points=true), given as a sequence of words:
//
//   guard NUMBER           switches a check off (config/base/guard.h)
//   sync_ms 200            sets a fail point (config/base/fail_point.h)
//   drop PORT PERCENT      the send queue refuses this share of the frames for that port
//                          (actors/state/network.h), as if it were full
//   delay PORT MS          frames for that port reach their actor MS milliseconds later
//
// At startup, the fail points come from the environment variable FAIL_POINTS. The console command
// `fail` replaces them. Only test builds have fail points.
#pragma once

#include <string>

#include "config/base/result.h"

namespace skald::actors {

#ifdef SKALD_FAIL_POINTS
/// Fail points that `words` does not name are switched off. On an Error, nothing changes.
Status set_fail_points(const std::string& words);
/// True if the next frame for this port should be refused. Thread-safe.
bool refuses_frame(int port);
/// The extra delay of frames for this port. Called on the RPC thread.
int delay_ms(int port);
/// Sleeps for the time set in FailPoint::apply_ms.
void delay_apply();
#else
inline Status set_fail_points(const std::string&) {
  return Error{"only test builds have fail points: ./dev chaos-build fail-points"};
}
constexpr bool refuses_frame(int) { return false; }
constexpr int delay_ms(int) { return 0; }
constexpr void delay_apply() {}
#endif

}  // namespace skald::actors
