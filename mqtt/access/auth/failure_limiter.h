// Limits failed logins, by user name and by address.
//
// Pure: callers pass the time. Names are "tenant/user". A failure counts in three places:
// * For the name.
// * For the address (IPv6: its /64) within the name's tenant, so that tenants behind one address do
//   not block each other.
// * For the address over all tenants, with ten times the limit, so that made-up tenant names do not
//   give new attempts.
// Counts fade by one every `fade_ms`. At the limit, further attempts are refused without a check
// for one second, then two, four, ... up to `max_block_ms`. These refused attempts do not count.
//
// A name that recently logged in from an address is *known* at that address. This pair of name and
// address has its own failure count, and is independent of the three counts above. So an attacker
// can lock out only users who connect from a new address, and guessing is still limited everywhere.
// A successful login does not reset any count, because that would reveal which names are in use.
//
// Many devices may share one address behind a load balancer or NAT, and some keep retrying a wrong
// password. Such retries are not guesses, so they are not counted. The first retry also takes the
// original failure off the address's per-tenant count. That failure stays in the count over all
// tenants, so an attacker cannot escape by sending each guess twice. Both limits of an address grow
// by one for every two names that are known there.
//
// A *variant* is a login that could be either a device's retry or a new guess: the same password
// with another client id, or any further try by SCRAM. Variants have their own limit for each
// address, which blocks only variants.
//
// The hash tables have a fixed size. A full bucket evicts the entry with the lowest failure count,
// so an attacker cannot erase a victim's count by flooding the table with made-up names. The table
// of known names evicts the least recently used entry, and only successful logins add to it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace skald::auth {

/// The key under which an address is limited: an IPv4 address itself, or the /64 of an IPv6
/// address, because providers give each customer a whole /64.
std::string network_of(std::string_view address);

class FailureLimiter {
 public:
  struct Options {
    std::uint32_t by_user = 20;     // failures at which a name is blocked; 0: no limit
    std::uint32_t by_address = 10;  // failures at which an address is blocked; 0: no limit
    std::uint64_t fade_ms = 10'000;
    std::uint64_t max_block_ms = 300'000;
    // The number of entries in each of the hash tables. It is rounded up to a power of two.
    std::size_t places = 16 * 1024;
    std::uint64_t seed = 0;  // seeds the hash function, so that attackers cannot choose collisions
  };

  static constexpr std::uint64_t kFriendMs = 30ULL * 24 * 3600 * 1000;
  // An address's failure limit over all tenants is Options::by_address times this factor.
  static constexpr std::uint32_t kAllTenants = 10;

  explicit FailureLimiter(const Options& options);

  bool blocked(std::string_view name, std::string_view address, std::uint64_t now_ms) const;
  /// Like blocked(), but as if this name had never logged in from this address.
  bool blocks_strangers(std::string_view name, std::string_view address,
                        std::uint64_t now_ms) const;
  /// A short hash of a login attempt, used to recognize a retry of the same attempt. It has too few
  /// bits to recover the password.
  struct Fingerprint {
    /// The value of `password` for SCRAM logins, where the server never sees the password.
    static constexpr std::uint32_t kHidden = ~std::uint32_t{0};

    std::uint32_t password = 0;
    std::uint32_t rest = 0;  // digest of the request to the HTTP login service; 0 if there is none
  };
  enum class Seen : std::uint8_t { never, same, variant };

  /// Tells whether this login has failed before. The first retry also takes the original failure
  /// off the address's per-tenant count. Call it when the login arrives, before blocked().
  Seen comes(std::string_view name, std::string_view address, Fingerprint login,
             std::uint64_t now_ms);
  /// True if the address has retried failed logins with small changes (such as another client id)
  /// too often. Check this in addition to blocked() when comes() has returned Seen::variant.
  bool blocks_variants(std::string_view address, std::uint64_t now_ms) const;
  /// Counts a failed login. Without the fingerprint `login`, it always counts as a new guess, never
  /// as a repeated one.
  void failed(std::string_view name, std::string_view address, std::uint64_t now_ms,
              const Fingerprint* login = nullptr);
  /// Counts a wrong password of a login that another source may still admit, against its name only.
  void guessed(std::string_view name, std::string_view address, std::uint64_t now_ms);
  /// Records a successful login. Set `proved` if the client presented a secret. An address is
  /// allowed more failures the more users have logged in from it with a secret.
  void succeeded(std::string_view name, std::string_view address, std::uint64_t now_ms,
                 const Fingerprint* login = nullptr, bool proved = true);
  /// Changes the limits; counts stay.
  void set_limits(std::uint32_t by_user, std::uint32_t by_address);

 private:
  static constexpr std::size_t kWays = 4;

  struct Place {
    std::uint64_t key = 0;  // the hash from key_of() or key_of_login(); 0 marks an empty slot
    std::uint64_t last_ms = 0;
    std::uint64_t used_ms = 0;  // time of the last success or retry, for LRU eviction
    std::uint32_t count = 0;
    std::uint32_t rest = 0;  // Fingerprint::rest of a failed login
  };
  using Table = std::vector<Place>;

  std::uint64_t key_of(char kind, std::string_view name, std::string_view network = {}) const;
  static std::size_t neighbourhood(const Table& table, std::uint64_t key);
  /// Returns the entry with this key, or null if there is none.
  static const Place* find(const Table& table, std::uint64_t key);
  static Place* find(Table& table, std::uint64_t key);
  std::uint64_t key_of_login(std::string_view name, std::string_view network,
                             Fingerprint login) const;
  const Place* find_friend(std::string_view name, std::string_view network,
                           std::uint64_t now_ms) const;
  Place& take(Table& table, std::uint64_t key, std::uint64_t now_ms);
  std::uint32_t faded(const Place& place, std::uint64_t now_ms) const;
  void count(Place& place, std::uint64_t now_ms) const;
  bool blocks(const Place* place, std::uint32_t limit, std::uint64_t now_ms) const;

  Options options_;
  Table places_;
  Table friends_;
  Table crowds_;  // for each address, how many names have logged in from it
  // Failed logins, keyed by name, address and fingerprint. An entry's count is 1 while the failure
  // counts against the address. A retry of the same login shows that it was not a guess, and takes
  // that failure back.
  Table wrong_;
};

}  // namespace skald::auth
