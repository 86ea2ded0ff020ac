// Helps to decode a std::variant that is stored with the index of its alternative as a tag byte.
#pragma once

#include <cstdint>
#include <variant>

#include "config/base/coding.h"

namespace skald {

/// Returns a variant that holds a new value of its alternative number `index`. Marks `reader` as
/// failed if the index is out of range.
template <class Variant, std::size_t kind = 0>
Variant alternative(std::uint64_t index, Reader& reader) {
  if constexpr (kind == std::variant_size_v<Variant>) {
    reader.fail();
    return Variant{};
  } else {
    if (kind == index) return Variant(std::in_place_index<kind>);
    return alternative<Variant, kind + 1>(index, reader);
  }
}

}  // namespace skald
