// The keys `mount_point` and `auto_subscribe` of a listener (docs/guides/listener-topics.md). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/result.h"

namespace skald::config {

/// Also applies after the placeholders are replaced.
inline constexpr std::size_t kMaxMountPointBytes = 1024;

/// Returns the reason why this is no valid mount point, or an empty string.
std::string mount_point_problem(std::string_view mount_point);

/// An entry of `auto_subscribe`: a filter, and then options such as `qos=1`, with the values of
/// MQTT 5.
struct AutoSubscription {
  std::string_view filter;  ///< with its placeholders; points into the entry
  std::uint8_t qos = 0;
  std::uint8_t retain_handling = 0;
  std::uint8_t no_local = 0;
  std::uint8_t retain_as_published = 0;
};

/// The error continues a sentence that begins with the entry.
Result<AutoSubscription> parse_auto_subscription(std::string_view entry,
                                                 std::string_view mount_point);

}  // namespace skald::config
