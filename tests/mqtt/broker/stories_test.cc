// Tests which ended and refused connections a loop remembers.
#include "mqtt/broker/monitoring/stories.h"

#include <boost/test/unit_test.hpp>

namespace skald::broker::stories_test {
namespace {

constexpr std::size_t kBytes = 100'000;

Episode ended(mqtt::TimeMs at_ms) {
  return {.began_ms = at_ms, .ended_ms = at_ms, .end = session::End::keep_alive};
}

Episode refused(mqtt::TimeMs at_ms, std::string user = "bob") {
  return {.began_ms = at_ms,
          .ended_ms = at_ms,
          .user = std::move(user),
          .refusals = 1,
          .end = session::End::bad_credentials};
}

BOOST_AUTO_TEST_SUITE(stories)

BOOST_AUTO_TEST_CASE(equal_refusals_are_one_episode_and_displace_no_connection) {
  Stories stories(kBytes);
  stories.add("red", "a", ended(1));
  for (mqtt::TimeMs at_ms = 2; at_ms <= 1000; ++at_ms) stories.add("red", "a", refused(at_ms));
  std::vector<Episode> all = stories.of("red", "a");
  BOOST_REQUIRE(all.size() == 2U);
  BOOST_TEST(all[0].reason() == "keepalive_timeout");
  BOOST_TEST(all[1].reason() == "bad_credentials");
  BOOST_TEST((all[1].began_ms == 2 && all[1].ended_ms == 1000 && all[1].refusals == 999));
  for (int i = 0; i < 100; ++i) stories.add("red", "a", refused(2000, std::to_string(i)));
  all = stories.of("red", "a");
  BOOST_TEST(all.size() == 1 + Stories::kPerClient);
  BOOST_TEST(all.back().user == "99");
  BOOST_TEST(stories.of("blue", "a").empty());
}

BOOST_AUTO_TEST_CASE(floods_displace_only_their_own) {
  Stories stories(kBytes);
  stories.add("red", "quiet", ended(1));
  stories.add("blue", "old", ended(1));
  for (mqtt::TimeMs i = 0; i < 10'000; ++i) {
    stories.add("red", "flapping", ended(i));
    stories.add("red", "stranger" + std::to_string(i), refused(i, std::string(9999, 'u')));
    stories.add("blue", std::to_string(i), ended(i));
    BOOST_REQUIRE(stories.bytes() <= kBytes);
  }
  stories.add("green", std::string(2 * kBytes, 'x'), ended(1));
  BOOST_TEST(stories.of("red", "quiet").size() == 1U);
  BOOST_TEST(stories.of("red", "flapping").size() == Stories::kPerClient);
  BOOST_TEST(stories.of("blue", "old").empty());
  BOOST_TEST(stories.of("blue", "9999").size() == 1U);
  BOOST_TEST(stories.forgotten() > 0U);
}

BOOST_AUTO_TEST_CASE(long_ids_give_way_first_also_within_one_user_and_address) {
  Stories stories(kBytes);
  for (int i = 0; i < 50; ++i) stories.add("red", std::to_string(i), ended(1));
  for (int i = 0; i < 150; ++i)
    stories.add("red", std::to_string(i) + std::string(60'000, 'x'), ended(2));
  for (int i = 0; i < 50; ++i) BOOST_TEST(stories.of("red", std::to_string(i)).size() == 1U);
}

BOOST_AUTO_TEST_CASE(forgetting_a_user_keeps_the_episodes_of_other_users) {
  Stories stories(kBytes);
  stories.add("red", "shared", refused(1, "ann"));
  for (const char* id : {"shared", "own"}) stories.add("red", id, refused(2, "bob"));
  stories.forget("red", {}, "bob");
  BOOST_TEST(stories.of("red", "own").empty());
  BOOST_REQUIRE(stories.of("red", "shared").size() == 1U);
  BOOST_TEST(stories.of("red", "shared")[0].user == "ann");
  stories.forget("red", {"shared"}, "");
  BOOST_TEST(stories.bytes() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::stories_test
