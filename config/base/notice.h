// A line for operators that a core hands to its shell, which logs it.
#pragma once

#include <cstdint>
#include <string>

namespace skald {

struct Notice {
  enum class Level : std::uint8_t { info, warning, error };

  Level level = Level::info;
  std::string text;
};

}  // namespace skald
