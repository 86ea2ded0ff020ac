// The turns at the database, and the watch over it. tests/scripts/access/database.txt has what rows
// mean.
#include <boost/test/unit_test.hpp>

#include "mqtt/access/auth/database_watch.h"
#include "mqtt/access/auth/login_scheduler.h"

namespace skald::auth::lookup_test {
namespace {

LoginScheduler make_scheduler() {
  return {{.max_failures_user = 1, .queue_max = 10, .timeout_ms = 10'000},
          7,
          std::string(32, 'k'),
          [](std::string_view) { return true; }};
}

Login login_of(std::uint64_t id, bool is_refresh, const std::string& name = "default/bob") {
  return {.id = id,
          .name = name,
          .password = "guess",
          .lookup = std::make_shared<const Lookup>(
              Lookup{.database = {}, .logs_in = true, .is_refresh = is_refresh})};
}

LookupResultRef result_of(LookupResult result) {
  return std::make_shared<const LookupResult>(std::move(result));
}

BOOST_AUTO_TEST_CASE(a_flood_of_logins_leaves_every_fourth_turn_to_refreshes) {
  LoginScheduler scheduler = make_scheduler();
  for (std::uint64_t id = 1; id <= 200; ++id) scheduler.take(login_of(id, id > 100), 0);
  int refreshes = 0;
  for (int turn = 0; turn < 100; ++turn) refreshes += scheduler.next_lookup(0)->lookup->is_refresh;
  BOOST_TEST(refreshes == 25);
}

BOOST_AUTO_TEST_CASE(failed_logins_of_a_name_do_not_stop_its_refresh) {
  LoginScheduler scheduler = make_scheduler();
  scheduler.take(login_of(1, false), 0);
  scheduler.looked_up(*scheduler.next_lookup(0), result_of({LookupResult::no_user}), 0);
  scheduler.take(login_of(2, false), 0);
  BOOST_TEST((scheduler.answers().back().result == LoginResult::limited));
  scheduler.take(login_of(3, true), 0);
  BOOST_TEST(scheduler.next_lookup(0)->id == 3U);
}

BOOST_AUTO_TEST_CASE(a_failure_of_the_database_is_no_failed_login) {
  LoginScheduler scheduler = make_scheduler();
  for (std::uint64_t id = 1; id <= 5; ++id) {
    scheduler.take(login_of(id, false), 0);
    scheduler.looked_up(scheduler.next_lookup(0).value(), result_of({LookupResult::failed}), 0);
    BOOST_TEST((scheduler.answers().at(0).result == LoginResult::unavailable));
  }
}

BOOST_AUTO_TEST_CASE(an_unknown_name_costs_a_hash_and_is_refused_even_if_that_matches) {
  LoginScheduler scheduler = make_scheduler();
  const PasswordHash hash = *PasswordHash::pbkdf2("guess", "salt", 1);
  scheduler.take(login_of(1, false), 0);
  scheduler.looked_up(*scheduler.next_lookup(0),
                      result_of({.claims = {.user = "bob"}, .hash = hash}), 0);
  scheduler.take(login_of(2, false, "default/eve"), 0);
  scheduler.looked_up(*scheduler.next_lookup(0), result_of({LookupResult::no_user}), 0);
  for (const LoginResult wanted : {LoginResult::yes, LoginResult::no}) {
    const Login login = scheduler.next(0).value();
    BOOST_TEST((login.hash == hash));
    scheduler.compared(login, PasswordHash::Match::yes, 0);
    BOOST_TEST((scheduler.answers().at(0).result == wanted));
  }
}

BOOST_AUTO_TEST_CASE(late_refreshes_keep_their_order_and_are_counted) {
  constexpr std::uint64_t kCount = LoginScheduler::kServiceQueueMax + 3;
  LoginScheduler scheduler = make_scheduler();
  for (std::uint64_t id = kCount; id > 0; --id) {
    Login login = login_of(id, true);
    login.address = id > 5 ? "192.0.2.1" : "192.0.2.2";
    scheduler.take(std::move(login), 0);
  }
  std::uint64_t wanted = kCount;
  while (const std::optional<Login> login = scheduler.next_lookup(10'000))
    wanted -= login->id == wanted;
  BOOST_TEST(wanted == 0U);
  BOOST_TEST(scheduler.delayed_refreshes() == kCount);
  DatabaseWatch watch;
  watch.count_delayed_refreshes(scheduler.delayed_refreshes(), 0);
  watch.take({}, kRefreshAgainMs);
  BOOST_TEST(watch.trouble().starts_with("sql_refresh_s: "));
}

BOOST_AUTO_TEST_CASE(trouble_is_logged_once_and_ends_without_a_client) {
  const auto database = std::make_shared<const config::Database>();
  const LookupResult failure{LookupResult::failed, "sql_url", "it is\ndown"};
  DatabaseWatch watch;
  BOOST_TEST(watch.probe(database, 0).has_value());
  BOOST_TEST(watch.take(failure, 0).size() == 1U);
  BOOST_TEST(watch.take(failure, 1000).empty());
  BOOST_TEST(watch.take({}, 1001).empty());
  BOOST_TEST(watch.trouble() == "sql_url: it is\\u000Adown");
  BOOST_TEST(!watch.probe(database, 1500));
  BOOST_TEST(watch.probe(database, 3000).has_value());
  BOOST_TEST(watch.take({LookupResult::no_user}, 3000).size() == 1U);
  BOOST_TEST(watch.trouble().empty());
  BOOST_TEST(!watch.probe(database, 7999));
}

}  // namespace
}  // namespace skald::auth::lookup_test
