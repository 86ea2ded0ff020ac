// Validates the settings of declared queues (docs/guides/queues.md), whether they come from the
// configuration file or from an operator's command.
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

inline constexpr std::size_t kMaxQueueTables = 10'000;
inline constexpr std::size_t kMaxQueueNameBytes = 64;
inline constexpr std::size_t kMaxQueueFilterBytes = 4096;
inline constexpr std::uint64_t kMinQueueBytes = 1024;
inline constexpr std::uint64_t kMaxQueueBytes = std::uint64_t{8} << 30;
inline constexpr std::uint32_t kMaxQueueSeconds = 7 * 24 * 3600;  ///< of a pause or a timeout
inline constexpr std::uint32_t kMaxPrefetch = 1024;
/// The configuration's names for the values of WhenFull, in the order of the enum.
inline constexpr std::string_view kWhenFull[] = {"refuse", "drop_newest", "drop_oldest"};
/// A queue declared without a filter gets this prefix plus its name as its filter. Clients cannot
/// publish there.
inline constexpr std::string_view kDeadLetters = "$dead-letters/";

/// The queue's tenant and filter, with defaults filled in.
std::string_view tenant_or_default(std::string_view tenant);
std::string_view tenant_of(const QueueOptions& queue);
std::string filter_of(const QueueOptions& queue);

/// True if a tenant that has `count` queues and streams may have no more.
bool is_at_total_queues(const Options& options, std::string_view tenant, std::uint64_t count);

struct QueueFault {
  std::string_view key;
  std::string what;
};

/// The first fault in the queue's own settings.
std::optional<QueueFault> fault_of(const QueueOptions& queue);
/// Like fault_of(), but also checks the `[[queue]]` against the other tables.
std::optional<QueueFault> fault_in_file(const Options& options, std::size_t index);

}  // namespace skald::config
