// The parts that the two halves of the table of keys share: keys.cc and named_keys.cc.
#pragma once

#include <type_traits>

#include "config/keys.h"

namespace skald::config {

inline constexpr std::int64_t kMaxPath = 4095;
inline constexpr Needs kReload = Needs::reload;

template <class T>
Field field_of(T& value) {
  if constexpr (std::is_enum_v<T>) {
    static_assert(sizeof(T) == 1);
    return ChoiceField{reinterpret_cast<unsigned char*>(&value)};
  } else {
    return &value;
  }
}

/// The keys of the sections that each_named_section() visits.
std::span<const Key> keys_of_named_sections();

}  // namespace skald::config
