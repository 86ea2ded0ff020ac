#include "mqtt/access/auth/login_scheduler.h"

#include <utility>

namespace skald::auth {

static bool tries_password(const Login& login) {
  return !login.lookup || login.lookup->tries_password();
}

LoginScheduler::LoginScheduler(const Options& options, std::uint64_t seed,
                               const std::string& secret, TenantOpen open)
    : open_(std::move(open)),
      limiter_({.seed = seed}),
      right_(secret, kRemembered),
      wrong_(secret, kRememberedWrong) {
  set_options(options);
}

void LoginScheduler::set_options(const Options& options) {
  options_ = options;
  service_queue_.running().resize(options.questions_max);
  limiter_.set_limits(options.max_failures_user, options.max_failures_address);
  right_.set_period(options.remember_ms);
  wrong_.set_period(options.remember_ms);
}

LoginMemory::Digest LoginScheduler::right(const Login& login) const {
  return right_.digest({"right", login.name, login.hash.text(), login.password});
}

/// Returns the cache key of a failed login. The key includes the directory's version, so a reload
/// invalidates all cached failures. It must not include the password hash instead. Unknown names
/// borrow a hash that may change at a reload, so only they would miss the cache, and the slower
/// answer would reveal which names exist.
LoginMemory::Digest LoginScheduler::wrong(const Login& login) const {
  return wrong_.digest({"wrong", login.name, std::to_string(login.rules), login.password});
}

FailureLimiter::Fingerprint LoginScheduler::fingerprint(const Login& login) const {
  if (login.proved) return {FailureLimiter::Fingerprint::kHidden, 0};
  constexpr std::uint64_t kValues = 1 << 20;
  const auto bits = [&](std::string_view part) {
    return static_cast<std::uint32_t>(wrong_.digest({"bits", login.name, part})[0] % kValues);
  };
  return {bits(login.password), login.question.empty() ? 0 : bits(login.question)};
}

bool LoginScheduler::is_blocked(const Login& login, std::uint64_t now_ms) const {
  return limiter_.blocked(login.name, login.address, now_ms) ||
         (login.is_variant && limiter_.blocks_variants(login.address, now_ms));
}

/// Answers the login at once if a failure limit blocks it or its result is cached. Returns true if
/// it was answered, or passed on.
bool LoginScheduler::settle(const Login& login, std::uint64_t now_ms) {
  if (!tries_password(login)) return false;
  if (is_blocked(login, now_ms)) {
    answer(login, LoginResult::limited);
    return true;
  }
  // Not cached here: the answer of the HTTP service or the database may change at any time.
  if (!login.question.empty() || login.lookup) return false;
  if (right_.has(right(login), login.tenant, now_ms) && login.known) {
    limiter_.succeeded(login.name, login.address, now_ms);
    answer(login, LoginResult::yes);
  } else if (wrong_.has(wrong(login), login.tenant, now_ms)) {
    if (falls_back(login, now_ms)) return true;
    refuse(login, now_ms);  // this password has failed before, so do not count it as a new guess
  } else {
    return false;
  }
  ++remembered_;
  return true;
}

/// Passes a login with a wrong password on to the database, if it may have a row there.
bool LoginScheduler::falls_back(Login login, std::uint64_t now_ms) {
  if (!login.fallback) return false;
  login.lookup = std::exchange(login.fallback, nullptr);
  enqueue(std::move(login), now_ms);
  return true;
}

/// Refuses a wrong password. While an address is blocked, only names that have logged in from it
/// before get this far. Answer `limited` then, as for all other names, so that an attacker cannot
/// tell which names have logged in from there.
void LoginScheduler::refuse(const Login& login, std::uint64_t now_ms) {
  const bool blocked = limiter_.blocks_strangers(login.name, login.address, now_ms);
  answer(login, blocked ? LoginResult::limited : LoginResult::no);
}

/// Answers a login that a SCRAM exchange or the database has decided. Failures count against the
/// same limits as wrong passwords.
void LoginScheduler::judge_proof(const Login& login, std::uint64_t now_ms) {
  if (is_blocked(login, now_ms)) {
    answer(login, LoginResult::limited);
  } else if (login.known && *login.proved) {
    limiter_.succeeded(login.name, login.address, now_ms, &login.fingerprint);
    answer(login, LoginResult::yes);
  } else {
    refuse(login, now_ms);
    limiter_.failed(login.name, login.address, now_ms, &login.fingerprint);
  }
}

void LoginScheduler::take(Login login, std::uint64_t now_ms) {
  if (login.lookup && login.lookup->is_refresh) {
    // One line without a limit, so that a slow database still gets to each client in turn.
    login.tenant = login.address = "";
    login.deadline_ms = now_ms + options_.timeout_ms;
    refreshes_.push(std::move(login), SIZE_MAX);
    return;
  }
  if (!tries_password(login)) return enqueue(std::move(login), now_ms);
  login.fingerprint = fingerprint(login);
  const auto seen = limiter_.comes(login.name, login.address, login.fingerprint, now_ms);
  login.has_failed = seen != FailureLimiter::Seen::never;
  login.is_variant = seen == FailureLimiter::Seen::variant;
  if (login.proved) return judge_proof(login, now_ms);
  if (!settle(login, now_ms)) enqueue(std::move(login), now_ms);
}

void LoginScheduler::enqueue(Login login, std::uint64_t now_ms) {
  const bool has_failed = login.has_failed;
  login.deadline_ms = now_ms + options_.timeout_ms;
  LoginQueue& queue = !login.question.empty() ? service_queue_ : login.lookup ? lookups_ : queue_;
  const std::size_t max = &queue == &queue_ ? options_.queue_max : kServiceQueueMax;
  if (has_failed && queue.size() >= max) return answer(login, LoginResult::busy);
  const std::uint64_t id = login.id;
  for (const Login& gives_way : queue.push(std::move(login), max))
    answer(gives_way, LoginResult::busy);
  // Retries of a login that has failed before do not count against the usual failure limits. Serve
  // them last, so that they cannot delay other logins.
  if (has_failed) queue.postpone(id);
}

void LoginScheduler::drop(std::uint64_t id) {
  for (LoginQueue* queue : {&queue_, &service_queue_, &lookups_, &refreshes_}) queue->drop(id);
}

void LoginScheduler::postpone(std::uint64_t id) {
  for (LoginQueue* queue : {&queue_, &service_queue_, &lookups_}) queue->postpone(id);
}

std::optional<Login> LoginScheduler::next(std::uint64_t now_ms) { return next_of(queue_, now_ms); }

std::optional<Login> LoginScheduler::next_question(std::uint64_t now_ms) {
  std::optional<Login> login = next_of(service_queue_, now_ms);
  if (login) service_queue_.running().of(login->tenant).add(1);
  return login;
}

bool LoginScheduler::told(const Login& login, ServiceResult result, std::uint64_t now_ms) {
  service_queue_.running().of(login.tenant).remove(1);
  if (result == ServiceResult::allow) {
    limiter_.succeeded(login.name, login.address, now_ms, &login.fingerprint,
                       !login.password.empty());
  }
  if (result != ServiceResult::deny) return true;
  // While this address is blocked, names that are new to it get `limited`. Give the same answer
  // here, to hide that this name has logged in from the address before.
  const bool hidden = limiter_.blocks_strangers(login.name, login.address, now_ms);
  if (hidden) answer(login, LoginResult::limited);
  limiter_.failed(login.name, login.address, now_ms, &login.fingerprint);
  return !hidden;
}

/// Refreshes get every fourth turn, so that a flood of logins cannot keep a deleted user connected.
std::optional<Login> LoginScheduler::next_lookup(std::uint64_t now_ms) {
  std::optional<Login> login = turns_ % 4 == 0 ? refreshes_.pop() : std::nullopt;
  if (!login) login = next_of(lookups_, now_ms);
  if (!login) login = refreshes_.pop();
  delayed_refreshes_ += login && login->lookup->is_refresh && now_ms >= login->deadline_ms;
  turns_ += login.has_value();
  return login;
}

void LoginScheduler::looked_up(Login login, LookupResultRef found, std::uint64_t now_ms) {
  login.found = found;
  if (tries_password(login)) is_database_failing_ = !found->is_answered();
  if (!found->is_answered()) return answer(login, LoginResult::unavailable);
  if (!tries_password(login)) return answer(login, LoginResult::yes);
  login.lookup = nullptr;
  login.known = found->outcome == LookupResult::found;
  if (found->hash) decoy_ = found->hash;
  if (!found->hash && (login.known || !decoy_)) {
    // The database has compared the password, or there is no hash yet for hiding unknown names.
    login.proved = login.known;
    return judge_proof(login, now_ms);
  }
  login.hash = *decoy_;
  login.rules = found->hash_digest;
  // All spellings of a name share its limit of failures.
  const std::string name = found->claims.tenant ? *found->claims.tenant + "/" + found->claims.user
                                                : spelled_out(found->claims.user);
  if (login.known && std::exchange(login.name, name) != name) return take(std::move(login), now_ms);
  if (!settle(login, now_ms)) enqueue(std::move(login), now_ms);
}

std::optional<Login> LoginScheduler::next_of(LoginQueue& queue, std::uint64_t now_ms) {
  while (std::optional<Login> login = queue.pop()) {
    if (now_ms >= login->deadline_ms) {
      answer(*login, LoginResult::busy);
    } else if (settle(*login, now_ms)) {
      // Nothing to do: settle() has answered the login. While the login was queued, its result was
      // cached or a failure limit was reached.
    } else if (login->paced && !open_(login->tenant)) {
      answer(*login, LoginResult::tenant_rate);
    } else {
      return login;
    }
  }
  return std::nullopt;
}

void LoginScheduler::compared(const Login& login, PasswordHash::Match match, std::uint64_t now_ms) {
  if (match == PasswordHash::Match::failed) {
    answer(login, LoginResult::unavailable);
  } else if (login.known && match == PasswordHash::Match::yes) {
    right_.add(right(login), login.tenant, now_ms);
    limiter_.succeeded(login.name, login.address, now_ms, &login.fingerprint);
    answer(login, LoginResult::yes);
  } else {
    // Answer first and count the failure afterwards. Otherwise the last permitted attempt would
    // already be reported as `limited`.
    wrong_.add(wrong(login), login.tenant, now_ms);
    // The client need not wait for the database to know that this guess was wrong. But devices
    // that have moved there must not block their address, so that counts only while it fails.
    const bool is_passed_on = falls_back(login, now_ms);
    if (is_passed_on && !is_database_failing_)
      return limiter_.guessed(login.name, login.address, now_ms);
    if (!is_passed_on) refuse(login, now_ms);
    limiter_.failed(login.name, login.address, now_ms, &login.fingerprint);
  }
}

}  // namespace skald::auth
