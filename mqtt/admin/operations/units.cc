#include "mqtt/admin/operations/units.h"

#include <cstdio>
#include <ctime>

namespace skald::admin {

std::string time_text(std::uint64_t ms) {
  const auto seconds = static_cast<std::time_t>(ms / 1000);
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%d %H:%M:%S", &parts);
  return text;
}

std::string moment_text(std::uint64_t ms) {
  constexpr std::size_t kDate = 11;  // length of the date prefix
  char text[8];
  std::snprintf(text, sizeof text, ".%03u", static_cast<unsigned>(ms % 1000));
  return time_text(ms).substr(kDate) + text;
}

}  // namespace skald::admin
