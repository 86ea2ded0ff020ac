#include "mqtt/connectors/sink/sparkplug_json.h"

#include <bit>
#include <vector>

#include "config/base/json_writer.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/connectors/sink/value.h"

namespace skald::sink {
namespace {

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
    if (lacks_type_) {
      return Error{
          "an integer has no type, so its sign is unknown; with sparkplug = \"metrics\", the sink "
          "takes the type from the birth"};
    }
    out_ += '}';
    return finish();
  }
  Result<std::string> value_alone(const ProtoFields& metric, const DataType& type) {
    value(metric, type);
    return finish();
  }

 private:
  /// One bit of a BooleanArray takes six bytes.
  static constexpr std::size_t kMaxJsonBytes = 16 << 20;

  bool is_full() const { return out_.size() > kMaxJsonBytes; }
  Result<std::string> finish() {
    if (is_full()) return Error{"its JSON has over " + std::to_string(kMaxJsonBytes) + " bytes"};
    if (!is_exact_) return Error{"a value does not fit its type, or a string is not UTF-8"};
    return std::move(out_);
  }
  /// True if the metric's integer is negative for one of the types that can hold it.
  static bool may_be_negative(const ProtoFields& metric) {
    const auto width = std::bit_width(metric.number(MetricTag::int_value));
    return width == 8 || width == 16 || width >= 32 ||
           metric.number(MetricTag::long_value) >> 63 != 0;
  }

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
    if (is_full()) return;
    out_ += '{';
    (this->*members)(ProtoFields(bytes));
    out_ += '}';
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
    const std::uint64_t sign_and_above = bits >> (8 * bytes - 1);
    is_exact_ &= std::has_single_bit(sign_and_above + 1);
    out_ += form == DataType::unsigned_integer
                ? std::to_string(bits << unused >> unused)
                : std::to_string(static_cast<std::int64_t>(bits << unused) >> unused);
  }
  void real(std::uint64_t bits, unsigned bytes) {
    out_ += bytes == 4 ? json_number(std::bit_cast<float>(static_cast<std::uint32_t>(bits)))
                       : json_number(std::bit_cast<double>(bits));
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
      if (n == 5) is_exact_ &= json_writer::put_quoted(out_, field->bytes);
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
      is_exact_ &= count <= 8 * bytes.size();
      for (std::size_t i = 0; i < count && i / 8 < bytes.size() && !is_full(); ++i) {
        separate();
        out_ += (bytes[i / 8] & 0x80 >> i % 8) != 0 ? "true" : "false";
      }
    }
    while (type.form == DataType::string && !bytes.empty()) {
      const std::string_view one = bytes.substr(0, bytes.find('\0'));
      separate();
      is_exact_ &= json_writer::put_quoted(out_, one);
      bytes.remove_prefix(std::min(one.size() + 1, bytes.size()));
    }
    while (type.bytes != 0 && bytes.size() >= type.bytes) {
      separate();
      type.form == DataType::real ? real(take(type.bytes), type.bytes)
                                  : integer(take(type.bytes), type.form, type.bytes);
    }
    is_exact_ &= type.bytes == 0 || bytes.empty();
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
    lacks_type_ |= &type == kDataTypes && may_be_negative(fields);
    json_.raw("value", "");
    value(fields, type);
  }

  void value(const ProtoFields& fields, const DataType& type) {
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
  bool lacks_type_ = false;
  bool is_exact_ = true;
};

}  // namespace

Result<std::string> sparkplug_json(std::string_view payload) {
  std::string buffer;
  const Result<std::string_view> plain = checked_sparkplug(payload, buffer);
  return plain ? SparkplugWriter().payload(*plain) : plain.error();
}

Result<std::string> metric_value_json(const ProtoFields& metric, const DataType& type) {
  return SparkplugWriter().value_alone(metric, type);
}

}  // namespace skald::sink
