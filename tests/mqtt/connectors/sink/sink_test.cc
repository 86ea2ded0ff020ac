// Randomised tests of a sink's core, which forwards messages from a queue to a slow, unreliable
// target.
#include "mqtt/connectors/sink/sink.h"

#include <boost/test/unit_test.hpp>
#include <set>

#include "config/sinks.h"
#include "mqtt/connectors/sink/batcher.h"
#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/message.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/queue/envelope.h"

namespace skald::sink {
namespace {

using codec::PacketType;
using Kind = Outcome::Kind;

/// A sink with a simulated queue and target. Message n has the packet id n, and one of three
/// topics.
class World {
 public:
  static constexpr std::uint16_t kCount = 300;

  explicit World(std::uint64_t seed) : random_(seed) {
    for (std::uint16_t n = 1; n <= kCount; ++n) {
      queue_.insert(n);
      if (random_.one_in(2 + seed % 100)) bad_.insert(n);
    }
  }

  void run() {
    for (int steps = 0; !queue_.empty(); ++steps, now_ms_ += random_.below(50)) {
      BOOST_REQUIRE(steps < 1'000'000);
      if (sink_.is_connected() && random_.one_in(200)) sink_.close("a takeover", now_ms_);
      if (!sink_.is_connected() && sink_.wants_node(now_ms_)) {
        in_.clear();
        wire_.clear();
        sent_ = kCount;
        sink_.connected();
      }
      if (random_.one_in(2)) be_the_node();
      if (sink_.reads()) {
        const std::size_t size = random_.below(wire_.size() + 1);
        in_ += wire_.substr(0, size);
        wire_.erase(0, size);
        in_.erase(0, sink_.received(in_, now_ms_));
      }
      if (const auto batch = sink_.next(now_ms_)) {
        const Outcome outcome = be_the_target(*batch);
        sink_.answered(outcome, now_ms_);
      }
    }
    BOOST_REQUIRE(dead_ == bad_);
    BOOST_REQUIRE(arrived_.size() + dead_.size() == kCount);
  }

 private:
  void be_the_node() {
    const std::string out = std::exchange(sink_.output(), {});
    for (std::string_view rest = out; !rest.empty();) {
      const codec::Frame frame = codec::next_frame(rest, 1 << 20).frame;
      rest.remove_prefix(frame.bytes.size());
      if (frame.type() == PacketType::connect) wire_.append("\x20\3\0\0\0", 5);
      if (frame.type() == PacketType::subscribe) {
        wire_.append("\x90\4\0\1\0\1", 6);
        sent_ = 0;
      } else if (frame.type() == PacketType::puback) {
        const std::uint16_t n = Reader(frame.body).be16();
        if (frame.body.size() > 2) {
          BOOST_REQUIRE(frame.body.ends_with("bad"));
          dead_.insert(n);
        }
        BOOST_REQUIRE(arrived_.contains(n) || dead_.contains(n));
        BOOST_REQUIRE(queue_.erase(n) == 1);
      }
    }
    for (auto at = queue_.upper_bound(sent_); at != queue_.end() && !random_.one_in(20); ++at) {
      std::string properties;
      queue::put_envelope(properties, {queue::Id(0, 0, *at).text(), now_ms_});
      codec::PublishHead head;
      head.topic = std::string_view("abc").substr(*at % 3, 1);
      head.forward_properties = properties;
      head.packet_id = sent_ = *at;
      head.qos = codec::QoS::at_least_once;
      codec::encode_publish_head(head, *at, codec::Version::v5, wire_);
      wire_.append(*at, 'x');
    }
  }

