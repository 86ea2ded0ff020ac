// Decoding of a variant whose kind byte is the index of its alternative.
#pragma once

#include <cstdint>
#include <variant>

#include "config/base/coding.h"

namespace skald {

/// A new value of the alternative `index`. The reader fails if there is no such alternative.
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
