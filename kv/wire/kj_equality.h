// Lets Cap'n Proto 0.9 compile with compilers that implement P2468 (GCC 13, clang 16 and later).
// Its headers compare a `const char*` with a kj::StringPtr, and rely on the compiler to reverse the
// operands. P2468 forbids that for a class that also declares `operator!=`.
// The build includes this file before the sources of each unit (meson.build).
#pragma once

#include <concepts>

namespace kj {

class StringPtr;

/// A template, because StringPtr is not complete here.
template <std::same_as<StringPtr> Text>
bool operator==(const char* left, const Text& right) {
  return right.operator==(Text(left));
}

}  // namespace kj
