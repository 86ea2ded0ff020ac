#include "mqtt/connectors/sink/times.h"

#include <absl/time/time.h>

#include <cmath>

namespace skald::sink {
namespace {

constexpr std::int64_t kYear2262Us = 9'214'646'400'000'000;

std::optional<std::int64_t> parse_time_us(std::string text) {
  constexpr std::size_t kDateSize = 10, kMostSize = 64;
  if (text.size() < kDateSize || text.size() > kMostSize) return std::nullopt;
  if (text.size() > kDateSize && text[kDateSize] == ' ') text[kDateSize] = 'T';
  for (const char* format : {absl::RFC3339_full, "%Y-%m-%d%ET%H:%M:%E*S", "%Y-%m-%d"}) {
    absl::Time time;
    if (absl::ParseTime(format, text, &time, nullptr)) return absl::ToUnixMicros(time);
  }
  return std::nullopt;
}

}  // namespace

std::string rfc3339_text(std::uint64_t time_us) {
  return absl::FormatTime("%Y-%m-%d%ET%H:%M:%E6SZ",
                          absl::FromUnixMicros(static_cast<std::int64_t>(time_us)),
                          absl::UTCTimeZone());
}

std::optional<std::uint64_t> read_time_us(const Value& value) {
  std::optional<std::int64_t> time_us;
  if (value.kind == Value::Kind::text) time_us = parse_time_us(value.text());
  if (value.is_number() && std::abs(value.number()) * 1000 < static_cast<double>(kYear2262Us))
    time_us = std::llround(value.number() * 1000);
  if (!time_us || *time_us < 0 || *time_us >= kYear2262Us) return std::nullopt;
  return *time_us;
}

}  // namespace skald::sink
