#include "mqtt/operations/admin/operations/units.h"

#include <absl/time/time.h>

#include <cstdio>

namespace skald::admin {

std::string time_text(std::uint64_t ms) {
  return absl::FormatTime("%Y-%m-%d %H:%M:%S",
                          absl::FromUnixSeconds(static_cast<std::int64_t>(ms / 1000)),
                          absl::UTCTimeZone());
}

std::string moment_text(std::uint64_t ms) {
  constexpr std::size_t kDate = 11;  // length of the date prefix
  char text[8];
  std::snprintf(text, sizeof text, ".%03u", static_cast<unsigned>(ms % 1000));
  return time_text(ms).substr(kDate) + text;
}

}  // namespace skald::admin
