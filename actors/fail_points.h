// Switches the fail points of a test build (meson -Dfail_points=true). They are words in a row:
//
//   guard NUMBER           switches a check off (config/base/guard.h)
//   sync_ms 200            sets a fail point (config/base/fail_point.h)
//   drop PORT PERCENT      so many frames of other nodes for that port (actors/rpc/network.h) are
//                          refused by the sender's queue, as when it is full
//   delay PORT MS          frames for that port reach their actor so much later
//
// A node starts with those of the variable FAIL_POINTS; `fail` in the console sets others.
// Other builds have nothing of this.
#pragma once

#include <string>

#include "config/base/result.h"

namespace skald::actors {

#ifdef SKALD_FAIL_POINTS
/// Those that `words` does not name are off. After an Error all are as before.
Status set_fail_points(const std::string& words);
/// Whether the next frame for this port is to be refused. Any thread.
bool refuses_frame(int port);
/// How much later frames for this port arrive. The RPC thread.
int delay_ms(int port);
/// Waits for FailPoint::apply_ms.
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
