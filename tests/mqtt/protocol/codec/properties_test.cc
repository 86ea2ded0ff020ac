// Tests which properties and reason codes each packet type allows, and which properties may be
// repeated.
#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "mqtt/protocol/codec/limits.h"
#include "mqtt/protocol/codec/reasons.h"
#include "tests/mqtt/protocol/codec/bytes.h"

namespace skald::codec::properties_test {
namespace {

/// An independent copy of table 2-4 of MQTT 5.0: where each property is allowed, with a sample
/// value.
struct PropertyRow {
  int id;
  std::string value;
  // One character for each place that allows the property:
  //   C = CONNECT, c = CONNACK, P = PUBLISH, W = will,
  //   4 = PUBACK, 5 = PUBREC, 6 = PUBREL, 7 = PUBCOMP,
  //   S = SUBSCRIBE, s = SUBACK, U = UNSUBSCRIBE, u = UNSUBACK, D = DISCONNECT, A = AUTH.
  std::string places;
};

const std::vector<PropertyRow>& property_rows() {
  static const std::vector<PropertyRow> kRows = {{0x01, "\x01", "PW"},
                                                 {0x02, "\0\0\0\x01"s, "PW"},
                                                 {0x03, "\0\x01x"s, "PW"},
                                                 {0x08, "\0\x01x"s, "PW"},
                                                 {0x09, "\0\x01x"s, "PW"},
                                                 {0x0B, "\x01", "PS"},
                                                 {0x11, "\0\0\0\x01"s, "CcD"},
                                                 {0x12, "\0\x01x"s, "c"},
                                                 {0x13, "\0\x01"s, "c"},
                                                 {0x15, "\0\x01x"s, "CcA"},
                                                 {0x16, "\0\x01x"s, "CcA"},
                                                 {0x17, "\x01", "C"},
                                                 {0x18, "\0\0\0\x01"s, "W"},
                                                 {0x19, "\x01", "C"},
                                                 {0x1A, "\0\x01x"s, "c"},
                                                 {0x1C, "\0\x01x"s, "cD"},
                                                 {0x1F, "\0\x01x"s, "c4567suDA"},
                                                 {0x21, "\0\x01"s, "Cc"},
                                                 {0x22, "\0\x01"s, "Cc"},
                                                 {0x23, "\0\x01"s, "P"},
                                                 {0x24, "\x01", "c"},
                                                 {0x25, "\x01", "c"},
                                                 {0x26, "\0\x01x\0\x01y"s, "CcPW4567SsUuDA"},
                                                 {0x27, "\0\0\0\x01"s, "Cc"},
                                                 {0x28, "\x01", "c"},
                                                 {0x29, "\x01", "c"},
                                                 {0x2A, "\x01", "c"}};
  return kRows;
}

/// Builds a packet with this property block. `place` selects the packet type (see
/// PropertyRow::places). Note that an AUTH packet, or any with Authentication Data, also needs an
/// Authentication Method.
std::string packet_with(char place, const std::string& block) {
  const std::string p = with_length(block);
  switch (place) {
    case 'C':
      return packet(0x10, "\0\x04MQTT\x05\x02\0\0"s + p + "\0\x01"s + "c");
    case 'W':
      return packet(0x10, "\0\x04MQTT\x05\x06\0\0\0\0\x01"s + "c" + p + "\0\x01w\0\0"s);
    case 'c':
      return packet(0x20, "\0\0"s + p);
    case 'P':
      return publish_with(block);
    case 'S':
      return packet(0x82, "\0\x01"s + p + "\0\x01x\0"s);
    case 's':
      return packet(0x90, "\0\x01"s + p + "\0"s);
    case 'U':
      return packet(0xA2, "\0\x01"s + p + "\0\x01x"s);
    case 'u':
      return packet(0xB0, "\0\x01"s + p + "\0"s);
    case 'D':
      return packet(0xE0, "\0"s + p);
    case 'A':
      return packet(0xF0, "\0"s + p);
    default:  // '4' to '7'
      return packet((static_cast<unsigned>(place - '0') << 4) | (place == '6' ? 2U : 0U),
                    "\0\x01\0"s + p);
  }
}

BOOST_AUTO_TEST_SUITE(properties)

BOOST_AUTO_TEST_CASE(each_property_in_each_packet) {
  for (int id = 0; id < 128; ++id) {
    const auto& rows = property_rows();
    const auto row =
        std::find_if(rows.begin(), rows.end(), [id](const PropertyRow& r) { return r.id == id; });
    for (const char place : "CcPW4567SsUuDA"s) {
      BOOST_TEST_CONTEXT("property " << id << " in " << place) {
        const std::string method =
            id != 0x15 && (place == 'A' || id == 0x16) && (place == 'A' || place == 'C')
                ? "\x15\0\x01m"s
                : "";
        const bool known = row != rows.end();
        const std::string one = static_cast<char>(id) + (known ? row->value : "\0"s);
        const bool allowed = known && row->places.contains(place);
        const std::string once = outcome(packet_with(place, method + one));
        const std::string twice = outcome(packet_with(place, method + one + one));
        if (!allowed) {
          BOOST_TEST(once.starts_with("error malformed_packet: "));
          BOOST_TEST(once.find(known ? "is not allowed" : "unknown") != std::string::npos);
          continue;
        }
        BOOST_TEST(once == "ok");
        const bool repeatable = id == 0x26 || (id == 0x0B && place == 'P');
        BOOST_TEST(twice ==
                   (repeatable ? "ok" : "error protocol_error: property given more than once"));
      }
    }
  }
}

/// If a property block ends in the middle of a property, the decoder must not read past the end of
/// the block.
BOOST_AUTO_TEST_CASE(each_property_cut_at_each_byte) {
  for (const PropertyRow& row : property_rows()) {
    const std::string whole = static_cast<char>(row.id) + row.value;
    for (const char place : row.places) {
      for (std::size_t size = 1; size < whole.size(); ++size) {
        BOOST_TEST_CONTEXT("property " << row.id << " in " << place << " cut to " << size) {
          const std::string said = outcome(packet_with(place, whole.substr(0, size)));
          BOOST_TEST(said.starts_with("error malformed_packet: field reaches beyond"));
        }
      }
    }
  }
}

/// The expected codes are copied from tables 3-1 and 3-4 to 3-11 of MQTT 5.0, independently of the
/// codec. For DISCONNECT, they include the codes of both client and server, and 0x8C from table
/// 2-6.
BOOST_AUTO_TEST_CASE(each_reason_code_in_each_packet) {
  const std::set<int> publish_acks = {0x00, 0x10, 0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99};
  const std::set<int> release_acks = {0x00, 0x92};
  const struct {
    PacketType type;
    std::set<int> codes;
  } tables[] = {
      {PacketType::connack, {0x00, 0x80, 0x81, 0x82, 0x83, 0x84, 0x85, 0x86, 0x87, 0x88, 0x89,
                             0x8A, 0x8C, 0x90, 0x95, 0x97, 0x99, 0x9A, 0x9B, 0x9C, 0x9D, 0x9F}},
      {PacketType::puback, publish_acks},
      {PacketType::pubrec, publish_acks},
      {PacketType::pubrel, release_acks},
      {PacketType::pubcomp, release_acks},
      {PacketType::suback,
       {0x00, 0x01, 0x02, 0x80, 0x83, 0x87, 0x8F, 0x91, 0x97, 0x9E, 0xA1, 0xA2}},
      {PacketType::unsuback, {0x00, 0x11, 0x80, 0x83, 0x87, 0x8F, 0x91}},
      {PacketType::disconnect,
       {0x00, 0x04, 0x80, 0x81, 0x82, 0x83, 0x87, 0x89, 0x8B, 0x8C, 0x8D, 0x8E, 0x8F, 0x90, 0x93,
        0x94, 0x95, 0x96, 0x97, 0x98, 0x99, 0x9A, 0x9B, 0x9C, 0x9D, 0x9E, 0x9F, 0xA0, 0xA1, 0xA2}},
      {PacketType::auth, {0x00, 0x18, 0x19}}};
  for (const auto& [type, codes] : tables) {
    for (int code = 0; code < 256; ++code) {
      BOOST_TEST_CONTEXT(name(type) << " " << code) {
        BOOST_TEST(reason_allowed(type, static_cast<std::uint8_t>(code)) == codes.contains(code));
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(user_properties_have_limits) {
  std::string block;
  for (std::size_t i = 0; i < kUserPropertiesMax; ++i) block += user_property("k", "");
  BOOST_TEST(outcome(publish_with(block)) == "ok");
  BOOST_TEST(outcome(packet_with('C', block)) == "ok");
  block += user_property("k", "");
  BOOST_TEST(outcome(publish_with(block)).starts_with("error quota_exceeded: "));
  BOOST_TEST(outcome(packet_with('C', block)).starts_with("error quota_exceeded: "));
  const std::string longest = user_property(std::string(65535, 'k'), std::string(65535, 'v'));
  BOOST_TEST(outcome(publish_with(longest)) == "ok");
  BOOST_TEST(outcome(publish_with(longest + longest)).starts_with("error quota_exceeded: "));
}

BOOST_AUTO_TEST_CASE(forwarded_properties_are_views_while_they_adjoin) {
  const std::string user = user_property("k", "v");
  const std::string expiry = "\x02\0\0\0\x05"s;
  const std::string alias = "\x23\0\x07"s;
  const struct {
    std::string block;
    bool plain;
    bool copied;
  } cases[] = {{"", true, false},
               {user, true, false},
               {user + user, true, false},
               {expiry + user, false, false},
               {user + expiry, false, false},
               {alias + user + user + expiry, false, false},
               {user + expiry + user, false, true},
               {user + alias + user + expiry + user, false, true}};
  for (const auto& [block, plain, copied] : cases) {
    const std::string bytes = publish_with(block, 0x32);
    PublishView view;
    std::string scratch = "old";
    DecodeError error;
    BOOST_REQUIRE(decode_publish(frame_of(bytes), Version::v5, view, scratch, error));
    BOOST_TEST(view.frame_is_plain == plain);
    BOOST_TEST((scratch != "old") == copied);
    std::string want;
    for (std::size_t i = 0; (i = block.find(user, i)) != std::string::npos; i += user.size()) {
      want += user;
    }
    BOOST_TEST(view.forward_properties == want);
    const std::less_equal<const char*> not_behind;
    const char* const at = view.forward_properties.data();
    const bool inside = not_behind(bytes.data(), at) && not_behind(at, bytes.data() + bytes.size());
    if (!want.empty()) BOOST_TEST(inside == !copied);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::codec::properties_test
