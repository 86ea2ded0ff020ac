// The subscriptions of a bridge at one broker: which SUBSCRIBE packets a connection sends, and
// which retained messages they ask for (docs/guides/bridges.md).
//
// Does no I/O. Each filter is sent in a separate SUBSCRIBE, so that a refusal affects only that
// filter.
//
// A broker may send one copy of a message for each matching filter [MQTT-3.3.4]. To avoid
// duplicates, the bridge skips a filter if a wider filter with at least the same QoS covers it.
// Of filters that still overlap, only the copy for the first matching one is forwarded. The
// subscription identifier tells which that is.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/connectors/bridge/side.h"
#include "mqtt/connectors/bridge/topic_map.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::bridge {

class Subscriber {
 public:
  Subscriber(Side side, const TopicMap& topics);

  /// Forgets which subscriptions the session has, because they may have changed unseen.
  void forget();
  /// The retained messages that a connection asks for.
  enum class Replay : std::uint8_t {
    missed,  // only retained messages that the session has not queued, such as QoS 0
    own,     // all except those that the bridge itself has published
    all,     // all of them, because the opposite side has lost its session and perhaps its data
  };
  /// Decides which SUBSCRIBE packets to send on a new connection.
  void begin(const Both<Link>& links, Replay replay);
  /// Requests all retained messages again for filters that are bridged in both directions. Skips
  /// QoS 2 filters, whose messages must not arrive twice.
  void replay_two_way();

  /// Returns the next SUBSCRIBE to send, or null. `caught_up` says that the local node's backlog
  /// has been forwarded (RetainedSync). Until then, two-way filters are not sent to the other
  /// broker.
  const codec::Subscribe* next(bool caught_up) const;
  /// Call this when the packet from next() has been sent.
  void sent();
  /// Handles a SUBACK. Returns the filter that it answers, or an empty string if the packet id is
  /// unknown.
  std::string answered(std::uint16_t packet_id, bool granted);
  /// Returns UNSUBSCRIBE packets for subscriptions that a wider filter has made redundant. Each
  /// packet is returned once.
  std::vector<codec::Unsubscribe> take_needless() { return std::exchange(needless_, {}); }

  /// Takes the subscriptions that the session may have, to unsubscribe those that are no longer
  /// configured. Call it before begin().
  void found(const std::vector<std::string>& filters);
  /// True until the broker has confirmed the removal of those, or we have given up.
  bool is_removing() const;
  /// Returns UNSUBSCRIBE packets for the filters that were removed, once per connection.
  /// They are held back until all SUBSCRIBEs are acknowledged, so that no message is missed when a
  /// new filter replaces an old one. With `keeps_notes`, those of filter notes are held back, too.
  std::vector<codec::Unsubscribe> take_removed(bool keeps_notes);
  /// Handles an UNSUBACK, and forgets the removed filter that it confirms.
  void unsubscribed(std::uint16_t packet_id);

  /// True if all planned SUBSCRIBEs have been sent and answered.
  bool is_done() const { return plan_.empty() && open_.empty(); }
  /// True if nothing is left to do until the local node's backlog has been forwarded; see next().
  bool only_waits() const { return open_.empty() && next(false) == nullptr; }
  /// Filters that this connection could not subscribe to.
  std::vector<std::string> refused() const;

  /// True if this message is a duplicate, because the broker also sends it for an earlier filter.
  bool is_copy(std::string_view topic, std::span<const std::uint32_t> subscription_ids) const;

 private:
  enum class State : std::uint8_t { unknown, absent, granted };
  struct Filter {
    TopicMap::Wanted wanted;
    std::vector<std::size_t> covered_by{};
    std::uint32_t id = 0;          // subscription identifier
    bool overlaps = false;         // with another filter
    State state = State::unknown;  // tells whether the broker's session has this subscription
    bool planned = false;          // the current connection has planned its SUBSCRIBE
    bool refused = false;          // the broker refused it on the current connection
  };
  struct Removed {
    std::uint16_t packet_id = 0;  // 0: not sent on this connection
    // How many more connections may send the UNSUBSCRIBE. Attempts are limited, because a broker
    // may close the connection on every UNSUBSCRIBE.
    unsigned tries_left = 3;
  };
  struct Step {
    std::size_t filter = 0;
    codec::Subscribe packet{};
  };

  void find_overlaps();
  bool is_covered(const Filter& filter) const;
  void plan();
  void plan(std::size_t filter);
  codec::RetainHandling retain_handling(const Filter& filter) const;

  const Side side_;
  std::vector<Filter> filters_;  // the highest QoS first
  Both<Link> links_;
  Replay replay_ = Replay::missed;
  std::deque<Step> plan_;  // the SUBSCRIBEs still to send, in the order of next()
  // Unanswered SUBSCRIBEs: packet id -> index into filters_.
  std::map<std::uint16_t, std::size_t> open_;
  std::uint16_t packet_id_ = 0;
  std::vector<codec::Unsubscribe> needless_;
  // Filters that are no longer configured, and whose UNSUBSCRIBE is not acknowledged yet.
  std::map<std::string, Removed> removed_;
};

}  // namespace skald::bridge
