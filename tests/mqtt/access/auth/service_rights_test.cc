#include "mqtt/access/auth/service_rights.h"

#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "mqtt/protocol/topic/topic.h"

namespace skald::auth::service_rights_test {
namespace {

using Wait = ServiceRights::Wait;
constexpr std::uint64_t kLastsMs = 60'000;

struct Asking {
  /// Answers all pending questions, and returns their number.
  std::size_t answer(ServiceResult result) {
    const std::vector<TopicUse> questions = rights.take_questions(now);
    for (const TopicUse& use : questions) rights.answered(use, result, kLastsMs, now);
    return questions.size();
  }
  Decision delivery(std::string_view topic, bool by_rules = false) {
    return rights.decide(Action::receive, topic, now, [by_rules] { return by_rules; });
  }

  std::vector<std::string> filters;
  ServiceRights rights{
      [this](std::string_view name, absl::FunctionRef<void(std::string_view)> visit) {
        for (const std::string& filter : filters) {
          if (name.empty() || topic::matches(filter, name)) visit(filter);
        }
      }};
  std::uint64_t now = 1000;
};

BOOST_FIXTURE_TEST_CASE(a_packet_asks_again_and_then_gives_up, Asking) {
  const std::vector<TopicUse> uses = {{Action::publish, "a"}};
  const std::uint64_t began = now;
  for (; now < began + ServiceRights::kTimeoutMs; now += ServiceRights::kRetryMs) {
    BOOST_TEST((rights.await(uses, now) == Wait::goes_on));
    BOOST_TEST(answer(ServiceResult::failed) == 1U);
    BOOST_TEST((rights.await(uses, now) == Wait::goes_on));
    BOOST_TEST(answer(ServiceResult::failed) == 0U);  // no immediate retry
    BOOST_TEST(
        (rights.decide(Action::publish, "a", now, [] { return true; }) == Decision::unknown));
  }
  BOOST_TEST((rights.await(uses, now) == Wait::in_vain));
}

BOOST_FIXTURE_TEST_CASE(a_packet_with_many_filters_gets_all_its_answers, Asking) {
  std::vector<TopicUse> uses;
  for (int i = 0; i < 1000; ++i) uses.push_back({Action::subscribe, std::to_string(i)});
  BOOST_TEST((rights.await(uses, now) == Wait::goes_on));
  while (!rights.is_idle()) {
    BOOST_REQUIRE(answer(ServiceResult::allow) <= ServiceRights::kOpenMax);
    now += kLastsMs / 2;  // the first answers are stale before the last one comes
  }
  BOOST_TEST((rights.await(uses, now) == Wait::over));
  BOOST_TEST(
      (rights.decide(Action::subscribe, "0", now, [] { return false; }) == Decision::allowed));
}

BOOST_FIXTURE_TEST_CASE(deliveries_follow_the_answers_about_their_subscriptions, Asking) {
  filters = {"a/#"};
  BOOST_TEST((delivery("a/1") == Decision::unknown));
  BOOST_TEST(answer(ServiceResult::failed) == 1U);
  // The decision stays unknown, because the service has failed and no earlier answer is cached.
  // This can happen after a session is resumed.
  BOOST_TEST((delivery("a/1") == Decision::unknown));
  now += ServiceRights::kRetryMs;
  BOOST_TEST(answer(ServiceResult::allow) == 1U);
  BOOST_TEST((delivery("a/1") == Decision::allowed));
  now += kLastsMs;
  BOOST_TEST((delivery("a/1") == Decision::unknown));
  BOOST_TEST(answer(ServiceResult::failed) == 1U);
  // While the service is failing, its last answer remains valid.
  BOOST_TEST((delivery("a/1") == Decision::allowed));
  now += kLastsMs;
  BOOST_TEST((delivery("a/1") == Decision::unknown));
  BOOST_TEST(answer(ServiceResult::ignore) == 1U);
  BOOST_TEST((delivery("a/1", true) == Decision::allowed));
  BOOST_TEST((delivery("a/1", false) == Decision::denied));
  rights.expire();
  BOOST_TEST((delivery("a/1", true) == Decision::unknown));
  BOOST_TEST(answer(ServiceResult::deny) == 1U);
  BOOST_TEST((delivery("a/1", true) == Decision::denied));
  filters.emplace_back("+/1");
  BOOST_TEST((delivery("a/1") == Decision::unknown));
  BOOST_TEST(answer(ServiceResult::allow) == 1U);
  BOOST_TEST((delivery("a/1") == Decision::allowed));
  BOOST_TEST((delivery("a/2") == Decision::denied));
  // No current filter matches this topic, as for a message queued before an UNSUBSCRIBE. So the
  // service is asked about the topic itself.
  BOOST_TEST((delivery("b/2") == Decision::unknown));
  BOOST_TEST(rights.take_questions(now).at(0).topic == "b/2");
}

BOOST_FIXTURE_TEST_CASE(a_failure_prolongs_only_its_own_answer, Asking) {
  filters = {"a", "b"};
  for (const std::string& name : filters) BOOST_TEST((delivery(name) == Decision::unknown));
  answer(ServiceResult::allow);
  now += kLastsMs;
  BOOST_TEST((delivery("a") == Decision::unknown));
  answer(ServiceResult::failed);
  BOOST_TEST((delivery("a") == Decision::allowed));
  BOOST_TEST((delivery("b") == Decision::unknown));
  now += ServiceRights::kOutageMs;
  BOOST_TEST((delivery("a") == Decision::unknown));
}

BOOST_FIXTURE_TEST_CASE(a_long_queue_does_not_ask_filter_by_filter, Asking) {
  for (int i = 0; i < 200; ++i) filters.push_back(std::to_string(i));
  BOOST_TEST((delivery("0") == Decision::unknown));
  BOOST_TEST(answer(ServiceResult::allow) == 1U);
  BOOST_TEST((delivery("1") == Decision::unknown));
  while (!rights.is_idle()) answer(ServiceResult::allow);
  for (const std::string& name : filters) BOOST_TEST((delivery(name) == Decision::allowed));
}

BOOST_FIXTURE_TEST_CASE(answers_are_bounded_and_those_of_subscriptions_stay, Asking) {
  filters = {"kept/#"};
  BOOST_TEST((delivery("kept/1") == Decision::unknown));
  answer(ServiceResult::allow);
  for (int i = 0; i < 5000; ++i) {
    const std::vector<TopicUse> uses = {
        {i % 2 ? Action::publish : Action::subscribe, std::to_string(i)}};
    BOOST_REQUIRE((rights.await(uses, now) == Wait::goes_on));
    answer(ServiceResult::deny);
    BOOST_REQUIRE((rights.await(uses, now) == Wait::over));
    BOOST_REQUIRE(rights.size() <= 2 * ServiceRights::kSpareAnswers + 4);
  }
  BOOST_TEST((delivery("kept/1") == Decision::allowed));
}

}  // namespace
}  // namespace skald::auth::service_rights_test
