// The encoding of Sparkplug B payloads (Sparkplug 3.0, chapter 6, and sparkplug_b.proto).
#pragma once

#include <cstdint>
#include <protozero/pbf_reader.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"

namespace skald::sink {

/// Of a payload, before and after it is inflated.
inline constexpr std::size_t kMaxSparkplugBytes = 4 << 20;

/// Returns the payload, or, if it is compressed, the one within it, which `buffer` then holds.
/// Fails if that is too large, nests over 16 messages deep, or has a field of the wrong wire type.
Result<std::string_view> checked_sparkplug(std::string_view payload, std::string& buffer);

/// The tags of the fields of a payload, and of a metric.
struct PayloadTag {
  enum : std::uint8_t { timestamp = 1, metrics, seq, uuid, body };
};
struct MetricTag {
  enum : std::uint8_t {
    name = 1,
    alias,
    timestamp,
    type,
    is_historical,
    is_transient,
    is_null,
    metadata,
    properties,
    int_value,
    long_value,
    float_value,
    double_value,
    boolean_value,
    string_value,
    bytes_value,
    data_set,
    instance
  };
};

/// The data types of 6.4.16, by their numbers.
struct DataType {
  enum Form : std::uint8_t { other, signed_integer, unsigned_integer, real, flag, string };

  const char* name;
  Form form = other;  // of an array: that of its elements
  unsigned bytes = 0;
  bool is_array = false;
};
inline constexpr DataType kDataTypes[] = {{"Unknown"},
                                          {"Int8", DataType::signed_integer, 1},
                                          {"Int16", DataType::signed_integer, 2},
                                          {"Int32", DataType::signed_integer, 4},
                                          {"Int64", DataType::signed_integer, 8},
                                          {"UInt8", DataType::unsigned_integer, 1},
                                          {"UInt16", DataType::unsigned_integer, 2},
                                          {"UInt32", DataType::unsigned_integer, 4},
                                          {"UInt64", DataType::unsigned_integer, 8},
                                          {"Float"},
                                          {"Double"},
                                          {"Boolean"},
                                          {"String"},
                                          {"DateTime", DataType::signed_integer, 8},
                                          {"Text"},
                                          {"UUID"},
                                          {"DataSet"},
                                          {"Bytes"},
                                          {"File"},
                                          {"Template"},
                                          {"PropertySet"},
                                          {"PropertySetList"},
                                          {"Int8Array", DataType::signed_integer, 1, true},
                                          {"Int16Array", DataType::signed_integer, 2, true},
                                          {"Int32Array", DataType::signed_integer, 4, true},
                                          {"Int64Array", DataType::signed_integer, 8, true},
                                          {"UInt8Array", DataType::unsigned_integer, 1, true},
                                          {"UInt16Array", DataType::unsigned_integer, 2, true},
                                          {"UInt32Array", DataType::unsigned_integer, 4, true},
                                          {"UInt64Array", DataType::unsigned_integer, 8, true},
                                          {"FloatArray", DataType::real, 4, true},
                                          {"DoubleArray", DataType::real, 8, true},
                                          {"BooleanArray", DataType::flag, 0, true},
                                          {"StringArray", DataType::string, 0, true},
                                          {"DateTimeArray", DataType::signed_integer, 8, true}};

inline const DataType& data_type(std::uint64_t number) {
  return kDataTypes[number < std::size(kDataTypes) ? number : 0];
}

/// The fields of one message within a checked_sparkplug(). It does not own their bytes.
class ProtoFields {
 public:
  struct Field {
    std::uint32_t tag = 0;
    bool has_bytes = false;
    std::uint64_t bits = 0;
    std::string_view bytes{};
  };

  explicit ProtoFields(std::string_view message) {
    using Wire = protozero::pbf_wire_type;
    for (protozero::pbf_reader reader(message.data(), message.size()); reader.next();) {
      const Wire wire = reader.wire_type();
      Field& field = all_.emplace_back(Field{reader.tag(), wire == Wire::length_delimited});
      if (field.has_bytes) {
        const protozero::data_view view = reader.get_view();
        field.bytes = {view.data(), view.size()};
      } else {
        field.bits = wire == Wire::varint    ? reader.get_uint64()
                     : wire == Wire::fixed32 ? reader.get_fixed32()
                                             : reader.get_fixed64();
      }
    }
  }

  /// The last field with this tag, or null.
  const Field* find(std::uint32_t tag) const {
    for (auto at = all_.rbegin(); at != all_.rend(); ++at) {
      if (at->tag == tag) return &*at;
    }
    return nullptr;
  }
  std::uint64_t number(std::uint32_t tag) const { return find(tag) ? find(tag)->bits : 0; }
  std::string_view text(std::uint32_t tag) const { return find(tag) ? find(tag)->bytes : ""; }
  std::vector<std::string_view> repeated(std::uint32_t tag) const {
    std::vector<std::string_view> found;
    for (const Field& field : all_) {
      if (field.tag == tag) found.push_back(field.bytes);
    }
    return found;
  }
  /// Repeated numbers, packed or not.
  std::vector<std::uint64_t> numbers(std::uint32_t tag) const {
    std::vector<std::uint64_t> found;
    for (const Field& field : all_) {
      if (field.tag != tag) continue;
      if (!field.has_bytes) found.push_back(field.bits);
      const char* const end = field.bytes.data() + field.bytes.size();
      for (const char* at = field.bytes.data(); at != end;)
        found.push_back(protozero::decode_varint(&at, end));
    }
    return found;
  }

 private:
  std::vector<Field> all_;
};

}  // namespace skald::sink
