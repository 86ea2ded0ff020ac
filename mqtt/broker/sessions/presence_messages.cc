#include "mqtt/broker/sessions/presence_messages.h"

#include "config/base/fields.h"
#include "config/base/hex.h"
#include "config/base/json_writer.h"
#include "config/base/utf8.h"
#include "config/filters.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::broker {

namespace {

/// The maximum size of each client-supplied part of a presence message: a name in the topic, a
/// packet's user properties, or its reason string.
constexpr std::size_t kToldBytes = 1024;

void put_hex_byte(std::string& out, char byte) {
  for (const int shift : {4, 0})
    out += "0123456789ABCDEF"[static_cast<unsigned char>(byte) >> shift & 15];
}

/// Writes the user properties. If several have the same name, only the first is written.
void put_told(json_writer::Members& json, const codec::UserProperties& properties) {
  json.open("User-Property");
  std::size_t bytes = 0;
  for (auto one = properties.begin(); one != properties.end(); ++one) {
    if ((bytes += one->first.size() + one->second.size() + 5) > kToldBytes) break;
    const auto is_same = [one](const auto& other) { return other.first == one->first; };
    if (std::none_of(properties.begin(), one, is_same)) json.text(one->first, one->second);
  }
  json.close();
}

/// Escapes a name for use as one topic level. Some subscribers disconnect when a topic contains a
/// control character or a noncharacter [MQTT 5.0 1.5.4]. Without escaping, one bad client id could
/// keep disconnecting them.
std::string level_of(std::string_view name) {
  std::string level;
  for (std::string_view rest = whole_characters(name, kToldBytes); !rest.empty();) {
    const auto [code, size] = character_at(rest);
    const bool is_plain = code >= 0x20 && code != '/' && code != '+' && code != '#' &&
                          code != '%' && (code < 0x7f || code > 0x9f) &&
                          (code < 0xfdd0 || code > 0xfdef) && (code & 0xfffe) != 0xfffe;
    const std::string_view bytes = rest.substr(0, std::max<std::size_t>(size, 1));
    if (is_plain) {
      level += bytes;
    } else {
      for (const char byte : bytes) put_hex_byte(level += '%', byte);
    }
    rest.remove_prefix(bytes.size());
  }
  if (name.size() > kToldBytes) level.append("%~").append(hex_id(inbox::name_hash({}, name)));
  return level;
}

/// The stored format of inbox::Presence::origin.
struct PresenceOrigin {
  std::string_view node;
  std::string_view address;
  std::uint64_t port = 0;
  std::uint8_t version = 0;

  void fields(auto& f) {
    f(node, address, port);
    f.fixed(version);
  }
};

std::string payload_of(const inbox::PresenceEvent& event, const PresenceOrigin& origin,
                       mqtt::TimeMs at_ms, WallTime wall) {
  const bool is_connected = event.kind == inbox::PresenceEvent::Kind::connected;
  std::string out = "{";
  out.reserve(512);
  json_writer::Members json(out);
  json.text("clientid", event.name.client_id);
  json.text("username", event.user.empty() ? "undefined" : event.user);
  json.flag("connected", is_connected);
  json.number("connection", event.connected_us);
  json.text("node", origin.node);
  json.text("ipaddress", origin.address);
  json.number("sockport", origin.port);
  json.raw("protocol", "\"mqtt\"");
  json.raw("proto_name", origin.version == 3 ? "\"MQIsdp\"" : "\"MQTT\"");
  json.number("proto_ver", origin.version);
  json.number("connected_at", wall.of(event.connected_us / 1000));
  json.number("ts", wall.of(at_ms));
  json.raw("client_attrs", "{}");
  if (!is_connected) {
    json.text("reason", inbox::word_for(event.reason));
    json.number("disconnected_at", wall.of(at_ms));
    if (event.details.empty()) json.raw("disconn_props", "{\"User-Property\":{}}");
  }
  out += event.details;
  json.close();
  return out;
}

}  // namespace

inbox::Presence presence_of(const Connection& client, std::string_view node) {
  const session::Session& session = client.session();
  const codec::Connect& packet = session.connect_packet();
  inbox::Presence presence;
  presence.keeps_state = session.limits().presence == config::Presence::state;
  FieldWriter{presence.origin}(PresenceOrigin{node, client.peer().address, client.peer().local_port,
                                              static_cast<std::uint8_t>(packet.version)});
  json_writer::Members json(presence.details);
  json.number("keepalive", packet.keep_alive_s);
  json.flag("clean_start", packet.clean_start);
  json.number("expiry_interval", session.requested_expiry_s(session.limits()));
  json.number("receive_maximum", std::min(packet.receive_maximum, session.limits().max_inflight));
  json.open("conn_props");
  put_told(json, packet.user_properties);
  const codec::Connect usual;
  const auto put = [&](std::string_view name, auto codec::Connect::* property) {
    if (packet.*property != usual.*property) json.number(name, packet.*property);
  };
  put("Session-Expiry-Interval", &codec::Connect::session_expiry_s);
  put("Receive-Maximum", &codec::Connect::receive_maximum);
  put("Maximum-Packet-Size", &codec::Connect::maximum_packet_size);
  put("Topic-Alias-Maximum", &codec::Connect::topic_alias_maximum);
  json.close();
  return presence;
}

std::string details_of(const codec::Disconnect& packet) {
  std::string details;
  if (packet == codec::Disconnect{}) return details;
  json_writer::Members json(details);
  json.open("disconn_props");
  put_told(json, packet.user_properties);
  if (packet.session_expiry_s) json.number("Session-Expiry-Interval", *packet.session_expiry_s);
  if (packet.reason_string)
    json.text("Reason-String", whole_characters(*packet.reason_string, kToldBytes));
  json.close();
  return details;
}

PresenceMessages messages_of(const inbox::PresenceEvent& event, WallTime wall) {
  using Event = inbox::PresenceEvent;
  const std::uint8_t byte = inbox::hash_byte(inbox::name_hash(event.name));
  // Like a will, an event may be published again after a failure. So derive sequence and stamp from
  // the event's number, which lets receivers recognize the duplicate (see inbox::may_be_will()).
  mqtt::PublicationInfo info{.publisher = mqtt::presence_publisher(byte, false),
                             .sequence = event.number,
                             .stamp_ms = (event.number >> inbox::kIncarnationBits) / 1000,
                             .qos = codec::QoS::at_least_once};
  const std::string root(config::kPresenceRoot);
  const std::string client = level_of(event.name.client_id);
  PresenceMessages messages;
  std::string payload;
  if (event.kind != Event::Kind::none) {
    Reader in(event.origin);
    PresenceOrigin origin;
    FieldReader{in}(origin);
    payload = payload_of(event, origin, info.stamp_ms, wall);
    const std::string topic =
        root + level_of(origin.node) + "/clients/" + client +
        (event.kind == Event::Kind::connected ? "/connected" : "/disconnected");
    messages.event = mqtt::Publication::make(info, event.name.tenant, topic, {}, payload);
  }
  if (event.state == Event::State::none) return messages;
  if (event.state == Event::State::clear) payload.clear();
  info.publisher = mqtt::presence_publisher(byte, true);
  info.retain = true;
  messages.state = mqtt::Publication::make(info, event.name.tenant,
                                           root + "cluster/state/" + client, {}, payload);
  return messages;
}

}  // namespace skald::broker
