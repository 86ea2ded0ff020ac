#include "mqtt/connectors/bridge/hello.h"

#include <algorithm>

namespace skald::bridge {
namespace {

/// The Will Delay: a bridge that reconnects within this time cancels its will. Otherwise the will
/// might be published after the new connection has announced that the bridge is up.
constexpr std::uint32_t kDownAfterS = 3;

/// The defaults of `max_inflight`. Mosquitto takes no more than the second, and in MQTT 3 it cannot
/// say so.
constexpr std::uint16_t kWideWindow = 256;
constexpr std::uint16_t kSafeWindow = 20;

std::uint16_t inflight_or(const Settings& settings, std::uint16_t automatic) {
  return settings.options.max_inflight == 0 ? automatic : settings.options.max_inflight;
}

codec::Will down_at(const std::string& topic) {
  codec::Will will;
  will.topic = topic;
  will.payload = "0";
  will.delay_s = kDownAfterS;
  will.qos = codec::QoS::at_least_once;
  will.retain = true;
  return will;
}

}  // namespace

std::uint16_t window_of(const Settings& settings, const client::Link& remote) {
  const std::uint16_t wanted =
      inflight_or(settings, remote.states_receive_maximum ? kWideWindow : kSafeWindow);
  return std::min({wanted, remote.receive_maximum, settings.send_maximum});
}

codec::Connect hello_to_remote(const Settings& settings, const Dialect& dialect) {
  const config::BridgeOptions& options = settings.options;
  codec::Connect connect;
  connect.version = dialect.version;
  connect.bridge = dialect.bridge_bit;
  connect.clean_start = options.clean_start;
  connect.keep_alive_s = options.keep_alive_s;
  connect.client_id = settings.remote_client_id();
  if (!options.user.empty()) connect.user_name = options.user;
  if (!options.password.empty()) connect.password = options.password;
  if (options.tell_remote) {
    connect.will = down_at(settings.remote_state_topic());
    connect.will->retain = options.outgoing_retain;
  }
  connect.session_expiry_s = options.clean_start ? 0 : options.session_expiry_s;
  connect.receive_maximum = std::min(inflight_or(settings, kWideWindow), settings.receive_maximum);
  // No Maximum Packet Size: the broker would discard larger messages, which become dead letters.
  return connect;
}

codec::Connect hello_to_node(const Settings& settings, std::uint16_t receive_maximum) {
  codec::Connect connect;
  connect.version = codec::Version::v5;
  connect.clean_start = false;
  connect.client_id = settings.local_client_id();
  connect.will = down_at(settings.local_state_topic());
  connect.session_expiry_s = UINT32_MAX;  // the session lasts as long as the definition
  connect.receive_maximum = receive_maximum;
  return connect;
}

void tell_state(const std::string& topic, bool up, codec::QoS qos, client::Client& client) {
  codec::PublishHead head;
  head.topic = topic;
  head.packet_id = 1;
  head.qos = qos;
  head.retain = client.link.retains;
  client.send(head, up ? "1" : "0");
}

}  // namespace skald::bridge
