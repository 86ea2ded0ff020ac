#include "mqtt/access/auth/database_watch.h"

#include <algorithm>
#include <utility>

#include "config/base/utf8.h"
#include "config/keys.h"
#include "config/problems/symptoms.h"
#include "mqtt/access/auth/login_dialect.h"

namespace skald::auth {

std::optional<Lookup> DatabaseWatch::probe(const config::DatabaseRef& database,
                                           std::uint64_t now_ms) {
  if (!database) trouble_.clear();
  if (!database || now_ms < probe_ms_) return std::nullopt;
  probe_ms_ = now_ms + kProbeMs;
  return Lookup{.database = database, .logs_in = database->login.is_set(), .address = "127.0.0.1"};
}

std::vector<Notice> DatabaseWatch::take(const LookupResult& found, std::uint64_t now_ms) {
  constexpr std::size_t kWhyBytes = 400;
  std::vector<Notice> lines;
  const auto warn = [&](std::uint64_t& line_ms, std::string text) {
    if (now_ms < line_ms) return;
    line_ms = now_ms + kLineMs;
    lines.push_back({Notice::Level::warning, "[auth] " + std::move(text)});
  };
  if (found.outcome == LookupResult::failed) {
    trouble_ = found.key + (": " + config::escaped(whole_characters(found.why, kWhyBytes)));
    trouble_until_ms_ = std::max(trouble_until_ms_, now_ms + kCalmMs);
    warn(failure_line_ms_, trouble_);
  } else if (!trouble_.empty() && now_ms >= trouble_until_ms_) {
    trouble_.clear();
    lines.push_back({Notice::Level::info, "[auth] the database works again"});
  }
  const bool may_be_secret =
      std::string_view(found.key) == "sql_login" && found.claims.user.size() >= kLeastAccessToken;
  if (found.outcome == LookupResult::rejected && !found.claims.user.empty())
    warn(note_line_ms_, "the user " +
                            problem::shown(may_be_secret ? kHiddenName : found.claims.user) + ": " +
                            found.key + ": " + found.why);
  if (!found.notes.empty())
    warn(note_line_ms_, "the user " + problem::shown(found.claims.user) + ": " + found.notes[0]);
  probe_ms_ = now_ms + (trouble_.empty() ? kProbeMs : kProbeInTroubleMs);
  return lines;
}

void DatabaseWatch::count_delayed_refreshes(std::uint64_t total, std::uint64_t now_ms) {
  if (std::exchange(delayed_refreshes_, total) == total) return;
  if (trouble_.empty()) trouble_ = "sql_refresh_s: the database is too slow for so many clients";
  trouble_until_ms_ = now_ms + kRefreshAgainMs + kCalmMs;
}

}  // namespace skald::auth
