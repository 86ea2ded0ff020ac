// The validity of a node's certificates and revocation lists: when operators are warned of its end,
// in which words, and which files a reload refuses.
//
// Pure. Times are wall time, in seconds since 1970.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

namespace skald::node {

inline constexpr std::int64_t kHourS = 60 * 60;
inline constexpr std::int64_t kDayS = 24 * kHourS;
/// How long before an end its warning begins.
inline constexpr std::int64_t kNoticeS = 30 * kDayS;

/// A certificate of up to a week is short-lived by design. One below 90 days may be.
inline constexpr std::int64_t kWeekS = 8 * kDayS, kQuarterS = 89 * kDayS;

/// The notice for a certificate that is valid so long. Programs renew a short-lived one after at
/// most two thirds, so it gets the last quarter. Otherwise it would seldom be without a warning.
/// `is_renewed`: it has replaced another one of less than kQuarterS.
constexpr std::int64_t notice_s(std::int64_t valid_s, bool is_renewed) {
  const bool is_short = valid_s <= (is_renewed ? kQuarterS : kWeekS);
  return is_short ? std::max<std::int64_t>(valid_s / 4, 0) : kNoticeS;
}

/// "expires in 3 days", or "has expired".
inline std::string expires_text(std::int64_t left_s) {
  if (left_s <= 0) return "has expired";
  if (left_s < 2 * kHourS) return "expires in less than 2 hours";
  if (left_s < 2 * kDayS) return "expires in " + std::to_string(left_s / kHourS) + " hours";
  return "expires in " + std::to_string(left_s / kDayS) + " days";
}

/// One certificate or revocation list in a file.
struct Expiry {
  enum class Kind : std::uint8_t { certificate, authority, revocation_list };

  std::string file;
  std::int64_t at_s = 0;  ///< 0 for a revocation list that the file lacks
  Kind kind = Kind::certificate;
  std::int64_t begins_s = 0;
  std::string authority{};  ///< of a revocation list: the name of its issuer
  /// Of a missing list: the authority may sign only other authorities, whose lists are there.
  bool may_be_needless = false;
  bool is_renewed = false;  ///< see notice_s()

  bool is_missing() const { return kind == Kind::revocation_list && at_s == 0; }
  /// A revocation list counts before its date, because it can only deny access. An authority may be
  /// trusted ahead of its time.
  bool is_early(std::int64_t now_s) const { return kind == Kind::certificate && now_s < begins_s; }
  bool fails(std::int64_t now_s) const { return at_s <= now_s || is_early(now_s); }
  /// The start of the warnings. A revocation list gets the last third of its validity.
  std::int64_t warns_s() const {
    if (kind != Kind::revocation_list) return at_s - notice_s(at_s - begins_s, is_renewed);
    return at_s - std::clamp<std::int64_t>((at_s - begins_s) / 3, 0, kNoticeS);
  }
  bool warns(std::int64_t now_s) const { return now_s >= warns_s() || is_early(now_s); }

  /// Without the file's name.
  std::string text(std::int64_t now_s) const {
    constexpr const char* kNames[] = {"the certificate ", "the certificate of an authority ",
                                      "the revocation list "};
    constexpr const char* kEffects[] = {
        "; new connections fail", "; new connections that depend on it fail",
        "; all clients with a certificate of its authority are refused"};
    const auto index = static_cast<std::size_t>(kind);
    return kNames[index] + state(now_s) + (fails(now_s) ? kEffects[index] : "");
  }
  std::string state(std::int64_t now_s) const {
    return is_missing()      ? "signed by " + authority + " is missing"
           : is_early(now_s) ? "is not valid yet by this machine's clock"
                             : expires_text(at_s - now_s);
  }
};

/// Sets Expiry::is_renewed in the files that follow those of `before`.
inline void note_renewals(const std::vector<Expiry>& before, std::vector<Expiry>& all) {
  for (Expiry& one : all) {
    for (const Expiry& old : before) {
      if (old.file != one.file || old.kind != one.kind) continue;
      const bool is_same = old.at_s == one.at_s;
      one.is_renewed =
          is_same ? old.is_renewed : one.is_renewed || old.at_s - old.begins_s <= kQuarterS;
      if (is_same) break;
    }
  }
}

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
    if (!one.warns(now_s) || (last != nullptr && last->file == one.file)) continue;
    (one.fails(now_s) ? found.expired : found.expiring)
        .push_back(one.file + ": " + one.text(now_s));
    last = &one;
  }
  return found;
}

/// Why a reload must not replace the files `in_force` by `read`; empty if it may. It refuses only
/// what would lock out more than now, so a file that has expired in use blocks no other change. A
/// file of authorities needs only one that is valid.
inline std::string reload_refusal(const std::vector<Expiry>& in_force,
                                  const std::vector<Expiry>& read, std::int64_t now_s) {
  const auto locks_out = [now_s](const std::vector<Expiry>& all, const Expiry& like) {
    bool any = false, each = true;
    for (const Expiry& one : all) {
      if (one.file != like.file || one.kind != like.kind || one.authority != like.authority)
        continue;
      const bool fails =
          one.fails(now_s) || (one.kind == Expiry::Kind::authority && now_s < one.begins_s);
      any |= fails;
      each &= fails;
    }
    return any && (each || like.kind != Expiry::Kind::authority);
  };
  for (const Expiry& one : read) {
    const bool is_authority = one.kind == Expiry::Kind::authority;
    if (!(is_authority || one.fails(now_s)) || !locks_out(read, one) || locks_out(in_force, one))
      continue;
    const auto had_it = [&one](const Expiry& old) {
      return old.file == one.file && old.authority == one.authority;
    };
    if (one.may_be_needless && std::ranges::none_of(in_force, had_it)) continue;
    if (is_authority) return one.file + ": none of its authorities is valid now";
    if (one.kind == Expiry::Kind::revocation_list)
      return one.file + ": the revocation list " + one.state(now_s) + "; add a current one";
    return one.file + ": the certificate " + one.state(now_s) +
           (one.is_early(now_s) ? "; the node reloads by itself once it is" : "; renew it");
  }
  return {};
}

}  // namespace skald::node
