#include "config/shared_keys.h"

#include <algorithm>
#include <charconv>

#include "config/base/text.h"
#include "config/keys.h"

namespace skald::config {

std::optional<std::string> key_in_hex(std::string_view text) {
  if (text.empty() || text.size() > 2 * SharedKeys::kKeyMax) return std::nullopt;
  std::string key;
  while (!text.empty()) {
    const char* const end = text.data() + 2 - text.size() % 2;
    unsigned char byte = 0;
    if (std::from_chars(text.data(), end, byte, 16).ptr != end) return std::nullopt;
    key += static_cast<char>(byte);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  }
  return key;
}

Result<SharedKeys> SharedKeys::parse(const std::string& path, std::string_view text,
                                     PskFormat format) {
  SharedKeys read;
  const bool is_hex = format == PskFormat::hex;
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);  // a byte order mark
  for (std::size_t number = 1; !text.empty(); ++number) {
    const auto fault = [&](const std::string& what) {
      return Error{path + ":" + std::to_string(number) + ": " + what};
    };
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (trimmed(line).empty() || trimmed(line).front() == '#') continue;
    // Hex has no colon, so there the identity may have some, as a MAC address does.
    const std::size_t colon = is_hex ? line.rfind(':') : line.find(':');
    if (colon == line.npos) return fault("must be identity:key");
    const std::string_view name = line.substr(0, colon), written = line.substr(colon + 1);
    const std::string_view identity = is_hex ? trimmed(name) : name;
    if (identity.empty() || identity.size() > kIdentityMax || escaped(identity) != identity)
      return fault("the identity must be 1 to 255 bytes of printable text");
    std::string key = is_hex ? key_in_hex(trimmed(written)).value_or("") : std::string(written);
    if (key.empty() || key.size() > kKeyMax)
      return fault(std::string("the key must be 1 to 512 bytes") +
                   (is_hex ? " in hex, as psk_format says" : ""));
    if (!read.keys_.emplace(identity, std::move(key)).second)
      return fault("an earlier line has the same identity");
  }
  return read;
}

std::string_view SharedKeys::key_of(std::string_view identity) const {
  const auto found = keys_.find(identity);
  return found == keys_.end() ? std::string_view() : found->second;
}

}  // namespace skald::config
