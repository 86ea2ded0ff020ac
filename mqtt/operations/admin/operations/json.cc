#include "mqtt/operations/admin/operations/json.h"

#include <jansson.h>

#include <cstdlib>
#include <memory>

#include "config/base/hex.h"
#include "config/keys.h"
#include "mqtt/operations/admin/operations/rows.h"
#include "mqtt/operations/admin/operations/set_up.h"

namespace skald::admin {

namespace {

/// Makes a JSON string. A value of exactly kPayloadShown bytes may be a payload that was cut in the
/// middle of a UTF-8 character. In that case, the incomplete character is dropped.
json_t* make_text(const std::string& value) {
  const std::size_t loose = value.size() == kPayloadShown ? 3 : 0;
  for (std::size_t cut = 0; cut <= loose; ++cut) {
    json_t* text = json_stringn(value.data(), value.size() - cut);
    if (text != nullptr) return text;
  }
  return json_string("(not UTF-8)");
}

/// Converts an answer, or any field of one, to JSON. The caller owns the result.
json_t* make_json(const FieldRef& value) {
  switch (value.kind) {
    case FieldRef::Kind::text:
      return make_text(value.text());
    case FieldRef::Kind::flag:
      return json_boolean(value.flag());
    case FieldRef::Kind::number:
      return json_integer(static_cast<json_int_t>(value.number()));
    case FieldRef::Kind::real:
      return json_real(value.real());
    case FieldRef::Kind::id:
      return value.number() != 0 ? make_text(hex_id(value.number())) : json_null();
    case FieldRef::Kind::list: {
      json_t* const array = json_array();
      for (const FieldRef& item : value.items()) json_array_append_new(array, make_json(item));
      return array;
    }
    case FieldRef::Kind::record:
      break;
  }
  json_t* const object = json_object();
  json_t* key_value = nullptr;
  for (const FieldRef& field : value.items()) {
    json_t* const made = make_json(field);
    json_object_set_new(object, std::string(field.name).c_str(), made);
    if (is_key_value(value, field)) key_value = made;
  }
  if (json_array_size(key_value) != 1) return object;
  const std::string_view type = json_string_value(json_object_get(object, "type"));
  const char* const text = json_string_value(json_array_get(key_value, 0));
  if (type == "integer" || type == "boolean")  // if that fails, the text stays
    json_array_set_new(key_value, 0, json_loads(text, JSON_DECODE_ANY, nullptr));
  return object;
}

std::string print(json_t* owned, std::size_t flags) {
  const std::unique_ptr<char, decltype(&std::free)> text(json_dumps(owned, flags), &std::free);
  json_decref(owned);
  // Jansson escapes only the control characters below 0x20, so escape the others here.
  return text ? config::escaped_lines(text.get()) : std::string();
}

std::string print(json_t* owned) { return print(owned, JSON_INDENT(2)) + "\n"; }

}  // namespace

bool is_key_value(const FieldRef& record, const FieldRef& field) {
  return field.name.ends_with("value") &&
         (*record.type == typeid(KeyInfo) || *record.type == typeid(KeyValue));
}

std::string json_of(Answer answer) { return print(make_json(answer.record())); }
std::string json_of(std::vector<NodeInfo> nodes) { return print(make_json(nodes)); }
std::string json_of(std::vector<RangeInfo> ranges) { return print(make_json(ranges)); }
std::string json_line_of(Answer answer) { return print(make_json(answer.record()), JSON_COMPACT); }

}  // namespace skald::admin
