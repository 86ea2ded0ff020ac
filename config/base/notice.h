// A log message for operators. Code that does no I/O returns it to its caller, which logs it.
#pragma once

#include <cstdint>
#include <string>

namespace skald {

struct Notice {
  enum class Level : std::uint8_t {
    info,
    warning,
    error,
    critical,
    fatal,  ///< the process must end
  };

  Level level = Level::info;
  std::string text;
};

}  // namespace skald
