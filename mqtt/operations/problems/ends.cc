#include "mqtt/operations/problems/ends.h"

#include "mqtt/operations/problems/readings.h"

namespace skald::problem {
namespace {

constexpr std::string_view kTokens = "API tokens";
constexpr std::string_view kToken = "API token ";

/// A token's record has no time of issue. One that the node has found at its start may be old.
bool warns(const Readings::Token& token, std::int64_t now_s) {
  if (now_s < token.ends_s - node::kNoticeS) return false;
  if (token.ends_s - token.seen_s >= kFleetingS) return now_s < token.ends_s + kAfterEndS;
  return !token.is_new && now_s < token.ends_s;
}

}  // namespace

void add_ends(const Readings& now, Symptoms& to) {
  const auto now_s = static_cast<std::int64_t>(now.now.wall_ms / 1000);
  for (const node::Expiry& one : now.expiries) {
    if (!one.warns(now_s)) continue;
    to.add(one.fails(now_s) ? Kind::certificate_expired : Kind::certificate_expires, {}, one.file,
           one.text(now_s));
  }
  for (const Readings::Keys& one : now.keys) {
    // Without keys, logins fail already; one retry must confirm it.
    if (one.failing_ms <= (one.are_known ? kStaleKeysMs : 0)) continue;
    to.add(Kind::certificate_expires, {}, one.setting,
           "the keys cannot be fetched, so tokens " +
               std::string(one.are_known ? "fail once their issuer changes its key" : "fail"));
  }
  if (!now.tokens) return;
  for (const auto& [name, token] : *now.tokens) {
    if (!warns(token, now_s)) continue;
    to.add(Kind::certificate_expires, token.tenant, {std::string(kToken) + name, kTokens},
           [&, &ends_s = token.ends_s] { return "it " + node::expires_text(ends_s - now_s); });
  }
}

bool is_of_file(const Key& key) {
  return key.tenant.empty() && !key.subject.starts_with(kToken) && key.subject != kTokens &&
         !key.subject.ends_with("_jwks_url");
}

}  // namespace skald::problem
