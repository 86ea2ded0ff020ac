// Tests that a bridge tells an outage from a message that is at fault, and drops neither.
#include <boost/test/unit_test.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/mqtt/connectors/bridge/world.h"

namespace skald::bridge::dead_letters_test {
namespace {

using codec::QoS;
using codec::ReasonCode;
using Message = FakeBroker::Message;
using Texts = std::vector<std::string>;

constexpr std::uint64_t kMinuteMs = 60'000;

Texts payloads_at(const FakeBroker& broker) {
  Texts all;
  for (const Message& message : broker.published) all.push_back(message.payload);
  return all;
}

void offer(FakeBroker& broker, const std::string& topic, const Texts& payloads) {
  for (const std::string& payload : payloads) broker.offer({topic, payload});
}

BOOST_AUTO_TEST_SUITE(dead_letters)

BOOST_AUTO_TEST_CASE(a_broker_that_closes_at_every_message_gets_them_all_later_in_order) {
  for (const Side to : {Side::remote, Side::local}) {
    for (std::uint64_t minutes = 1; minutes < 40; minutes += 6) {
      World world(settings_of({"# both 2"}), minutes);
      world.brokers[Side::remote].newest = codec::Version::v311;
      world.settle();
      world.brokers[to].closes_at = [](const Message& one) { return one.topic == "t"; };
      offer(world.brokers[other(to)], "t", {"1", "2", "3", "4"});
      world.pass(minutes * kMinuteMs);
      BOOST_TEST(world.bridge().is_stuck(other(to)));
      world.brokers[to].closes_at = nullptr;
      world.pass(kMinuteMs);
      BOOST_TEST(payloads_at(world.brokers[to]) == (Texts{"1", "2", "3", "4"}), minutes);
      BOOST_TEST(world.dead_letters.empty());
      BOOST_TEST(world.bridge().troubles().empty());
    }
  }
}

BOOST_AUTO_TEST_CASE(a_witness_on_another_topic_convicts_several_messages) {
  World world(settings_of({"# out 2"}));
  world.brokers[Side::remote].closes_at = [](const Message& one) { return one.topic == "bad"; };
  offer(world.brokers[Side::local], "bad", {"1", "2"});
  world.pass(kMinuteMs);
  BOOST_TEST(world.dead_letters.empty());
  offer(world.brokers[Side::local], "good", {"3", "4"});
  world.pass(2 * kMinuteMs);
  BOOST_TEST(world.dead_letters == (Texts{"bad=1", "bad=2"}));
  BOOST_TEST(payloads_at(world.brokers[Side::remote]) == (Texts{"3", "4"}));
}

BOOST_AUTO_TEST_CASE(a_denial_is_an_outage_until_the_broker_accepts_another_topic) {
  World world(settings_of({"# out 2"}));
  FakeBroker& remote = world.brokers[Side::remote];
  remote.answer = ReasonCode::not_authorized;
  offer(world.brokers[Side::local], "a", {"1", "2"});
  world.pass(kMinuteMs);
  BOOST_TEST(world.bridge().is_stuck(Side::local));
  BOOST_TEST(world.dead_letters.empty());
  remote.answers = [](const Message& one) {
    return one.topic == "b" ? ReasonCode::not_authorized : ReasonCode::success;
  };
  world.pass(kMinuteMs);
  offer(world.brokers[Side::local], "b", {"3", "4", "5", "6"});
  offer(world.brokers[Side::local], "a", {"7"});
  world.pass(kMinuteMs);
  BOOST_TEST(payloads_at(remote) == (Texts{"1", "2", "7"}));
  BOOST_TEST(world.dead_letters == (Texts{"b=3", "b=4", "b=5", "b=6"}));

  remote.answers = [](const Message&) { return ReasonCode::not_authorized; };
  offer(world.brokers[Side::local], "a", {"8"});
  world.pass(kMinuteMs);
  BOOST_TEST(world.dead_letters.size() == 4U);
}

BOOST_AUTO_TEST_CASE(a_message_gets_no_ack_until_its_dead_letter_is_stored) {
  for (const Side to : {Side::remote, Side::local}) {
    World world(settings_of({"# both 2 here/ there/"}));
    world.settle();
    world.takes_dead_letters = false;
    world.brokers[to].answer = ReasonCode::payload_format_invalid;
    offer(world.brokers[other(to)], to == Side::remote ? "here/t" : "there/t", {"1"});
    world.pass(kMinuteMs);
    BOOST_TEST(!world.brokers[other(to)].idle());
    BOOST_TEST(world.logged("the queue dead:bridge:cloud takes no more dead letters"));
    world.takes_dead_letters = true;
    world.pass(kMinuteMs);
    BOOST_TEST(world.dead_letters == Texts{"here/t=1"});
    BOOST_TEST(world.brokers[other(to)].idle());
  }
}

BOOST_AUTO_TEST_CASE(a_close_after_the_refusal_does_not_repeat_the_dead_letter) {
  World world(settings_of({"# out 2"}));
  world.settle();
  world.brokers[Side::remote].answer = ReasonCode::topic_name_invalid;
  offer(world.brokers[Side::local], "t", {"1"});
  std::vector<DeadLetter> letters;
  for (; letters.empty(); letters = world.bridge().take_dead_letters()) world.step();
  world.cut(Side::remote);
  world.bridge().stored(letters.front(), true, world.now_ms);
  world.settle();
  BOOST_TEST(world.dead_letters.empty());
  BOOST_TEST(world.brokers[Side::local].idle());
}

BOOST_AUTO_TEST_CASE(a_full_side_does_not_stop_the_opposite_direction) {
  for (const Side full : {Side::remote, Side::local}) {
    World world(settings_of({"# both 2"}));
    world.settle();
    world.brokers[full].answer = ReasonCode::quota_exceeded;
    offer(world.brokers[other(full)], "t", {"waits"});
    offer(world.brokers[full], "t", Texts(200, "drains"));
    world.pass(500);
    BOOST_TEST(world.brokers[other(full)].published.size() == 200U);
    BOOST_TEST(world.bridge().troubles().at(0).starts_with("messages wait: "));
    world.brokers[full].answer = ReasonCode::success;
    world.pass(kMinuteMs);
    BOOST_TEST(payloads_at(world.brokers[full]) == Texts{"waits"});
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::bridge::dead_letters_test
