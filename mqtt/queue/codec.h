// Encodes and decodes the operations, answers and records of queues.
#pragma once

#include <string>
#include <string_view>

#include "config/base/fields.h"
#include "mqtt/queue/types.h"

namespace skald::queue {

inline constexpr Format kFormat{kFormatVersion, "queue"};

std::string encoded(const auto& value, std::uint32_t level) { return kFormat.encode(level, value); }
/// False if the bytes are not exactly one such value.
bool decode(std::string_view bytes, auto& value) { return kFormat.read(bytes, value).ok(); }

}  // namespace skald::queue
