// The broker's end of a simulated TCP connection. Bytes arrive in order, but delayed and in pieces.
// The buffer fills up when the client does not read.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "config/base/random.h"
#include "mqtt/broker/broker.h"
#include "mqtt/broker/connections/client_transport.h"
#include "mqtt/broker/connections/connection.h"
#include "tests/sim/engine/scheduler.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

class MqttSocket final : public broker::ClientTransport {
 public:
  struct Around {
    Scheduler& scheduler;
    std::uint64_t number;  ///< the connection's number, used as broker::Peer::number
    /// Runs a callback on the broker of the connection's event loop.
    std::function<void(const std::function<void(broker::Broker&)>&)> input;
    /// Called when the broker has released the connection. The socket may be freed later, but not
    /// from within this call.
    std::function<void()> gone;
    /// Stands in for actors::net::Listener::why_untrusted().
    std::function<const char*(const config::Listener&)> why_closed;
    Micros delay;
    std::size_t buffer;
  };

  MqttSocket(Around around, broker::Broker& broker, MqttClientEnd& client, Random random);

  void client_writes(std::string bytes);
  void client_closes(bool abort);
  void client_reads(bool reading);
  /// Call this when the broker's process dies. Bytes in flight to the client may be lost.
  void process_died(Random& random);

 private:
  // broker::ClientTransport
  Written write(const session::Output::Piece* pieces, std::size_t count) override;
  void await_room() override { awaits_room_ = true; }
  void watch(bool reading) override;
  void probe() override {}
  bool separate_segments() override { return around_.number % 2 == 0; }
  std::size_t segment_bytes() const override { return 536; }
  void introduce(broker::Peer&, std::optional<std::string>& user) override { user = user_; }
  std::optional<broker::ClientCertificate> certificate() const override { return certificate_; }
  const char* why_untrusted() override {
    const config::Listener* listener = connection_.peer().listener;
    return listener == nullptr ? nullptr : around_.why_closed(*listener);
  }
  bool has_ended() const override { return closed_ && sent_.empty(); }
  void end_output() override { close_to_client(); }
  void end() override;

  void read_later();
  void read_after(Micros delay);
  void read();
  void deliver_later();
  void deliver();
  void close_to_client();
  void after(Micros delay, std::function<void()> what);

  Around around_;
  std::shared_ptr<int> alive_ = std::make_shared<int>(0);
  MqttClientEnd* client_;  // null once the client has closed, or has seen the broker's close
  const std::optional<std::string> user_ = client_->certified_user();
  const std::optional<broker::ClientCertificate> certificate_ = client_->certificate();
  Random random_;
  // From the client:
  std::deque<char> sent_;  // written by the client, not yet read by the broker
  bool closed_ = false;
  bool aborted_ = false;
  bool watched_ = true;
  bool read_comes_ = false;
  // To the client:
  std::string written_;
  bool output_ended_ = false;
  bool reads_ = true;
  bool delivery_comes_ = false;
  bool awaits_room_ = false;
  bool reset_ = false;  // the client has closed, and its TCP reset has arrived
  bool ended_ = false;  // the broker has released the connection
  broker::Connection connection_;
};

}  // namespace skald::sim
