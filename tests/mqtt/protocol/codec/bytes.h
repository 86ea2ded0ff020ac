// Test helpers that build packets byte by byte, and report the decoder's result for them.
#pragma once

#include <boost/test/unit_test.hpp>
#include <string>
#include <string_view>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/encoder.h"
#include "tests/mqtt/protocol/codec/oracle.h"

namespace skald::codec {

using std::string_literals::operator""s;

inline constexpr Version kVersions[] = {Version::v31, Version::v311, Version::v5};

inline Frame frame_of(std::string_view bytes) {
  const FrameResult result = next_frame(bytes, kMaxVarint);
  BOOST_REQUIRE(result.status == FrameStatus::complete);
  BOOST_REQUIRE(result.frame.bytes == bytes);
  return result.frame;
}

/// A packet with the first byte `first` and this body.
inline std::string packet(unsigned first, const std::string& body) {
  std::string out(1, static_cast<char>(first));
  put_varint(static_cast<std::uint32_t>(body.size()), out);
  return out + body;
}

inline std::string with_length(const std::string& block) {
  std::string out;
  put_varint(static_cast<std::uint32_t>(block.size()), out);
  return out + block;
}

/// A v5 PUBLISH to "t" with this property block.
inline std::string publish_with(const std::string& properties, unsigned first = 0x30) {
  const std::string id = (first & 6U) != 0 ? "\0\x01"s : "";
  return packet(first, "\0\x01t"s + id + with_length(properties));
}

inline std::string user_property(const std::string& name, const std::string& value) {
  std::string out = "\x26";
  put_string(name, out);
  put_string(value, out);
  return out;
}

/// The decoder's error as print() formats it, or "ok" if it accepts the bytes.
inline std::string outcome(const std::string& bytes, Version version = Version::v5) {
  const Verdict verdict = judge(bytes, version, Side::server);
  BOOST_TEST(verdict.fault == "");
  return verdict.decoded.starts_with("error") ? verdict.decoded : "ok";
}

}  // namespace skald::codec
