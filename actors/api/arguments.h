// Reads the parameters of an operator's question from the query and the JSON body of a request.
//
// Pure, and safe on arbitrary input.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "actors/operations/descriptor.h"
#include "config/base/result.h"

namespace skald::api {

/// Maps the name of each request parameter to its value as text.
using Arguments = std::map<std::string, std::string, std::less<>>;

/// Adds the arguments of a query string such as "a=b&c=%20d".
Status add_query(std::string_view query, Arguments& to);
/// Adds each member of the JSON object in `body` as an argument. Values may be strings, numbers or
/// booleans.
Status add_json(std::string_view body, Arguments& to);

/// Builds the operation's question from the arguments. The error names the invalid argument.
Result<admin::Question> question_of(const admin::Descriptor& operation, const Arguments& arguments);

}  // namespace skald::api
