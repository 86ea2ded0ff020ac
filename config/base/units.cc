#include "config/base/units.h"

#include <array>
#include <charconv>
#include <cstdio>
#include <span>

namespace skald {

namespace {

constexpr std::uint64_t kKib = 1024;

struct UnitFactor {
  std::string_view name;
  std::int64_t factor;
};
constexpr UnitFactor kTimeUnits[] = {
    {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
constexpr UnitFactor kSizeUnits[] = {
    {"B", 1},          {"kB", 1000},          {"KB", 1000},
    {"MB", 1'000'000}, {"GB", 1'000'000'000}, {"TB", 1'000'000'000'000},
    {"KiB", 1 << 10},  {"MiB", 1 << 20},      {"GiB", 1 << 30},
    {"TiB", 1LL << 40}};

}  // namespace

std::string size_text(std::uint64_t bytes) {
  constexpr std::array kUnits = {"B", "KiB", "MiB", "GiB", "TiB"};
  auto value = static_cast<double>(bytes);
  std::size_t unit = 0;
  while (value >= kKib && unit + 1 < kUnits.size()) {
    value /= kKib;
    ++unit;
  }
  char text[32];
  std::snprintf(text, sizeof text, unit == 0 ? "%.0f %s" : "%.1f %s", value, kUnits[unit]);
  return text;
}

std::string duration_text(std::uint64_t seconds) {
  const std::uint64_t minutes = seconds / 60, hours = minutes / 60, days = hours / 24;
  if (days > 0) return std::to_string(days) + " d " + std::to_string(hours % 24) + " h";
  if (hours > 0) return std::to_string(hours) + " h " + std::to_string(minutes % 60) + " min";
  if (minutes > 0) return std::to_string(minutes) + " min " + std::to_string(seconds % 60) + " s";
  return std::to_string(seconds) + " s";
}

std::optional<std::int64_t> quantity_in(std::string_view text, std::string_view unit) {
  std::span<const UnitFactor> known;
  if (unit == "bytes") known = kSizeUnits;
  if (unit == "s" || unit == "ms") known = kTimeUnits;
  std::int64_t count = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  if (error != std::errc() || count < 0) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(rest - text.data()));
  if (text.starts_with(' ')) text.remove_prefix(1);
  const std::int64_t divisor = unit == "s" ? 1000 : 1;
  for (const auto& [name, factor] : known) {
    if (name == text && count <= INT64_MAX / factor && count * factor % divisor == 0)
      return count * factor / divisor;
  }
  return std::nullopt;
}

std::string hint_of_units(std::string_view unit) {
  if (unit == "bytes") return "; or a whole number with kB, MB, GB, KiB, MiB or GiB";
  return unit == "s" || unit == "ms" ? "; or a whole number with ms, s, m, h or d" : "";
}

std::string_view unit_in_name(std::string_view name) {
  if (name.ends_with("_s") || name == "seconds") return "s";
  if (name.ends_with("_ms")) return "ms";
  return name.ends_with("bytes") ? "bytes" : "";
}

}  // namespace skald
