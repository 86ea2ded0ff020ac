// Finds the lines of a batch that InfluxDB has refused, from the words of its "partial write".
//
// The words are only a hint: the other lines are sent again until InfluxDB confirms them, and a
// line that is blamed wrongly becomes a dead letter. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "mqtt/connectors/sink/message.h"

namespace skald::sink {

/// The indexes of the lines that are older than the retention, or give a field another type. Empty
/// for any other `answer`. Requires: the payloads come from a LineWriter.
std::vector<std::size_t> refused_lines(std::string_view answer, const Rows& lines);

}  // namespace skald::sink
