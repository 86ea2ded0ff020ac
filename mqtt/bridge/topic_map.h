// The topics of a bridge: the filters that it subscribes to on each side, and the topic under which
// it forwards a message.
//
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/bridges.h"
#include "mqtt/bridge/side.h"
#include "mqtt/codec/types.h"

namespace skald::bridge {

class TopicMap {
 public:
  explicit TopicMap(const std::vector<config::BridgeTopic>& topics);

  struct Wanted {
    std::string filter;
    codec::QoS qos = codec::QoS::at_most_once;
    bool two_way = false;  // some of its topics also pass in the other direction

    bool operator==(const Wanted&) const = default;
  };
  /// The subscriptions at `side`: each filter once, with the highest QoS.
  std::vector<Wanted> subscriptions(Side side) const;

  struct Translation {
    // The topic to publish on; empty if nothing is left after removing the prefix.
    std::string topic;
    bool two_way = false;
  };
  /// Maps a topic received from side `from` to its name on the opposite side, using the first
  /// matching rule. Returns nothing if no rule matches. This can happen if the session still has a
  /// subscription from an earlier configuration.
  std::optional<Translation> translate(Side from, std::string_view topic) const;

 private:
  struct Rule {
    std::string filter;
    codec::QoS qos;
    std::string taken;  // prefix to remove
    std::string given;  // prefix to add
    bool two_way = false;
  };

  Both<std::vector<Rule>> rules_;  // by the side that messages come from
};

}  // namespace skald::bridge
