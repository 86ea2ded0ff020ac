// Histories made by hand for the checker's own test. Times in them are in milliseconds.
#pragma once

#include <string>
#include <vector>

#include "tests/chaos/checker/check.h"

namespace skald::checker {

// The common start of the histories. It connects a subscriber (c=1, client id "sub") and a
// publisher (c=2, client id "pub"), both with persistent sessions.
inline constexpr const char* kSetup = R"(
0 connect c=1 id=sub exp=600 rm=3
1 connack c=1
2 sub c=1 s=1 f=a/# q=2
3 suback c=1 s=1 rc=2
4 connect c=2 id=pub exp=600
5 connack c=2
)";

inline constexpr const char* kDrained = R"(
20000 drained c=1 quiet=2000
)";

struct Case {
  const char* name;
  const char* broken;  // the invariants that the history violates, ordered as in kInvariantRows
  std::string text;
  Options options = {};
};

inline std::string setup(const char* text) { return std::string(kSetup) + text + kDrained; }

/// Two clients retain messages 1 and 2 at once, and the subscriber gets 2 first. `text` follows.
/// A read at the end finds message 2.
inline std::string race(const char* text) {
  return setup((R"(
6 connect c=3 id=rival
7 connack c=3
100 pub c=2 m=1 t=a/b q=1 r=1 p=1
100 pub c=3 m=2 t=a/b q=2 r=1 p=1
101 puback c=2 m=1
101 pubrec c=3 m=2
102 deliver c=1 m=2 t=a/b q=2 p=1
103 deliver c=1 m=1 t=a/b q=1 p=2
104 rec c=1 p=1
105 rel c=1 p=1
106 comp c=1 p=1
21000 sub c=3 s=1 f=a/b
21001 suback c=3 s=1 rc=0
21002 deliver c=3 m=2 t=a/b r=1
)" + std::string(text))
                   .c_str());
}

/// Faulty histories. The checker must report each under the right invariant, and no other.
const std::vector<Case>& bad_cases();
/// Correct histories that look suspicious.
const std::vector<Case>& good_cases();
/// Good and bad cases that occur only in clusters; see Options::silences.
const std::vector<Case>& silence_cases();
/// Good and bad cases about sessions whose end the client did not see, and about their late wills.
const std::vector<Case>& session_cases();
/// Good and bad cases about shared groups.
const std::vector<Case>& group_cases();

}  // namespace skald::checker
