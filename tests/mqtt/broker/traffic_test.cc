// Tests the estimates of a loop's traffic, with simulated time.
#include "mqtt/broker/monitoring/traffic.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <set>

namespace skald::broker::traffic_test {
namespace {

using Key = Grouping::Key;
using Names = std::set<std::string>;
constexpr std::string_view kRed = "red", kBlue = "blue";

struct Loop {
  explicit Loop(std::uint64_t seed = 1) : traffic(seed, now_ms) {}

  void publish(std::string_view tenant, const std::string& client, const std::string& topic,
               std::size_t bytes = 64) {
    static const std::string kPayload(1 << 20, 'x');
    mqtt::PublicationView view;
    view.topic = topic;
    view.payload = std::string_view(kPayload).substr(0, bytes);
    traffic.published(tenant, client, view);
  }
  void next_second() {
    now_ms += 1000;
    traffic.tick();
  }
  /// The largest first.
  std::vector<Estimate> sums(std::string_view tenant, const Grouping& by,
                             mqtt::TimeMs span_ms = 60'000,
                             double Estimate::* size = &Estimate::events) const {
    auto all = estimate(traffic.tenants().at(tenant).publishes, by, span_ms, now_ms);
    std::ranges::stable_sort(all, std::greater(), size);
    return all;
  }

  mqtt::TimeMs now_ms = 1'000'000;
  Traffic traffic;
};

Names first(const std::vector<Estimate>& all, std::size_t count) {
  Names names;
  for (std::size_t i = 0; i < std::min(count, all.size()); ++i) names.emplace(all[i].name);
  return names;
}

BOOST_AUTO_TEST_SUITE(traffic)

/// Each noisy device sends 1 % of the messages. They begin when the samples are full of others.
BOOST_AUTO_TEST_CASE(five_among_ten_thousand_devices_and_a_million_topics_are_named_in_20_s) {
  const Names noisy = {"n0", "n1", "n2", "n3", "n4"};
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    Loop loop(seed);
    for (unsigned second = 0, sent = 0; second < 120; ++second, loop.next_second()) {
      for (unsigned i = 0; i < 10'000; ++i) {
        const std::string name = "n" + std::to_string(i % 100);
        second >= 100 && i % 100 < 5
            ? loop.publish(kRed, name, name)
            : loop.publish(kRed, std::to_string(i), "fleet/" + std::to_string(++sent % 1'000'000));
      }
      BOOST_REQUIRE(loop.traffic.bytes() <= Traffic::kBytesMax);
    }
    BOOST_TEST(first(loop.sums(kRed, {Key::client}), 5) == noisy);
    BOOST_TEST(first(loop.sums(kRed, {Key::topic}), 5) == noisy);
    const Estimate fleet = loop.sums(kRed, {Key::branch}, 20'000).front();
    BOOST_TEST(fleet.name == "fleet/");
    BOOST_TEST(fleet.events_per_hour / 3600 == 9500.0, boost::test_tools::tolerance(0.05));
  }
}

BOOST_AUTO_TEST_CASE(a_quiet_tenant_is_exact_beside_a_busy_one_and_so_is_that_one_later) {
  Loop loop;
  for (unsigned second = 0; second < 10; ++second, loop.next_second()) {
    for (unsigned i = 0; i < 50'000; ++i) loop.publish(kRed, "busy", std::string(999, 'a'));
    for (const char* topic : {"a", "a/", "a/b", "a/b/c", "a/b/d"})
      loop.publish(kBlue, "quiet", topic);
  }
  BOOST_TEST(loop.sums(kBlue, {Key::client}).at(0).events == 50);
  BOOST_TEST(loop.sums(kBlue, {Key::client}).at(0).bytes_per_hour == 5 * 64 * 3600);
  BOOST_TEST((first(loop.sums(kBlue, {Key::branch}), 9) == Names{"a", "a/"}));
  BOOST_TEST((first(loop.sums(kBlue, {Key::branch, "a/"}), 9) == Names{"a/", "a/b", "a/b/"}));
  BOOST_TEST(loop.sums(kRed, {Key::topic}).at(0).name.size() == Sampler::kTextMax);
  for (unsigned second = 0; second < 5; ++second) loop.next_second();
  loop.publish(kRed, "late", "b");
  BOOST_TEST(loop.sums(kRed, {Key::client}, 1000).at(0).events == 1);
  loop.now_ms += Sampler::kAgeMaxMs;
  loop.next_second();
  BOOST_TEST(loop.traffic.bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(many_quiet_tenants_give_a_flood_no_more_room) {
  Loop loop;
  std::vector<std::string> quiet(1000);
  for (std::size_t i = 0; i < quiet.size(); ++i)
    loop.publish(quiet[i] = std::to_string(i), "sensor", "a");
  for (unsigned second = 0; second < 100; ++second, loop.next_second()) {
    for (unsigned i = 0; i < 200; ++i) loop.publish(kRed, "busy", std::string(250, 'a'));
  }
  BOOST_TEST(loop.traffic.bytes() <= Traffic::kBytesMax);
  for (const std::string& one : quiet)
    BOOST_TEST(loop.traffic.tenants().at(one).publishes.samples().size() == 1U);
}

BOOST_AUTO_TEST_CASE(one_connect_in_a_storm_is_no_reconnect) {
  Loop loop;
  for (unsigned i = 0; i < 5000; ++i) loop.traffic.connected(kRed, std::to_string(i));
  const auto all = estimate(loop.traffic.tenants().at(kRed).connects, {}, 60'000, loop.now_ms);
  BOOST_TEST(std::ranges::max(all, {}, &Estimate::events).events > 2);
  BOOST_TEST(std::ranges::max(all, {}, &Estimate::events_if_seen).events_if_seen == 1);
}

BOOST_AUTO_TEST_CASE(a_rare_large_message_is_not_missed) {
  Loop loop;
  for (unsigned second = 0; second < 10; ++second, loop.next_second()) {
    for (unsigned i = 0; i < 10'000; ++i) loop.publish(kRed, std::to_string(i % 100), "small");
    if (second == 5) loop.publish(kRed, "camera", "large", 1 << 20);
  }
  const Estimate most = loop.sums(kRed, {Key::client}, 60'000, &Estimate::bytes_per_hour).front();
  BOOST_TEST(most.name == "camera");
  BOOST_TEST(most.events == 1);
}

BOOST_AUTO_TEST_CASE(last_values_are_bounded_by_size_and_age) {
  LastValues values(4096);
  values.keep(kRed, "slow", "slow", "kept", 1);
  for (int i = 0; i < 1000; ++i) values.keep(kRed, "fast", "fast", std::string(5000, 'x'), 2);
  BOOST_TEST(values.find(kRed, {"slow"}, 9).at(0)->payload == "kept");
  for (int i = 0; i < 1000; ++i) values.keep(kRed, "many", std::to_string(i), "", 3);
  BOOST_TEST((values.bytes() <= 4096 && values.find(kRed, {"slow"}, 9).empty()));
  BOOST_TEST(values.find(kRed, {}, 1).at(0)->topic == "999");
  BOOST_TEST(values.find(kBlue, {}, 1).empty());
  values.trim(4096, 4 + Sampler::kAgeMaxMs);
  BOOST_TEST(values.bytes() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::traffic_test
