// reuse() empties values that will be filled again, such as the fields of a Ready. Vectors, flat
// maps and strings keep their memory up to a limit, so steady work allocates nothing, and a burst
// leaves little behind.
#pragma once

#include <cstddef>
#include <utility>

namespace skald {

/// The limit for a buffer of which each thread or store has one.
inline constexpr std::size_t kReusedBytes = 64 << 10;
/// The limit for a buffer of which there are many, such as one for each range.
inline constexpr std::size_t kFewReusedBytes = 1 << 10;

template <class Buffer>
[[gnu::cold, gnu::noinline]] void free_memory_of(Buffer& buffer) {
  Buffer fresh;
  std::swap(buffer, fresh);
}

template <std::size_t kBytesMax = kReusedBytes, class T>
void reuse(T& value) {
  if constexpr (requires { value.capacity(); }) {
    if (value.capacity() > kBytesMax / sizeof(typename T::value_type)) free_memory_of(value);
    value.clear();
  } else if constexpr (requires { value.keys().capacity(); }) {
    if (value.keys().capacity() > kBytesMax / sizeof(typename T::value_type)) free_memory_of(value);
    value.clear();
  } else if constexpr (requires { value.reset(); }) {
    value.reset();
  } else {
    value = T{};
  }
}

template <std::size_t kBytesMax = kReusedBytes, class... T>
  requires(sizeof...(T) > 1)
void reuse(T&... values) {
  (reuse<kBytesMax>(values), ...);
}

}  // namespace skald
