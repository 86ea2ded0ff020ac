// Encodes rows as JSON (docs/guides/sinks.md), checks whether a text is JSON, and lists its values.
//
// These functions run for every message, so they work on the text directly and build no JSON tree.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "config/options.h"
#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/value.h"

namespace skald::sink {

/// Appends the row as a JSON object without line breaks. `options` tell the form of its time and
/// payload.
void put_json(std::string& out, const Row& row, const config::SinkOptions& options);

/// Appends a member to the open object at the end of `out`. A value that is no UTF-8 text is
/// written as NAME_base64.
void put_member(std::string& out, std::string_view name, const Value& value);
void put_time_member(std::string& out, const queue::Envelope& row,
                     const config::SinkOptions& options);
void put_payload_member(std::string& out, std::string_view payload,
                        const config::SinkOptions& options);

/// True if a UTF-8 database accepts `text` as jsonb: RFC 8259 without U+0000 and lone surrogates.
/// To be safe, it also rejects more than 64 levels of nesting, numbers of more than 1,000
/// characters, and exponents of more than three digits.
bool is_jsonb(std::string_view text);
/// Like is_jsonb(), but it also takes a byte order mark, NaN and infinity, and any byte in a
/// string.
bool is_json_of_device(std::string_view text);

/// Gets the keys and indexes that lead to a value, joined by `_`. The value is a text, or JSON for
/// a number, NaN, infinity, `true` or `false`.
using LeafVisitor = std::function<void(std::string_view path, const Value& value)>;
/// Visits each string, number and boolean. Each path begins with `prefix`. Requires:
/// is_json_of_device().
void visit_leaves(std::string_view json, std::string_view prefix, const LeafVisitor& visit);

}  // namespace skald::sink
