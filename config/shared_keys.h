// Pre-shared keys of TLS (RFC 4279; RFC 8446, 2.2): the content of a listener's `psk_file`.
//
// Immutable, so all loops read it without a lock. No error quotes the file, because a key may be
// in any part of a faulty line.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "config/options.h"

namespace skald::config {

class SharedKeys {
 public:
  /// OpenSSL's limits, in bytes.
  static constexpr std::size_t kIdentityMax = 255, kKeyMax = 512;

  /// Reads lines of `identity:key`, and skips those that are blank or begin with `#`. In hex, as
  /// in Mosquitto, blanks around both parts do not count. As text, as in EMQX, every byte after the
  /// first colon is the key. The error begins with `path` and the number of the first faulty line.
  static Result<SharedKeys> parse(const std::string& path, std::string_view text, PskFormat format);

  /// Empty if the identity is unknown.
  std::string_view key_of(std::string_view identity) const;
  const auto& all() const { return keys_; }

 private:
  std::map<std::string, std::string, std::less<>> keys_;
};

/// As in Mosquitto, leading zero bytes count, and an odd number of digits gets a 0 in front.
/// Nullopt unless the text is a key of 1 to kKeyMax bytes.
std::optional<std::string> key_in_hex(std::string_view text);

}  // namespace skald::config
