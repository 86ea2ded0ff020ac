// One MQTT connection of a script. It sends what the script says, and keeps a line for each packet
// that it receives.
//
// Unless it has `--manual`, it acknowledges all messages, completes QoS 2, and keeps to the
// broker's Receive Maximum. It never pings or connects again by itself.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "tests/scripts/runner/packet_text.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::script {

class Client final : private sim::MqttClientEnd {
 public:
  /// Takes the options of `connect`. The node must not run after this object has ended.
  Client(std::string name, sim::MqttNode& node, std::uint16_t loop, Words& words);

  /// Runs `publish`, `subscribe` or another command of a client. Throws ScriptError.
  void run(const std::string& command, Words& words);
  static bool knows(std::string_view command);

  const std::string& name() const { return name_; }
  Lines take_lines() { return std::exchange(lines_, {}); }
  /// True if bytes have arrived since the last call.
  bool take_activity() { return std::exchange(is_active_, false); }

 private:
  struct Outgoing {
    std::string bytes;
    bool needs_window = false;
  };

  void on_bytes(std::string_view bytes) override;
  void on_closed() override;
  std::optional<std::string> certified_user() const override { return certificate_; }
  std::optional<broker::ClientCertificate> certificate() const override { return dates_; }
  broker::Peer peer() const override { return peer_; }

  void choose_listener(Words& words);
  codec::Connect connect_of(Words& words);
  void publish(Words& words);
  void subscribe(Words& words);
  void unsubscribe(Words& words);
  void acknowledge(codec::PacketType type, Words& words);
  void disconnect(Words& words);
  void answer(const session::testing::Received& packet);
  std::uint16_t next_id();
  void send(const codec::ControlPacket& packet);
  void send(Outgoing packet);
  void flush();

  const std::string name_;
  sim::MqttNode& node_;
  setup::FileRef file_;  // has the listener of peer_
  broker::Peer peer_;
  std::optional<std::string> certificate_;
  std::optional<broker::ClientCertificate> dates_;
  codec::Version version_ = codec::Version::v5;
  bool is_manual_ = false;
  bool shows_limits_ = false;
  std::optional<session::testing::Inbox> inbox_;
  std::uint64_t socket_ = 0;
  std::deque<Outgoing> outgoing_;
  std::size_t window_ = 20;  // until the CONNACK of MQTT 5.0 tells it
  std::size_t in_flight_ = 0;
  std::uint16_t last_id_ = 0;
  std::deque<std::uint16_t> unanswered_;  // the packet ids of messages, with `--manual`
  Lines lines_;
  bool is_dropped_ = false;
  bool is_active_ = false;
};

}  // namespace skald::script
