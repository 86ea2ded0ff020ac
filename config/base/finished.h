// The last step of decoding: returns the record or message if it was read completely, otherwise an
// Error for the operator.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "config/base/coding.h"
#include "config/base/result.h"

namespace skald {

/// Returns the Error for a record that `reader` could not decode. `what` names the record, for
/// example "range descriptor".
inline Error unreadable(const Reader& reader, std::string_view what) {
  const bool is_newer = reader.newer_version() != 0;
  return Error{std::string(what) +
               (is_newer ? ": written by a newer release" : ": cannot be read")};
}

template <class T>
Result<T> finished(const Reader& reader, T value, std::string_view what) {
  if (reader.done()) return value;
  return unreadable(reader, what);
}

}  // namespace skald
