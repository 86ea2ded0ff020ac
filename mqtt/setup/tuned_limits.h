// The limits that `skald ctl limit` has set, as `export` and `diff` show them. They override a
// tenant's definition, and no step changes them. Pure.
#pragma once

#include "mqtt/setup/plan.h"

namespace skald::setup {

void add_tuned_limits(Definitions& all, const records::Table& table);

/// A limit that differs from the one in a file.
struct KeptLimit {
  std::string tenant;
  std::string line;  ///< with both values
};

/// Lets `present` have the limits that equal those of `wanted`, so that an export equals its
/// cluster. Returns those that differ, and appends a note for each of a tenant that `wanted` lacks.
std::vector<KeptLimit> compare_tuned_limits(const Definitions& wanted, Present& present,
                                            std::vector<std::string>& notes);

}  // namespace skald::setup
