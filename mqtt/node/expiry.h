// Decides when operators are warned that a certificate or revocation list expires, and in which
// words.
//
// Pure. Times are in seconds since 1970.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace skald::node {

struct Expiry {
  enum class Kind : std::uint8_t { certificate, authority, revocation_list };
  static constexpr std::int64_t kHourS = 60 * 60;
  static constexpr std::int64_t kDayS = 24 * kHourS;

  std::string file;
  std::int64_t at_s = 0;
  Kind kind = Kind::certificate;
  std::int64_t issued_s = 0;  ///< only for a revocation list

  /// The start of the warnings: 30 days ahead. Many revocation lists last only days, and would
  /// never be without a warning. So a list gets the last third of its life, but at least an hour.
  std::int64_t warns_s() const {
    if (kind != Kind::revocation_list) return at_s - 30 * kDayS;
    return at_s - std::clamp((at_s - issued_s) / 3, kHourS, 30 * kDayS);
  }

  std::string text(std::int64_t now_s) const {
    constexpr const char* kNames[] = {"the certificate", "the certificate of an authority",
                                      "the revocation list"};
    constexpr const char* kEffects[] = {
        "new connections fail", "new connections that depend on it fail",
        "all clients with a certificate of its authority are refused"};
    const std::string what = file + ": " + kNames[static_cast<int>(kind)];
    const std::int64_t left_s = at_s - now_s;
    if (left_s <= 0) return what + " has expired; " + kEffects[static_cast<int>(kind)];
    if (left_s < 2 * kHourS) return what + " expires in less than 2 hours";
    if (left_s < 2 * kDayS)
      return what + " expires in " + std::to_string(left_s / kHourS) + " hours";
    return what + " expires in " + std::to_string(left_s / kDayS) + " days";
  }
};

/// At most one line for each file.
struct ExpiryWarnings {
  std::vector<std::string> expired;
  std::vector<std::string> expiring;
};

/// Requires: `all` is sorted by file, and then by time.
inline ExpiryWarnings expiry_warnings(const std::vector<Expiry>& all, std::int64_t now_s) {
  ExpiryWarnings found;
  const Expiry* last = nullptr;
  for (const Expiry& one : all) {
    if (now_s < one.warns_s() || (last != nullptr && last->file == one.file)) continue;
    (one.at_s <= now_s ? found.expired : found.expiring).push_back(one.text(now_s));
    last = &one;
  }
  return found;
}

}  // namespace skald::node
