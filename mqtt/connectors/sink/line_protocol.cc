#include "mqtt/connectors/sink/line_protocol.h"

#include <algorithm>
#include <charconv>

#include "config/base/hex.h"
#include "config/base/text.h"
#include "config/base/utf8.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/connectors/sink/readings.h"
#include "mqtt/protocol/codec/utf8.h"

namespace skald::sink {
namespace {

/// A character beyond ASCII becomes its code, so that two such names do not become the same.
std::string plain_name(std::string_view text) {
  std::string name;
  while (!text.empty() && name.size() < LineWriter::kMaxNameBytes) {
    const Character one = character_at(text);
    const char c = text[0];
    text.remove_prefix(std::max<std::size_t>(one.size, 1));
    if (one.size > 1) {
      char code[8];
      name.append("u").append(code, std::to_chars(code, code + sizeof code, one.code, 16).ptr);
    } else if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9')) {
      name += c;
    } else {
      name += '_';
    }
  }
  name.resize(std::min(name.size(), LineWriter::kMaxNameBytes));
  name.erase(0, name.find_first_not_of('_'));  // InfluxDB 2 reserves such names
  if (name.empty()) return "value";
  // InfluxDB drops a field `time`, and QuestDB answers 500 to `timestamp`.
  if (equal_ignoring_case(name, "time") || equal_ignoring_case(name, "timestamp")) name += '_';
  return name;
}

/// The stores disagree about backslashes and line breaks in tags, so these are percent-encoded.
std::string tag_text(std::string_view text) {
  const bool is_text = codec::is_utf8(text);
  std::string out;
  for (const char& c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || c == '\\' || (byte >= 0x80 && !is_text)) {
      out += "%" + hex_text({&c, 1});
    } else {
      if (c == ' ' || c == ',' || c == '=') out += '\\';
      out += c;
    }
  }
  return out;
}

std::string field_text(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out += '"';
}

}  // namespace

LineWriter::LineWriter(const config::SinkOptions& options, bool has_all_text)
    : default_measurement_(options.measurement), has_all_text_(has_all_text) {
  for (const std::string& name : options.tags) {
    if (std::ranges::count(tags_, plain_name(name), &Tag::name) == 0)
      tags_.push_back({plain_name(name)});
  }
  if (tags_.empty() && std::ranges::count(options.text_fields, "topic") == 0)
    tags_.push_back({"topic"});
  std::ranges::sort(tags_, {}, &Tag::name);
  for (const std::string& name : options.text_fields) text_fields_.push_back(plain_name(name));
}

void LineWriter::begin() {
  measurement_ = default_measurement_;
  fields_.clear();
  field_count_ = 0;
  left_out_.clear();
  uses_.clear();
  for (Tag& tag : tags_) {
    tag.value.reset();
    uses_[lower_case(tag.name)] = 1;
  }
}

void LineWriter::set_measurement(std::string_view name) {
  if (!name.empty()) measurement_ = plain_name(name);
}

void LineWriter::add_if_named(std::string_view name, const Value& value) {
  add_named(plain_name(name), value);
}

void LineWriter::add(std::string_view name, const Value& value) {
  if (value.kind != Value::Kind::json) return add_leaf(name, value);
  visit_leaves(value.bytes, name,
               [this](std::string_view path, const Value& leaf) { add_leaf(path, leaf); });
}

void LineWriter::add_payload(std::string_view payload) {
  visit_payload(payload,
                [this](std::string_view path, const Value& leaf) { add_leaf(path, leaf); });
}

/// JSON here is a number or a boolean.
void LineWriter::add_leaf(std::string_view path, const Value& value) {
  if (value.kind == Value::Kind::null) return;
  std::string name = plain_name(path);
  if (add_named(name, value)) return;
  const std::optional<double> number = reading_of(value);
  const std::string text = value.text();
  if (number) add_field(name, shortest_text(*number));
  if (number && keeps_digits(*number, text)) return;
  if (number || has_all_text_) return add_text(name, "_text", text);
  if (left_out_.size() < 500 && !uses_.contains(lower_case(name)))
    left_out_.append(left_out_.empty() ? "`" : ", `").append(name).append("`");
}

/// Returns false if the value is neither a tag nor a text field.
bool LineWriter::add_named(const std::string& name, const Value& value) {
  const auto tag = std::ranges::find(tags_, name, &Tag::name);
  if (tag != tags_.end() && !tag->value) {
    tag->value = tag_text(value.text());
    return true;
  }
  if (std::ranges::count(text_fields_, name) == 0) return false;
  if (value.kind != Value::Kind::null) add_text(name, "", value.text());
  return true;
}

/// A line cannot hold line breaks, nor bytes that are no UTF-8.
void LineWriter::add_text(const std::string& name, std::string_view suffix, std::string_view text) {
  if (codec::is_mqtt_string(text) && text.find_first_of("\r\n") == text.npos)
    return add_field(name + std::string(suffix), field_text(text));
  add_field(name + "_base64", field_text(auth::base64(text, true)));
}

void LineWriter::add_field(std::string name, std::string_view text) {
  if (++field_count_ > kMaxFields) return;
  for (unsigned uses; (uses = ++uses_[lower_case(name)]) > 1;) name += "_" + std::to_string(uses);
  fields_.append(fields_.empty() ? " " : ",").append(name).append("=").append(text);
}

std::string LineWriter::series() const {
  std::string series = measurement_;
  for (const Tag& tag : tags_) {
    if (tag.value && !tag.value->empty())
      series.append(",").append(tag.name).append("=").append(*tag.value);
  }
  return series;
}

std::string LineWriter::line(std::string series, std::uint64_t time_ns) const {
  return std::move(series.append(fields_).append(" ").append(std::to_string(time_ns)).append("\n"));
}

}  // namespace skald::sink
