// Encodes and decodes the operations, answers and records of queues.
#pragma once

#include <string>
#include <string_view>

#include "config/base/fields.h"
#include "mqtt/state/queue/types.h"

namespace skald::queue {

inline constexpr Format kFormat{kFormatVersion, "queue"};

/// `list_bytes` is the expected size of the value's long lists. It only saves reallocations.
std::string encoded(const auto& value, std::uint32_t level, std::size_t list_bytes = 0) {
  constexpr std::size_t kUsualBytes = 96;
  std::string bytes;
  bytes.reserve(kUsualBytes + list_bytes);
  kFormat.append(bytes, level, value);
  return bytes;
}
/// False if the bytes are not exactly one such value.
bool decode(std::string_view bytes, auto& value) { return kFormat.read(bytes, value).ok(); }

}  // namespace skald::queue
