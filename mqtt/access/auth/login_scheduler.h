// Decides which logins are answered at once, and whose password is verified next.
//
// Does no I/O; callers pass the time. Verifying a password takes tens of milliseconds, so the hash
// threads are the bottleneck after a restart. The scheduler skips verification if:
// * the client has already disconnected,
// * its tenant has reached the connect rate limit, or
// * the result is cached (login_memory.h).
// Thanks to the cache, clients that reconnect after a network outage are admitted at once. A device
// that retries an outdated password is refused cheaply, and the retry does not count as a guess.
// Failure limits are checked before the cache, so a blocked client cannot test passwords.
//
// Logins that an HTTP service decides have the same limits, and a queue of their own. So have those
// that wait for the database; the hash of the row is then verified like any other.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/access/auth/failure_limiter.h"
#include "mqtt/access/auth/login_answer.h"
#include "mqtt/access/auth/login_memory.h"
#include "mqtt/access/auth/login_queue.h"

namespace skald::auth {

enum class LoginResult : std::uint8_t {
  yes,
  no,
  limited,      // too many failures
  tenant_rate,  // the tenant has reached its connect rate
  busy,         // the queue is full, or the login waited too long
  unavailable,  // the password could not be verified, or the database has failed
};

class LoginScheduler {
 public:
  struct Options {
    std::uint32_t max_failures_user = 0;
    std::uint32_t max_failures_address = 0;
    std::size_t queue_max = 1;
    std::uint64_t remember_ms = 0;
    // A login that has been queued for this long is answered with `busy` when its turn comes.
    std::uint64_t timeout_ms = 0;
    std::size_t questions_max = 1;  // requests in flight to the HTTP service; tenants share them
  };
  /// True if the tenant accepts connections now.
  using TenantOpen = std::function<bool(std::string_view tenant)>;

  static constexpr std::size_t kRemembered = 64 * 1024;  // cache size for successful logins
  static constexpr std::size_t kRememberedWrong = 16 * 1024;

  /// The limit of each queue of logins for the HTTP service or the database.
  static constexpr std::size_t kServiceQueueMax = 10'000;

  /// `secret` is the HMAC key of the login caches, and must be 32 random bytes.
  LoginScheduler(const Options& options, std::uint64_t seed, const std::string& secret,
                 TenantOpen open);

  void set_options(const Options& options);

  void take(Login login, std::uint64_t now_ms);
  /// Removes a waiting login whose connection has ended.
  void drop(std::uint64_t id);
  /// Moves the login to the back of the queue. Call it when the client has half-closed the
  /// connection, but has left packets to process after its CONNECT.
  void postpone(std::uint64_t id);
  /// Returns the next login whose password must be verified. Call it when a hash thread is idle,
  /// and report the result to compared().
  std::optional<Login> next(std::uint64_t now_ms);
  void compared(const Login& login, PasswordHash::Match match, std::uint64_t now_ms);
  /// Returns the next login to send to the HTTP service. The caller must report the result to
  /// told().
  std::optional<Login> next_question(std::uint64_t now_ms);
  /// Records the HTTP service's result for a login. Returns true if the caller should pass it to
  /// the client; otherwise the scheduler's own answer appears in answers().
  bool told(const Login& login, ServiceResult result, std::uint64_t now_ms);

  /// Returns the next login for the database. Call it when a connection to it is idle, and report
  /// the result to looked_up().
  std::optional<Login> next_lookup(std::uint64_t now_ms);
  void looked_up(Login login, LookupResultRef found, std::uint64_t now_ms);
  /// The number of refreshes that have waited longer than Options::timeout_ms.
  std::uint64_t delayed_refreshes() const { return delayed_refreshes_; }

  struct Answer {
    std::uint64_t id = 0;
    LoginResult result = LoginResult::no;
    LookupResultRef found{};  ///< set if the database was asked
  };
  /// The decisions since the last call.
  std::vector<Answer> answers() { return std::exchange(answers_, {}); }
  std::size_t waiting() const { return queue_.size() + service_queue_.size() + lookups_.size(); }
  std::uint64_t remembered() const { return remembered_; }

 private:
  std::optional<Login> next_of(LoginQueue& queue, std::uint64_t now_ms);
  FailureLimiter::Fingerprint fingerprint(const Login& login) const;
  bool is_blocked(const Login& login, std::uint64_t now_ms) const;
  bool settle(const Login& login, std::uint64_t now_ms);
  void judge_proof(const Login& login, std::uint64_t now_ms);
  bool falls_back(Login login, std::uint64_t now_ms);
  void refuse(const Login& login, std::uint64_t now_ms);
  void enqueue(Login login, std::uint64_t now_ms);
  void answer(const Login& login, LoginResult result) {
    answers_.push_back({login.id, result, login.found});
  }
  LoginMemory::Digest right(const Login& login) const;
  LoginMemory::Digest wrong(const Login& login) const;

  Options options_;
  TenantOpen open_;
  FailureLimiter limiter_;
  LoginMemory right_;
  LoginMemory wrong_;
  LoginQueue queue_;
  LoginQueue service_queue_;
  LoginQueue lookups_;
  LoginQueue refreshes_;     // at most one for each connection
  std::uint64_t turns_ = 0;  // of those two
  std::uint64_t delayed_refreshes_ = 0;
  bool is_database_failing_ = false;   // by the last lookup of a password
  std::optional<PasswordHash> decoy_;  // the last hash from the database
  std::vector<Answer> answers_;
  std::uint64_t remembered_ = 0;
};

}  // namespace skald::auth
