// Removes the symptoms that any loop of the cluster has proved wrong (Symptom::refutes).
//
// Owned by the Watch, which gossips its report. Bound: a node tells of kTenantsMax refutations.
// With more, or while another node tells nothing, no symptom that could be refuted counts.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/problems/symptoms.h"

namespace skald::problem {

class Refutations {
 public:
  /// A loop repeats a refutation well within this time.
  static constexpr std::uint64_t kHoldsMs = 10'000;

  /// Takes this node's refutations out of `symptoms`, and returns its report. Call it each second.
  std::string take(std::vector<Symptom>& symptoms, std::uint64_t now_ms);
  /// `reports` are those of all nodes.
  static void apply(const std::vector<std::string_view>& reports, std::vector<Symptom>& symptoms);

 private:
  std::map<std::string, std::uint64_t> until_ms_;  // by the title of the problem
};

}  // namespace skald::problem
