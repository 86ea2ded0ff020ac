// Tests that a loop's match cache gives correct results, stays within its size limit, and is
// bypassed when it has too few hits. In the `Core` harness, the cache holds 8 topics.
#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/broker/dispatch/core.h"

namespace skald::dispatch::cache_test {
namespace {

using codec::QoS;
using testing::Core;
using testing::Receiver;

BOOST_AUTO_TEST_SUITE(match_cache)

BOOST_AUTO_TEST_CASE(it_follows_every_change) {
  Core core(2);
  Receiver& source = core.client(0);
  Receiver& first = core.client(0);
  Receiver& second = core.client(0);
  Receiver& far = core.client(1);
  const auto reaches = [&](std::initializer_list<const Receiver*> clients) {
    for (int i = 0; i < 2; ++i) core.publish(source, "a");  // the second publish hits the cache
    for (Receiver* client : {&first, &second, &far}) {
      const bool wanted = std::find(clients.begin(), clients.end(), client) != clients.end();
      BOOST_TEST(client->received().size() == (wanted ? 2U : 0U));
    }
  };
  reaches({});
  core.subscribe(first, "a", {});
  reaches({&first});
  core.subscribe(second, "+", {});
  reaches({&first, &second});
  core.subscribe(far, "a", {});
  reaches({&first, &second, &far});
  core.subscribe(second, "+", {.qos = QoS::at_least_once});  // replaces its earlier subscription
  core.publish(source, "a", QoS::at_least_once);
  BOOST_TEST(second.received().back().starts_with("PUBLISH q1"));
  first.received(), far.received();
  core.unsubscribe(first, "a");
  reaches({&second, &far});
  core.leave(far);
  reaches({&second});
  core.leave(second);
  reaches({});
}

/// One of a filter's two subscribers leaves. The cache must notice, although the routes stay the
/// same and only the loop's own subscriber table changes.
BOOST_AUTO_TEST_CASE(it_follows_the_loops_own_table) {
  Core core;
  Receiver& first = core.client();
  Receiver& second = core.client();
  core.subscribe(first, "a", {});
  core.publish(first, "a");
  core.subscribe(second, "a", {});
  core.publish(first, "a");
  core.unsubscribe(second, "a");
  core.publish(first, "a");
  BOOST_TEST(first.received().size() == 3U);
  BOOST_TEST(second.received().size() == 1U);
}

BOOST_AUTO_TEST_CASE(each_match_is_made_once) {
  Core core;
  Receiver& client = core.client();
  core.subscribe(client, "#", {});
  const std::uint64_t before = core.dispatch().counters().matches_made;
  for (int i = 0; i < 10; ++i) {
    core.publish(client, "a");
    core.publish(client, "b");
  }
  BOOST_TEST(core.dispatch().counters().matches_made == before + 2);
  // Publish to more topics than the cache can hold.
  for (int i = 0; i < 100; ++i) core.publish(client, "t" + std::to_string(i));
  BOOST_TEST(client.received().size() == 120U);
}

/// Publishes to topics that hardly ever repeat, and then to just a few.
BOOST_AUTO_TEST_CASE(it_rests_while_it_does_not_pay) {
  Core core;
  Receiver& client = core.client();
  core.subscribe(client, "#", {});
  const Dispatch& dispatch = core.dispatch();
  for (int i = 0; i < 20; ++i) core.publish(client, std::to_string(i));
  BOOST_TEST(dispatch.match_cache_bytes() == 0U);
  for (int i = 0; i < 300; ++i) core.publish(client, std::to_string(i % 2));
  BOOST_TEST(dispatch.match_cache_bytes() > 0U);
  const std::uint64_t before = dispatch.counters().matches_made;
  for (int i = 0; i < 100; ++i) core.publish(client, std::to_string(i % 2));
  BOOST_TEST(dispatch.counters().matches_made == before);
  BOOST_TEST(client.received().size() == 420U);
}

BOOST_AUTO_TEST_CASE(it_is_freed_when_it_is_no_longer_used) {
  Core core;
  Receiver& client = core.client();
  core.subscribe(client, "#", {});
  Dispatch& dispatch = core.dispatch();
  for (const mqtt::TimeMs now_ms : {60'000, 120'000}) {
    for (const char* topic : {"a", "b", "c"}) core.publish(client, topic);
    dispatch.tick(now_ms);
    BOOST_TEST(dispatch.match_cache_bytes() > 0U);
  }
  core.publish(client, "a");
  dispatch.tick(179'999);
  BOOST_TEST(dispatch.match_cache_bytes() > 0U);
  dispatch.tick(180'000);
  BOOST_TEST(dispatch.match_cache_bytes() == 0U);
  core.publish(client, "a");
  BOOST_TEST(client.received().size() == 8U);
}

/// The cache must stay within its byte limit even if topics are long and have many receivers.
BOOST_AUTO_TEST_CASE(it_is_bounded_in_bytes) {
  session::Workspace workspace;
  Dispatch::Options options{};
  options.match_cache_bytes = 100'000;
  NodeReceivers receivers;
  Dispatch dispatch(options, workspace, receivers);
  std::vector<std::unique_ptr<session::testing::Peer>> peers;
  for (std::uint64_t i = 1; i <= 50; ++i) {
    peers.push_back(std::make_unique<session::testing::Peer>(workspace, codec::Version::v5));
    peers.back()->identity.publisher.session = i;
    peers.back()->connect();
    dispatch.add(peers.back()->session);
  }
  const auto publish = [&](int number) {
    const std::string topic = std::to_string(number) + std::string(number % 2000, 't');
    mqtt::PublicationView publication;
    publication.tenant = "t";
    publication.topic = topic;
    dispatch.publish(publication, nullptr, 1);
    BOOST_REQUIRE_LT(dispatch.match_cache_bytes(), 100'000U + 10'000U);
  };
  for (std::uint64_t i = 0; i < 50; ++i) {
    dispatch.subscribe(peers[i]->session, "#", {}, false);
    // The same 100 topics gain a receiver in each round, so their cache entries grow each time they
    // are recomputed.
    for (int number = 0; number < 100; ++number) publish(number);
    for (auto& peer : peers) {
      const bool wants = peer->session.publisher().session <= i + 1;
      BOOST_REQUIRE_EQUAL(peer->received().size(), wants ? 100U : 0U);
    }
  }
  for (int number = 0; number < 3000; ++number) publish(number);
  BOOST_TEST(peers[0]->received().size() == 3000U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dispatch::cache_test
