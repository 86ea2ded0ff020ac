#include <boost/test/unit_test.hpp>
#include <string>

#include "mqtt/access/auth/failure_limiter.h"

namespace skald::auth::limiter_test {
namespace {

std::string address(int n) { return "198.51.100." + std::to_string(n); }

BOOST_AUTO_TEST_CASE(failures_are_limited_by_user_and_by_address) {
  FailureLimiter limiter(
      {.by_user = 5, .by_address = 3, .fade_ms = 10'000, .max_block_ms = 60'000});
  std::uint64_t now = 1000;
  for (int i = 0; i < 2; ++i) limiter.failed("t/bob", "192.0.2.1", now);
  BOOST_TEST(!limiter.blocked("t/bob", "192.0.2.1", now));
  limiter.failed("t/eve", "192.0.2.1", now);
  BOOST_TEST(limiter.blocked("t/bob", "192.0.2.1", now));  // blocked by address
  BOOST_TEST(limiter.blocked("t/kim", "192.0.2.1", now));
  BOOST_TEST(!limiter.blocked("t/bob", "192.0.2.2", now));
  for (int i = 0; i < 3; ++i) limiter.failed("t/bob", address(i), now);
  BOOST_TEST(limiter.blocked("t/bob", "203.0.113.9", now));  // blocked by name
  BOOST_TEST(!limiter.blocked("t/kim", "203.0.113.9", now));
  now += 1000;
  BOOST_TEST(!limiter.blocked("t/bob", "203.0.113.9", now));
  limiter.failed("t/bob", "203.0.113.9", now);  // another failure doubles the block to 2 s
  BOOST_TEST(limiter.blocked("t/bob", "203.0.113.9", now + 1999));
  BOOST_TEST(!limiter.blocked("t/bob", "203.0.113.9", now + 2000));
  for (int i = 0; i < 40; ++i) limiter.failed("t/bob", "203.0.113.9", now);
  BOOST_TEST(limiter.blocked("t/bob", "203.0.113.9", now + 59'999));
  BOOST_TEST(!limiter.blocked("t/bob", "203.0.113.9", now + 60'000));
  now += 1'000'000;  // the failures are now long past
  limiter.failed("t/bob", "203.0.113.9", now);
  BOOST_TEST(!limiter.blocked("t/bob", "203.0.113.9", now));
}

BOOST_AUTO_TEST_CASE(a_tenant_does_not_keep_out_another_behind_the_same_address) {
  FailureLimiter limiter({.by_user = 0, .by_address = 3});
  for (int i = 0; i < 20; ++i) limiter.failed("red/bob", "192.0.2.1", 1);
  BOOST_TEST(limiter.blocked("red/kim", "192.0.2.1", 1));
  BOOST_TEST(!limiter.blocked("blue/eve", "192.0.2.1", 1));
  // An attacker cannot get unlimited guesses by inventing tenants.
  for (int i = 0; i < 10; ++i) limiter.failed(std::to_string(i) + "/x", "192.0.2.1", 1);
  BOOST_TEST(limiter.blocked("blue/eve", "192.0.2.1", 1));
}

BOOST_AUTO_TEST_CASE(friends_are_not_kept_out_by_what_others_do) {
  FailureLimiter limiter({.by_user = 5, .by_address = 5, .max_block_ms = 60'000});
  limiter.succeeded("t/bob", "192.0.2.1", 1);
  for (int i = 0; i < 5; ++i) limiter.failed("t/bob", address(i), 1);   // attackers know bob's name
  for (int i = 0; i < 5; ++i) limiter.failed("t/eve", "192.0.2.1", 1);  // eve shares bob's address
  BOOST_TEST(!limiter.blocked("t/bob", "192.0.2.1", 1));
  BOOST_TEST(limiter.blocked("t/bob", "192.0.2.2", 1));
  BOOST_TEST(limiter.blocked("t/kim", "192.0.2.1", 1));
  BOOST_TEST(limiter.blocks_strangers("t/bob", "192.0.2.1", 1));
  // Wrong passwords for bob are limited even at the address where he usually logs in. The block
  // affects no other user or address.
  const std::uint64_t later = 200'000;
  for (int i = 0; i < 5; ++i) limiter.failed("t/bob", "192.0.2.1", later);
  BOOST_TEST(limiter.blocked("t/bob", "192.0.2.1", later));
  BOOST_TEST(!limiter.blocked("t/bob", "192.0.2.2", later));
  BOOST_TEST(!limiter.blocked("t/kim", "192.0.2.1", later));
  // Bob's usual address is trusted only for kFriendMs after his last login. After that, failed
  // logins from elsewhere block him there, too.
  const std::uint64_t much_later = later + FailureLimiter::kFriendMs;
  for (int i = 0; i < 5; ++i) limiter.failed("t/bob", address(i), much_later);
  BOOST_TEST(limiter.blocked("t/bob", "192.0.2.1", much_later));
}

BOOST_AUTO_TEST_CASE(a_success_elsewhere_changes_nothing_for_strangers) {
  FailureLimiter limiter({.by_user = 5, .by_address = 0});
  for (int i = 0; i < 5; ++i) {
    limiter.failed("t/bob", address(i), 1);
    limiter.failed("t/nobody", address(i), 1);
    // A successful login must not reset bob's failure count. Otherwise an attacker could tell bob
    // from a name that does not exist.
    limiter.succeeded("t/bob", "192.0.2.1", 1);
  }
  BOOST_TEST(limiter.blocked("t/bob", "203.0.113.1", 1));
  BOOST_TEST(limiter.blocked("t/nobody", "203.0.113.1", 1));
}

BOOST_AUTO_TEST_CASE(an_address_with_many_users_may_have_more_failures) {
  FailureLimiter limiter({.by_user = 0, .by_address = 2});
  for (int i = 0; i < 100; ++i) limiter.succeeded("t/" + std::to_string(i % 20), "192.0.2.1", 1);
  for (int i = 0; i < 11; ++i) limiter.failed("t/eve", "192.0.2.1", 1);
  BOOST_TEST(!limiter.blocked("t/kim", "192.0.2.1", 1));
  limiter.failed("t/eve", "192.0.2.1", 1);
  BOOST_TEST(limiter.blocked("t/kim", "192.0.2.1", 1));
}

BOOST_AUTO_TEST_CASE(variants_of_a_wrong_login_block_only_variants) {
  using Fingerprint = FailureLimiter::Fingerprint;
  // A "variant" is a retry of a failed login that may well use the same password. Either SCRAM
  // hides the password, or only the client id has changed.
  for (const std::uint32_t password : {Fingerprint::kHidden, 7U}) {
    FailureLimiter limiter({.by_user = 0, .by_address = 3});
    for (std::uint32_t i = 0; i < 4; ++i) {
      const Fingerprint login{password, password == 7 ? i : 0};
      const FailureLimiter::Seen seen = limiter.comes("t/bob", "192.0.2.1", login, 1);
      BOOST_TEST((seen == (i == 0 ? FailureLimiter::Seen::never : FailureLimiter::Seen::variant)));
      BOOST_TEST(!limiter.blocks_variants("192.0.2.1", 1));
      limiter.failed("t/bob", "192.0.2.1", 1, &login);
    }
    BOOST_TEST(limiter.blocks_variants("192.0.2.1", 1));
    BOOST_TEST(!limiter.blocked("t/kim", "192.0.2.1", 1));
  }
}

BOOST_AUTO_TEST_CASE(guests_do_not_raise_the_limits_of_their_address) {
  FailureLimiter limiter({.by_user = 0, .by_address = 2});
  for (int i = 0; i < 100; ++i)
    limiter.succeeded(std::to_string(i), "192.0.2.1", 1, nullptr, false);
  for (int i = 0; i < 2; ++i) limiter.failed("t/eve", "192.0.2.1", 1);
  BOOST_TEST(limiter.blocked("t/kim", "192.0.2.1", 1));
}

BOOST_AUTO_TEST_CASE(addresses_of_one_network) {
  FailureLimiter limiter({.by_user = 0, .by_address = 2});
  limiter.failed("a", "2001:db8:0:1::1", 1);
  limiter.failed("b", "2001:db8:0:1:ffff::2", 1);
  BOOST_TEST(limiter.blocked("c", "2001:db8:0:1::3", 1));
  BOOST_TEST(!limiter.blocked("c", "2001:db8:0:2::3", 1));
  limiter.failed("a", "::ffff:192.0.2.1", 1);
  limiter.failed("a", "192.0.2.1", 1);
  BOOST_TEST(limiter.blocked("c", "192.0.2.1", 1));
  limiter.set_limits(0, 0);
  BOOST_TEST(!limiter.blocked("c", "192.0.2.1", 1));
}

BOOST_AUTO_TEST_CASE(a_flood_of_names_does_not_wash_out_a_count) {
  FailureLimiter limiter({.by_user = 5, .by_address = 0, .places = 64});
  limiter.succeeded("friend", "y", 1);
  for (int i = 0; i < 4; ++i) limiter.failed("victim", "x", 1);
  for (int i = 0; i < 100'000; ++i) limiter.failed("made-up-" + std::to_string(i), "x", 1);
  limiter.failed("victim", "x", 1);
  BOOST_TEST(limiter.blocked("victim", "x", 1));
  for (int i = 0; i < 5; ++i) limiter.failed("friend", "x", 1);
  BOOST_TEST(!limiter.blocked("friend", "y", 1));
}

}  // namespace
}  // namespace skald::auth::limiter_test
