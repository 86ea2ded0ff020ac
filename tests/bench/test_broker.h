// A trivial broker with injectable faults, for testing the checks of `skald bench`. It has one
// thread, uses poll(), and keeps a session only as long as its connection.
//
// It uses mqtt/protocol/codec, while the load generator has its own encoder and decoder, so the two
// check each other. It supports only exact filters and filters that end in '#', each with an
// optional "$share/<group>/" prefix.
#pragma once

#include <poll.h>

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::bench {

/// The faults that the broker injects. Unless a field says otherwise, a value n applies the fault
/// to every n-th message of each publisher, and 0 disables it. Injection starts at message n/2, so
/// that the last message is unaffected when the total is a multiple of n.
struct Faults {
  std::uint32_t drop = 0;          // acknowledged, not delivered
  std::uint32_t duplicate = 0;     // delivered twice
  std::uint32_t swap = 0;          // delivered after the one that follows
  std::uint32_t corrupt = 0;       // one byte of the payload, at corrupt_at, is changed
  std::uint32_t corrupt_at = 0;    // offset of the payload byte that `corrupt` changes
  std::uint32_t mix_tails = 0;     // the payload's end is copied from the previous message
  std::uint32_t retopic = 0;       // delivered under another topic
  std::uint32_t misroute = 0;      // delivered to the next subscriber instead
  std::uint32_t overroute = 0;     // delivered to the next subscriber, or group member, as well
  std::uint32_t upgrade = 0;       // delivered with QoS 1 in place of 0
  std::uint32_t withhold_ack = 0;  // delivered, not acknowledged
  std::uint32_t stray_ack = 0;     // followed by an extra ack for a packet id that is not in flight
  std::uint32_t refuse = 0;        // v5: acknowledged with 0x97, not delivered
  std::uint32_t hang_up = 0;       // the broker just closes the publisher's connection
  std::uint32_t garbage = 0;       // a packet of a reserved type is sent after the ack
  std::uint8_t connack = 0;        // the reason code to send in every CONNACK
  std::uint8_t suback = 0;         // if not 0, the reason code to send in every SUBACK
};

class TestBroker {
 public:
  /// Starts serving on 127.0.0.1 at `port`. If `port` is 0, the system chooses one.
  explicit TestBroker(const Faults& faults, std::uint16_t port = 0);
  /// Stops serving.
  ~TestBroker();
  TestBroker(const TestBroker&) = delete;
  TestBroker& operator=(const TestBroker&) = delete;

  std::uint16_t port() const { return port_; }
  /// Blocks until a client has subscribed.
  void wait_for_subscription() const { subscribed_.wait(false); }

 private:
  struct Client {
    int fd = -1;
    codec::Version version = codec::Version::v311;
    std::string in;
    std::string out;
    std::string held;          // a delivery held back until after the next one (Faults::swap)
    std::string last_payload;  // the payload of the client's last publish
    std::uint64_t published = 0;
    std::uint16_t next_id = 0;
    std::string alias_topic;  // the topic of alias 1, the only alias allowed
  };
  struct Subscription {
    Client* client = nullptr;
    std::string group;  // empty: not shared
    std::string filter;
    codec::QoS qos = codec::QoS::at_most_once;
  };
  /// The receivers of a topic. A message goes to every subscription in `single`, and to one member
  /// of each shared group, round robin.
  struct Route {
    std::vector<const Subscription*> single;
    std::vector<std::vector<const Subscription*>> groups;
    std::vector<std::size_t> turns;
  };

  void serve();
  void accept_all();
  void read(Client& client);
  void handle(Client& client, const codec::Frame& frame);
  void handle_control(Client& client, const codec::Frame& frame);
  void on_publish(Client& client, const codec::Frame& frame);
  void acknowledge(Client& client, const codec::PublishView& publish, bool refused);
  void deliver(Client& client, codec::PublishView publish, Route& route);
  void send_publish(const Subscription& to, const codec::PublishView& publish, bool hold);
  Route& route_of(std::string_view topic);
  const Subscription& neighbour(const Subscription& of) const;
  void flush(Client& client);
  void hang_up(Client& client);
  void forget_closed();

  const Faults faults_;
  int listen_fd_ = -1;
  int wake_fd_ = -1;
  std::uint16_t port_ = 0;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::unique_ptr<Subscription>> subscriptions_;
  // Caches the receivers of each topic. Cleared when a client subscribes or a connection closes.
  std::map<std::string, Route, std::less<>> routes_;
  std::atomic<bool> subscribed_{false};
  std::thread thread_;
};

}  // namespace skald::bench
