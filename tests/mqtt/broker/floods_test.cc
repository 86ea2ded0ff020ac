// Walks over all users of tenant::FairPool. Each is flooded beside a modest owner, which must keep
// what it has, and must still get in afterwards.
#include <boost/test/unit_test.hpp>
#include <functional>

#include "mqtt/access/auth/answer_memory.h"
#include "mqtt/access/auth/login_queue.h"
#include "mqtt/access/auth/operator_logins.h"
#include "mqtt/access/tenant/fair_queue.h"
#include "mqtt/broker/monitoring/denials.h"
#include "mqtt/broker/monitoring/stories.h"
#include "mqtt/broker/monitoring/traffic.h"
#include "mqtt/state/journal/buffer.h"

namespace skald::broker::floods_test {
namespace {

struct Owner {
  std::string_view tenant;
  std::string user;
  std::string address;
};
const Owner kModest{"blue", "ann", "192.0.2.1"};

/// Adds an owner's item of this name, and tells whether it is still there.
struct User {
  std::function<void(const Owner&, const std::string&)> add;
  std::function<bool(const Owner&, const std::string&)> has;
};

/// Floods by another tenant, with many users and addresses. With `is_nested`, floods by one device
/// of the modest owner's tenant, too. The flooder must lose items, or the pool was not full.
void flood(const std::function<User()>& make, int items, bool is_nested = true) {
  for (const bool is_neighbour : {false, true}) {
    if (is_neighbour && !is_nested) return;
    BOOST_TEST_INFO_SCOPE((is_neighbour ? "a device of its tenant" : "another tenant"));
    const auto flooder = [is_neighbour](int i) {
      const std::string number = std::to_string(is_neighbour ? 0 : i % 100);
      return Owner{is_neighbour ? kModest.tenant : "red", "eve" + number, "198.51.100." + number};
    };
    const auto name = [](int i) { return std::to_string(i) + std::string(200, 'x'); };
    const User user = make();
    user.add(kModest, "before");
    for (int i = 0; i < items; ++i) user.add(flooder(i), name(i));
    user.add(kModest, "after");
    BOOST_TEST(user.has(kModest, "before"));
    BOOST_TEST(user.has(kModest, "after"));
    bool has_lost = false;
    for (int i = 0; i < 100 && !has_lost; ++i)
      has_lost =
          !user.has(flooder(i), name(i)) || !user.has(flooder(items - 1 - i), name(items - 1 - i));
    BOOST_TEST(has_lost);
  }
}

/// For users that tell only when an item is taken out. `drain` passes all names to its argument.
User with_drain(decltype(User::add) add, std::function<void(std::set<std::string>&)> drain) {
  return {add, [drain, seen = std::make_shared<std::set<std::string>>()](auto&, auto& name) {
            drain(*seen);
            return seen->contains(name);
          }};
}

BOOST_AUTO_TEST_SUITE(floods)

BOOST_AUTO_TEST_CASE(stories_of_connections_and_of_refusals) {
  for (const std::uint32_t refusals : {0, 1}) {
    flood(
        [refusals] {
          const auto all = std::make_shared<Stories>(100'000);
          return User{[all, refusals](auto& who, auto& id) {
                        all->add(who.tenant, id,
                                 {.address = who.address, .user = who.user, .refusals = refusals});
                      },
                      [all](auto& who, auto& id) { return !all->of(who.tenant, id).empty(); }};
        },
        1000);
  }
}

BOOST_AUTO_TEST_CASE(denials) {
  flood(
      [] {
        const auto all = std::make_shared<Denials>();
        return User{[all](auto& who, auto& id) {
                      all->add({std::string(who.tenant), who.user}, id, auth::Action::publish, "t",
                               0, 1, [] { return "rule"; });
                    },
                    [all](auto& who, auto& id) {
                      return std::ranges::count(all->from(std::string(who.tenant)), id,
                                                &Denial::client_id) > 0;
                    }};
      },
      3000);
}

BOOST_AUTO_TEST_CASE(samples) {
  flood(
      [] {
        const auto now_ms = std::make_shared<mqtt::TimeMs>(1);
        const auto all = std::make_shared<Traffic>(1, *now_ms);
        return User{[all, now_ms](auto& who, auto& id) {
                      *now_ms += 10;
                      all->tick();
                      all->connected(who.tenant, id);
                    },
                    [all](auto& who, auto& id) {
                      return std::ranges::count(all->tenants().at(who.tenant).connects.samples(),
                                                id, &Sampler::Sample::client_id) > 0;
                    }};
      },
      10'000, false);
}

BOOST_AUTO_TEST_CASE(last_values) {
  flood(
      [] {
        const auto all = std::make_shared<LastValues>(100'000);
        return User{
            [all](auto& who, auto& topic) { all->keep(who.tenant, who.user, topic, "", 1); },
            [all](auto& who, auto& topic) { return !all->find(who.tenant, {topic}, 1).empty(); }};
      },
      1000);
}

BOOST_AUTO_TEST_CASE(remembered_logins) {
  flood(
      [] {
        const auto all = std::make_shared<auth::LoginMemory>("key", 100);
        all->set_period(1000);
        return User{
            [all](auto& who, auto& name) { all->add(all->digest({name}), who.tenant, 1); },
            [all](auto& who, auto& name) { return all->has(all->digest({name}), who.tenant, 1); }};
      },
      1000, false);
}

BOOST_AUTO_TEST_CASE(remembered_answers_of_services) {
  flood(
      [] {
        const auto all = std::make_shared<auth::AnswerMemory>("key");
        all->set_period(1000);
        return User{[all](auto& who, auto& name) {
                      all->add("url", name, 200, std::string(60'000, 'x'), 1, who.tenant, who.user);
                    },
                    [all](auto&, auto& name) { return all->find("url", name, 1) != nullptr; }};
      },
      1000);
}

BOOST_AUTO_TEST_CASE(logins_that_wait_for_a_hasher_or_a_service) {
  flood(
      [] {
        const auto queue = std::make_shared<auth::LoginQueue>();
        return with_drain(
            [queue, id = std::uint64_t{0}](auto& who, auto& name) mutable {
              queue->push({.id = ++id,
                           .name = name,
                           .tenant = std::string(who.tenant),
                           .address = who.address},
                          200);
            },
            [queue](auto& seen) {
              while (const auto next = queue->pop()) seen.insert(next->name);
            });
      },
      1000);
}

BOOST_AUTO_TEST_CASE(tokens_and_questions_that_wait) {
  flood(
      [] {
        const auto queue = std::make_shared<tenant::FairQueue<std::string>>();
        return with_drain(
            [queue](auto& who, auto& name) {
              queue->push(std::string(who.tenant), who.address, 60'000, name);
            },
            [queue](auto& seen) {
              while (const auto next = queue->start()) seen.insert(*next);
            });
      },
      1000);
}

BOOST_AUTO_TEST_CASE(checks_of_the_tokens_of_operators) {
  flood(
      [] {
        const auto logins = std::make_shared<auth::OperatorLogins>();
        logins->configure(
            {}, std::make_shared<auth::TokenRules>(auth::KeySet(), auth::TokenRules::Options()));
        const auto checked = std::make_shared<std::set<std::string>>();
        return User{[logins, checked](auto& who, auto& name) {
                      if (logins->check("eyJ.a.b", name, who.address, 1, 1).result ==
                          auth::ServiceResult::deny)
                        checked->insert(name);
                    },
                    [checked](auto&, auto& name) { return checked->contains(name); }};
      },
      1000);
}

BOOST_AUTO_TEST_CASE(events_and_sums_of_the_journal) {
  for (const journal::Kind kind : {journal::Kind::command, journal::Kind::refusal}) {
    flood(
        [kind] {
          const auto buffer = std::make_shared<journal::Buffer>("n1");
          return with_drain(
              [buffer, kind](auto& who, auto& name) {
                const journal::Event event{kind, "kick " + name, who.user + " from " + who.address,
                                           std::string(who.tenant)};
                kind == journal::Kind::command ? buffer->add(event, 1)
                                               : void(buffer->sum(event, 1));
              },
              [buffer](auto& seen) {
                buffer->end_sums();
                for (journal::Batch next; !(next = buffer->take()).empty(); buffer->written(true)) {
                  for (const journal::Event& one : next.events) seen.insert(one.text.substr(5));
                }
              });
        },
        20'000);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::floods_test
