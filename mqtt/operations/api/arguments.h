// Reads the parameters of an operator's question from the query and the JSON body of a request.
//
// Pure, and safe on arbitrary input.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/operations/admin/operations/descriptor.h"

struct json_t;

namespace skald::api {

/// The value of a request parameter.
struct Argument {
  Argument(std::string value) : text(std::move(value)) {}
  Argument(const char* value) : text(value) {}
  Argument(std::shared_ptr<json_t> array) : list(std::move(array)) {}

  std::string text;
  std::shared_ptr<json_t> list;  ///< set instead of `text` if the body has an array
  bool is_null = false;
};
using Arguments = std::map<std::string, Argument, std::less<>>;

/// Adds the arguments of a query string such as "a=b&c=%20d".
Status add_query(std::string_view query, Arguments& to);
/// Adds each member of the JSON object in `body` as an argument. Values may be strings, numbers,
/// booleans or arrays. A null counts as absent.
Status add_json(std::string_view body, Arguments& to);

/// Builds the operation's question from the arguments. The error names the invalid argument.
Result<admin::Question> question_of(const admin::Descriptor& operation, const Arguments& arguments);

}  // namespace skald::api
