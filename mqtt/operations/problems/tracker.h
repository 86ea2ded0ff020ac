// Turns the symptoms of one node into its problems, by the Threshold of their kind.
//
// A state ends once it has not been reported for kStateQuietMs, or for kEventsQuietMs if it has
// just been a problem before. A series of events ends after kEventsQuietMs, or after twice its
// last pause or the period of its bursts, if that is longer. So a device that fails every five
// minutes is one lasting problem, and not a new one each time.
//
// When kMany subjects share a cause, they are one problem, whose subject is that cause. If it is an
// error, it also stands for the warnings of that cause.
//
// Bounds: those of Symptoms, but a kind has at most kTenantsMax subjects over all its tenants, and
// as many sums. The same holds for causes.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <map>
#include <vector>

#include "mqtt/operations/problems/problem.h"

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
  /// For kinds that set no Threshold::subjects.
  static constexpr std::size_t kMany = 5;
  /// The Threshold::repeats of a subject may be this far apart.
  static constexpr std::uint64_t kRepeatMs = 300'000;

  /// Takes the symptoms since the last call, and returns the problems. Call it once a second.
  std::vector<Problem> look(std::vector<Symptom> symptoms, Time now);
  void forget_if(auto is_gone) {
    for (Table* table : {&subjects_, &causes_})
      std::erase_if(*table, [&is_gone](const auto& one) { return is_gone(one.first.tenant); });
  }
  /// Visits all that it remembers, also if that is no problem yet.
  void each(absl::FunctionRef<void(Problem&)> visit) {
    for (Table* table : {&subjects_, &causes_}) {
      for (auto& [key, series] : *table) visit(series.problem);
    }
  }

 private:
  struct Affected {
    std::uint64_t last_ms = 0;
    std::uint32_t looks = 0;  // those with an event
  };
  struct Series {
    Problem problem;
    std::uint64_t first_ms = 0;
    std::uint64_t last_ms = 0;
    std::uint64_t quiet_ms = 0;
    std::uint64_t long_pause_ms = 0;  // the last pause between two bursts
    std::uint64_t period_ms = 0;      // the shorter of the last two
    std::uint64_t listed_ms = 0;      // when it was last a problem
    bool has_returned = false;
    std::string cause{};                         // of a subject's latest event
    std::map<std::size_t, Affected> affected{};  // of a cause, by the hash of the subject

    bool has_ended(std::uint64_t now_ms) const { return now_ms >= last_ms + quiet_ms; }
    /// Returns true if it has reached its threshold, and notes that.
    bool list(std::uint64_t now_ms);
    /// Forgets the subjects that have been quiet, and counts those that have repeated enough.
    std::size_t count_affected(std::uint64_t now_ms);
  };
  using Table = std::map<Key, Series>;  // each stays for kQuietMaxMs

  static Series& add(Table& table, const Key& wanted, std::string_view detail, std::uint64_t count,
                     Time now);
  static Key place_for(Table& table, const Key& key, std::uint64_t now_ms);
  void add_to_cause(const Symptom& symptom, Time now);
  std::vector<Problem> list_causes(Time now);

  Table subjects_;
  Table causes_;
};

}  // namespace skald::problem
