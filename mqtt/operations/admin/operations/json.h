// Pure functions that format the answers to operators' questions as JSON.
#pragma once

#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::admin {

/// True for the value of a key of a definition. It is a list of texts between nodes, but JSON has
/// its numbers and flags as such, by the field `type` of its record.
bool is_key_value(const FieldRef& record, const FieldRef& field);

/// Returns indented JSON that ends with a line break. Ids are written as strings of 16 hexadecimal
/// digits, as in the log. An id of 0 becomes null.
std::string json_of(Answer answer);
std::string json_of(std::vector<NodeInfo> nodes);
std::string json_of(std::vector<RangeInfo> ranges);
/// Returns JSON on a single line, without a line break at the end.
std::string json_line_of(Answer answer);

}  // namespace skald::admin
