// Keeps an old retained message from replacing a newer one, on topics that pass both ways.
//
// Pure. Each connection asks both brokers for retained messages that the other one may have missed
// (subscriber.h). Neither says how old a message is, so three rules decide:
//
// * The node goes first. The other broker is asked only when the bridge has *caught up* with the
//   messages that have waited at the node. Its answer then holds the node's changes.
// * Until then, a retained message of QoS 0 from the node stays behind if the other broker has had
//   it before: that broker may have a newer one.
// * If messages on one topic have passed in both directions until then, each side may be left with
//   the other one's value. Then the other broker is asked for all of its values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "mqtt/bridge/side.h"

namespace skald::bridge {

class RetainedSync {
 public:
  /// Topics that are remembered. For further ones, the node's message always passes.
  static constexpr std::size_t kTopicsMax = 100'000;

  /// A connection begins. `pongs`: Watch::pongs() of the other broker.
  void begin(std::uint64_t pongs, std::uint64_t now_ms);
  /// The other broker may have lost its retained messages.
  void forget() { passed_.clear(); }

  /// The node is not subscribed to yet, or fills its window.
  void backlog_seen(std::uint64_t now_ms) { busy_ms_ = now_ms; }
  /// A retained message has come from the node.
  void retained_seen(std::uint64_t now_ms);
  void tick(std::uint64_t now_ms);
  bool is_caught_up() const { return caught_up_; }

  // Topics are those at the node.
  /// True if this retained message of QoS 0 is to stay behind.
  bool is_stale(std::string_view topic, std::string_view payload) const;
  /// It has passed; the other broker has it when Watch::pongs() reaches `pong`.
  void passed(std::string_view topic, std::string_view payload, std::uint64_t pong);
  /// A retained message of any QoS has passed on a topic that passes both ways.
  void crossed(Side from, std::string_view topic);
  /// True, once, if the third rule applies. Requires: is_caught_up().
  bool take_conflict() { return std::exchange(has_conflict_, false); }
  /// True if a message of passed() may not have reached the other broker yet.
  bool is_on_its_way(std::string_view topic, std::uint64_t pongs) const;
  /// Any other retained message has passed, in either direction.
  void replaced(std::string_view topic);

 private:
  struct Passed {
    std::size_t payload = 0;  // hash
    std::uint64_t pong = 0;
  };

  std::unordered_map<std::size_t, Passed> passed_;  // by the hash of the topic
  std::unordered_map<std::size_t, Side> early_;     // likewise; until caught up
  bool has_conflict_ = false;
  std::uint64_t began_ms_ = 0;
  std::uint64_t busy_ms_ = 0;
  bool caught_up_ = false;
};

}  // namespace skald::bridge
