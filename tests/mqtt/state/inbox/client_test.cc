// Tests inbox::Client, through which a loop sends commands to the inbox ranges. Even in a large
// burst, the commands must stay in order and within the range's size limit.
#include "mqtt/state/inbox/client.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <set>

#include "mqtt/state/inbox/keys.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::client_test {
namespace {

/// A fixture with an inbox::Client and one simulated range that holds all inboxes. Commands to the
/// range stay pending until the test calls answer().
struct World {
  World() {
    whole.id = RangeId{1};
    whole.epoch = {1, 1};
    whole.replicas = {{range::StoreId{1}, ReplicaId{1}, {}}};
    client.learn(whole);
  }

  void take() {
    Client::Out out = client.take();
    for (const Completion& one : out.completions) completions.push_back(one);
    for (const Unlogged& one : out.unlogged) passed.emplace_back(one.publication->payload());
    for (const route::Router::Request& request : out.requests) {
      if (const auto* data = std::get_if<range::DataRequest>(&request.body)) {
        asked.push_back(*data);
        asked_last = request.range;
        continue;
      }
      range::Reply reply;
      reply.next_seq = 1;
      reply.descriptors = {request.range == upper.id ? upper : whole};
      client.on_reply(std::get<range::ReadRequest>(request.body).id, reply);
      take();
    }
  }

  /// Answers the oldest command. `machine` is the state machine's reply; the default means that all
  /// operations succeeded.
  void answer(const Reply& machine = {}, range::Outcome outcome = range::Outcome::kDone) {
    BOOST_REQUIRE(!asked.empty());
    const range::DataRequest request = std::move(asked.front());
    asked.erase(asked.begin());
    range::Reply reply;
    reply.outcome = outcome;
    if (outcome == range::Outcome::kDone && !request.bytes.empty()) {
      sizes.push_back(request.bytes.size());
      auto command = decode_command(request.bytes);
      BOOST_REQUIRE(command.ok());
      commands.push_back(std::move(*command));
      reply.bytes = encode_reply(machine, kLevelNow);
    }
    client.on_reply(request.id, reply);
    take();
  }
  void answer_all() {
    take();
    while (!asked.empty()) answer();
  }

  std::vector<std::string> inserted() const {
    std::vector<std::string> payloads;
    for (const Command& command : commands) {
      for (const Operation& operation : command.operations) {
        if (std::holds_alternative<Probe>(operation)) continue;
        const auto& insert = std::get<Insert>(operation);
        payloads.emplace_back(command.publications.at(insert.publication)->payload().substr(0, 8));
      }
    }
    return payloads;
  }

  /// Splits the range. Commands in flight are refused, and sent again.
  void split() {
    asked.clear();
    upper = whole;
    upper.id = RangeId{2};
    upper.boundary.start = whole.boundary.end.emplace("\x80");
    upper.epoch.boundary_ver = ++whole.epoch.boundary_ver;
  }

