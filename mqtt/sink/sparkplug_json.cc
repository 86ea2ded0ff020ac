#include "mqtt/sink/sparkplug_json.h"

#include <bit>
#include <cmath>
#include <protozero/pbf_reader.hpp>
#include <vector>

#include "config/base/json_writer.h"
#include "mqtt/auth/base64.h"
#include "mqtt/sink/value.h"

namespace skald::sink {
namespace {

/// The data types of 6.4.16, by their numbers.
struct DataType {
  enum Form : std::uint8_t { other, signed_integer, unsigned_integer, real, flag, string };

  const char* name;
  Form form = other;  // of an array: that of its elements
  unsigned bytes = 0;
  bool is_array = false;
};
constexpr DataType kDataTypes[] = {{"Unknown"},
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

const DataType& data_type(std::uint64_t number) {
  return kDataTypes[number < std::size(kDataTypes) ? number : 0];
}

/// The fields of one protobuf message. Its constructor passes on protozero's exceptions.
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

/// Writes the messages of sparkplug_b.proto. The numbers are the tags of their fields.
class SparkplugWriter {
 public:
  Result<std::string> payload(std::string_view bytes) {
    const ProtoFields fields(bytes);
    out_ += '{';
    number("timestamp", fields, 1);
    number("seq", fields, 3);
    text("uuid", fields, 4);
    if (const auto* body = fields.find(5)) json_.text("body", auth::base64(body->bytes, true));
    list("metrics", fields.repeated(2), &SparkplugWriter::metric);
    if (is_too_deep_) return Error{"the Sparkplug payload is nested too deeply"};
    return std::move(out_ += '}');
  }

 private:
  static constexpr int kMaxDepth = 16;

  void number(std::string_view name, const ProtoFields& fields, std::uint32_t tag) {
    if (const auto* field = fields.find(tag)) json_.number(name, field->bits);
  }
  void text(std::string_view name, const ProtoFields& fields, std::uint32_t tag) {
    if (const auto* field = fields.find(tag)) json_.text(name, field->bytes);
  }
  void flag(std::string_view name, const ProtoFields& fields, std::uint32_t tag) {
    if (fields.number(tag) != 0) json_.flag(name, true);
  }
  void separate() {
    if (!out_.ends_with('[') && !out_.ends_with('{')) out_ += ',';
  }
  void object(std::string_view bytes, void (SparkplugWriter::*members)(const ProtoFields&)) {
    is_too_deep_ |= depth_ == kMaxDepth;
    if (is_too_deep_) return;
    ++depth_;
    out_ += '{';
    (this->*members)(ProtoFields(bytes));
    out_ += '}';
    --depth_;
  }
  /// With an empty `name`, it is the value of a member that has begun.
  void list(std::string_view name, const std::vector<std::string_view>& items,
            void (SparkplugWriter::*members)(const ProtoFields&)) {
    if (!name.empty()) json_.raw(name, "");
    out_ += '[';
    for (const std::string_view item : items) {
      separate();
      object(item, members);
    }
    out_ += ']';
  }

  /// Senders disagree about the bits above the width of a negative number, so these are cut off.
  void integer(std::uint64_t bits, DataType::Form form, unsigned bytes) {
    const unsigned unused = 64 - 8 * bytes;
    out_ += form == DataType::unsigned_integer
                ? std::to_string(bits << unused >> unused)
                : std::to_string(static_cast<std::int64_t>(bits << unused) >> unused);
  }
  void real(std::uint64_t bits, unsigned bytes) {
    const auto put = [this](auto number) {
      out_ += std::isfinite(number) ? shortest_text(number) : "null";
    };
    bytes == 4 ? put(std::bit_cast<float>(static_cast<std::uint32_t>(bits)))
               : put(std::bit_cast<double>(bits));
  }
  /// Every kind of value has six fields in a row for these: int, long, float, double, boolean and
  /// string. An integer without a type is taken as signed.
  void scalar(const ProtoFields& fields, std::uint32_t first_tag, const DataType& type) {
    for (unsigned n = 0; n < 6; ++n) {
      const auto* const field = fields.find(first_tag + n);
      if (field == nullptr) continue;
      if (n < 2) return integer(field->bits, type.form, type.bytes != 0 ? type.bytes : 4 << n);
      if (n < 4) return real(field->bits, 4 << (n - 2));
      if (n == 4) out_ += field->bits != 0 ? "true" : "false";
      if (n == 5) json_writer::put_quoted(out_, field->bytes);
      return;
    }
    out_ += "null";
  }

  /// 6.4.17: numbers are little-endian, strings end with NUL, and booleans are bits after a count.
  void array(std::string_view bytes, const DataType& type) {
    const auto take = [&bytes](unsigned size) {
      std::uint64_t bits = 0;
      for (unsigned i = size; i-- > 0;) bits = bits << 8 | static_cast<unsigned char>(bytes[i]);
      bytes.remove_prefix(size);
      return bits;
    };
    out_ += '[';
    if (type.form == DataType::flag && bytes.size() >= 4) {
      const std::uint64_t count = take(4);
      for (std::size_t i = 0; i < count && i / 8 < bytes.size(); ++i) {
        separate();
        out_ += (bytes[i / 8] & 0x80 >> i % 8) != 0 ? "true" : "false";
      }
    }
    while (type.form == DataType::string && !bytes.empty()) {
      const std::string_view one = bytes.substr(0, bytes.find('\0'));
      separate();
      json_writer::put_quoted(out_, one);
      bytes.remove_prefix(std::min(one.size() + 1, bytes.size()));
    }
    while (type.bytes != 0 && bytes.size() >= type.bytes) {
      separate();
      type.form == DataType::real ? real(take(type.bytes), type.bytes)
                                  : integer(take(type.bytes), type.form, type.bytes);
    }
    out_ += ']';
  }

  void metric(const ProtoFields& fields) {
    const DataType& type = data_type(fields.number(4));
    text("name", fields, 1);
    number("alias", fields, 2);
    number("timestamp", fields, 3);
    if (fields.find(4) != nullptr) json_.text("type", type.name);
    flag("is_historical", fields, 5);
    flag("is_transient", fields, 6);
    if (const auto* set = fields.find(9)) {
      json_.raw("properties", "");
      object(set->bytes, &SparkplugWriter::property_set);
    }
    json_.raw("value", "");
    if (fields.number(7) != 0) {
      out_ += "null";
    } else if (const auto* bytes = fields.find(16)) {
      if (type.is_array) return array(bytes->bytes, type);
      json_writer::put_quoted(out_, auth::base64(bytes->bytes, true));
    } else if (const auto* table = fields.find(17)) {
      object(table->bytes, &SparkplugWriter::data_set);
    } else if (const auto* instance = fields.find(18)) {
      object(instance->bytes, &SparkplugWriter::template_members);
    } else {
      scalar(fields, 10, type);
    }
  }

  void property_set(const ProtoFields& fields) {
    const std::vector<std::string_view> keys = fields.repeated(1), values = fields.repeated(2);
    for (std::size_t i = 0; i < keys.size() && i < values.size(); ++i) {
      separate();
      json_writer::put_quoted(out_, keys[i]);
      out_ += ':';
      const ProtoFields value(values[i]);
      if (value.number(2) != 0) {
        out_ += "null";
      } else if (const auto* set = value.find(9)) {
        object(set->bytes, &SparkplugWriter::property_set);
      } else if (const auto* sets = value.find(10)) {
        list("", ProtoFields(sets->bytes).repeated(1), &SparkplugWriter::property_set);
      } else {
        scalar(value, 3, data_type(value.number(1)));
      }
    }
  }

  void data_set(const ProtoFields& fields) {
    json_.raw("columns", "[");
    for (const std::string_view name : fields.repeated(2)) {
      separate();
      json_writer::put_quoted(out_, name);
    }
    out_ += "],\"rows\":[";
    const std::vector<std::uint64_t> types = fields.numbers(3);
    for (const std::string_view row : fields.repeated(4)) {
      separate();
      out_ += '[';
      std::size_t column = 0;
      for (const std::string_view cell : ProtoFields(row).repeated(1)) {
        separate();
        scalar(ProtoFields(cell), 1, data_type(column < types.size() ? types[column++] : 0));
      }
      out_ += ']';
    }
    out_ += ']';
  }

  void template_members(const ProtoFields& fields) {
    text("version", fields, 1);
    text("template_ref", fields, 4);
    flag("is_definition", fields, 5);
    list("parameters", fields.repeated(3), &SparkplugWriter::parameter);
    list("metrics", fields.repeated(2), &SparkplugWriter::metric);
  }

  void parameter(const ProtoFields& fields) {
    text("name", fields, 1);
    json_.raw("value", "");
    scalar(fields, 3, data_type(fields.number(2)));
  }

  std::string out_;
  json_writer::Members json_{out_};
  int depth_ = 0;
  bool is_too_deep_ = false;
};

}  // namespace

Result<std::string> sparkplug_json(std::string_view payload) {
  try {
    return SparkplugWriter().payload(payload);
  } catch (const protozero::exception&) {
    return Error{"the payload is not Sparkplug B"};
  }
}

}  // namespace skald::sink
