// The topics of a bridge: the filters that it subscribes to on each side, and the topic under which
// it forwards a message.
//
// Pure. A change of `topics` affects only new messages. Each subscription has an identifier that
// names the version of `topics`, and both brokers store it with each message that waits. So any
// process can forward a message by the version that has collected it (former_topics.h).
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"
#include "mqtt/connectors/bridge/side.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::bridge {

class TopicMap {
 public:
  /// The subscription identifiers of one version begin at a multiple of this.
  static constexpr std::uint32_t kIdsPerVersion = 1024;

  /// Takes `topics` and `former_topics`. `level` is that of the cluster.
  TopicMap(const config::BridgeOptions& options, std::uint32_t level);

  struct Wanted {
    std::string filter;
    codec::QoS qos = codec::QoS::at_most_once;
    bool two_way = false;  // some of its topics also pass in the other direction

    bool operator==(const Wanted&) const = default;
  };
  /// The subscriptions at `side`: each filter once, with the highest QoS.
  std::vector<Wanted> subscriptions(Side side) const;
  /// The lowest identifier of those subscriptions. It follows from a hash of the side's rules.
  std::uint32_t first_id(Side side) const { return versions_[side].front().first_id; }
  /// The filters at `side` that only earlier versions have.
  std::vector<std::string> former_filters(Side side) const;

  /// True if earlier versions apply to messages from this side.
  bool has_former(Side from) const { return versions_[from].size() > 1; }
  void forget_former(Side from) { versions_[from].resize(1); }

  struct Translation {
    // The topic to publish on; empty if nothing is left after removing the prefix.
    std::string topic;
    bool two_way = false;
    bool is_former = false;  // by an earlier version
  };
  /// Maps a topic received from side `from` to its name on the opposite side, by the first matching
  /// rule of the version that the message's identifiers name. Without that, as in MQTT 3.1.1, it
  /// takes the newest version that has a matching rule. Returns nothing if none has.
  std::optional<Translation> translate(Side from, std::string_view topic,
                                       std::span<const std::uint32_t> subscription_ids) const;

 private:
  struct Rule {
    std::string filter;
    codec::QoS qos;
    std::string taken;  // prefix to remove
    std::string given;  // prefix to add
    bool two_way = false;
  };
  struct Version {
    std::vector<Rule> rules;
    std::uint32_t first_id = 0;
  };

  void add_version(const std::vector<std::string>& lines, std::uint8_t default_qos);

  // By the side that messages come from. The present version is the first, and the oldest the last.
  Both<std::vector<Version>> versions_;
};

}  // namespace skald::bridge
