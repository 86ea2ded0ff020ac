// Tests the tracer: matching events to traces, the limit on buffered lines, and readers that fall
// behind.
#include "mqtt/broker/trace/tracer.h"

#include <boost/test/unit_test.hpp>

namespace skald::trace::tracer_test {
namespace {

constexpr mqtt::TimeMs kStartMs = 1'700'000'000'000;

struct World {
  mqtt::TimeMs now_ms = kStartMs;
  Tracer tracer{now_ms};

  void tell(std::string_view client, std::string_view topic, std::string_view tenant = "t") {
    tracer.tell(
        {.message = {topic, codec::QoS::at_least_once}, .tenant = tenant, .client = client});
  }
  /// Reads the trace lines that follow position `after`, and returns their topics.
  std::string read(const Subject& subject, std::uint64_t& after) {
    const Tracer::Answer answer = tracer.read(subject, after);
    after = answer.last;
    left_out = answer.left_out;
    std::string topics;
    for (const Record& line : answer.lines) topics += (topics.empty() ? "" : " ") + line.topic;
    return topics;
  }
  std::uint64_t left_out = 0;
};

const Subject kClient{"t", "c", ""}, kTopics{"t", "", "a/+"};

BOOST_AUTO_TEST_SUITE(tracer)

BOOST_AUTO_TEST_CASE(a_trace_has_what_fits_its_subject_from_the_first_question_on) {
  World world;
  std::uint64_t client = 0, topics = 0;
  world.tell("c", "early");
  BOOST_TEST(world.read(kClient, client) == "");
  BOOST_TEST(world.read(kTopics, topics) == "");
  world.tell("c", "a/1");
  world.tell("d", "a/2");
  world.tell("c", "b");
  world.tell("c", "a/3", "other");
  BOOST_TEST(world.read(kClient, client) == "a/1 b");
  BOOST_TEST(world.read(kTopics, topics) == "a/1 a/2");
  BOOST_TEST(world.read(kClient, client) == "");
  std::uint64_t second = 0;  // another reader of the same trace
  BOOST_TEST(world.read(kClient, second) == "a/1 b");
}

BOOST_AUTO_TEST_CASE(subscriptions_and_events_without_a_topic) {
  World world;
  std::uint64_t after = 0;
  const Subject smoke{"t", "", "alarm/smoke"};
  world.read(smoke, after);
  for (const char* filter : {"alarm/#", "$share/g/+/smoke", "alarm/fire", "alarm/smoke"}) {
    world.tracer.tell(
        {.message = {filter, codec::QoS::at_most_once}, .is_filter = true, .tenant = "t"});
  }
  world.tell("c", "");  // an event without a topic, such as a PINGREQ
  BOOST_TEST(world.read(smoke, after) == "alarm/# $share/g/+/smoke alarm/smoke");
  world.tracer.tell({.what = What::held, .any_topic = true, .tenant = "t"});
  BOOST_TEST(world.tracer.read(smoke, after).lines.size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_late_reader_is_told_how_much_it_has_missed) {
  World world;
  std::uint64_t after = 0;
  world.read(kClient, after);
  world.tell("c", "first");
  world.read(kClient, after);
  for (std::size_t i = 0; i < Tracer::kLinesMax + 7; ++i) world.tell("c", "x");
  std::size_t lines = 0;
  for (bool more = true; more;) {
    const Tracer::Answer answer = world.tracer.read(kClient, after);
    BOOST_TEST(answer.left_out == (lines == 0 ? 7U : 0U));
    BOOST_TEST(answer.lines.size() <= Tracer::kLinesAtOnce);
    lines += answer.lines.size();
    after = answer.last;
    more = answer.more;
  }
  BOOST_TEST(lines == Tracer::kLinesMax);
}

BOOST_AUTO_TEST_CASE(long_topics_take_no_more_memory) {
  World world;
  std::uint64_t after = 0;
  world.read(kClient, after);
  const std::string topic(60'000, 'x');
  for (int i = 0; i < 100; ++i) world.tell("c", topic);
  std::size_t bytes = 0;
  for (bool more = true; more;) {
    const Tracer::Answer answer = world.tracer.read(kClient, after);
    BOOST_TEST(answer.lines.size() == 1U);
    for (const Record& line : answer.lines) bytes += line.size_bytes();
    after = answer.last;
    more = answer.more;
  }
  BOOST_TEST(bytes <= Tracer::kBytesMax);
  BOOST_TEST(bytes > Tracer::kBytesMax / 2);
}

BOOST_AUTO_TEST_CASE(a_trace_that_nobody_reads_ends) {
  World world;
  std::uint64_t after = 0;
  world.read(kClient, after);
  world.now_ms += Tracer::kKeepMs;
  world.tracer.tick();
  BOOST_TEST(!world.tracer.empty());
  world.now_ms += 1;
  world.tracer.tick();
  BOOST_TEST(world.tracer.empty());
  world.tell("c", "nobody listens");
  BOOST_TEST(world.read(kClient, after) == "");  // a new trace begins
  BOOST_TEST(world.left_out == 1U);
  world.tell("c", "again");
  BOOST_TEST(world.read(kClient, after) == "again");
  BOOST_TEST(world.left_out == 0U);
}

BOOST_AUTO_TEST_CASE(few_traces_at_once) {
  World world;
  for (std::size_t i = 0; i < Tracer::kTracesMax; ++i) {
    BOOST_TEST(!world.tracer.read({"t", "c" + std::to_string(i), ""}, 0).refused);
  }
  BOOST_TEST(world.tracer.read({"t", "one more", ""}, 0).refused);
  BOOST_TEST(!world.tracer.read({"t", "c0", ""}, 0).refused);
  for (std::size_t i = Tracer::kTracesMax; i <= Tracer::kAllTracesMax; ++i) {
    BOOST_TEST(world.tracer.read({std::to_string(i), "c", ""}, 0).refused ==
               (i == Tracer::kAllTracesMax));
  }
}

/// A reader may pass any position as `after`, including one that the tracer never returned.
BOOST_AUTO_TEST_CASE(marks_that_no_answer_had) {
  World world;
  world.tracer.read(kClient, ~std::uint64_t{0});
  world.tell("c", "x");
  BOOST_TEST(world.tracer.read(kClient, 0).lines.size() == 1U);
  BOOST_TEST(world.tracer.read(kTopics, 5).lines.empty());
  world.tell("c", "a/1");
  BOOST_TEST(world.tracer.read(kTopics, 5).lines.size() == 1U);
  BOOST_TEST(world.tracer.read(kTopics, ~std::uint64_t{0}).lines.empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::trace::tracer_test
