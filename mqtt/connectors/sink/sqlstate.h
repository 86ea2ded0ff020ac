// What an error code of PostgreSQL says about a batch, if the statement has worked without rows.
#pragma once

#include <algorithm>
#include <string_view>

#include "mqtt/connectors/sink/outcome.h"

namespace skald::sink {

/// True if a row of the batch may be at fault. A missing partition, which names no constraint,
/// can still be made.
inline bool is_bad_row(std::string_view sqlstate, bool names_constraint) {
  // Cardinality, data, constraints, check options, limits, and RAISE in a trigger.
  constexpr std::string_view kOfRows[] = {"21", "22", "23", "44", "54", "P0"};
  return std::ranges::count(kOfRows, sqlstate.substr(0, 2)) > 0 &&
         (sqlstate != "23514" || names_constraint);
}

/// For the other errors. `sqlstate` is empty if the server has not answered.
inline Outcome::Blame blame_of_sqlstate(std::string_view sqlstate) {
  // The connection, a read-only server, resources, and the system.
  constexpr std::string_view kOfAll[] = {"08", "25", "53", "58"};
  // Deadlocks, locks, and timeouts or shutdowns.
  constexpr std::string_view kPassing[] = {"", "40", "55", "57"};
  if (std::ranges::count(kOfAll, sqlstate.substr(0, 2)) > 0) return Outcome::Blame::none;
  return std::ranges::count(kPassing, sqlstate.substr(0, 2)) > 0 ? Outcome::Blame::unclear
                                                                 : Outcome::Blame::batch;
}

}  // namespace skald::sink
