// The fixture of the tests that go through a queue's rules case by case.
#pragma once

#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/queue/replica.h"

namespace skald::queue {

/// A fixture with a single queue. It applies each operation as a separate command, and identifies
/// consumers by number.
struct OneQueue : Replica {
  static constexpr std::uint32_t kTimeoutMs = 2000;

  Answer run(const Operation& operation) {
    Answer answer;
    command([&](Step& step) { answer = apply(step, id, operation); });
    return answer;
  }
  void join(std::uint64_t number, std::uint32_t credit) {
    run(Join{consumer(number), {"clean"}, codec::QoS::exactly_once, credit});
  }
  /// Appends one message for each letter of `topics`, with that letter as its topic.
  Answer append(std::string_view topics, codec::QoS qos = codec::QoS::at_least_once) {
    Append block{last_number, bytes_of(group_limit), kTimeoutMs, room};
    for (const char topic : topics) add_numbered(block, 0, qos, static_cast<std::uint8_t>(topic));
    return run(block);
  }
  Answer append(std::size_t count) {
    for (; count > kMaxBlockMessages; count -= kMaxBlockMessages) append(kMaxBlockMessages);
    return append(std::string(count, 'a'));
  }
  void settle_all(const ConsumerId& who, Outcome outcome = Outcome::done) {
    run(Settle{who, {{1, UINT32_MAX, outcome}}});
  }
  void die(std::uint64_t number) { run(Leave{consumer(number), UINT64_MAX}); }

  const Queue& state() const {
    BOOST_REQUIRE(machine.find(prefix_of(id)) != nullptr);
    return *machine.find(prefix_of(id));
  }
  /// Returns the offsets of the consumer's open claims as text, or "gone" if there is no such
  /// consumer.
  std::string held(const ConsumerId& who) const {
    std::string text;
    if (!state().consumers().contains(who)) return "gone";
    for (const Claim& claim : state().consumers().at(who).claims)
      text.append(text.empty() ? "" : " ").append(std::to_string(claim.offset));
    return text;
  }
  std::string held(std::uint64_t number) const { return held(consumer(number)); }
  Counters counters() const { return usage_of(id).counters; }

  std::string id = "$share/g/a";
  std::uint64_t group_limit = 1'000'000;  // maximum size of the group's queue, in messages
  Append::Room room = Append::Room::any;
};

}  // namespace skald::queue
