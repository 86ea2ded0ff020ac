#include "mqtt/access/auth/failure_limiter.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>

#include "config/base/random.h"
#include "config/endpoint.h"

namespace skald::auth {

namespace {

constexpr char kUser = 'u';
constexpr char kAddress = 'a';
constexpr char kAnyTenant = 't';
constexpr char kFriend = 'f';
constexpr char kCrowd = 'c';
constexpr char kWrong = 'w';
constexpr char kVariants = 'v';
constexpr std::uint64_t kFirstBlockMs = 1000;

std::string_view tenant_of(std::string_view name) {
  const std::size_t slash = name.find('/');
  return slash == std::string_view::npos ? std::string_view{} : name.substr(0, slash);
}

}  // namespace

std::string network_of(std::string_view address) {
  const std::optional<config::Address> parsed = config::parse_address(address);
  if (!parsed) return std::string(address);
  const std::string bytes(parsed->bits.begin(), parsed->bits.end());
  return parsed->ipv4() != nullptr ? bytes.substr(10) : bytes.substr(0, 8);
}

FailureLimiter::FailureLimiter(const Options& options)
    : options_(options),
      places_(std::bit_ceil(std::max(options.places, kWays))),
      friends_(places_.size()),
      crowds_(places_.size()),
      wrong_(places_.size()) {}

void FailureLimiter::set_limits(std::uint32_t by_user, std::uint32_t by_address) {
  options_.by_user = by_user;
  options_.by_address = by_address;
}

std::uint64_t FailureLimiter::key_of(char kind, std::string_view name,
                                     std::string_view network) const {
  std::uint64_t hash = Random(options_.seed ^ static_cast<unsigned char>(kind)).next();
  const auto add = [&hash](std::string_view text) {
    for (const char c : text) hash = Random(hash ^ static_cast<unsigned char>(c)).next();
    hash = Random(hash ^ 0x100).next();  // separates the strings: 0x100 differs from every byte
  };
  add(name);
  add(network);
  return hash | 1;  // never 0, which marks an empty slot
}

std::size_t FailureLimiter::neighbourhood(const Table& table, std::uint64_t key) {
  return (key >> 1) & (table.size() - kWays);  // index of the bucket's first slot
}

const FailureLimiter::Place* FailureLimiter::find(const Table& table, std::uint64_t key) {
  const auto first = table.begin() + static_cast<std::ptrdiff_t>(neighbourhood(table, key));
  const auto found =
      std::find_if(first, first + kWays, [key](const Place& place) { return place.key == key; });
  return found == first + kWays ? nullptr : &*found;
}

FailureLimiter::Place* FailureLimiter::find(Table& table, std::uint64_t key) {
  return const_cast<Place*>(find(std::as_const(table), key));
}

std::uint64_t FailureLimiter::key_of_login(std::string_view name, std::string_view network,
                                           Fingerprint login) const {
  return Random(key_of(kWrong, name, network) + login.password).next() | 1;
}

const FailureLimiter::Place* FailureLimiter::find_friend(std::string_view name,
                                                         std::string_view network,
                                                         std::uint64_t now_ms) const {
  const Place* found = find(friends_, key_of(kFriend, name, network));
  return found != nullptr && now_ms < found->used_ms + kFriendMs ? found : nullptr;
}

std::uint32_t FailureLimiter::faded(const Place& place, std::uint64_t now_ms) const {
  if (now_ms <= place.last_ms) return place.count;
  const std::uint64_t gone = (now_ms - place.last_ms) / options_.fade_ms;
  return gone >= place.count ? 0 : place.count - static_cast<std::uint32_t>(gone);
}

FailureLimiter::Place& FailureLimiter::take(Table& table, std::uint64_t key, std::uint64_t now_ms) {
  const auto first = table.begin() + static_cast<std::ptrdiff_t>(neighbourhood(table, key));
  const auto worth = [this, now_ms](const Place& place) {
    return std::pair(place.used_ms, faded(place, now_ms));
  };
  auto least = first;
  for (auto place = first; place != first + kWays; ++place) {
    if (place->key == key) return *place;
    if (worth(*place) < worth(*least)) least = place;
  }
  *least = Place{.key = key, .last_ms = now_ms};
  return *least;
}

/// True if this failure count currently blocks logins. A `limit` of 0 means no limit.
bool FailureLimiter::blocks(const Place* place, std::uint32_t limit, std::uint64_t now_ms) const {
  if (place == nullptr || limit == 0 || place->count < limit) return false;
  const std::uint32_t doublings = std::min<std::uint32_t>(place->count - limit, 20);
  return now_ms < place->last_ms + std::min(options_.max_block_ms, kFirstBlockMs << doublings);
}

bool FailureLimiter::blocks_strangers(std::string_view name, std::string_view address,
                                      std::uint64_t now_ms) const {
  const auto holds = [this, now_ms](std::uint64_t key, std::uint32_t limit) {
    return blocks(find(places_, key), limit, now_ms);
  };
  if (holds(key_of(kUser, name), options_.by_user)) return true;
  if (options_.by_address == 0) return false;
  const std::string network = network_of(address);
  const Place* crowd = find(crowds_, key_of(kCrowd, {}, network));
  const std::uint32_t more = crowd == nullptr ? 0 : crowd->count / 2;
  return holds(key_of(kAddress, tenant_of(name), network), options_.by_address + more) ||
         holds(key_of(kAnyTenant, {}, network), options_.by_address * kAllTenants + more);
}

bool FailureLimiter::blocked(std::string_view name, std::string_view address,
                             std::uint64_t now_ms) const {
  if (const Place* known = find_friend(name, network_of(address), now_ms)) {
    return blocks(known, options_.by_user != 0 ? options_.by_user : options_.by_address, now_ms);
  }
  return blocks_strangers(name, address, now_ms);
}

void FailureLimiter::count(Place& place, std::uint64_t now_ms) const {
  place.count = faded(place, now_ms) + 1;
  place.last_ms = now_ms;
}

FailureLimiter::Seen FailureLimiter::comes(std::string_view name, std::string_view address,
                                           Fingerprint login, std::uint64_t now_ms) {
  const std::string network = network_of(address);
  Place* wrong = find(wrong_, key_of_login(name, network, login));
  if (wrong == nullptr) return Seen::never;
  wrong->used_ms = now_ms;
  if (std::exchange(wrong->count, 0) != 0) {
    Place* place = find(places_, key_of(kAddress, tenant_of(name), network));
    if (place != nullptr && place->count > 0) --place->count;
  }
  if (login.password != Fingerprint::kHidden) {
    return wrong->rest == login.rest ? Seen::same : Seen::variant;
  }
  // With SCRAM, we cannot tell whether a retry uses the same password, so it counts as a possible
  // new guess (a variant). Make an exception for a name that has logged in from this address
  // before. Such a name has its own failure count, so that other clients cannot lock it out.
  return find_friend(name, network, now_ms) != nullptr ? Seen::never : Seen::variant;
}

bool FailureLimiter::blocks_variants(std::string_view address, std::uint64_t now_ms) const {
  return blocks(find(places_, key_of(kVariants, {}, network_of(address))), options_.by_address,
                now_ms);
}

void FailureLimiter::failed(std::string_view name, std::string_view address, std::uint64_t now_ms,
                            const Fingerprint* login) {
  const std::string network = network_of(address);
  const bool is_known = find_friend(name, network, now_ms) != nullptr;
  const bool is_hidden = login != nullptr && login->password == Fingerprint::kHidden;
  const auto count_for = [&](std::uint64_t key) { count(take(places_, key, now_ms), now_ms); };
  bool repeats = false;
  if (login != nullptr) {
    const std::uint64_t key = key_of_login(name, network, *login);
    repeats = find(wrong_, key) != nullptr;
    Place& wrong = take(wrong_, key, now_ms);
    wrong.used_ms = now_ms;
    if (!repeats) wrong.count = is_known ? 0 : 1;
    const bool differs = std::exchange(wrong.rest, login->rest) != login->rest;
    if (repeats && (is_hidden ? !is_known : differs)) count_for(key_of(kVariants, {}, network));
  }
  if (repeats && !is_hidden) return;
  if (is_known) return count(take(friends_, key_of(kFriend, name, network), now_ms), now_ms);
  if (options_.by_user != 0) count_for(key_of(kUser, name));
  if (repeats || options_.by_address == 0) return;
  count_for(key_of(kAddress, tenant_of(name), network));
  count_for(key_of(kAnyTenant, {}, network));
}

void FailureLimiter::guessed(std::string_view name, std::string_view address,
                             std::uint64_t now_ms) {
  const std::string network = network_of(address);
  if (find_friend(name, network, now_ms) != nullptr)
    return count(take(friends_, key_of(kFriend, name, network), now_ms), now_ms);
  if (options_.by_user != 0) count(take(places_, key_of(kUser, name), now_ms), now_ms);
}

void FailureLimiter::succeeded(std::string_view name, std::string_view address,
                               std::uint64_t now_ms, const Fingerprint* login, bool proved) {
  const std::string network = network_of(address);
  if (Place* wrong = login ? find(wrong_, key_of_login(name, network, *login)) : nullptr) {
    *wrong = Place();  // this login failed earlier, but is valid now
  }
  if (proved && find_friend(name, network, now_ms) == nullptr) {
    Place& crowd = take(crowds_, key_of(kCrowd, {}, network), now_ms);
    crowd.used_ms = now_ms;
    if (crowd.count < friends_.size()) ++crowd.count;
  }
  take(friends_, key_of(kFriend, name, network), now_ms).used_ms = now_ms;
}

}  // namespace skald::auth
