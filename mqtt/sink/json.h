// Encodes messages as JSON (docs/guides/sinks.md), and checks whether PostgreSQL accepts a text as
// JSON.
//
// These functions run for every message, so they work on the text directly and build no JSON tree.
#pragma once

#include <string>
#include <string_view>

#include "mqtt/sink/message.h"

namespace skald::sink {

/// Appends the message as a JSON object without line breaks.
void put_json(std::string& out, const Message& message);
/// Appends the object that put_json() has under "properties".
void put_properties_json(std::string& out, const Message& message);

/// True if a UTF-8 database accepts `text` as jsonb: RFC 8259 without U+0000 and lone surrogates.
/// To be safe, it also rejects more than 64 levels of nesting, numbers of more than 1,000
/// characters, and exponents of more than three digits.
bool is_jsonb(std::string_view text);

}  // namespace skald::sink
