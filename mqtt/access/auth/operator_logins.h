// The persons who reach the HTTP API through their company's proxy, which adds a JSON Web Token to
// each request (`[admin] login_issuer`).
//
// Pure; owned by the API's handler. A signature takes up to 0.5 ms of its thread. So it remembers
// up to kRememberedMax valid tokens, and checks kChecksPerSecond others. Beyond that, an address
// gets a check only if another has had more in this second. The addresses that have brought a valid
// token are one owner, and all others are a second, so many strangers cannot keep an operator out.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/api_token.h"
#include "config/options.h"
#include "mqtt/access/auth/jwks_cache.h"
#include "mqtt/access/tenant/fair_pool.h"

namespace skald::auth {

class OperatorLogins {
 public:
  static constexpr std::size_t kRememberedMax = 1000;
  static constexpr std::uint32_t kChecksPerSecond = 200;

  /// Call it at the start, and at each reload. `rules` are Directory::operator_tokens().
  void configure(const config::Options& options, TokenRulesRef rules);
  bool is_on() const { return rules_ != nullptr; }
  const std::string& header() const { return options_.login_header; }

  /// The owner fetches the issuer's keys when this asks for it, and passes them to fetched().
  JwksCache& keys() { return keys_; }
  Status fetched(long status, const std::string& body, std::uint64_t now_ms);

  /// If the result is `allow`, find() knows the token by `hash`. `failed` may pass. Requires:
  /// is_on().
  LoginAnswer check(const std::string& token, const std::string& hash, std::string_view address,
                    std::uint64_t now_ms, std::uint64_t wall_ms);
  /// Null if the token is not remembered. It may have expired since.
  const config::ApiToken* find(std::string_view hash) const;

 private:
  bool may_check(const std::string& network, std::uint64_t now_ms);
  const char* read_person(const std::string& token, const Claims& claims,
                          config::ApiToken& to) const;

  config::AdminOptions options_;
  std::string audience_of_devices_;  // empty if their tokens cannot come from the same issuer
  TokenRulesRef rules_;
  JwksCache keys_;
  std::string fetched_;  // the text of these keys
  // By hash; the owners are tenant and person.
  tenant::FairPool<std::string, config::ApiToken> remembered_{tenant::GivesWay::oldest,
                                                              kRememberedMax};
  // The networks of valid tokens, with the same owners.
  tenant::FairPool<std::string, bool> proved_{tenant::GivesWay::oldest, kRememberedMax};
  std::uint64_t second_ = 0;
  std::uint64_t last_check_ = 0;
  // The numbers of that second's checks.
  tenant::FairPool<std::uint64_t, std::uint64_t> checks_{tenant::GivesWay::newest,
                                                         kChecksPerSecond};
};

}  // namespace skald::auth
