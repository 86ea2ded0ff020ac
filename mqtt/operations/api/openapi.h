// The OpenAPI 3 document of the API, made from the table of operations and the fields of questions
// and answers.
#pragma once

#include <string>

namespace skald::api {

/// Returns the OpenAPI document, which does not change while the process runs.
const std::string& openapi_document();

}  // namespace skald::api
