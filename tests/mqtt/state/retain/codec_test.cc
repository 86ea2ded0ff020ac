// Tests the encoding of publications and of the retain range's commands and replies: round trips,
// every truncation, and corrupt input. Also drives the state machine with encoded commands.
#include "mqtt/state/retain/codec.h"

#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "config/base/coding.h"
#include "config/base/random.h"
#include "mqtt/protocol/publication_codec.h"
#include "tests/kv/range/batch_reply.h"
#include "tests/mqtt/state/retain/publications.h"

namespace skald::retain::codec_test {
namespace {

std::vector<mqtt::PublicationRef> samples() {
  mqtt::PublicationInfo info;
  info.publisher = mqtt::persistent_publisher("t", "client", ~0ULL);
  info.retain_number = ~0ULL;
  info.qos = codec::QoS::exactly_once;
  return {make({}), make({.payload = "", .properties = "properties", .expiry_ms = ~0ULL}),
          mqtt::Publication::make(info, "", "topic", "", std::string(1000, 'p'))};
}

bool same_all(const std::vector<mqtt::PublicationRef>& a,
              const std::vector<mqtt::PublicationRef>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const auto& x, const auto& y) {
    return same(*x, *y) && x->info().retain_number == y->info().retain_number;
  });
}

BOOST_AUTO_TEST_SUITE(retain_codec)

BOOST_AUTO_TEST_CASE(publications) {
  for (const mqtt::PublicationRef& publication : samples()) {
    std::string bytes;
    mqtt::put_publication(bytes, *publication);
    Reader reader(bytes);
    const mqtt::PublicationRef read = mqtt::read_publication(reader);
    BOOST_REQUIRE(read && reader.done());
    BOOST_CHECK(same_all({publication}, {read}));
    for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
      Reader part(std::string_view(bytes).substr(0, cut));
      BOOST_CHECK(!mqtt::read_publication(part) && !part.ok());
    }
    for (const char flags : {'\3', '\7', '\xff'}) {
      std::string wrong = bytes;
      wrong[0] = flags;
      Reader part(wrong);
      BOOST_CHECK(!mqtt::read_publication(part) && !part.ok());
    }
  }
}

BOOST_AUTO_TEST_CASE(publications_with_texts_of_any_length) {
  for (std::size_t size = 0; size < 300; ++size) {
    const auto one = mqtt::Publication::make({}, "t", std::string(size, 'a'), "more", "payload");
    std::string bytes;
    mqtt::put_publication(bytes, *one);
    Reader reader(bytes);
    const mqtt::PublicationRef read = mqtt::read_publication(reader);
    BOOST_REQUIRE(read && reader.done() && same_all({one}, {read}));
  }
}

BOOST_AUTO_TEST_CASE(persistent_publishers) {
  const LivenessEpoch epoch = mqtt::persistent_epoch("t", "client");
  // This value is stored on disk and sent to other nodes, so it must be the same in every release.
  BOOST_CHECK_EQUAL(epoch.node.value, 0xcb3f89f022759519ULL);
  BOOST_CHECK_EQUAL(epoch.number.value, 0U);
  BOOST_CHECK(epoch != mqtt::persistent_epoch("tc", "lient"));
  BOOST_CHECK(epoch != mqtt::persistent_epoch("", "tclient"));
  BOOST_CHECK(epoch != mqtt::persistent_epoch("u", "client"));
}

BOOST_AUTO_TEST_CASE(commands) {
  for (const Command& command :
       {Command{Store{samples()}}, Command{Store{samples(), {}, {3, 1ULL << 40}}},
        Command{Store{samples(), {{"t", 3, 0}, {"uu", 0, 1ULL << 50}}}}, Command{Store{}},
        Command{Expire{7}}, Command{Expire{UINT32_MAX}}}) {
    const std::string bytes = encode_command(command, 1);
    const Result<Command> read = decode_command(bytes);
    BOOST_REQUIRE(read.ok());
    BOOST_REQUIRE_EQUAL(read->index(), command.index());
    if (const auto* store = std::get_if<Store>(&command)) {
      BOOST_CHECK(same_all(std::get<Store>(*read).publications, store->publications));
      BOOST_CHECK(std::get<Store>(*read).limits == store->limits);
      BOOST_CHECK(std::get<Store>(*read).most == store->most);
    } else {
      BOOST_CHECK_EQUAL(std::get<Expire>(*read).limit, std::get<Expire>(command).limit);
    }
    for (std::size_t cut = 0; cut < bytes.size(); ++cut) {
      BOOST_CHECK(!decode_command(bytes.substr(0, cut)).ok());
    }
    BOOST_CHECK(!decode_command(bytes + '\0').ok());
    std::string newer = bytes;
    newer[0] = 4;
    const Result<Command> refused = decode_command(newer);
    BOOST_REQUIRE(!refused.ok());
    BOOST_CHECK(refused.error().message.contains("newer"));
  }
}

BOOST_AUTO_TEST_CASE(replies) {
  using enum StoreResult;
  Reply big;
  big.results.assign(kMaxPublications, done);
  BOOST_CHECK_LE(encode_reply(big, 1).size(), 7U);
  for (const Reply& reply : {Reply{}, Reply{{done, done}, true},
                             Reply{{quota, done, wrong_range, invalid}, false}, big}) {
    range::testing::check_round_trip(reply, decode_reply);
  }
}

BOOST_AUTO_TEST_CASE(bytes_that_lie) {
  range::testing::check_lies(decode_reply, 4, "\4\1\3");
  Random random(1);
  const std::string command = encode_command(Store{samples()}, 1);
  for (int i = 0; i < 20'000; ++i) {
    std::string bytes = command;
    for (std::uint64_t n = random.between(1, 4); n > 0; --n) {
      bytes[random.below(120)] = static_cast<char>(random.below(256));
    }
    const Result<Command> read = decode_command(bytes);
    if (read.ok()) BOOST_REQUIRE(decode_command(encode_command(*read, 1)).ok());
  }
}

BOOST_AUTO_TEST_CASE(a_machine_behind_bytes) {
  Machine machine(std::uint64_t{5});
  machine.boundary_changed({});
  range::ApplyContext context;
  const Store store{{make({.topic = "a", .expiry_ms = 5}), make({.topic = "b"}),
                     make({.topic = "c"}), make({.topic = "b", .payload = ""})},
                    {},
                    {.max_messages = 2}};
  auto applied = machine.apply(context, encode_command(store, 1));
  BOOST_REQUIRE(applied.ok());
  using enum StoreResult;
  BOOST_CHECK(*decode_reply(applied->reply) ==
              (Reply{{done, done, quota, done}, false, context.stamp_us + 1}));
  BOOST_CHECK(machine.machine().snapshot().find("t", "a") != nullptr);
  context.stamp_us = 5000;
  applied = machine.apply(context, encode_command(Expire{}, 1));
  BOOST_CHECK(*decode_reply(applied->reply) == Reply{});
  BOOST_CHECK(machine.machine().snapshot().find("t", "a") == nullptr);
  BOOST_CHECK(!machine.apply(context, "\1").ok());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::retain::codec_test
