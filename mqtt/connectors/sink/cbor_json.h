// Decodes CBOR (RFC 8949) into JSON, for cbor() in `select` (docs/guides/rules.md).
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"

namespace skald::sink {

/// Fails unless `bytes` are exactly one item that nests at most 32 levels deep, and has no array or
/// map as a key. The result has at most ten times as many bytes.
Result<std::string> cbor_json(std::string_view bytes);

}  // namespace skald::sink
