// The state that a sink keeps in its queue, and the single consumer that may change it.
#include "tests/mqtt/state/queue/one_queue.h"

namespace skald::queue::sink_state_test {

struct SinkQueue : OneQueue {
  SinkQueue() {
    id = "$share/sink:out/a";
    run(Declare{{.ordered = true}});
  }
};

BOOST_FIXTURE_TEST_CASE(a_sink_that_takes_over_waits_for_its_predecessor, SinkQueue) {
  join(2, 2);
  append("a");
  join(1, 9);
  append("bcd");
  BOOST_TEST(held(2) == "0 1");
  BOOST_TEST(held(1) == "");
  die(2);
  BOOST_TEST(held(1) == "0 1 2 3");
}

BOOST_FIXTURE_TEST_CASE(the_state_is_charged_and_goes_only_with_its_queue, SinkQueue) {
  constexpr std::size_t kCount = Step::kWritesMax + 10;
  for (std::size_t n = 0; n <= kCount; ++n) run(PutState{std::to_string(1000 + n), "x"});
  run(PutState{"1000"});
  run(PutState{"1001", "y"});
  run(Purge{});
  BOOST_TEST(usage_of(id).state_bytes == kCount * (SinkState::kEntryBytes + 5));
  BOOST_REQUIRE(rebuild());
  BOOST_TEST(usage_of(id).state_bytes == kCount * (SinkState::kEntryBytes + 5));
  std::string values;
  for (auto page = run(ReadState{}).state; !page.empty();
       page = run(ReadState{page.back().key}).state) {
    BOOST_TEST(page.size() < kCount);
    for (const PutState& one : page) values += one.value;
  }
  BOOST_TEST(values == "y" + std::string(kCount - 1, 'x'));
  run(Undeclare{});
  BOOST_REQUIRE(rebuild());
  wait(1);
  BOOST_TEST(records.empty());
  BOOST_TEST(usage_of(id).state_bytes == 0U);
}

}  // namespace skald::queue::sink_state_test
