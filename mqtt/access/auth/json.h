// Parses JSON that comes from outside: tokens, key files, and the answers of an HTTP service.
//
// A thin wrapper around jansson, which rejects invalid UTF-8, duplicate keys, and nesting deeper
// than 2048 levels.
#pragma once

#include <jansson.h>

#include <memory>
#include <string>
#include <string_view>

#include "mqtt/access/auth/base64.h"

namespace skald::auth {

struct JsonFree {
  void operator()(json_t* value) const { json_decref(value); }
};
using Json = std::unique_ptr<json_t, JsonFree>;

/// Parses the text. Returns null unless it is exactly one JSON object or array.
inline Json parse_json(std::string_view text) {
  return Json(json_loadb(text.data(), text.size(), JSON_REJECT_DUPLICATES, nullptr));
}

/// The header of a JSON Web Token, *unverified*; null if it is damaged.
inline Json header_of_token(std::string_view token) {
  return parse_json(from_base64url(std::string(token.substr(0, token.find('.')))).value_or(""));
}

/// Returns the named member. Returns null if `object` is not an object, or the member is missing or
/// `null`, which many serializers write for an unset field. Do not use it for a claim whose absence
/// gives a client more rights.
inline const json_t* member_of(const json_t* object, const char* name) {
  const json_t* member = json_object_get(object, name);
  return json_is_null(member) ? nullptr : member;
}

/// Returns the text of a JSON string, or an empty view if `value` is null or not a string. The view
/// is valid as long as `value` is.
inline std::string_view text_of(const json_t* value) {
  if (!json_is_string(value)) return {};
  return {json_string_value(value), json_string_length(value)};
}

/// True if `value` is this text, or an array that has it.
inline bool has_text(const json_t* value, std::string_view wanted) {
  for (std::size_t i = 0; i < json_array_size(value); ++i) {
    if (text_of(json_array_get(value, i)) == wanted) return true;
  }
  return json_is_string(value) && text_of(value) == wanted;
}

}  // namespace skald::auth
