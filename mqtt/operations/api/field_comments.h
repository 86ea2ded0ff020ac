// The comments of the fields of records (mqtt/operations/admin/operations/record.h), for the
// OpenAPI document.
//
// At build time, field_comments.py copies them from the headers of
// mqtt/operations/admin/operations/. A comment stands behind its field after `///<`, or above it
// after `///`. Two phrases are special:
//
//   one of "a", "b" or "c"   the closed set of its values. After the comment's last full stop, a
//   One of kNames            constant or a call may stand for the list, and is left out of the text
//   such as "a"              an example
#pragma once

#include <string_view>
#include <vector>

namespace skald::api {

struct FieldComment {
  std::string_view record;
  std::string_view field;
  std::string_view text;
  std::vector<std::string_view> words{};  ///< the closed set of its values, if it has one
};

std::vector<FieldComment> field_comments();

}  // namespace skald::api
