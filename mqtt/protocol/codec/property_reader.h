// Reads the property block of any packet, checking it against the property table of MQTT 5.0 (table
// 2-4).
//
// For each property, the table lists its type and the packets that allow it. The reader also
// rejects illegal repetitions, so decoders only have to store the values.
#pragma once

#include <cstdint>
#include <string_view>

#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/reader.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::codec {

/// Stands in for the packet type when the will's property block in CONNECT is read.
inline constexpr PacketType kWillProperties = PacketType::reserved;

/// One property as read. Views point into the packet.
struct PropertyItem {
  Property id{};
  std::uint32_t number = 0;  // the value of an integer or boolean property
  std::string_view text;     // a string or binary value, or the name of a user property
  std::string_view second;   // the value of a user property
  std::string_view encoded;  // identifier and value as received

  bool flag() const { return number != 0; }
  std::uint16_t u16() const { return static_cast<std::uint16_t>(number); }
};

class PropertyReader {
 public:
  /// Removes the Property Length and the block from `in`. If `in` has failed, the block reads as
  /// empty. `error` must outlive the reader.
  PropertyReader(Reader& in, PacketType where, DecodeError& error)
      : block_(in.take(in.varint())), where_(where), error_(error) {}

  /// Reads the next property into `item`. Returns false at the end of the block, or on an error.
  /// After an error, failed() is true and `error` is set.
  bool next(PropertyItem& item);
  bool failed() const { return failed_; }

 private:
  bool refuse(ReasonCode reason, const char* message);
  bool admit(std::uint32_t id);
  bool read_value(PropertyItem& item);
  bool check_user_limits(const PropertyItem& item);

  Reader block_;
  PacketType where_;
  DecodeError& error_;
  std::uint64_t seen_ = 0;  // bit N is set once a property with identifier N has been read
  std::size_t user_count_ = 0;
  std::size_t user_bytes_ = 0;
  bool failed_ = false;
};

}  // namespace skald::codec
