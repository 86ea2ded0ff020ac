#include "mqtt/access/auth/login_scheduler.h"

#include <boost/test/unit_test.hpp>
#include <map>
#include <set>

namespace skald::auth::login_scheduler_test {
namespace {

using Match = PasswordHash::Match;

const LoginScheduler::Options kOptions{.max_failures_user = 20,
                                       .max_failures_address = 10,
                                       .queue_max = 1000,
                                       .remember_ms = 60'000,
                                       .timeout_ms = 10'000};

struct Scene {
  explicit Scene(const LoginScheduler::Options& options = kOptions)
      : scheduler(options, 7, std::string(32, 'k'),
                  [this](std::string_view tenant) { return !closed.contains(tenant); }) {}

  std::uint64_t take(const std::string& name, const std::string& password = "right",
                     const std::string& address = "192.0.2.1") {
    Login login{.id = ++last,
                .name = name,
                .known = !name.ends_with("/nobody"),
                .password = password,
                .address = address,
                .hash = hash,
                .rules = 1};
    login.tenant = name.substr(0, name.find('/'));
    login.paced = true;
    scheduler.take(std::move(login), now);
    learn();
    return last;
  }
  /// Runs the password comparison for the next login, which takes 30 ms. Returns that login's user
  /// name, or an empty string if no login is waiting.
  std::string compare() {
    const std::optional<Login> login = scheduler.next(now);
    learn();
    if (!login) return {};
    ++comparisons;
    now += 30;
    scheduler.compared(*login, login->password == "right" ? Match::yes : Match::no, now);
    learn();
    return login->name;
  }
  void learn() {
    for (const LoginScheduler::Answer& answer : scheduler.answers()) {
      BOOST_TEST(told.emplace(answer.id, answer.result).second);  // each login is answered once
    }
  }
  bool is(std::uint64_t id, LoginResult result) const {
    const auto found = told.find(id);
    return found != told.end() && found->second == result;
  }

  PasswordHash hash = *PasswordHash::pbkdf2("right", "salt", 1);
  std::set<std::string, std::less<>> closed;
  LoginScheduler scheduler;
  std::map<std::uint64_t, LoginResult> told;
  std::uint64_t now = 1000;
  std::uint64_t last = 0;
  int comparisons = 0;
};

BOOST_AUTO_TEST_CASE(tenants_take_turns) {
  Scene scene;
  for (int i = 0; i < 600; ++i) scene.take("red/u" + std::to_string(i));
  const std::uint64_t eve = scene.take("blue/eve");
  for (int i = 0; i < 3; ++i) scene.compare();
  BOOST_TEST(scene.is(eve, LoginResult::yes));
}

BOOST_AUTO_TEST_CASE(a_full_queue_gives_way_to_tenants_that_have_less) {
  Scene scene({.queue_max = 10, .timeout_ms = 10'000});
  std::uint64_t red = 0;
  for (int i = 0; i < 10; ++i) red = scene.take("red/u" + std::to_string(i));
  BOOST_TEST(scene.is(scene.take("red/more"), LoginResult::busy));
  const std::uint64_t blue = scene.take("blue/eve");
  BOOST_TEST(scene.is(red, LoginResult::busy));
  BOOST_TEST(!scene.told.contains(blue));
  BOOST_TEST(scene.scheduler.waiting() == 10U);
}

BOOST_AUTO_TEST_CASE(nothing_is_compared_for_clients_that_have_gone) {
  Scene scene;
  std::vector<std::uint64_t> gone;
  for (int i = 0; i < 600; ++i) gone.push_back(scene.take("t/n" + std::to_string(i), "no"));
  const std::uint64_t bob = scene.take("t/bob");
  for (const std::uint64_t id : gone) scene.scheduler.drop(id);
  BOOST_TEST(scene.compare() == "t/bob");
  BOOST_TEST(scene.is(bob, LoginResult::yes));
  BOOST_TEST(scene.compare() == "");
  // A client that sends packets after CONNECT and then closes gets the lowest priority. Its login
  // is verified last, and is the first to be dropped when the queue is full.
  const std::uint64_t closed = scene.take("t/closed");
  scene.take("t/kim");
  scene.take("u/kim");
  scene.scheduler.postpone(closed);
  scene.scheduler.postpone(closed);
  BOOST_TEST(scene.compare() != "t/closed");
  BOOST_TEST(scene.compare() != "t/closed");
  BOOST_TEST(scene.compare() == "t/closed");
  scene.scheduler.drop(closed);
  BOOST_TEST(scene.scheduler.waiting() == 0U);
}

/// 1000 different users connect at once. Each gives up after 10 s and retries 1 s later. Logins
/// must keep succeeding as fast as passwords can be compared.
BOOST_AUTO_TEST_CASE(a_storm_gets_in_steadily) {
  Scene scene;
  constexpr int kClients = 1000;
  std::map<std::uint64_t, int> waiting;  // maps a login id to the number of its client
  std::multimap<std::uint64_t, int> coming;
  std::map<std::uint64_t, std::uint64_t> since;
  for (int i = 0; i < kClients; ++i) coming.emplace(scene.now, i);
  int in = 0;
  while (in < kClients && scene.now < 60'000) {
    while (!coming.empty() && coming.begin()->first <= scene.now) {
      const int client = coming.begin()->second;
      coming.erase(coming.begin());
      const std::uint64_t id = scene.take("t/u" + std::to_string(client));
      waiting[id] = client;
      since[id] = scene.now;
    }
    if (scene.compare().empty()) scene.now += 30;
    for (auto one = waiting.begin(); one != waiting.end();) {
      const bool told = scene.told.contains(one->first);
      const bool patient = scene.now < since[one->first] + 10'000;
      in += scene.is(one->first, LoginResult::yes) ? 1 : 0;
      if (!scene.is(one->first, LoginResult::yes) && (told || !patient)) {
        coming.emplace(scene.now + 1000, one->second);
      }
      if (!told && !patient) scene.scheduler.drop(one->first);
      one = told || !patient ? waiting.erase(one) : std::next(one);
    }
  }
  BOOST_TEST(in == kClients);
  BOOST_TEST(scene.comparisons == kClients);
  BOOST_TEST(scene.now < 40'000U);
}

BOOST_AUTO_TEST_CASE(a_login_that_waited_too_long_is_told_so) {
  Scene scene;
  const std::uint64_t bob = scene.take("t/bob");
  scene.now += 10'000;
  BOOST_TEST(scene.compare() == "");
  BOOST_TEST(scene.is(bob, LoginResult::busy));
}

BOOST_AUTO_TEST_CASE(a_tenant_over_its_rate_costs_no_comparison) {
  Scene scene;
  const std::uint64_t bob = scene.take("red/bob");
  scene.closed.insert("red");
  BOOST_TEST(scene.compare() == "");
  BOOST_TEST(scene.is(bob, LoginResult::tenant_rate));
}

BOOST_AUTO_TEST_CASE(what_was_compared_is_remembered) {
  Scene scene;
  for (int i = 0; i < 1000; ++i) scene.take("t/bob");
  scene.compare();
  scene.compare();
  BOOST_TEST(scene.comparisons == 1);  // the waiting logins reused the first result
  BOOST_TEST(scene.told.size() == 1000U);
  BOOST_TEST(scene.is(scene.take("t/bob"), LoginResult::yes));
  // A different password, user or hash needs a new comparison.
  const std::uint64_t others[] = {scene.take("t/bob", "wrong"), scene.take("t/kim"),
                                  scene.take("t/nobody")};
  for (const std::uint64_t id : others) BOOST_TEST(!scene.told.contains(id));
  for (int i = 0; i < 3; ++i) scene.compare();
  scene.hash = *PasswordHash::pbkdf2("changed", "salt", 1);
  BOOST_TEST(!scene.told.contains(scene.take("t/bob")));
  scene.compare();
  // For an unknown name, the password is compared with a decoy hash. The login is refused even if
  // they match.
  BOOST_TEST(scene.is(scene.take("t/nobody"), LoginResult::no));
  scene.now += 60'000;
  BOOST_TEST(!scene.told.contains(scene.take("t/kim")));
  scene.scheduler.set_options({.queue_max = 10, .remember_ms = 0, .timeout_ms = 10'000});
  scene.compare();
  BOOST_TEST(!scene.told.contains(scene.take("t/kim")));
}

BOOST_AUTO_TEST_CASE(an_old_password_keeps_nobody_out) {
  Scene scene;
  for (int i = 0; i < 100; ++i) {  // a device keeps retrying its old password
    const std::uint64_t id = scene.take("t/old", "old");
    scene.compare();
    BOOST_TEST(scene.is(id, LoginResult::no));
  }
  BOOST_TEST(scene.comparisons == 1);
  const std::uint64_t kim = scene.take("t/kim");  // a new user at the same address
  scene.compare();
  BOOST_TEST(scene.is(kim, LoginResult::yes));
}

/// Returns how many seconds it takes until all `good` clients have logged in to a newly started
/// node. They share one address with the `bad` clients, which start `seconds_ahead` seconds
/// earlier. A client retries after 1 s if it was rate-limited, and after 5 s if it was refused.
int seconds_until_all_are_in(int good, int bad, int seconds_ahead) {
  Scene scene;
  struct Device {
    std::string name;
    bool is_good = false;
    std::uint64_t due = 0;
    std::uint64_t id = 0;
  };
  std::vector<Device> devices;  // devices with wrong logins always come first
  for (int i = 0; i < bad; ++i) devices.push_back({"t/" + std::to_string(i) + "/nobody"});
  const std::uint64_t began = scene.now + seconds_ahead * 1000ULL;
  for (int i = 0; i < good; ++i) devices.push_back({"t/" + std::to_string(i), true, began});
  for (int left = good; left > 0 && scene.now < began + 600'000;) {
    for (Device& device : devices) {
      if (device.id == 0 && device.due <= scene.now) {
        device.id = scene.take(device.name, device.is_good ? "right" : "wrong");
      }
      if (!scene.told.contains(device.id)) continue;
      const LoginResult result = scene.told[std::exchange(device.id, 0)];
      left -= result == LoginResult::yes ? 1 : 0;
      device.due = result == LoginResult::yes
                       ? ~std::uint64_t{0}
                       : scene.now + (result == LoginResult::no ? 5000 : 1000);
    }
    if (scene.compare().empty()) scene.now += 100;
  }
  return static_cast<int>((scene.now - began) / 1000);
}

BOOST_AUTO_TEST_CASE(devices_that_repeat_one_wrong_login_cost_others_no_turn) {
  BOOST_TEST(seconds_until_all_are_in(150, 40, 0) < 30);
  BOOST_TEST(seconds_until_all_are_in(150, 40, 60) < 6);  // each comparison takes 30 ms
}

BOOST_AUTO_TEST_CASE(a_guesser_that_repeats_its_guesses_is_stopped) {
  Scene scene;
  for (int i = 0; i < 1000; ++i) {
    for (int again = 0; again < 2; ++again) {
      scene.take("t/" + std::to_string(i), "guess");
      scene.compare();
    }
  }
  BOOST_TEST(scene.comparisons <= 10 * 10 + 1);
}

BOOST_AUTO_TEST_CASE(logins_by_a_service_have_the_same_limits) {
  LoginScheduler::Options options = kOptions;
  options.questions_max = 4;
  Scene scene(options);
  for (int i = 0; i < 300; ++i) {
    const std::string name = "default/" + std::to_string(i);
    scene.scheduler.take(
        {.id = ++scene.last, .name = name, .address = "192.0.2.1", .question = name}, scene.now);
  }
  BOOST_TEST(scene.compare() == "");  // none of these logins needs a hash thread
  int asked = 0;
  for (bool more = true; more;) {
    std::vector<Login> open;
    while (std::optional<Login> login = scene.scheduler.next_question(scene.now))
      open.push_back(*login);
    BOOST_TEST(open.size() <= 4U);
    for (const Login& login : open) scene.scheduler.told(login, ServiceResult::deny, scene.now);
    asked += static_cast<int>(open.size());
    more = !open.empty();
  }
  BOOST_TEST(asked == 12);
  scene.learn();
  BOOST_TEST(scene.is(scene.last, LoginResult::limited));
}

BOOST_AUTO_TEST_CASE(guesses_are_stopped_and_learn_nothing) {
  Scene scene;
  const std::uint64_t bob = scene.take("t/bob");
  scene.compare();
  BOOST_TEST(scene.is(bob, LoginResult::yes));
  int heard = 0;
  for (int i = 0; i < 100; ++i) {
    scene.take("t/kim", "guess" + std::to_string(i));
    heard += scene.compare().empty() ? 0 : 1;
  }
  BOOST_TEST(heard <= 12);
  // Bob has logged in from the blocked address before, but his wrong password gets the same answer
  // as any other name. A different answer would reveal who has logged in from there.
  for (const char* name : {"t/bob", "t/nobody", "t/eve"}) {
    const std::uint64_t id = scene.take(name, "guess");
    scene.compare();
    BOOST_TEST(scene.is(id, LoginResult::limited));
  }
  // While the address is blocked, the cache of verified logins cannot be used to test passwords.
  BOOST_TEST(scene.is(scene.take("t/kim"), LoginResult::limited));
}

BOOST_AUTO_TEST_CASE(an_unused_login_is_forgotten_within_the_period) {
  LoginMemory memory("key", 100);
  memory.set_period(1000);
  memory.add(memory.digest({"early"}), "t", 5000);
  memory.add(memory.digest({"late"}), "t", 5990);
  BOOST_TEST(!memory.has(memory.digest({"early"}), "t", 6000));
  BOOST_TEST(memory.has(memory.digest({"late"}), "t", 6490));
}

BOOST_AUTO_TEST_CASE(a_bounded_number_is_remembered) {
  LoginMemory memory("key", 100);
  memory.set_period(1000);
  const auto digest = [&memory](int i) { return memory.digest({"x", std::to_string(i)}); };
  for (int i = 0; i < 1000; ++i) {
    memory.add(digest(i), "t", 1);
    BOOST_TEST(memory.has(digest(0), "t", 1));  // an entry in use is never evicted
  }
  int known = 0;
  for (int i = 1; i < 1000; ++i) known += memory.has(digest(i), "t", 1) ? 1 : 0;
  BOOST_TEST(known <= 100);
  BOOST_TEST((memory.digest({"a", "b1:c"}) != memory.digest({"a1:b", "c"})));
}

}  // namespace
}  // namespace skald::auth::login_scheduler_test
