// Tests round trips of random packets, framing, and how packets are encoded for each MQTT version.
#include <boost/test/unit_test.hpp>
#include <set>
#include <string>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/codec/reasons.h"
#include "tests/mqtt/protocol/codec/bytes.h"
#include "tests/mqtt/protocol/codec/print.h"
#include "tests/mqtt/protocol/codec/random_packets.h"

namespace skald::codec::codec_test {
namespace {

PublishHead head_of(const OwnedPublish& publish) {
  PublishHead head;
  head.topic = publish.topic;
  head.forward_properties = publish.forward_properties;
  head.subscription_ids = publish.subscription_ids;
  head.message_expiry_s = publish.message_expiry_s;
  head.topic_alias = publish.topic_alias;
  head.packet_id = publish.packet_id;
  head.qos = publish.qos;
  head.dup = publish.dup;
  head.retain = publish.retain;
  return head;
}

OwnedPublish owned(const PublishView& view, std::vector<std::uint32_t> subscription_ids) {
  OwnedPublish publish;
  publish.topic = view.topic;
  publish.payload = view.payload;
  publish.forward_properties = view.forward_properties;
  publish.subscription_ids = std::move(subscription_ids);
  publish.message_expiry_s = view.message_expiry_s;
  publish.packet_id = view.packet_id;
  publish.topic_alias = view.topic_alias;
  publish.qos = view.qos;
  publish.dup = view.dup;
  publish.retain = view.retain;
  publish.payload_is_utf8 = view.payload_is_utf8;
  return publish;
}

BOOST_AUTO_TEST_SUITE(codec)

BOOST_AUTO_TEST_CASE(random_control_packets_round_trip) {
  std::set<std::size_t> kinds;
  for (const Version version : kVersions) {
    Random random(7 + static_cast<std::uint64_t>(version));
    for (int round = 0; round < 20000; ++round) {
      const ControlPacket packet = random_packet(random, version);
      kinds.insert(packet.index());
      std::string bytes;
      encode(packet, version, bytes);
      const auto decoded = decode_control(frame_of(bytes), version);
      const ControlPacket* back = std::get_if<ControlPacket>(&decoded);
      if (back != nullptr && *back == packet) continue;
      BOOST_ERROR(
          "round " << round << " of " << name(version) << ": " << print(packet) << " -> "
                   << (back == nullptr ? print(std::get<DecodeError>(decoded)) : print(*back)));
    }
  }
  BOOST_TEST(kinds.size() == std::variant_size_v<ControlPacket>);
}

BOOST_AUTO_TEST_CASE(random_publishes_round_trip) {
  for (const Version version : kVersions) {
    Random random(11 + static_cast<std::uint64_t>(version));
    for (int round = 0; round < 20000; ++round) {
      const OwnedPublish publish = random_publish(random, version);
      std::string bytes = "x";
      const std::size_t at =
          encode_publish_head(head_of(publish), publish.payload.size(), version, bytes);
      bytes += publish.payload;
      bytes.erase(0, 1);
      PublishView view;
      std::string scratch;
      std::vector<std::uint32_t> ids;
      DecodeError error;
      const bool ok = decode_server_publish(frame_of(bytes), version, view, scratch, ids, error);
      if (!ok || !(owned(view, ids) == publish)) {
        BOOST_ERROR("round " << round << " of " << name(version) << ": " << error.message);
      }
      BOOST_TEST(view.packet_id_offset == (at == 0 ? 0 : at - 1));
      const bool plain =
          publish.topic_alias == 0 && publish.subscription_ids.empty() && !publish.message_expiry_s;
      BOOST_TEST(view.frame_is_plain == plain);
    }
  }
}

BOOST_AUTO_TEST_CASE(framing_tells_how_much_is_missing) {
  const std::string bytes = packet(0x30, "\0\x01t"s + std::string(300, 'x'));
  BOOST_TEST(next_frame("", 1000).needed == 2);
  BOOST_TEST(next_frame(bytes.substr(0, 1), 1000).needed == 2);
  BOOST_TEST(next_frame(bytes.substr(0, 2), 1000).needed == 3);
  BOOST_TEST(next_frame(bytes.substr(0, 3), 1000).needed == bytes.size());
  // An oversized packet is refused as soon as its length is known, and not before.
  BOOST_CHECK(next_frame(bytes.substr(0, 2), 10).status == FrameStatus::need_more);
  BOOST_CHECK(next_frame(bytes.substr(0, 3), 10).status == FrameStatus::too_large);
  BOOST_CHECK(next_frame(bytes.substr(0, 3), bytes.size() - 1).status == FrameStatus::too_large);
  BOOST_CHECK(next_frame(bytes, bytes.size()).status == FrameStatus::complete);
  // The bytes after the frame are left alone.
  const std::string two = bytes + bytes;
  const FrameResult first = next_frame(two, 1000);
  BOOST_TEST(first.frame.bytes == bytes);
  BOOST_TEST(first.frame.body == bytes.substr(3));
  BOOST_TEST(static_cast<int>(first.frame.first) == 0x30);
}

BOOST_AUTO_TEST_CASE(connack_codes_of_3x) {
  const auto code = [](ReasonCode reason) { return static_cast<int>(connack_return_code(reason)); };
  BOOST_TEST(code(ReasonCode::success) == 0);
  BOOST_TEST(code(ReasonCode::unsupported_protocol_version) == 1);
  BOOST_TEST(code(ReasonCode::client_identifier_not_valid) == 2);
  BOOST_TEST(code(ReasonCode::server_unavailable) == 3);
  BOOST_TEST(code(ReasonCode::server_busy) == 3);
  BOOST_TEST(code(ReasonCode::quota_exceeded) == 3);
  BOOST_TEST(code(ReasonCode::malformed_packet) == 3);
  BOOST_TEST(code(ReasonCode::bad_user_name_or_password) == 4);
  BOOST_TEST(code(ReasonCode::not_authorized) == 5);
  BOOST_TEST(code(ReasonCode::banned) == 5);
  for (int wire = 0; wire <= 5; ++wire) {
    BOOST_TEST(code(connack_reason(static_cast<std::uint8_t>(wire))) == wire);
  }
}

/// For 3.x, v5-only fields are omitted or mapped to their 3.x equivalents.
BOOST_AUTO_TEST_CASE(version_3_gets_what_it_knows) {
  const auto bytes = [](const ControlPacket& packet, Version version) {
    std::string out;
    encode(packet, version, out);
    return out;
  };
  Connack connack;
  connack.reason = ReasonCode::quota_exceeded;
  connack.session_present = true;
  connack.reason_string = "full";
  BOOST_TEST(bytes(connack, Version::v311) == "\x20\x02\0\x03"s);
  BOOST_TEST(bytes(connack, Version::v5) == "\x20\x0A\0\x97\x07\x1F\0\x04"s + "full");
  connack.reason = ReasonCode::success;
  BOOST_TEST(bytes(connack, Version::v31) == "\x20\x02\0\0"s);
  BOOST_TEST(bytes(connack, Version::v311) == "\x20\x02\x01\0"s);
  Suback suback;
  suback.packet_id = 1;
  suback.reasons = {ReasonCode::granted_qos2, ReasonCode::not_authorized};
  suback.user_properties = {{"k", "v"}};
  BOOST_TEST(bytes(suback, Version::v311) == "\x90\x04\0\x01\x02\x80"s);
  BOOST_TEST(bytes(suback, Version::v31) == "\x90\x04\0\x01\x02\x80"s);
  Ack ack;
  ack.packet_id = 1;
  ack.reason = ReasonCode::no_matching_subscribers;
  BOOST_TEST(bytes(ack, Version::v311) == "\x40\x02\0\x01"s);
  BOOST_TEST(bytes(ack, Version::v5) == "\x40\x03\0\x01\x10"s);
  Disconnect disconnect;
  disconnect.reason = ReasonCode::server_shutting_down;
  BOOST_TEST(bytes(disconnect, Version::v311) == "\xE0\0"s);
  BOOST_TEST(bytes(disconnect, Version::v5) == "\xE0\x01\x8B"s);
}

BOOST_AUTO_TEST_CASE(the_version_of_a_bad_connect) {
  std::string bytes = packet(0x10, "\0\x04MQTT\x05\x01\0\0\0\0\0"s);  // sets the reserved flag
  BOOST_TEST(outcome(bytes).starts_with("error malformed_packet: "));
  BOOST_CHECK(connect_version(frame_of(bytes)) == Version::v5);
  bytes[8] = '\x04';
  BOOST_CHECK(connect_version(frame_of(bytes)) == Version::v311);
  bytes[8] = '\x84';
  BOOST_CHECK(connect_version(frame_of(bytes)) == Version::v311);
  bytes[8] = '\x07';
  BOOST_CHECK(!connect_version(frame_of(bytes)));
  BOOST_CHECK(!connect_version(frame_of("\xC0\0"s)));
  BOOST_CHECK(!connect_version(frame_of("\x10\0"s)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::codec::codec_test
