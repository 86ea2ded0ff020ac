// Keeps a sink's Births in its queue (mqtt/state/queue/sink_state.h), during one connection to its
// node.
//
// Invariant: the stored births are those before the oldest unacknowledged message, or include that
// message. So a birth is stored after all earlier messages are acknowledged, and before it is
// itself. The next connection then gives each redelivered message the same names.
//
// The Sink creates it when it has its first Sparkplug message. By then the queue has ended all
// earlier consumers (queue::Served::one), so the state that it loads is final.
#pragma once

#include <deque>
#include <map>
#include <optional>

#include "config/options.h"
#include "mqtt/connectors/sink/births.h"
#include "mqtt/protocol/client/client.h"

namespace skald::sink {

class StoredBirths {
 public:
  /// Begins to load the retained certificates, and then the state. The arguments must outlive it.
  StoredBirths(const config::SinkOptions& options, client::Client& client);

  /// Returns true if the event was an answer to this object.
  bool hear(const client::Event& event);
  bool is_loaded() const { return is_loaded_; }

  /// See Births::take(). Requires: is_loaded().
  const MetricNames* take(const SparkplugTopic& topic, const Message& message);
  /// Sends the ack of any message, as soon as the invariant allows it.
  void acknowledge(const codec::Ack& ack);
  void set_room(std::uint64_t bytes) { births_.set_room(bytes); }
  std::size_t bytes() const { return births_.bytes(); }

 private:
  struct Open {
    std::uint16_t packet_id = 0;
    Births::Changes changes{};
    std::optional<codec::Ack> ack{};
  };

  void on_publish(const codec::PublishView& publish);
  std::uint16_t request(std::string_view topic, const auto& operation, codec::QoS qos);

  const config::SinkOptions& options_;
  client::Client& client_;
  Births births_{options_.max_bytes};
  bool is_loaded_ = false;
  std::deque<Open> open_;  // the Sparkplug messages without an ack, in their order
  std::map<std::uint16_t, codec::Ack> storing_;  // by the packet id of their last change
};

}  // namespace skald::sink
