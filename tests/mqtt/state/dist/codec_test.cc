// Tests the encoding of the dist range's commands and replies: round trips, every truncation, and
// corrupt input. Also drives the state machine with encoded commands.
#include "mqtt/state/dist/codec.h"

#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "config/base/coding.h"
#include "config/base/random.h"
#include "mqtt/state/dist/keys.h"
#include "tests/kv/range/batch_reply.h"

namespace skald::dist::codec_test {
namespace {

constexpr LivenessEpoch kLivenessEpoch{NodeId{3}, EpochNumber{77}};

Command changes() {
  const InboxReceiver inbox{"client", 1ULL << 60, codec::QoS::exactly_once, true, true, 9, "eve"};
  const SessionMember session{kLivenessEpoch, ~0ULL, 5, 63, codec::QoS::at_least_once};
  using enum RouteChange::Kind;
  return ChangeRoutes{{{add, {"t", "a/+/#", NodeReceiver{kLivenessEpoch}}},
                       {remove, {"", "#", inbox}},
                       {add, {"t", "$SYS/x", GroupReceiver{"group", session}}},
                       {add, {"t", "b", QueueReceiver{"$share/g/b", 8, true}}},
                       {remove, {"t", "a", QueueReceiver{"$oshare/g/a", 9}}, true}}};
}

BOOST_AUTO_TEST_SUITE(dist_codec)

BOOST_AUTO_TEST_CASE(commands) {
  for (const Command& command :
       {changes(), Command{ChangeRoutes{}}, Command{EndEpoch{kLivenessEpoch, 7}},
        Command{EndEpoch{{NodeId{~0ULL}, EpochNumber{~0ULL}}, UINT32_MAX}}}) {
    const std::string bytes = encode_command(command, 1);
    const Result<Command> read = decode_command(bytes);
    BOOST_REQUIRE(read.ok());
    BOOST_CHECK(*read == command);
    for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
      BOOST_CHECK(!decode_command(bytes.substr(0, cut)).ok());
    }
    BOOST_CHECK(!decode_command(bytes + '\0').ok());
    std::string newer = bytes;
    newer[0] = 2;
    const Result<Command> refused = decode_command(newer);
    BOOST_REQUIRE(!refused.ok());
    BOOST_CHECK(refused.error().message.contains("newer"));
  }
}

BOOST_AUTO_TEST_CASE(long_filters_need_more_commands) {
  RouteChange change = std::get<ChangeRoutes>(changes()).changes[0];
  BOOST_CHECK_EQUAL(fit_in_command({}), 0U);
  BOOST_CHECK_EQUAL(fit_in_command(std::vector(5'000, change)), kChangesPerCommand);
  change.route.filter.assign(60'000, 'x');
  const std::vector<RouteChange> all(500, change);
  const std::size_t count = fit_in_command(all);
  BOOST_CHECK_GT(count, 10U);
  const auto end = all.begin() + static_cast<std::ptrdiff_t>(count);
  BOOST_CHECK_LE(encode_command(ChangeRoutes{{all.begin(), end}}, 1).size(), kBytesPerCommand);
  change.route.filter.assign(2 * kBytesPerCommand, 'x');
  BOOST_CHECK_EQUAL(fit_in_command(std::vector(3, change)), 1U);
}

BOOST_AUTO_TEST_CASE(replies) {
  using enum RouteResult;
  Reply big;
  big.results.assign(kMaxChanges, done);
  BOOST_CHECK_LE(encode_reply(big, 1).size(), 5U);
  big.results[300] = full;
  for (const Reply& reply :
       {Reply{}, Reply{{done, done, done}, true},
        Reply{{done, unchanged, newer_present, wrong_range, done, invalid, foreign_epoch, full},
              false},
        big}) {
    range::testing::check_round_trip(reply, decode_reply);
  }
}

BOOST_AUTO_TEST_CASE(bytes_that_lie) {
  range::testing::check_lies(decode_reply, 7, "\1");
  std::string many("\1\1", 2);
  put_varint(many, std::uint64_t{1} << 60);
  BOOST_CHECK(!decode_command(many).ok());
  BOOST_CHECK(!decode_command("\1\3").ok());
  // The decoders may accept or reject arbitrary bytes, but must never crash.
  Random random(1);
  const std::string command = encode_command(changes(), 1);
  const std::string reply = encode_reply({{RouteResult::full, RouteResult::done}, true}, 1);
  for (int i = 0; i < 20'000; ++i) {
    std::string bytes = random.one_in(2) ? command : reply;
    for (std::uint64_t n = random.between(1, 4); n > 0; --n) {
      bytes[random.below(bytes.size())] = static_cast<char>(random.below(256));
    }
    const Result<Command> read = decode_command(bytes);
    if (read.ok()) BOOST_REQUIRE(*decode_command(encode_command(*read, 1)) == *read);
    const Result<Reply> answer = decode_reply(bytes);
    if (answer.ok()) BOOST_REQUIRE(*decode_reply(encode_reply(*answer, 1)) == *answer);
  }
}

/// Drives the state machine with encoded commands, as a range does. EndEpoch removes only the first
/// batch of the epoch's routes. Follow-up commands, sent on command channel 0, remove the rest.
BOOST_AUTO_TEST_CASE(a_machine_behind_bytes) {
  Machine machine(std::uint64_t{5});
  machine.boundary_changed({});
  range::ApplyContext context;
  context.channel.epoch = kLivenessEpoch;
  ChangeRoutes adds;
  for (int i = 0; i < 25; ++i) {
    adds.changes.push_back(
        {RouteChange::Kind::add, {"t", "f" + std::to_string(i), NodeReceiver{kLivenessEpoch}}});
  }
  auto applied = machine.apply(context, encode_command(adds, 1));
  BOOST_REQUIRE(applied.ok());
  BOOST_CHECK_EQUAL(applied->writes.size(), 25U);
  BOOST_CHECK_LE(applied->reply.size(), 3U);
  BOOST_CHECK_EQUAL(machine.machine().table().size(), 25U);
  std::vector<bool> more;
  context.channel = {};
  do {
    applied = machine.apply(context, encode_command(EndEpoch{kLivenessEpoch, 10}, 1));
    BOOST_REQUIRE(applied.ok());
    more.push_back(decode_reply(applied->reply)->more);
  } while (more.back());
  BOOST_CHECK(more == (std::vector<bool>{true, true, false}));
  BOOST_CHECK_EQUAL(machine.machine().table().size(), 0U);
  // No command channel can bring back a route of the ended epoch.
  applied = machine.apply(context, encode_command(adds, 1));
  const Result<Reply> refused = decode_reply(applied->reply);
  BOOST_REQUIRE(refused.ok());
  for (const RouteResult result : refused->results) {
    BOOST_CHECK(result == RouteResult::foreign_epoch);
  }
  BOOST_CHECK(!machine.apply(context, "\1").ok());
}

BOOST_AUTO_TEST_CASE(routes_from_before_the_first_release_are_neither_applied_nor_loaded) {
  using namespace std::string_literals;
  const auto applies = [](char change, const std::string& key, const std::string& value) {
    std::string command = "\1\1\1"s + change;
    put_bytes(command, key);
    put_bytes(command, value);
    return decode_command(command).ok();
  };
  const auto loads = [](const std::string& key, const std::string& value) {
    StateMachine machine;
    machine.rebuild_start();
    return machine.rebuild_chunk(std::vector<range::Record>{{key, value}}).ok();
  };
  const std::string inbox = "t\0\1a\0\1\2c\0\1"s, queue = "t\0\1$queue/a\0\1\2c\0\1"s;
  const std::string member = "t\0\1a\0\1\3g\0\1\2c\0\1"s;
  const std::string user = "\1\5\x11\0\1u"s, no_user = "\1\5\1\0"s;
  BOOST_TEST((applies(1, inbox, user) && loads(inbox, user)));
  for (const auto& [key, value] :
       {std::pair{inbox, no_user}, {queue, user}, {member, no_user + "\7\0"s}}) {
    BOOST_TEST(!applies(1, key, value));
    BOOST_TEST(!loads(key, value));
  }
  BOOST_TEST((!applies(3, inbox, user) && !applies(4, inbox, user)));
  BOOST_TEST(applies(2, queue, no_user));  // a log of level 1 may hold this removal
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dist::codec_test
