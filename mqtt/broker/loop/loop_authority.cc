#include "mqtt/broker/loop/loop_authority.h"

#include <utility>

#include "config/base/release.h"
#include "mqtt/auth/service.h"
#include "mqtt/broker/loop/answer_time.h"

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
      return {ReasonCode::server_busy, nullptr, "too many passwords to verify"};
    case LoginResult::unavailable:
      return {ReasonCode::server_unavailable, nullptr, "the password could not be verified"};
  }
  return {};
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
    // Failed logins are counted per name. If the client sent no user name, count them under its
    // client id instead. The NUL prefix avoids a clash with real user names.
    const std::string name =
        user_name.empty() ? std::string(1, '\0') + connect.client_id : user_name;
    hand_to_authenticator({.id = id_of(token),
                           .name = auth::spelled_out(name),
                           .password = connect.password.value_or(""),
                           .address = origin.address,
                           .question = auth::login_question(connect, origin),
                           .user_name = user_name},
                          nullptr);
  } else {
    check_password(token, connect, origin, admission);
  }
  return true;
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
                         .rules = directory().version()},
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
  login.paced = !login.tenant.empty() && login.question.empty() &&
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
  const auth::TokenRulesRef& tokens = directory().tokens();
  return who.token && tokens ? tokens->why_untrusted(*who.token, issuer_keys_) : nullptr;
}

bool LoopAuthority::must_end_old_credential(const auth::Identity& identity) {
  constexpr std::size_t kRenewedMax = 256;
  const auto user = directory().stored_user(identity.tenant, identity.user);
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
    auth::replace_user(table, key, user.encode(kOldestLevel), loop_.ready.renewed_users);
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
  const auth::ConnectVerdict verdict = directory().verdict_on(result.answer);
  if (result.answer.result == auth::ServiceResult::allow && !verdict.identity) {
    ++loop_.ready.failed_logins;
  }
  asked.done(verdict);
}

}  // namespace skald::broker
