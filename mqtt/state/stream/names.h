// The names of a stream in the dist range, and those of its partitions in the inbox ranges.
//
// A stream's *id* is `$stream/NAME/FILTER`. It has the two routes of a declared queue. A
// partition's id is `$partition/NAME/INDEX`, and becomes an inbox's name as that of a queue does
// (mqtt/state/queue/names.h).
#pragma once

#include <charconv>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/limits.h"
#include "mqtt/protocol/topic/streams.h"
#include "mqtt/state/queue/names.h"

namespace skald::stream {

/// The pseudo-filter of the route by which loops find a stream's name.
inline std::string alias_of(std::string_view name) {
  return std::string(topic::kStream).append(name);
}
inline std::string id_of(std::string_view name, std::string_view filter) {
  return alias_of(name).append("/").append(filter);
}
inline bool is_id(std::string_view id) { return queue::kind_of(id) == queue::Kind::stream; }
inline bool is_valid_name(std::string_view name) {
  return !name.empty() && name.find_first_of("/+#") == name.npos;
}
inline bool is_valid_id(std::string_view id) {
  return is_id(id) && is_valid_name(topic::parse_stream(id).name) &&
         topic::check_plain_filter(topic::parse_stream(id).filter) == topic::Refusal::none;
}

inline constexpr std::string_view kPartitionInbox = "\xffpartition/";

inline std::string partition_id(std::string_view stream, std::uint32_t index) {
  return std::string("$partition/").append(stream).append("/").append(std::to_string(index));
}

struct PartitionName {
  std::string_view stream;
  std::uint32_t index = 0;
};

/// Absent unless `inbox` is the name of a partition.
inline std::optional<PartitionName> partition_named(std::string_view inbox) {
  if (!inbox.starts_with(kPartitionInbox)) return std::nullopt;
  inbox.remove_prefix(kPartitionInbox.size());
  const std::size_t slash = inbox.find('/');
  if (slash == inbox.npos) return std::nullopt;
  PartitionName name{inbox.substr(0, slash)};
  const char* const last = inbox.data() + inbox.size();
  const auto [end, error] = std::from_chars(inbox.data() + slash + 1, last, name.index);
  if (error != std::errc() || end != last || name.index >= config::kMaxPartitions ||
      !is_valid_name(name.stream))
    return std::nullopt;
  return name;
}

}  // namespace skald::stream
