// Declared queues (docs/queues.md): the rules for their settings, from a file or from an operator.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/options.h"

namespace skald::config {

inline constexpr std::size_t kMaxQueueTables = 1000;
inline constexpr std::size_t kMaxQueueNameBytes = 64;
inline constexpr std::size_t kMaxQueueFilterBytes = 4096;
inline constexpr std::uint64_t kMinQueueBytes = 1024;
inline constexpr std::uint64_t kMaxQueueBytes = std::uint64_t{8} << 30;
/// By WhenFull.
inline constexpr std::string_view kWhenFull[] = {"refuse", "drop_newest", "drop_oldest"};
/// With its name behind it, the filter of a queue that was declared without one. Clients cannot
/// publish there.
inline constexpr std::string_view kDeadLetters = "$dead-letters/";

/// These two fill in the defaults.
std::string_view tenant_of(const QueueOptions& queue);
std::string filter_of(const QueueOptions& queue);

struct QueueFault {
  std::string_view key;
  std::string what;
};

/// The first fault of a queue by itself.
std::optional<QueueFault> fault_of(const QueueOptions& queue);
/// The same, and the rules between one `[[queue]]` and the other tables.
std::optional<QueueFault> fault_in_file(const Options& options, std::size_t index);

}  // namespace skald::config
