// Turns the symptoms of one node into its problems, by the Threshold of their kind.
//
// A state ends once it has not been reported for kStateQuietMs, or for kEventsQuietMs if it has
// just been a problem before. A series of events ends after kEventsQuietMs, or after twice its
// last pause or the period of its bursts, if that is longer. So a device that fails every five
// minutes is one lasting problem, and not a new one each time.
//
// Bounds: those of Symptoms, but a kind has at most kTenantsMax subjects over all its tenants, and
// as many sums.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "mqtt/problems/problem.h"

namespace skald::problem {

struct Time {
  std::uint64_t steady_ms = 0;  ///< by a monotonic clock
  std::uint64_t wall_ms = 0;
};

class Tracker {
 public:
  static constexpr std::uint64_t kStateQuietMs = 3500;
  static constexpr std::uint64_t kEventsQuietMs = 30'000;
  static constexpr std::uint64_t kQuietMaxMs = 600'000;

  /// Takes the symptoms since the last call, and returns the problems. Call it once a second.
  std::vector<Problem> look(std::vector<Symptom> symptoms, Time now);

 private:
  struct Series {
    Problem problem;
    std::uint64_t first_ms = 0;
    std::uint64_t last_ms = 0;
    std::uint64_t quiet_ms = 0;
    std::uint64_t long_pause_ms = 0;  // the last pause between two bursts
    std::uint64_t period_ms = 0;      // the shorter of the last two
    std::uint64_t listed_ms = 0;      // when it was last a problem
    bool has_returned = false;

    bool has_ended(std::uint64_t now_ms) const { return now_ms >= last_ms + quiet_ms; }
  };

  void add(Symptom symptom, Time now);
  Key place_for(const Key& key, std::uint64_t now_ms);

  std::map<Key, Series> series_;  // each stays for kQuietMaxMs
};

}  // namespace skald::problem
