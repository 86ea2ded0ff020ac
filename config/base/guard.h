// Safety checks that a test build can switch off at run time.
//
// Each such check (a guard) has a number and a name, listed in its module's table (for example
// kv/raft/guards.h). The code makes the check conditional on a macro such as
// `SKALD_GUARD(Guard::kVoteOnce)`. The macro is always `true`, except in two kinds of test build:
//
// * SKALD_SABOTAGE: it is false for one selected guard. The sabotage tests prove that the simulator
//   notices each missing guard (design.md section 9).
// * SKALD_FAIL_POINTS (meson -Dfail_points=true): it is false for the guards that were switched off
//   through actors/process/fail_points.h. This shows which faults tools/chaos detects in real
//   processes.
#pragma once

#if defined(SKALD_SABOTAGE)
namespace skald {
/// The guard that is switched off; 0 for none. Only sabotage builds have it.
inline int sabotaged_guard = 0;
}  // namespace skald
#define SKALD_GUARD(guard) (static_cast<int>(guard) != ::skald::sabotaged_guard)
#elif defined(SKALD_FAIL_POINTS)
namespace skald {
inline constexpr int kGuardNumbers = 1024;
/// True for each guard that is switched off, indexed by guard number. Access only through __atomic
/// functions, because one thread writes while others read.
inline bool guards_off[kGuardNumbers] = {};
inline bool guard_holds(int number) {
  return !__atomic_load_n(&guards_off[number], __ATOMIC_RELAXED);
}
}  // namespace skald
#define SKALD_GUARD(guard) (::skald::guard_holds(static_cast<int>(guard)))
#else
#define SKALD_GUARD(guard) (static_cast<void>(guard), true)
#endif

namespace skald {
/// A row of a module's table of guards.
struct GuardInfo {
  int number;
  const char* name;
  const char* protects;
  const char* checker;
};
}  // namespace skald

#define SKALD_GUARD_NUMBER(number, name, protects, checker) k##name = number,
#define SKALD_GUARD_INFO(number, name, protects, checker) {number, #name, protects, checker},
/// Makes the enum Guard and the array kGuards of a module from its table.
#define SKALD_MAKE_GUARDS(TABLE)                        \
  enum class Guard : int { TABLE(SKALD_GUARD_NUMBER) }; \
  inline constexpr ::skald::GuardInfo kGuards[] = {TABLE(SKALD_GUARD_INFO)};
