#include "config/log_value.h"

#include <algorithm>
#include <cstdint>

#include "config/base/hex.h"
#include "config/base/text.h"
#include "config/base/utf8.h"

namespace skald::logged {

namespace {

constexpr std::size_t kShownMax = 256;

/// True for white space (including all that `\s` matches), zero-width characters, and characters
/// that control a display.
bool misleads(std::uint32_t code) {
  return steers_display(code) || code == ' ' || code == 0xA0 || code == 0x1680 ||
         (code >= 0x2000 && code <= 0x200D) || code == 0x202F ||
         (code >= 0x205F && code <= 0x2065) || code == 0x3000;
}

}  // namespace

std::string escaped(std::string_view text) {
  static constexpr std::string_view kSpecial = "\\'[]<>()";
  std::string out;
  for (std::string_view rest = whole_characters(text, kShownMax); !rest.empty();) {
    const Character next = character_at(rest);
    const bool escape =
        next.size == 0 || misleads(next.code) || kSpecial.find(rest[0]) != std::string_view::npos;
    const std::string_view bytes = rest.substr(0, std::max<std::size_t>(next.size, 1));
    rest.remove_prefix(bytes.size());
    if (!escape) {
      out += bytes;
      continue;
    }
    for (const char c : bytes) out.append("\\x").append(hex_text({&c, 1}));
  }
  if (text.size() > kShownMax) out += "...";
  return out;
}

}  // namespace skald::logged
