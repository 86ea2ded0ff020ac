// Validates the settings of streams (docs/guides/streams.md), whether they come from the
// configuration file or from an operator's command.
//
// Pure.
#pragma once

#include "config/queues.h"

namespace skald::config {

inline constexpr std::uint64_t kMaxStreamBytes = std::uint64_t{1} << 40;
inline constexpr std::uint32_t kMaxReplayRate = 1'000'000;

std::string_view tenant_of(const StreamOptions& stream);
bool is_stream_name(std::string_view name);

/// The first fault in the stream's own settings.
std::optional<QueueFault> fault_of(const StreamOptions& stream);
/// Like fault_of(), but also checks the `[[stream]]` against the other tables.
std::optional<QueueFault> fault_of_stream(const Options& options, std::size_t index);

}  // namespace skald::config