  range::Descriptor whole;
  range::Descriptor upper;
  tenant::Budget memory;
  Client client{range::CommandChannelId{epoch(1), 0}, memory};
  std::vector<range::DataRequest> asked;
  RangeId asked_last;
  std::vector<Command> commands;  // the commands answered so far
  std::vector<std::size_t> sizes;
  std::vector<Completion> completions;
  std::vector<std::string> passed;  // QoS 0 messages that bypassed the log
};

Insert::Target to(std::string client_id) {
  Insert::Target target;
  target.name = {"t", std::move(client_id)};
  return target;
}

std::string numbered(std::size_t i, std::size_t size) {
  std::string payload = std::to_string(10'000'000 + i);
  payload.resize(std::max(payload.size(), size), 'x');
  return payload;
}

BOOST_AUTO_TEST_SUITE(client)

/// While other commands are in flight, more messages pile up than fit into one command.
BOOST_AUTO_TEST_CASE(large_messages_that_come_at_once_go_in_commands_that_are_taken) {
  constexpr std::size_t kMessages = 40;
  constexpr std::size_t kSize = 900'000;
  World world;
  std::vector<std::string> sent;
  for (std::size_t i = 0; i < kMessages; ++i) {
    const std::string payload = numbered(i, kSize);
    sent.push_back(payload.substr(0, 8));
    world.client.insert(publication(payload), {}, {to("away")}, i + 1);
    if (i % 3 == 0) world.take();
  }
  BOOST_CHECK_GE(world.client.waiting_bytes(), kMessages * kSize);
  world.take();
  std::size_t under_way = 0;
  for (const range::DataRequest& one : world.asked) under_way += one.bytes.size();
  BOOST_CHECK_LE(under_way, kBytesInFlight + kSize);
  world.answer_all();
  BOOST_CHECK_LE(*std::max_element(world.sizes.begin(), world.sizes.end()),
                 kBytesPerCommand + kSize);
  BOOST_TEST(world.inserted() == sent, boost::test_tools::per_element());
  BOOST_CHECK_EQUAL(world.completions.size(), kMessages);
  BOOST_CHECK_EQUAL(world.client.waiting_bytes(), 0U);
}

/// A command may allocate 2^kIncarnationBits incarnation numbers, and each Detach may need three. A
/// large burst of Detach operations must therefore be spread over several commands.
BOOST_AUTO_TEST_CASE(a_command_has_numbers_for_all_of_its_operations) {
  World world;
  for (std::uint64_t i = 1; i <= 10'000; ++i) {
    const Name name{"t", std::to_string(i)};
    world.client.submit(name, Detach{.name = name, .incarnation = i, .expiry_s = {}}, i);
  }
  world.answer_all();
  BOOST_CHECK_EQUAL(world.completions.size(), 10'000U);
  for (const Command& command : world.commands) {
    BOOST_CHECK_LE(command.operations.size(), kMaxLifecycleOperations);
  }
}

/// Filters, wills and lists of finished messages also count towards a command's size.
BOOST_AUTO_TEST_CASE(whatever_an_operation_has_counts) {
  World world;
  const Name name{"t", "c"};
  for (std::uint64_t i = 1; i <= 500; ++i) {
    Attach attach;
    attach.name = name;
    attach.will = will(std::string(60'000, 'w'));
    world.client.submit(name, std::move(attach), 0);
    Subscribe subscribe;
    subscribe.name = name;
    subscribe.filter = std::string(60'000, 'f');
    world.client.submit(name, std::move(subscribe), 0);
    Finish finish{.name = name, .incarnation = i, .seqs = {}};
    for (Seq seq = 0; seq < 6'000; ++seq) finish.seqs.push_back(~seq);
    world.client.submit(name, std::move(finish), 0);
  }
  world.answer_all();
  BOOST_CHECK_LE(*std::max_element(world.sizes.begin(), world.sizes.end()),
                 kBytesPerCommand + 60'000);
}

/// A QoS 0 message must not overtake its publisher's earlier messages. It either waits for the
/// inserts in flight, or is sent along with the next insert.
BOOST_AUTO_TEST_CASE(qos_0_keeps_its_place) {
  using Payloads = std::vector<std::string>;
  World world;
  const auto insert = [&world](const char* payload) {
    world.client.insert(publication(payload), {}, {to("c")}, 0);
  };
  const auto pass = [&world](const char* payload) {
    Insert::Target target = to("c");
    target.qos = codec::QoS::at_most_once;
    BOOST_TEST(world.client.pass(publication(payload), std::move(target)));
  };
  pass("first");
  insert("on");
  world.take();
  BOOST_TEST(world.passed == Payloads{"first"});
  pass("off");
  world.take();
  BOOST_TEST(world.passed == Payloads{"first"});
  world.answer();
  BOOST_TEST(world.passed == (Payloads{"first", "off"}));
  insert("on 2");
  pass("off 2");
  insert("on 3");
  world.answer_all();
  BOOST_TEST(world.inserted() == (Payloads{"on", "on 2", "off 2", "on 3"}));
  BOOST_TEST(world.passed.size() == 2U);
  BOOST_TEST(world.client.waiting_bytes() == 0U);
}

/// Returns a client id. If `upper` is set, World::split() moves that client's inbox to the new
/// range.
std::string client_in(bool upper) {
  for (int i = 0;; ++i) {
    std::string id = std::to_string(i);
    if ((hash_byte(name_hash({"t", id})) >= 0x80) == upper) return id;
  }
}

/// A reply that refuses this operation because its inbox is in another range.
Reply refusal_of(std::uint32_t operation) {
  OperationResult one;
  one.operation = operation;
  one.result = Result::wrong_range;
  Reply reply;
  reply.results.push_back(std::move(one));
  return reply;
}

/// The message was in flight when the range was split; later messages already go to the new range.
BOOST_AUTO_TEST_CASE(a_message_for_another_range_comes_before_later_ones) {
  World world;
  world.client.insert(publication(numbered(0, 0)), {}, {to(client_in(false))}, 1);
  world.client.insert(publication(numbered(1, 0)), {}, {to(client_in(true))}, 2);
  world.take();
  world.split();
  for (const range::Descriptor& half : {world.upper, world.whole}) world.client.learn(half);
  world.client.insert(publication(numbered(2, 0)), {}, {to(client_in(true))}, 3);
  world.take();
  BOOST_REQUIRE_EQUAL(world.asked.size(), 1U);
  world.answer(refusal_of(1));
  BOOST_CHECK_EQUAL(world.completions.size(), 1U);
  world.answer_all();
  const std::vector<std::string> applied = {numbered(0, 0), numbered(1, 0), numbered(1, 0),
                                            numbered(2, 0)};
  BOOST_TEST(world.inserted() == applied, boost::test_tools::per_element());
  BOOST_CHECK_EQUAL(world.completions.size(), 3U);
  BOOST_CHECK_EQUAL(world.client.waiting_bytes(), 0U);
}

/// The client disconnects while the range of its inbox is split.
BOOST_AUTO_TEST_CASE(a_detach_finds_the_range_that_has_its_inbox) {
  World world;
  const Name name{"t", client_in(true)};
  world.client.submit(name, Detach{.name = name, .incarnation = 1, .expiry_s = {}}, 1);
  world.take();
  world.split();
  for (const range::Descriptor& half : {world.upper, world.whole}) world.client.learn(half);
  world.take();
  world.answer(refusal_of(0));
  BOOST_CHECK(world.asked_last == world.upper.id);
  world.answer_all();
  BOOST_REQUIRE_EQUAL(world.commands.size(), 2U);
  BOOST_CHECK(std::get<Detach>(world.commands[1].operations.at(0)).name == name);
  BOOST_CHECK_EQUAL(world.completions.size(), 1U);
}

/// Inboxes are grouped by a one-byte hash, and a range stores one copy of a message per group. So a
/// large message for many receivers must be spread over several commands.
BOOST_AUTO_TEST_CASE(many_receivers_of_a_large_message_are_served_in_parts) {
  constexpr std::size_t kReceivers = 1'000;
  constexpr std::size_t kSize = 100'000;
  World world;
  std::vector<Insert::Target> targets;
  for (std::size_t i = 0; i < kReceivers; ++i) targets.push_back(to(std::to_string(i)));
  world.client.insert(publication(numbered(1, kSize)), {}, std::move(targets), 7);
  world.take();
  std::size_t reached = 0;
  while (!world.asked.empty()) {
    BOOST_CHECK(world.completions.empty());
    world.answer();
  }
  for (const Command& command : world.commands) {
    std::size_t copies = 0;
    for (const Operation& one : command.operations) {
      const Insert& insert = std::get<Insert>(one);
      std::set<std::uint8_t> bytes;
      for (const auto& target : insert.targets) bytes.insert(hash_byte(name_hash(target.name)));
      copies += insert.shares ? bytes.size() : insert.targets.size();
      reached += insert.targets.size();
    }
    BOOST_CHECK_LE(copies * kSize, kCopiesPerCommand);
  }
  BOOST_CHECK_EQUAL(reached, kReceivers);
  BOOST_REQUIRE_EQUAL(world.completions.size(), 1U);
  BOOST_CHECK_EQUAL(world.completions.front().token, 7U);
}

/// When a range refuses a command as too large, each of its operations is reported as failed. Later
/// commands are still sent.
BOOST_AUTO_TEST_CASE(a_command_that_is_refused_for_its_size_is_told) {
  World world;
  const Name name{"t", "c"};
  world.client.insert(publication("m"), {}, {to("a"), to("b")}, 1);
  world.client.submit(name, Accept{.name = name, .incarnation = 1}, 2);
  world.take();
  world.answer({}, range::Outcome::kTooLarge);
  world.answer();  // answers the empty command that replaces the refused one
  BOOST_REQUIRE_EQUAL(world.completions.size(), 2U);
  const std::vector<Completion::Failure>& failures = world.completions[0].failures;
  BOOST_REQUIRE_EQUAL(failures.size(), 2U);
  BOOST_CHECK(failures[0].result == Result::full && failures[1].result == Result::full);
  BOOST_CHECK_EQUAL(failures[1].target.name.client_id, "b");
  BOOST_CHECK(world.completions[1].result.result == Result::invalid);
  world.client.insert(publication("next"), {}, {to("a")}, 3);
  world.answer_all();
  BOOST_CHECK_EQUAL(world.completions.back().token, 3U);
}

BOOST_AUTO_TEST_CASE(each_token_completes_once_after_all_its_parts) {
  World world;
  world.client.insert(publication("1"), {.owns_token = true}, {to("a")}, 1);
  world.client.insert(publication("2"), {}, {to("a")}, 2);
  world.take();
  world.client.insert(publication("3"), {.owns_token = true}, {to("a"), to("b")}, 3);
  world.client.insert(publication("2"), {}, {to("b")}, 2);
  world.answer_all();
  std::vector<std::uint64_t> tokens;
  for (const Completion& one : world.completions) tokens.push_back(one.token);
  BOOST_TEST(tokens == (std::vector<std::uint64_t>{1, 3, 2}), boost::test_tools::per_element());
}

/// When a tick releases throttled inserts, they must be sent before any newer insert. This holds
/// even if the newer insert comes before the next take().
BOOST_AUTO_TEST_CASE(what_was_held_back_goes_first) {
  World world;
  // Such a small queue allows only one insert in flight.
  const Client::Options options{.queue = {.messages = 4}};
  world.client.insert(publication("1"), options, {to("c")}, 1);
  world.take();
  OperationResult pressed;
  pressed.result = Result::pressed;
  world.answer({{pressed}});
  world.client.insert(publication("2"), options, {to("c")}, 2);
  BOOST_REQUIRE(world.client.is_held(2));
  for (std::uint64_t now_us = 1; world.client.is_held(2); now_us += InsertThrottle::kTickUs) {
    world.client.tick(now_us);
  }
  world.client.insert(publication("3"), {.has_room = true, .queue = {.messages = 1'000'000}},
                      {to("c")}, 3);
  world.answer_all();
  BOOST_TEST(world.inserted() == (std::vector<std::string>{"1", "2", "3"}),
             boost::test_tools::per_element());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::client_test
