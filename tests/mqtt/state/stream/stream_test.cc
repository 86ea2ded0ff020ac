// Tests a partition and the reading of it, case by case and against a plain list of its messages.
#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/stream/scan.h"
#include "mqtt/state/stream/start.h"
#include "tests/mqtt/state/stream/replica.h"

namespace skald::stream {
namespace {

using Offsets = std::vector<Offset>;
using Outcome = Answer::Result;

struct OneStream : Replica {
  Outcome declare(Limits limits = {1 << 30}) { return run(Declare{{"s/#", 1, 2, limits}}).result; }
  /// Reads to the end, or `most` messages. With `random`, it sometimes drops its buffer.
  Offsets scan(Scan::Options& options, std::size_t most = SIZE_MAX, Random* random = nullptr) {
    if (options.buffer_bytes == 0) options.buffer_bytes = 1 << 20;
    Scan reading(partition().declaration().layout(), options);
    Cursor& cursor = reading.cursors().at(0);
    Offsets found;
    while (!reading.is_at_end() && found.size() < most) {
      if (const std::optional<Fetch> wanted = reading.wanted_by(cursor, true)) {
        const Fetched fetched = fetch(*wanted);
        BOOST_REQUIRE(fetched.result == Fetched::Result::done);
        BOOST_REQUIRE(fetched.messages.size() <= wanted->max_bytes);
        cursor.is_asked = true;
        if (random != nullptr && random->one_in(20)) cursor.drop();
        cursor.hear(fetched);
      }
      if (reading.next() == nullptr) continue;
      found.push_back(cursor.offset());
      cursor.pop();
    }
    options.position = reading.position();
    return found;
  }
  Offsets all(std::string filter = "s/#") {
    Scan::Options options{.filter = std::move(filter)};
    return scan(options);
  }
  std::size_t stored_bytes() const {
    std::size_t bytes = 0;
    for (const auto& [key, value] : records) bytes += value.size();
    return bytes;
  }
};

BOOST_AUTO_TEST_CASE(the_key_reaches_to_the_last_plus_or_one_level_into_the_hash) {
  for (const auto& [filter, levels] :
       {std::pair("sensors/#", 2U), {"#", 1U}, {"a/+/b/+/c/#", 4U}, {"+/t", 1U}, {"a/b/c", 3U}})
    BOOST_TEST(default_key_levels(filter) == levels, filter);
  const Layout layout{1, 8, 2};
  const std::uint64_t hash = layout.key_of("a/b").hash;
  for (const char* filter : {"a/b", "a/b/#", "a/b/+/c"})
    BOOST_TEST(layout.key_fixed_by(filter).value().hash == hash, filter);
  for (const char* filter : {"a/#", "a/+/c", "#", "$SYS/brokers/+/clients/+/connected"})
    BOOST_TEST(layout.partitions_of(filter).size() == 8U, filter);
  BOOST_TEST(layout.key_fixed_by("$SYS/brokers/+/clients/id/#").value().hash ==
             layout.key_of("$SYS/brokers/node1/clients/id/connected").hash);
}

BOOST_FIXTURE_TEST_CASE(a_second_erasure_does_not_bring_back_what_the_first_has_taken, OneStream) {
  declare();
  append({"s/a", "s/b", "s/c"});
  const auto without = [this](std::string_view name) {
    const std::uint64_t number = partition().log().open().first_block;
    Block block;
    BOOST_REQUIRE(kFormat.read(records.at(record_key(kPrefix, Tag::block, number)), block).ok());
    std::string messages(block.messages);
    mqtt::PublicationView one;
    for (Reader in(messages); mqtt::read_publication(in, one);) {
      if (one.topic == name) queue::make_placeholder(messages, one);
    }
    block.messages = messages;
    return queue::Blank{partition().declaration().birth,
                        partition().header().blanks,
                        {{number, block_value(block)}}};
  };
  const auto apply = [this](const queue::Blank& blank) {
    command([&](Step& step) { machine.blank(step, kPrefix, blank); });
    BOOST_REQUIRE(rebuild());
    return all();
  };
  const Offsets before = all();
  const queue::Blank late = without("s/b");
  BOOST_TEST(apply(without("s/a")) == Offsets({before[1], before[2]}));
  BOOST_TEST(apply(late) == Offsets({before[1], before[2]}));
  BOOST_TEST(apply(without("s/b")) == Offsets({before[2]}));
}

BOOST_AUTO_TEST_CASE(keys_spread_evenly_over_the_partitions) {
  const Layout layout{1, 8, 2};
  std::vector<int> counts(8);
  for (int i = 0; i < 8000; ++i)
    ++counts[layout.partition_of(layout.key_of("s/" + std::to_string(i)))];
  for (const int count : counts) BOOST_TEST((count > 880 && count < 1120), count);
}

BOOST_AUTO_TEST_CASE(starts_are_words_ages_or_times) {
  const WallTime wall{500};
  const std::uint64_t now_ms = 1'700'000'000'000;
  const auto time = [&](std::string_view text) { return time_of(text, now_ms, wall).value_or(7); };
  BOOST_TEST(time("earliest") == 0U);
  BOOST_TEST(time("latest") == Window::kNever);
  BOOST_TEST(time("90s") == now_ms - 90'000);
  BOOST_TEST(time("7d") == now_ms - 604'800'000);
  BOOST_TEST(time("2023-11-14T22:13:20.250Z") == now_ms - 250);
  BOOST_TEST(time("1969-01-01T00:00:00Z") == 0U);
  for (const char* text :
       {"", "24", "h", "-1h", "1.5h", "24H", "yesterday", "2023-11-14", "infinite-future",
        "2023-11-14T22:13:20", "2023-13-01T00:00:00Z", "99999999999999999999d"})
    BOOST_TEST(time(text) == 7U, text);
  BOOST_TEST(time_of_offset("1700000000000000", now_ms, wall).value() == now_ms - 500);
}

BOOST_FIXTURE_TEST_SUITE(one_stream, OneStream)

BOOST_AUTO_TEST_CASE(it_keeps_its_first_settings) {
  BOOST_CHECK(run(Purge{}).result == Outcome::no_stream);
  BOOST_CHECK(append({"s/a"}).result == queue::Answer::Result::no_queue);
  BOOST_CHECK(declare() == Outcome::changed);
  BOOST_CHECK(declare() == Outcome::done);
  BOOST_CHECK(declare({5000}) == Outcome::exists);
}

BOOST_AUTO_TEST_CASE(a_deleted_stream_leaves_no_record_and_no_message_to_its_successor) {
  declare();
  for (int i = 0; i < 100; ++i) append(std::vector<std::string>(200, "s/a"));
  const std::uint64_t birth = partition().declaration().birth;
  run(Delete{});
  declare();
  append({"s/b"});
  BOOST_TEST(all().size() == 1U);
  BOOST_CHECK(fetch({birth, "s/#", {}, 1000}).result == Fetched::Result::failed);
  run(Delete{});
  wait(Partition::kKeepDeletedMs);
  BOOST_TEST(records.empty());
  BOOST_TEST(machine.usages().at("t").bytes + machine.usages().at("t").partitions == 0U);
}

BOOST_AUTO_TEST_CASE(a_late_version_does_not_revive_a_partition) {
  inbox = queue::inbox_of(partition_id("s", 1));
  const Declaration born{5, 5, 0, false, {"s/#", 2, 2, {5000}}};
  run(Follow{{5, 6, 0, true, born.settings}});
  run(Follow{born});
  BOOST_CHECK(machine.find(kPrefix) == nullptr);
}

BOOST_AUTO_TEST_CASE(a_full_stream_keeps_the_newest_messages_and_nearly_its_size) {
  declare({100'000});
  for (int i = 0; i < 10'000; ++i) {
    append({"s/" + std::to_string(i % 7)}, std::string(100, 'x'));
    if (i > 1000) BOOST_REQUIRE(partition().log().bytes() > 93'000 && stored_bytes() <= 100'000);
  }
  BOOST_TEST(all().back() == 9999U);
  BOOST_CHECK(fetch({partition().declaration().birth, "s/#", {{5}}, 1000}).was_overtaken);
}

BOOST_AUTO_TEST_CASE(old_messages_are_erased_but_never_early) {
  declare({1 << 30, 160});
  for (int i = 0; i < 500; ++i) {
    append({"s/a"});
    wait(1000);
    if (i > 200) BOOST_REQUIRE(partition().messages() >= 159 && partition().messages() <= 170);
  }
  wait(160'000);
  BOOST_TEST(all().empty());
  append({"s/a"});
  BOOST_CHECK(all() == Offsets{500});
}

BOOST_AUTO_TEST_CASE(without_room_it_refuses_and_erases_nothing) {
  declare();
  append({"s/a"});
  room = queue::Append::Room::none;
  const queue::Answer answer = append({"s/a", "s/b"});
  BOOST_CHECK(answer.refuses && answer.left_out.size() == 2);
  BOOST_CHECK(all() == Offsets{0} && partition().header().refused == 2);
}

BOOST_AUTO_TEST_CASE(a_filter_that_fixes_the_key_reads_only_its_blocks) {
  declare();
  for (int block = 0; block < 1000; ++block) {
    std::vector<std::string> topics;
    for (int i = 0; i < 50; ++i)
      topics.push_back("s/" + std::to_string((block * 50 + i) % 5000) + "/t");
    append(topics, std::string(200, 'x'));
  }
  BOOST_TEST(all("s/42/#").size() == 10U);
  const std::size_t of_key = std::exchange(cost_bytes, 0);
  BOOST_TEST(all("s/+/none").empty());
  BOOST_TEST(of_key * 50 < cost_bytes);
}

BOOST_AUTO_TEST_CASE(an_unreadable_record_fails_the_fetch_and_skips_nothing) {
  declare();
  for (int i = 0; i < 3; ++i) append({"s/a"});
  records.erase(record_key(kPrefix, Tag::block, Offset{2}));
  BOOST_CHECK(fetch({partition().declaration().birth, "s/#", {}, 1000}).result ==
              Fetched::Result::failed);
}

BOOST_AUTO_TEST_CASE(messages_of_level_3_are_found_by_the_times_that_they_show) {
  level = 3;
  declare();
  const std::uint64_t first_ms = now_ms;
  ahead_ms = -std::uint64_t{50};  // each message is stored 50 ms after it was accepted
  for (int i = 0; i < 10; ++i) {
    append({"s/a"});
    wait(100'000);
  }
  level = 4;
  for (const std::int64_t set_ms : {0, 500'000, -500'000}) {
    for (Offset offset = 0; offset < 10; ++offset) {
      const std::uint64_t shown_ms = first_ms + offset * 100'000 - 50;
      const std::uint64_t node_ms = shown_ms - static_cast<std::uint64_t>(set_ms);
      Scan::Options options{.filter = "s/#",
                            .since_ms = node_ms,
                            .until_ms = node_ms + 1,
                            .wall = {set_ms},
                            .backward = offset % 2 == 0};
      BOOST_TEST((scan(options) == Offsets{offset}), offset << " after a step of " << set_ms);
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

/// A stream under random commands, and the list of all that it was given.
struct Compared : OneStream {
  explicit Compared(std::uint64_t seed) : random(seed) {
    level = seed % 3 == 0 ? 3 : 4;
    declare({random.one_in(2) ? 1U << 30 : 200'000U, random.one_in(2) ? 0U : 60U});
  }
  std::string key() { return "s/" + std::to_string(random.below(keys)); }

  void change() {
    if (random.one_in(300)) run(Purge{});
    if (random.one_in(100)) run(Change{.max_bytes = random.between(1024, 2'000'000)});
    wait(random.one_in(2) ? 0 : random.below(1000));
    if (level >= 4 && random.one_in(30)) ahead_ms = random.below(300'000);  // the clock is set
    std::vector<std::string> topics(random.between(1, random.one_in(2) ? 3 : 256));
    for (std::string& topic : topics)
      given.emplace_back(topic = key() + (random.one_in(2) ? "/a" : ""), now_ms + ahead_ms);
    append(topics, std::string(random.one_in(50) ? 3000 : random.below(20), 'x'));
  }

  void compare() {
    Scan::Options options{.filter = random.one_in(2)   ? key() + "/#"
                                    : random.one_in(2) ? "s/+/a"
                                                       : "s/#",
                          .backward = random.one_in(2),
                          .buffer_bytes = random.between(1, 20'000)};
    if (random.one_in(2))
      options.since_ms = given[random.below(given.size())].second + random.below(2);
    if (random.one_in(2))
      options.until_ms = given[random.below(given.size())].second + random.below(2);
    Offsets wanted, found;
    for (Offset offset = partition().first(); offset < given.size(); ++offset) {
      const auto& [topic, time_ms] = given[offset];
      if (time_ms >= options.since_ms && time_ms < options.until_ms &&
          topic::matches(options.filter, topic))
        wanted.push_back(offset);
    }
    if (options.backward) std::ranges::reverse(wanted);
    const std::size_t page = random.between(1, 2000);
    for (Offsets more; !(more = scan(options, page, &random)).empty();)
      found.insert(found.end(), more.begin(), more.end());
    BOOST_REQUIRE(found == wanted);
  }

  Random random;
  const std::uint64_t keys = random.one_in(2) ? 5 : 2000;
  std::vector<std::pair<std::string, std::uint64_t>> given;  // topic and time, by offset
};

BOOST_AUTO_TEST_CASE(scans_find_what_a_list_finds_and_a_rebuild_changes_nothing) {
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    BOOST_TEST_INFO_SCOPE("seed " << seed);
    Compared one(seed), rebuilt(seed);
    for (int step = 1; step <= 400; ++step) {
      one.change();
      rebuilt.change();
      if (step % 20 != 0) continue;
      BOOST_REQUIRE(one.records == rebuilt.records && rebuilt.rebuild());
      rebuilt.compare();
      one.random = rebuilt.random;
    }
  }
}

}  // namespace
}  // namespace skald::stream
