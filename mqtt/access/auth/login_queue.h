// The queue of logins that wait for password verification.
//
// Does no I/O. Tenants take turns, and so do the addresses within a tenant, so a flood starves
// nobody. A login is postponed behind all others if it has failed before, or if its client has
// half-closed the connection. On overflow, postponed logins are dropped first. After that, the
// busiest address of the tenant with the most logins loses its newest.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "mqtt/access/auth/failure_limiter.h"
#include "mqtt/access/auth/lookup.h"
#include "mqtt/access/auth/password.h"
#include "mqtt/access/tenant/budget.h"
#include "mqtt/access/tenant/fair_pool.h"

namespace skald::auth {

struct Login {
  std::uint64_t id = 0;
  std::string name{};    // "tenant/user"; see spelled_out()
  std::string tenant{};  // selects the queue to wait in; empty for unknown tenants
  bool paced = false;    // subject to the tenant's connect rate
  // False if the user does not exist. `hash` is then checked only to make the refusal take the
  // usual time.
  bool known = false;
  std::string password{};
  std::string address{};
  PasswordHash hash{};
  std::uint64_t rules = 0;  // version of the directory that `hash` comes from
  std::uint64_t deadline_ms = 0;
  // Set only if there is no password to verify, as with SCRAM. True if the proof was right.
  std::optional<bool> proved{};
  std::string question{};  // if not empty, send this to the HTTP service instead of checking a hash
  std::string user_name{};  // the user name that the client sent; set only if `question` is set
  LookupRef lookup{};       // if set, ask the database first
  LookupRef fallback{};     // if set, ask the database when `hash` does not match
  // Set by the scheduler.
  LookupResultRef found{};  // takes the place of `lookup`
  FailureLimiter::Fingerprint fingerprint{};
  bool has_failed = false;  // the same login has failed before
  bool is_variant = false;
};

class LoginQueue {
 public:
  /// Adds the login. Returns those that are dropped for lack of room, which may include this one.
  std::vector<Login> push(Login login, std::size_t max);
  /// Returns the next login of a tenant that has room in running().
  std::optional<Login> pop();
  /// The logins that are being checked. The caller keeps this count, if it needs a limit.
  tenant::Budget& running() { return running_; }
  /// Removes the login from the queue, if it is still there.
  void drop(std::uint64_t id);
  void postpone(std::uint64_t id);
  std::size_t size() const { return prompt_.held() + late_.held(); }

 private:
  using Pool = tenant::FairPool<std::uint64_t, Login>;  // by id

  Pool prompt_{tenant::GivesWay::newest, SIZE_MAX};
  Pool late_{tenant::GivesWay::newest, SIZE_MAX};  // postponed logins
  tenant::Budget running_;
};

}  // namespace skald::auth
