#include "mqtt/access/auth/jwks_cache.h"

#include <utility>

namespace skald::auth {

void JwksCache::set_url(const std::string& url) {
  if (url != url_) {
    keys_ = KeySet();
    has_keys_ = failing_ = false;
    failing_ms_ = 0;
  }
  url_ = url;
  due_ms_ = 0;
}

LoginAnswer JwksCache::check(const TokenRules& rules, const std::string& token,
                             std::uint64_t now_ms, std::uint64_t wall_ms) {
  LoginAnswer answer = rules.check(token, keys_, wall_ms);
  if (answer.result != ServiceResult::ignore) return answer;
  answer.result = ServiceResult::deny;
  if (url_.empty()) return answer;
  if (failing_) return {ServiceResult::failed, "the keys of the token's issuer cannot be fetched"};
  if (!fetching_ && now_ms < due_ms_) {
    if (now_ms < pause_until_ms_) return answer;
    due_ms_ = now_ms;
    pause_until_ms_ = now_ms + kPauseMs;
  }
  return {ServiceResult::failed, "the keys of the token's issuer are being fetched"};
}

bool JwksCache::take_fetch(std::uint64_t now_ms) {
  if (url_.empty() || fetching_ || now_ms < due_ms_) return false;
  fetching_ = url_;
  return true;
}

Status JwksCache::fetched(long status, std::string_view body, std::uint64_t now_ms) {
  // Ignore the result if a reload has changed the URL since this fetch began.
  if (std::exchange(fetching_, std::nullopt) != url_) return {};
  constexpr long kOk = 200;
  Result<KeySet> keys = KeySet::published(body);
  const bool has_failed = std::exchange(failing_, status != kOk || !keys);
  failing_ms_ = has_failed && failing_ ? failing_ms_ + (now_ms - fetched_ms_) : 0;
  fetched_ms_ = now_ms;
  due_ms_ = now_ms + (failing_ ? kPauseMs : kRefreshMs);
  if (status == 0) return Error{"no answer"};
  if (status != kOk) return Error{"the answer has the status " + std::to_string(status)};
  if (!keys) return Error{"the answer " + keys.error().message};
  keys_ = std::move(*keys);
  has_keys_ = true;
  return {};
}

}  // namespace skald::auth
