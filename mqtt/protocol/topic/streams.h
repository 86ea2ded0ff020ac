// The two spellings with which clients read a stream (docs/guides/streams.md):
//   $stream/NAME, $stream/NAME/FILTER
//   $replay/NAME/START/FILTER
// To topic.h, both are ordinary filters.
#pragma once

#include <string_view>

#include "mqtt/protocol/topic/topic.h"

namespace skald::topic {

inline constexpr std::string_view kStream = "$stream/";
inline constexpr std::string_view kReplay = "$replay/";

constexpr bool is_stream(std::string_view filter) {
  return filter.starts_with(kStream) || filter.starts_with(kReplay);
}

/// The parts of such a subscription, unchecked. Missing ones are empty. They point into its text.
struct StreamFilter {
  std::string_view name{};
  std::string_view start{};
  std::string_view filter{};
  /// `$replay/NAME/START/`, which precedes each delivered topic; empty for `$stream/`.
  std::string_view prefix{};
};

/// Requires: is_stream(text).
inline StreamFilter parse_stream(std::string_view text) {
  StreamFilter parsed;
  std::string_view rest = text.substr(text.find('/') + 1);
  bool more = true;
  parsed.name = next_level(rest, more);
  if (more && text.starts_with(kReplay)) {
    parsed.start = next_level(rest, more);
    parsed.prefix = text.substr(0, more ? text.size() - rest.size() : 0);
  }
  if (more) parsed.filter = rest;
  return parsed;
}

/// The part of any subscription that is matched against topics.
inline std::string_view topics_of(std::string_view subscription) {
  return is_stream(subscription) ? parse_stream(subscription).filter
                                 : parse_filter(subscription).filter;
}

}  // namespace skald::topic
