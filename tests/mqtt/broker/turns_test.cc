// Each pair of sources, in both kinds of session: one is busy for ever, and the other has one
// message.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/direct/receipt_calls.h"
#include "tests/mqtt/broker/plain_client.h"
#include "tests/sim/nodes/shop.h"

namespace skald::broker::turns_test {
namespace {

using session::Source;

constexpr std::size_t kBacklog = 200;
constexpr std::size_t kGiveUp = 700;

std::string name_of(Source source) {
  switch (source) {
    case Source::own:
      return "own";
    case Source::direct:
      return "direct";
    case Source::groups:
      return "group";
    case Source::streams:
      return "stream";
    case Source::retained:
      return "retained";
  }
  return {};
}

struct Contest : sim::Shop {
  /// The busy source sends with `qos`.
  Contest(Source busy, Source other, const PlainClient::Options& options, QoS qos,
          std::size_t bytes)
      : reader(node, options), payload(bytes, 'x') {
    add_stream({.name = "s", .filter = "stream/#", .partitions = 1});
    const auto qos_of = [&](Source source) { return source == busy ? qos : QoS::at_least_once; };
    reader.subscribe("own/#", qos_of(Source::own));
    reader.subscribe("direct/#");
    reader.subscribe("$share/g/group/#", qos_of(Source::groups));
    reader.subscribe("$stream/s", qos_of(Source::streams));
    retained_qos = qos_of(Source::retained);
    const std::size_t retained = busy == Source::retained ? 2 * kGiveUp : other == Source::retained;
    for (std::size_t i = 0; i < retained; ++i)
      writer.publish("retained/" + std::to_string(i), payload, QoS::at_least_once, true);
    pass(200 * kMillisecond);
    await([&] { return writer.acks.size() == retained; });
  }

  void add(Source source, PlainClient& by) {
    if (source == Source::retained) {
      if (!std::exchange(has_feed, true)) reader.subscribe("retained/#", retained_qos);
    } else if (source == Source::direct) {
      node.call_broker([this](Broker& broker) {
        broker.receipts().send({"default", "reader"}, {.topic = "direct/a", .payload = payload}, 0,
                               [](const auto&) {});
      });
    } else {
      by.publish(name_of(source) + "/a", payload);
    }
  }

  /// The number of the busy source's messages that come while the other source's one waits.
  std::size_t run(Source busy, Source other) {
    std::size_t added = 0;
    const auto step = [&] {
      for (; added < reader.topics.size() + kBacklog; ++added) add(busy, writer);
      reader.acknowledge(1);
      pass(5 * kMillisecond);
    };
    for (int i = 0; i < 40; ++i) step();
    const std::size_t before = reader.topics.size();
    BOOST_TEST(before > 0U);
    add(other, second_writer);
    const sim::Micros end = scheduler.now() + 30 * kSecond;
    for (std::size_t seen = before; seen < before + kGiveUp && scheduler.now() < end; step()) {
      for (; seen < reader.topics.size(); ++seen) {
        if (reader.topics[seen].starts_with(name_of(other))) return seen - before;
      }
    }
    return kGiveUp;
  }

  PlainClient writer{node, {.id = "writer"}};
  PlainClient second_writer{node, {.id = "second"}};
  PlainClient reader;
  std::string payload;
  QoS retained_qos{};
  bool has_feed = false;
};

/// Calls test(busy, other, expiry_s, ahead). `ahead` is the backlog if both sources go through the
/// session's own queue, which keeps their order.
template <class Test>
void for_each_pair(Test test) {
  for (const std::uint32_t expiry_s : {0U, kHour}) {
    const auto is_queued = [expiry_s](Source one) {
      return one == Source::own || one == Source::retained ||
             (one == Source::direct && expiry_s > 0);
    };
    for (std::size_t i = 0; i < session::kSources * session::kSources; ++i) {
      const auto busy = static_cast<Source>(i / session::kSources),
                 other = static_cast<Source>(i % session::kSources);
      if (busy == other) continue;
      // A feed is one entry of the session's queue, and it ends (retained_first_test.cc).
      if (busy == Source::retained && other == Source::own && expiry_s == 0) continue;
      BOOST_TEST_INFO_SCOPE(name_of(other)
                            << " beside " << name_of(busy) << ", expiry " << expiry_s);
      test(busy, other, expiry_s, is_queued(busy) && is_queued(other) ? kBacklog : 0);
    }
  }
}

BOOST_AUTO_TEST_SUITE(turns)

/// Some messages come while the one is being committed.
BOOST_AUTO_TEST_CASE(at_the_window) {
  for (const int window : {1, 10}) {
    for_each_pair([window](Source busy, Source other, std::uint32_t expiry_s, std::size_t ahead) {
      Contest world(busy, other, {"reader", expiry_s, static_cast<std::uint16_t>(window)},
                    QoS::at_least_once, 1);
      world.reader.hangs = true;
      BOOST_TEST(world.run(busy, other) <= ahead + 20);
    });
  }
}

/// The busy source needs no window, and the socket is what is scarce. The message waits for up to
/// two fillings of the output.
BOOST_AUTO_TEST_CASE(at_the_output) {
  for_each_pair([](Source busy, Source other, std::uint32_t expiry_s, std::size_t) {
    Contest world(busy, other, {"reader", expiry_s, 256}, QoS::at_most_once, 4000);
    BOOST_TEST(world.run(busy, other) <= 2 * kBacklog + 100);
  });
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::turns_test