  /// Simulates the sink's target. Like Kafka, it sometimes accepts part of a batch, and rejects
  /// just the topics that contain a bad message. Its answer may be lost.
  Outcome be_the_target(const Batch& batch) {
    BOOST_REQUIRE(now_ms_ >= not_before_ms_ && batch.size() <= options_.batch_messages);
    now_ms_ += random_.below(random_.one_in(20) ? 60'000 : 10);
    if (random_.one_in(40)) back_ms_ = now_ms_ + random_.below(20'000);
    if (now_ms_ < back_ms_) {
      const std::uint64_t pause_ms = random_.one_in(3) ? 3000 : 0;
      not_before_ms_ = now_ms_ + std::max(pause_ms, Batcher::kFirstPauseMs / 2);
      return {Kind::failed, "away", pause_ms};
    }
    std::set<std::string_view> spoiled;
    std::size_t bytes = 0;
    for (const Message* one : batch) {
      if (bad_.contains(one->packet_id)) spoiled.insert(one->topic);
      bytes += one->size();
    }
    BOOST_REQUIRE(batch.size() == 1 || bytes <= options_.batch_bytes);
    if (batch.size() > bears_) return {Kind::refused, "too many"};
    Outcome outcome{spoiled.empty() ? Kind::taken : Kind::refused, "bad"};
    for (std::size_t i = 0; i < batch.size(); ++i) {
      if (bad_.contains(batch[i]->packet_id) && random_.one_in(3)) outcome.bad_rows[i].why = "bad";
    }
    if (!spoiled.empty() && random_.one_in(2)) return outcome;
    for (const Message* one : batch) {
      const std::uint16_t n = one->packet_id;
      BOOST_REQUIRE(one->id == queue::Id(0, 0, n).text());
      outcome.taken.push_back(!spoiled.contains(one->topic));
      if (outcome.taken.back() && arrived_.insert(n).second)
        BOOST_REQUIRE(std::exchange(last_[n % 3], n) < n);
    }
    return random_.one_in(10) ? Outcome{Kind::failed, "no answer"} : outcome;
  }

  Random random_;
  const config::SinkOptions options_{
      .name = "s",
      .filter = "#",
      .batch_messages = static_cast<std::uint32_t>(random_.between(1, 64)),
      .batch_bytes = static_cast<std::uint32_t>(random_.between(1, 10'000)),
      .retry_max_s = 2};
  const std::size_t bears_ = random_.between(1, 64);
  Sink sink_{options_, random_.next()};
  std::set<std::uint16_t> queue_, bad_, arrived_, dead_;
  std::uint16_t sent_ = kCount;
  std::uint16_t last_[3] = {};
  std::string wire_, in_;
  std::uint64_t now_ms_ = 0, back_ms_ = 0, not_before_ms_ = 0;
};

BOOST_AUTO_TEST_CASE(good_messages_arrive_in_order_and_only_bad_ones_are_dead_letters) {
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    BOOST_TEST_CONTEXT("seed " << seed) World(seed).run();
  }
}

BOOST_AUTO_TEST_CASE(batches_grow_again_after_an_outage_of_a_target_that_is_always_slow) {
  const config::SinkOptions options;
  Batcher batcher(options, 1);
  for (int i = 0; i < 1000; ++i)
    batcher.add(std::make_unique<Message>(std::string_view("\0\1t\0\1\0", 6)));
  std::vector<std::size_t> sizes;
  for (std::uint64_t now_ms = 0; sizes.size() < 20; now_ms += options.timeout_ms) {
    sizes.push_back(batcher.next(now_ms).value().size());
    batcher.answered({sizes.size() <= 10 ? Outcome::Kind::failed : Outcome::Kind::taken},
                     now_ms + options.timeout_ms / 2);
  }
  BOOST_TEST(sizes[10] == 1U);
  BOOST_TEST(sizes.back() == 10U);
}

/// Adds a message whose packet id is `n`, with one row for each letter.
void add_rows(Batcher& batcher, std::uint16_t n, std::string_view letters) {
  auto message = std::make_unique<Message>(Row{});
  message->packet_id = n;
  message->rows.emplace();
  for (std::size_t i = 0; i < letters.size(); ++i)
    message->rows->emplace_back().payload = letters.substr(i, 1);
  batcher.add(std::move(message));
}

/// Waits for the next batch, and returns its letters.
std::string next_letters(Batcher& batcher, std::uint64_t& now_ms) {
  now_ms = std::max(now_ms, batcher.due_ms());
  std::string letters;
  for (const Row* row : rows_of(batcher.next(now_ms).value())) letters += row->payload;
  return letters;
}

BOOST_AUTO_TEST_CASE(only_the_errors_of_one_message_count_as_its_tries) {
  using Blame = Outcome::Blame;
  const config::SinkOptions options{.max_tries = 2};
  Batcher batcher(options, 1);
  add_rows(batcher, 1, "ab");
  add_rows(batcher, 2, "c");
  std::uint64_t now_ms = 0;
  const auto fail = [&](const char* letters, Blame blame, std::vector<bool> taken = {}) {
    BOOST_TEST(next_letters(batcher, now_ms) == letters);
    return batcher.answered({.kind = Kind::failed, .taken = taken, .blame = blame}, now_ms);
  };
  fail("abc", Blame::batch, {true});
  for (int i = 0; i < 5; ++i) BOOST_TEST(!fail("b", Blame::none).dead);
  fail("b", Blame::unclear);
  BOOST_TEST(batcher.blocking() == nullptr);
  for (int i = 0; i < 5; ++i) BOOST_TEST(!fail("b", Blame::unclear).dead);
  BOOST_TEST(batcher.blocking()->packet_id == 1);
  BOOST_TEST(!fail("b", Blame::batch).dead);
  BOOST_TEST(fail("b", Blame::batch).dead->packet_id == 1);
  BOOST_TEST(!fail("c", Blame::batch).dead);
}

/// A target that refuses each batch with a capital letter, and everything while it `is_out`.
struct Refusing {
  void add(std::string_view letters) {
    for (std::size_t i = 0; i < letters.size(); ++i)
      add_rows(batcher, letters[i], letters.substr(i, 1));
  }
  void run(int requests) {
    while (requests-- > 0 && batcher.due_ms() != UINT64_MAX) {
      const std::string letters = next_letters(batcher, now_ms);
      const bool is_bad = is_out || std::ranges::any_of(letters, [](char c) { return c < 'a'; });
      Outcome outcome = is_bad ? Outcome{Kind::refused, "400"} : Outcome{};
      if (batcher.suspect() != nullptr && !is_out) outcome = probed;
      if (has_request_ids) outcome.remote_text = std::to_string(requests);
      const Batcher::Settled settled = batcher.answered(outcome, now_ms);
      for (const std::uint16_t letter : settled.taken) taken += static_cast<char>(letter);
      if (settled.dead) dead += static_cast<char>(settled.dead->packet_id);
    }
  }

  config::SinkOptions options{};
  Batcher batcher{options, 1};
  std::uint64_t now_ms = 0;
  bool is_out = false;
  bool has_request_ids = false;
  Outcome probed{};
  std::string taken{}, dead{};
};

BOOST_AUTO_TEST_CASE(a_target_that_refuses_everything_has_an_outage) {
  for (const bool has_request_ids : {false, true}) {
    Refusing target{.is_out = true, .has_request_ids = has_request_ids};
    target.add("abcdef");
    target.run(200);
    BOOST_TEST(target.now_ms > 100'000U);
    target.is_out = false;
    target.run(100);
    BOOST_TEST(target.taken == "abcdef");
    BOOST_TEST(target.dead == "");
  }
}

BOOST_AUTO_TEST_CASE(another_answer_to_a_probe_shows_that_a_message_is_bad) {
  for (const Outcome& probed : {Outcome{}, Outcome{Kind::refused, "422"}}) {
    Refusing target{.probed = probed};
    target.add("ABC");
    target.run(100);
    BOOST_TEST(target.dead == "ABC");
    BOOST_TEST(target.now_ms < 100U);
  }
}

BOOST_AUTO_TEST_CASE(without_a_probe_a_later_message_shows_it) {
  for (const Outcome& probed : {Outcome{.proves_nothing = true}, Outcome{Kind::refused, "400"}}) {
    Refusing target{.probed = probed};
    target.add("ABC");
    target.run(100);
    BOOST_TEST(target.dead == "");
    BOOST_TEST(target.batcher.blocking()->packet_id == 'A');
    target.add("de");
    target.run(100);
    const std::uint64_t learnt_ms = target.now_ms;
    target.add("FgHIj");
    target.run(100);
    BOOST_TEST(target.dead == "ABCFHI");
    BOOST_TEST(target.taken == "degj");
    BOOST_TEST(target.now_ms == learnt_ms);
  }
}

BOOST_FIXTURE_TEST_CASE(max_tries_ends_the_wait_for_evidence, Refusing) {
  options.max_tries = 1;
  is_out = true;
  add("ab");
  run(100);
  BOOST_TEST(dead == "ab");
}

BOOST_AUTO_TEST_CASE(confirmed_lines_go_again_until_they_count_as_written) {
  const config::SinkOptions options{.resend_s = 10};
  Batcher batcher(options, 1);
  std::uint64_t now_ms = 0;
  const auto answer = [&](const Outcome& outcome) {
    const std::string letters = next_letters(batcher, now_ms);
    batcher.answered(outcome, now_ms);
    return letters;
  };
  add_rows(batcher, 1, "a");
  BOOST_TEST(answer({}) == "a");
  now_ms += 10'000;
  add_rows(batcher, 2, "bc");
  BOOST_TEST(answer({}) == "bc");
  add_rows(batcher, 3, "d");
  BOOST_TEST(answer({Kind::failed}) == "d");
  for (int i = 0; i < 20; ++i) BOOST_TEST(answer({Kind::failed}) == "bc");
  BOOST_TEST(answer({.is_new_connection = true}) == "bc");
  BOOST_TEST(answer({}) == "d");
  BOOST_TEST(answer({.is_new_connection = true}) == "");  // a restart while the sink was idle
  BOOST_TEST(answer({}) == "bc");
  BOOST_TEST(answer({}) == "d");
  for (int i = 0; i < 10; ++i) BOOST_TEST(answer({}) == "");
  BOOST_TEST(batcher.due_ms() == UINT64_MAX);

  add_rows(batcher, 4, "e");
  std::string all;
  for (int i = 0; i < 100 && batcher.due_ms() != UINT64_MAX; ++i)
    all += answer({.is_new_connection = true});
  BOOST_TEST(all == std::string(1 + ResendLog::kMaxResends, 'e'));
}

BOOST_AUTO_TEST_CASE(a_sink_that_has_moved_still_resends_its_lines) {
  const config::SinkOptions options{.type = config::SinkType::influxdb};
  Sink sink(options, 1);
  sink.connected();
  std::string in("\x20\3\0\0\0\x90\4\0\1\0\1", 11), properties;
  queue::put_envelope(properties, {queue::Id(0, 0, 1).text(), 1});
  codec::PublishHead head;
  head.topic = "t";
  head.forward_properties = properties;
  head.packet_id = 1;
  head.qos = codec::QoS::at_least_once;
  codec::encode_publish_head(head, 1, codec::Version::v5, in);
  sink.received(in + "7", 0);
  sink.output().clear();
  const std::string line(rows_of(sink.next(0).value()).at(0)->payload);
  sink.answered({.confirms_early = true}, 0);
  sink.close("another node runs it", 0);
  BOOST_TEST(sink.next(1000).value().empty());
  sink.answered({Kind::failed}, 1000);
  BOOST_TEST(rows_of(sink.next(2000).value()).at(0)->payload == line);
}

BOOST_AUTO_TEST_CASE(a_full_resend_log_holds_back_new_messages) {
  const config::SinkOptions options{.resend_s = 10};
  Batcher batcher(options, 1);
  const std::string large(ResendLog::kMaxBytes, 'x');
  auto message = std::make_unique<Message>(Row{{}, {}, large});
  batcher.add(std::move(message));
  std::uint64_t now_ms = 0;
  next_letters(batcher, now_ms);
  batcher.answered({}, now_ms);
  add_rows(batcher, 1, "a");
  while (next_letters(batcher, now_ms).empty()) batcher.answered({}, now_ms);
  BOOST_TEST((now_ms >= 10'000 && now_ms < 12'000));
}

BOOST_AUTO_TEST_CASE(an_id_is_a_uuid_of_version_7) {
  // This is the example from RFC 9562, A.6.
  BOOST_TEST(queue::Id(0x017F22E279B0, 0xCC3, 0x18C4DC0C0C07398F).text() ==
             "017f22e2-79b0-7cc3-98c4-dc0c0c07398f");
}

BOOST_AUTO_TEST_CASE(json_is_whole_and_not_too_deep) {
  const std::string text = R"({"a":[-1.5e+3,true,{}],"b":"\ud83d\ude00\n"})";
  for (std::size_t size = 0; size <= text.size(); ++size)
    BOOST_TEST(is_jsonb(text.substr(0, size)) == (size == text.size()));
  for (const int levels : {64, 65})
    BOOST_TEST(is_jsonb(std::string(levels, '[') + std::string(levels, ']')) == (levels == 64));
}

BOOST_AUTO_TEST_CASE(a_wrong_key_is_named) {
  using O = config::SinkOptions;
  const auto fault = [](std::string O::* field, const char* value) {
    config::Options options;
    options.sinks = {{.name = "a", .filter = "#", .url = "http://far"},
                     {.name = "b", .filter = "#", .url = "http://far"}};
    options.sinks[1].*field = value;
    return config::fault_of_sink(options, 1).value_or(config::QueueFault{}).key;
  };
  BOOST_TEST(fault(&O::url, "https://bob:secret@far/in") == "");
  BOOST_TEST(fault(&O::url, "https://bob:sec/ret@far") == "url");
  BOOST_TEST(fault(&O::url, "postgresql://far") == "url");
  BOOST_TEST(fault(&O::ca_file, "ca.pem") == "url");
  BOOST_TEST(fault(&O::name, "a") == "name");
  BOOST_TEST(fault(&O::filter, "") == "filter");
  BOOST_TEST(fault(&O::table, "readings") == "table");
  BOOST_TEST(fault(&O::password, "secret") == "user");
  BOOST_TEST(fault(&O::token, "secret") == "token");
}

BOOST_AUTO_TEST_CASE(influxdb_needs_a_write_url_in_nanoseconds) {
  const auto is_sound = [](const std::string& path) {
    config::Options options;
    options.sinks = {{.name = "a",
                      .filter = "#",
                      .type = config::SinkType::influxdb,
                      .url = "http://far" + path}};
    return !config::fault_of_sink(options, 0);
  };
  for (const char* path : {"/write", "/api/v2/write?bucket=b&precision=ns", "/api/v3/write_lp"})
    BOOST_TEST(is_sound(path));
  for (const char* path : {"", "/api/v1/import?write", "/write?db=d&precision=ms"})
    BOOST_TEST(!is_sound(path));
}

}  // namespace
}  // namespace skald::sink
