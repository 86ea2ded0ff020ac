// A counter or gauge with its name and help. It is declared once, in the source file that reads
// its value, so that no header holds a help text.
#pragma once

#include <cstdint>
#include <vector>

namespace skald {

struct Stat {
  const char* name;  ///< a literal; a counter's name ends with "_total", and any other is a gauge
  const char* help;  ///< a literal, for operators
  std::uint64_t value;
  std::uint32_t per_unit = 1;  ///< the metric is value / per_unit, as for seconds
};
using StatList = std::vector<Stat>;

}  // namespace skald
