// Messages as JSON (docs/sinks.md), and the JSON that PostgreSQL takes.
//
// Pure. It builds no tree, because it runs for each message.
#pragma once

#include <string>
#include <string_view>

#include "mqtt/sink/message.h"

namespace skald::sink {

/// Appends one object on one line.
void put_json(std::string& out, const Message& message);
/// Appends the object that put_json() has under "properties".
void put_properties_json(std::string& out, const Message& message);

/// True if a database in UTF-8 takes `text` as jsonb: RFC 8259 without U+0000 and lone surrogates.
/// It is false, to be safe, for more than 64 levels, numbers of more than 1,000 characters, and
/// exponents of more than three digits.
bool is_jsonb(std::string_view text);

}  // namespace skald::sink
