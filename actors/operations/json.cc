#include "actors/operations/json.h"

#include <jansson.h>

#include <cstdlib>
#include <memory>
#include <type_traits>

#include "config/base/hex.h"
#include "config/keys.h"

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
template <class T>
json_t* make_json(T& value) {
  if constexpr (Record<T>) {
    json_t* const object = json_object();
    value.each_field([object](std::string_view name, auto& field) {
      json_object_set_new(object, std::string(name).c_str(), make_json(field));
    });
    return object;
  } else if constexpr (List<T>) {
    json_t* const array = json_array();
    for (auto& item : value) json_array_append_new(array, make_json(item));
    return array;
  } else if constexpr (std::is_same_v<T, std::string>) {
    return make_text(value);
  } else if constexpr (std::is_same_v<T, bool>) {
    return json_boolean(value);
  } else if constexpr (std::is_same_v<T, std::uint64_t>) {
    return json_integer(static_cast<json_int_t>(value));
  } else if constexpr (std::is_same_v<T, EpochNumber>) {
    return make_json(value.value);
  } else {
    return value ? make_text(hex_id(value.value)) : json_null();
  }
}

std::string print(json_t* owned, std::size_t flags) {
  const std::unique_ptr<char, decltype(&std::free)> text(json_dumps(owned, flags), &std::free);
  json_decref(owned);
  // Jansson escapes only the control characters below 0x20, so escape the others here.
  return text ? config::escaped_lines(text.get()) : std::string();
}

std::string print(json_t* owned) { return print(owned, JSON_INDENT(2)) + "\n"; }

}  // namespace

std::string json_of(Answer answer) {
  return std::visit([](auto& one) { return print(make_json(one)); }, answer);
}
std::string json_of(std::vector<NodeInfo> nodes) { return print(make_json(nodes)); }
std::string json_of(std::vector<RangeInfo> ranges) { return print(make_json(ranges)); }
std::string json_line_of(RetainedMessage message) {
  return print(make_json(message), JSON_COMPACT);
}
std::string json_line_of(TraceLine line) { return print(make_json(line), JSON_COMPACT); }

}  // namespace skald::admin
