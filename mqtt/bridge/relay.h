// Carries messages between the two sides of a bridge without storing any of them.
//
// Pure. A message keeps its packet id, and each step of its handshake is passed on: PUBACK, PUBREC,
// PUBREL and PUBCOMP come from the broker at the other end, never from the bridge. So the two
// brokers do one handshake with each other, and their sessions hold all of its state. When the
// bridge dies between any two steps, the sender repeats the last step and the receiver knows the
// packet id: nothing is lost, and nothing of QoS 2 comes twice.
//
// One thing is left to do when a sender has lost its session: it numbers its messages from the
// start again, and the receiver may still hold ids of unfinished QoS 2 messages, so that it would
// take new ones for repeated ones. Those ids are released first.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "mqtt/bridge/retained_sync.h"
#include "mqtt/bridge/settings.h"
#include "mqtt/bridge/side.h"
#include "mqtt/bridge/subscriber.h"
#include "mqtt/bridge/topic_map.h"
#include "mqtt/bridge/watch.h"
#include "mqtt/client/client.h"

namespace skald::bridge {

/// Messages of one direction.
struct Passage {
  std::uint64_t passed = 0;
  std::uint64_t dropped = 0;
  std::uint64_t set_aside = 0;  // of those dropped
};

class Relay {
 public:
  /// Bytes that wait for a side, above which QoS 0 messages to it are dropped.
  static constexpr std::size_t kOutputHigh = 4 << 20;

  explicit Relay(const Settings& settings);

  /// Another process may have run the bridge meanwhile: any id may be held.
  void forget();
  /// Both brokers have accepted their client.
  void begin(std::uint64_t now_ms);
  /// Ids are being released at `side`: no messages for it may be handed in.
  bool is_releasing(Side side) const { return releasing_[side].any(); }
  /// The broker does not answer for ids that it does not know.
  void give_up_releasing(Side side) { releasing_[side].reset(); }

  struct Outcome {
    /// The packet is not taken: it waits for its turn at the receiver (Watch::admits).
    bool waits = false;
    /// Not empty: the reason why the connections have to end. The message is not acknowledged, so
    /// the sender repeats it.
    std::string trouble{};
  };
  /// Takes a PUBLISH or one of the four acks. `may_wait` false: it is taken in any case.
  Outcome take(Side from, const client::Event& event, bool may_wait, std::uint64_t now_ms);

  client::Client& client(Side side) { return clients_[side]; }
  const client::Client& client(Side side) const { return clients_[side]; }
  Both<Link> links() const { return {link_to(Side::local), link_to(Side::remote)}; }
  /// Of the messages from `side`.
  const Passage& passage(Side from) const { return passages_[from]; }
  /// Why the last message was dropped; empty: none since the last call.
  std::string take_refusal() { return std::exchange(refusal_, {}); }

  /// Of the requests to `side`.
  Watch& watch(Side side) { return watches_[side]; }
  const Watch& watch(Side side) const { return watches_[side]; }
  Subscriber& subscriber(Side side) { return subscribers_[side]; }
  const Subscriber& subscriber(Side side) const { return subscribers_[side]; }
  RetainedSync& retained() { return retained_; }

 private:
  using Ids = std::bitset<65536>;
  /// The packet that take() works on.
  struct Arrival {
    Side from = Side::local;
    bool may_wait = true;
    std::uint64_t now_ms = 0;
  };

  const Link& link_to(Side side) const { return clients_[side].link; }
  Outcome publish(const Arrival& arrival, const client::Event& event);
  Outcome pass_on(const Arrival& arrival, const codec::PublishView& message,
                  const TopicMap::Translation& name);
  void remember_retained(Side from, const codec::PublishView& message,
                         const TopicMap::Translation& name);
  void drop(Side from, const codec::PublishView& message, std::string why);
  void acknowledge(Side from, const codec::PublishView& message);
  Outcome released(const Arrival& arrival, std::uint16_t id);
  void completed(Side from, std::uint16_t id);
  Outcome acked(Side from, codec::PacketType type, std::uint16_t id, codec::ReasonCode reason);
  void release(Side side);

  const TopicMap topics_;
  const std::string state_topic_;  // at the node
  Both<Watch> watches_;
  Both<Subscriber> subscribers_;
  RetainedSync retained_;
  Both<client::Client> clients_{client::Client("the bridge"), client::Client("the bridge")};
  Both<Passage> passages_;
  std::string refusal_;
  /// By receiver: ids of QoS 2 messages that it may hold. At first it may hold any.
  Both<Ids> held_{};
  bool knows_held_ = false;
  Both<Ids> releasing_;
  /// By receiver: ids whose last message came with QoS 2.
  Both<Ids> of_qos_2_;
  /// By receiver: ids of QoS 2 messages that it does not hold, so the bridge answers their PUBREL.
  Both<Ids> lowered_;
  /// By receiver: topics of QoS 2 messages between PUBREC and PUBREL, for the log.
  Both<std::map<std::uint16_t, std::string>> received_;
};

}  // namespace skald::bridge
