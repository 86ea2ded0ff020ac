#include "mqtt/connectors/sink/properties.h"

#include <algorithm>
#include <optional>

#include "config/base/coding.h"
#include "config/base/json_writer.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/codec/utf8.h"
#include "mqtt/state/queue/dead_letter.h"

namespace skald::sink {
namespace {

struct NamedProperty {
  codec::Property id;
  Property::Kind kind;
  std::string_view name;
};
constexpr auto kPayloadFormat = codec::Property::payload_format_indicator;
constexpr NamedProperty kNamedProperties[] = {
    {codec::Property::content_type, Property::Kind::text, "content_type"},
    {codec::Property::response_topic, Property::Kind::text, "response_topic"},
    {codec::Property::correlation_data, Property::Kind::binary, "correlation_data"},
    {kPayloadFormat, Property::Kind::text, "payload_format"}};
constexpr std::size_t kMaxPropertyBytes = 65535;

bool is_property_text(const json_t* value) {
  const std::string_view text = auth::text_of(value);
  return json_is_string(value) && text.size() <= kMaxPropertyBytes && codec::is_mqtt_string(text);
}

bool put_user_properties(std::string& out, const json_t* pairs) {
  for (std::size_t i = 0; i < json_array_size(pairs); ++i) {
    const json_t* const pair = json_array_get(pairs, i);
    const json_t* const name = json_array_get(pair, 0);
    const json_t* const value = json_array_get(pair, 1);
    if (json_array_size(pair) != 2 || !is_property_text(name) || !is_property_text(value))
      return false;
    queue::put_user_property(out, auth::text_of(name), auth::text_of(value));
  }
  return json_is_array(pairs);
}

bool put_named_property(std::string& out, std::string_view name, const json_t* value) {
  const auto* const known = std::ranges::find(kNamedProperties, name, &NamedProperty::name);
  if (known == std::end(kNamedProperties) || !is_property_text(value)) return false;
  std::optional<std::string> bytes(auth::text_of(value));
  if (known->kind == Property::Kind::binary) bytes = auth::from_base64(auth::text_of(value));
  if (!bytes || (known->id == kPayloadFormat && bytes != "utf-8" && bytes != "bytes")) return false;
  if (known->id == codec::Property::response_topic &&
      (bytes->empty() || !codec::is_topic_name(*bytes)))
    return false;
  put_properties(out, {{known->kind, name, *bytes}});
  return true;
}

}  // namespace

Properties read_properties(std::string_view encoded) {
  Properties all;
  for (Reader reader(encoded); !reader.rest().empty();) {
    const auto text = [&reader] { return reader.raw(reader.be16()); };
    const auto id = static_cast<codec::Property>(reader.u8());
    const auto* const known = std::ranges::find(kNamedProperties, id, &NamedProperty::id);
    if (id == codec::Property::user_property) {
      all.push_back({Property::Kind::user, text(), text()});
    } else if (id == kPayloadFormat) {
      all.push_back({known->kind, known->name, reader.u8() != 0 ? "utf-8" : "bytes"});
    } else if (known != std::end(kNamedProperties)) {
      all.push_back({known->kind, known->name, text()});
    }
  }
  return all;
}

void put_properties(std::string& out, const Properties& properties) {
  for (const Property& one : properties) {
    if (one.kind == Property::Kind::user) {
      queue::put_user_property(out, one.name, one.value);
      continue;
    }
    const auto id = std::ranges::find(kNamedProperties, one.name, &NamedProperty::name)->id;
    put_u8(out, static_cast<std::uint8_t>(id));
    if (id == kPayloadFormat) {
      put_u8(out, one.value == "utf-8" ? 1 : 0);
    } else {
      put_be16(out, static_cast<std::uint16_t>(one.value.size()));
      out.append(one.value);
    }
  }
}

void put_properties_json(std::string& out, const Properties& properties) {
  std::string users;
  json_writer::Members json(out += '{');
  for (const Property& one : properties) {
    if (one.kind == Property::Kind::user) {
      json_writer::put_quoted(users.append(users.empty() ? "[[" : ",["), one.name);
      json_writer::put_quoted(users += ',', one.value);
      users += ']';
    } else if (one.kind == Property::Kind::binary) {
      json.text(one.name, auth::base64(one.value, true));
    } else {
      json.text(one.name, one.value);
    }
  }
  if (!users.empty()) json.raw("user_properties", users += ']');
  json.close();
}

Result<std::string> encode_properties_json(std::string_view json) {
  const auth::Json object = auth::parse_json(json);
  if (!json_is_object(object.get())) return Error{"`properties` is no JSON object"};
  std::string out;
  for (void* at = json_object_iter(object.get()); at != nullptr;
       at = json_object_iter_next(object.get(), at)) {
    const std::string name = json_object_iter_key(at);
    const json_t* const value = json_object_iter_value(at);
    if (json_is_null(value)) continue;
    if (name == "user_properties" ? !put_user_properties(out, value)
                                  : !put_named_property(out, name, value))
      return Error{"`properties` has an unknown key or a wrong value: " + name};
  }
  return out;
}

}  // namespace skald::sink
