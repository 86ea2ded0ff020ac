// The topics of Sparkplug B: spBv1.0/GROUP/TYPE/NODE[/DEVICE] (Sparkplug 3.0, 4.1).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "mqtt/protocol/topic/topic.h"

namespace skald::sink {

/// It does not own its bytes.
struct SparkplugTopic {
  enum class Kind : std::uint8_t {
    birth,
    data,
    other,  ///< a command, a death, or the state of a host; they have no readings
  };

  /// Absent for a topic outside Sparkplug's namespace.
  static std::optional<SparkplugTopic> parse(std::string_view name) {
    if (!name.starts_with("spBv1.0/")) return std::nullopt;
    std::string_view levels[6];
    std::size_t count = 0;
    for (bool more = true; more && count < std::size(levels);)
      levels[count++] = topic::next_level(name, more);
    const auto is = [&](std::string_view of_node, std::string_view of_device) {
      return count == 4 ? levels[2] == of_node
                        : count == 5 && levels[2] == of_device && !levels[4].empty();
    };
    const Kind kind = is("NBIRTH", "DBIRTH") ? Kind::birth
                      : is("NDATA", "DDATA") ? Kind::data
                                             : Kind::other;
    return SparkplugTopic{kind, levels[1], levels[3], levels[4]};
  }

  /// GROUP/NODE
  std::string node_key() const { return std::string(group).append("/").append(node); }
  /// GROUP/NODE[/DEVICE]
  std::string key() const {
    return device.empty() ? node_key() : node_key().append("/").append(device);
  }

  Kind kind = Kind::other;
  std::string_view group;
  std::string_view node;
  std::string_view device;  ///< empty: the edge node itself
};

}  // namespace skald::sink
