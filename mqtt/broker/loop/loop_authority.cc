#include "mqtt/broker/loop/loop_authority.h"

#include <algorithm>
#include <utility>

#include "config/base/release.h"
#include "mqtt/access/auth/lookup_verdict.h"
#include "mqtt/access/auth/service.h"
#include "mqtt/broker/loop/answer_time.h"
#include "mqtt/protocol/codec/reasons.h"

namespace skald::broker {

using codec::ReasonCode;

namespace {

/// Maps a login result to a verdict. For a temporary failure, the reason code stays internal and is
/// not sent in a CONNACK (see Connection::refuse).
auth::ConnectVerdict verdict_of(auth::LoginResult result) {
  using auth::LoginResult;
  switch (result) {
    case LoginResult::yes:
      return {.reason = ReasonCode::success, .identity = nullptr};
    case LoginResult::no:
      return {.reason = ReasonCode::bad_user_name_or_password, .identity = nullptr};
    case LoginResult::limited:
      return {ReasonCode::connection_rate_exceeded, nullptr, "too many failed logins"};
    case LoginResult::tenant_rate:
      return {ReasonCode::connection_rate_exceeded, nullptr, "connect rate of the tenant"};
    case LoginResult::busy:
      return {ReasonCode::server_busy, nullptr, "too many logins wait"};
    case LoginResult::unavailable:
      return {ReasonCode::server_unavailable, nullptr, "the password could not be verified"};
  }
  return {};
}

/// The name under which failed logins are counted. Without a user name, they count under the client
/// id. The NUL prefix avoids a clash with real user names.
std::string counted_name(const std::string& user_name, const std::string& client_id) {
  return auth::spelled_out(user_name.empty() ? std::string(1, '\0') + client_id : user_name);
}

}  // namespace

LoopAuthority::LoopAuthority(const Loop& loop) : loop_(loop), directory_(loop.node.users) {}

std::uint64_t LoopAuthority::on_connect(const codec::Connect& connect, const auth::Origin& origin,
                                        OnConnect done) {
  const std::uint64_t token = ++last_token_;
  if (connect.authentication_method) {
    if (*connect.authentication_method != auth::kScram || !directory().has_accounts() ||
        !origin.fingerprint.empty()) {
      done({ReasonCode::bad_authentication_method, nullptr, "authentication method not supported"});
      return 0;
    }
    Waiting& waiting = waiting_[token];
    waiting.done = std::move(done);
    waiting.login = std::make_unique<Login>();
    waiting.login->origin = origin;
    waiting.exchange = std::make_unique<auth::ScramLogin>(scram_, directory_);
    go_on(token, connect.authentication_data.value_or(""));
    return waiting_.contains(token) ? token : 0;
  }
  const auth::Admission admission = auth::examine(directory(), connect, origin);
  return ask(token, connect, origin, admission, std::move(done)) ? token : 0;
}

/// Acts on `admission`: either answers the login at once and returns false, or passes it to the
/// authenticator and returns true.
bool LoopAuthority::ask(std::uint64_t token, const codec::Connect& connect,
                        const auth::Origin& origin, const auth::Admission& admission,
                        OnConnect done) {
  using Outcome = auth::Admission::Outcome;
  if (admission.outcome == Outcome::admit) {
    done({.reason = ReasonCode::success, .identity = admission.identity});
    return false;
  }
  if (admission.outcome == Outcome::refuse) {
    ++loop_.ready.failed_logins;
    done({.reason = admission.reason, .identity = nullptr, .why = admission.why});
    return false;
  }
  Waiting& waiting = waiting_[token];
  waiting = {std::move(done), admission.identity};
  if (admission.may_look_up) {
    waiting.lookup = std::make_shared<const auth::Lookup>(
        auth::lookup_of_login(directory(), connect, origin.address));
  }
  if (admission.outcome == Outcome::check_token) {
    loop_.ready.tokens.push_back(
        {.id = id_of(token),
         .token = *connect.password,
         .rules = directory().tokens(),
         .until_ms = loop_.now_ms + kKeptOutMs,
         .tenant = if_known(directory().tokens()->claimed_tenant(*connect.password)),
         .source = auth::network_of(origin.address)});
  } else if (admission.outcome == Outcome::ask_service) {
    waiting.login = std::make_unique<Login>();
    waiting.login->connect.user_name = connect.user_name;
    waiting.login->connect.password = connect.password;
    waiting.login->origin = origin;
    const std::string user_name = connect.user_name.value_or("");
    hand_to_authenticator({.id = id_of(token),
                           .name = counted_name(user_name, connect.client_id),
                           .password = connect.password.value_or(""),
                           .address = origin.address,
                           .question = auth::login_question(connect, origin),
                           .user_name = user_name},
                          nullptr);
  } else if (admission.outcome == Outcome::look_up) {
    const bool by_name = directory().database()->login.has(config::Query::username);
    hand_to_authenticator(
        {.id = id_of(token),
         .name = counted_name(by_name ? *connect.user_name : "", connect.client_id),
         .password = *connect.password,
         .address = origin.address,
         .lookup = waiting.lookup},
        nullptr);
  } else {
    check_password(token, connect, origin, admission);
  }
  return true;
}

std::uint64_t LoopAuthority::look_up(const auth::IdentityRef& who, const std::string& client_id,
                                     const Peer& peer, OnConnect done) {
  auth::Lookup lookup = who->lookup
                            ? *who->lookup
                            : auth::lookup_of_rights(directory(), *who, client_id, peer.address);
  lookup.database = directory().database();
  lookup.is_refresh = who->lookup != nullptr;
  const std::uint64_t token = ++last_token_;
  Waiting& waiting = waiting_[token] = {std::move(done), who};
  waiting.lookup = std::make_shared<const auth::Lookup>(std::move(lookup));
  loop_.ready.logins.push_back({.id = id_of(token),
                                .tenant = if_known(who->tenant),
                                .address = peer.address,
                                .lookup = waiting.lookup});
  return token;
}

void LoopAuthority::read(auth::Lookup lookup, OnRows done) {
  waiting_[++last_token_].on_rows = std::move(done);
  loop_.ready.logins.push_back({.id = id_of(last_token_),
                                .lookup = std::make_shared<const auth::Lookup>(std::move(lookup))});
}

std::optional<mqtt::TimeMs> LoopAuthority::refresh_due_ms(const auth::Identity& who) const {
  // If the queries are gone, why_barred() closes the client.
  if (!who.lookup || !directory().database()) return std::nullopt;
  if (who.lookup->logs_in && !directory().has_database_logins()) return std::nullopt;
  return who.lookup->read_ms + directory().database()->refresh_ms;
}

auth::ConnectVerdict LoopAuthority::verdict_on_rows(const Waiting& asked,
                                                    const CredentialVerdict& verdict) {
  auth::Lookup lookup = *asked.lookup;
  // Clients that connect or fail together must not refresh together.
  const auto up_to = [&](std::uint64_t most) { return verdict.token * 2'654'435'761 % (most + 1); };
  const std::uint64_t period_ms = lookup.database->refresh_ms;
  lookup.read_ms =
      loop_.now_ms - (lookup.is_refresh ? 0 : std::min(up_to(period_ms / 2), loop_.now_ms));
  const auth::Identity* const known = lookup.tries_password() ? nullptr : asked.identity.get();
  auth::ConnectVerdict answer =
      verdict.found && (verdict.result == auth::LoginResult::yes || !verdict.found->is_answered())
          ? auth::verdict_on_lookup(directory(), known, lookup, *verdict.found)
          : verdict_of(verdict.result);
  if (answer.reason == ReasonCode::success) share_rules(answer.identity);
  if (!lookup.is_refresh || !codec::passes_by_itself(answer.reason)) return answer;
  const std::uint64_t again_ms = std::min(period_ms, auth::kRefreshAgainMs);
  lookup.read_ms -= std::min(period_ms - again_ms + up_to(again_ms / 2), lookup.read_ms);
  return {ReasonCode::success, auth::with_lookup(*asked.identity, lookup, asked.identity->given)};
}

/// A whole fleet may have the same thousands of rules, so its clients must share them.
void LoopAuthority::share_rules(auth::IdentityRef& identity) {
  if (!identity || !identity->given) return;
  std::uint64_t hash = 0;
  for (const auth::RuleSet& set : identity->given->sets) hash += set.digest();
  const auth::GivenRulesRef same = given_rules_.share(hash, identity->given);
  if (same == identity->given) return;
  const auto copy = std::make_shared<auth::Identity>(*identity);
  copy->given = same;
  identity = copy;
}

void LoopAuthority::go_on(std::uint64_t question, const std::string& data) {
  const auto found = waiting_.find(question);
  if (found == waiting_.end() || !found->second.exchange) return;
  auth::ScramLogin& exchange = *found->second.exchange;
  const auth::ScramLogin::Result result = exchange.step(data);
  if (result == auth::ScramLogin::Result::more) {
    const OnConnect done = found->second.done;
    done({ReasonCode::continue_authentication, nullptr, "", 0, exchange.answer()});
    return;
  }
  if (exchange.name().empty()) {
    const OnConnect done = std::move(found->second.done);
    waiting_.erase(found);
    ++loop_.ready.failed_logins;
    done({ReasonCode::not_authorized, nullptr, "not a login by SCRAM"});
    return;
  }
  // Pass the result to the authenticator, so that failed exchanges count like wrong passwords.
  const auth::Account* account = exchange.account();
  if (account != nullptr) found->second.identity = account->identity;
  hand_to_authenticator({.id = id_of(question),
                         .name = auth::spelled_out(exchange.name()),
                         .known = account != nullptr,
                         .address = found->second.login->origin.address,
                         .proved = result == auth::ScramLogin::Result::proved},
                        account == nullptr ? nullptr : account->identity.get());
}

void LoopAuthority::check_password(std::uint64_t token, const codec::Connect& connect,
                                   const auth::Origin& origin, const auth::Admission& admission) {
  hand_to_authenticator({.id = id_of(token),
                         .name = auth::spelled_out(*connect.user_name),
                         .known = admission.known,
                         .password = *connect.password,
                         .address = origin.address,
                         .hash = *admission.password,
                         .rules = directory().version(),
                         .fallback = waiting_.at(token).lookup},
                        admission.identity.get());
}

/// Returns the name, or an empty one for an unknown tenant. Tenants take turns at logging in, and
/// all unknown ones count as one. Otherwise made-up names could take nearly all turns.
std::string LoopAuthority::if_known(const std::string& tenant) const {
  return directory().has_tenant(tenant) || loop_.stats.knows(tenant) ? tenant : "";
}

/// Queues the login for the authenticator. `identity` is the user that the client claims to be, or
/// null if that is not known.
void LoopAuthority::hand_to_authenticator(auth::Login login, const auth::Identity* identity) {
  login.tenant = if_known(login.name.substr(0, login.name.find('/')));
  // Apply the tenant's connect rate limit only if the tenant is already certain. For example, the
  // HTTP service may still assign the client to another tenant.
  login.paced = !login.tenant.empty() && login.question.empty() && !login.lookup &&
                (identity == nullptr || identity->tenant == login.tenant);
  loop_.ready.logins.push_back(std::move(login));
}

const char* LoopAuthority::why_barred(const auth::Identity& who, std::string_view client_id,
                                      const Peer& peer) const {
  if (!peer.only_tenant().empty() && peer.only_tenant() != who.tenant)
    return "the listener is for another tenant";
  if (const char* why = directory().why_barred(who, client_id)) return why;
  const bool is_welcome = who.user.empty() && peer.anonymous != config::Anonymous::standard;
  if (!is_welcome && directory().is_stale(who, peer.loopback)) return "the user has changed";
  if (directory().lacks_rows(who) || (who.lookup && !directory().database()))
    return "its rights come from another source now";
  const auth::TokenRulesRef& tokens = directory().tokens();
  return who.token && tokens ? tokens->why_untrusted(*who.token, issuer_keys_) : nullptr;
}

bool LoopAuthority::must_end_old_credential(const auth::Identity& identity) {
  constexpr std::size_t kRenewedMax = 256;
  const auto user = directory().resolve(identity.tenant, identity.user).stored;
  if (!user || user->old_until_ms <= loop_.now_ms || user->keeps_old_until_end ||
      auth::credential_of(user->credential()) != identity.credential)
    return false;
  const std::string key = auth::stored_user_key(identity.tenant, identity.user);
  if (renewed_.size() < kRenewedMax) renewed_[key] = directory().records()->find(key);
  return true;
}

void LoopAuthority::tick() {
  const records::Table& table = *directory().records();
  for (const auto& [key, record] : std::exchange(renewed_, {})) {
    if (table.find(key) != record) continue;
    auth::StoredUser user = auth::StoredUser::decode(record);
    user.end_old();
    auth::replace_user(table, key, user.encode(kOldestLevel), loop_.ready.other_records);
  }
}

void LoopAuthority::forget(std::uint64_t question) {
  waiting_.erase(question);
  loop_.ready.left.push_back({id_of(question), true});
}

void LoopAuthority::postpone(std::uint64_t question) {
  loop_.ready.left.push_back({id_of(question), false});
}

void LoopAuthority::on_verdict(const CredentialVerdict& verdict) {
  const auto found = waiting_.find(verdict.token);
  if (found == waiting_.end()) return;
  const Waiting asked = std::move(found->second);
  waiting_.erase(found);
  if (asked.on_rows)
    return asked.on_rows(verdict.found ? *verdict.found
                                       : auth::LookupResult{auth::LookupResult::failed, "sql_url"});
  if (verdict.found && asked.lookup->is_refresh)
    on_refresh(*asked.identity, *asked.lookup, *verdict.found);
  if (verdict.found || (asked.lookup && !asked.lookup->tries_password()))
    return asked.done(verdict_on_rows(asked, verdict));
  auth::ConnectVerdict answer = verdict_of(verdict.result);
  if (answer.reason == ReasonCode::success) {
    // The user may have been changed or removed while the password was being verified.
    const bool stale = !asked.identity || directory().is_stale(*asked.identity, false);
    answer = stale
                 ? verdict_of(auth::LoginResult::no)
                 : auth::ConnectVerdict{.reason = ReasonCode::success, .identity = asked.identity};
    if (!stale && asked.exchange) answer.data = asked.exchange->answer();
  }
  asked.done(answer);
}

void LoopAuthority::on_login_verdict(const LoginVerdict& result) {
  const auto found = waiting_.find(result.token);
  if (found == waiting_.end()) return;
  const Waiting asked = std::move(found->second);
  waiting_.erase(found);
  if (result.answer.result == auth::ServiceResult::ignore) {
    const auto& [connect, origin] = *asked.login;
    ask(result.token, connect, origin, auth::examine(directory(), connect, origin, true),
        asked.done);
    return;
  }
  auth::ConnectVerdict verdict = directory().verdict_on(result.answer);
  share_rules(verdict.identity);
  if (result.answer.result == auth::ServiceResult::allow && !verdict.identity) {
    ++loop_.ready.failed_logins;
  }
  asked.done(verdict);
}

}  // namespace skald::broker
