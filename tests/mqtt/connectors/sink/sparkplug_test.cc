// The rows of Sparkplug metrics, and the births that give them their names.
#include <zlib.h>

#include <boost/test/unit_test.hpp>
#include <protozero/pbf_writer.hpp>

#include "mqtt/connectors/sink/births.h"
#include "mqtt/connectors/sink/shaper.h"
#include "mqtt/connectors/sink/sparkplug_json.h"

namespace skald::sink::sparkplug_test {

using Tag = MetricTag;
constexpr std::uint64_t kNowMs = 1'767'323'045'000;

std::string field(std::uint32_t tag, const std::string& bytes) {
  std::string out;
  protozero::pbf_writer(out).add_bytes(tag, bytes);
  return out;
}
std::string field(std::uint32_t tag, std::uint64_t number) {
  std::string out;
  protozero::pbf_writer(out).add_uint64(tag, number);
  return out;
}
/// An Int16 of -4.
std::string named(const std::string& name, std::uint64_t alias = 7, const std::string& more = "") {
  return field(2, field(Tag::name, name) + field(Tag::alias, alias) + field(Tag::type, 2) +
                      field(Tag::int_value, 65532) + more);
}
/// -5, if it is an Int16.
std::string by_alias(std::uint64_t alias = 7) {
  return field(2, field(Tag::alias, alias) + field(Tag::int_value, 65531));
}

struct Plant {
  /// The payloads of the rows, or the error. Each message comes a second after the last.
  std::string rows(const std::string& where, const std::string& payload) {
    const std::string topic = "spBv1.0/g/" + where;
    Message message(Row{{"", now_ms += 1000}, topic, payload});
    const SparkplugTopic source = *SparkplugTopic::parse(topic);
    Result<Shaper> shaper = Shaper::make(options);
    const Status shaped = shaper->shape(message, births.take(source, message, changes));
    if (!shaped) return shaper->lacked_birth() ? "no birth" : shaped.error().message;
    std::string all;
    for (const Row* row : rows_of({&message})) all += row->payload;
    return all;
  }
  void certify(const std::string& name, std::uint64_t time_ms) {
    births.add_certificate({{"", time_ms}, "spBv1.0/g/NBIRTH/n", named(name)});
  }

  config::SinkOptions options{.select =
                                  "SELECT format('%s=%s ', payload->>'$.name', payload->'$.value') "
                                  "AS payload FROM messages",
                              .sparkplug = config::SinkSparkplug::metrics,
                              .type = config::SinkType::kafka};
  Births births{100'000};
  Births::Changes changes;
  std::uint64_t now_ms = kNowMs;
};

BOOST_FIXTURE_TEST_CASE(influxdb_gets_the_data_of_srad_under_its_name, Plant) {
  options = {.type = config::SinkType::influxdb};
  const std::string data = *from_hex("08d00f1206100750fbff031801");
  BOOST_TEST(rows("NDATA/n", data) == "no birth");
  rows("NBIRTH/n", *from_hex("08e807120e0a04636f6c641007200250fcff031800"));
  BOOST_TEST(rows("NDATA/n", data) ==
             "mqtt,group=g,name=cold,node=n,type=Int16 value=-5 1767323048000000000\n");
  BOOST_TEST(rows("NCMD/n", data) == "");
  const std::string old = field(Tag::is_historical, 1);
  const auto quality = [](std::uint64_t code) {
    return field(Tag::properties, field(1, "Quality") + field(2, field(1, 3) + field(3, code)));
  };
  const std::string mixed =
      field(1, kNowMs) + named("bdSeq") + named("Node Control/Rebirth") +
      named("bad", 1, quality(0)) + named("undated", 1, old) +
      named("passing", 1, field(Tag::is_transient, 1)) + named("null", 1, field(Tag::is_null, 1)) +
      named("good", 1, quality(192)) + named("old", 1, old + field(Tag::timestamp, kNowMs - 1));
  const std::string lines =
      "mqtt,device=d,group=g,name=good,node=n,type=Int16 value=-4 1767323045000000000\n"
      "mqtt,device=d,group=g,name=old,node=n,type=Int16 value=-4 1767323044999000000\n";
  BOOST_TEST(rows("DDATA/n/d", mixed) == lines);
  options.sparkplug = config::SinkSparkplug::metrics;
  options.select = "SELECT * FROM messages";
  BOOST_TEST(rows("DDATA/n/d", mixed) == lines);
}

BOOST_FIXTURE_TEST_CASE(nothing_is_guessed, Plant) {
  rows("DBIRTH/n/d", named("a", UINT64_MAX) + named("b", 1) + named("c", 1) + named("d"));
  BOOST_TEST(rows("DDATA/n/d", by_alias(UINT64_MAX)) == "a=-5 ");
  BOOST_TEST(rows("DDATA/n/d", field(2, field(Tag::name, "c") + field(Tag::int_value, 65531))) ==
             "c=-5 ");
  BOOST_TEST(rows("DDATA/n/d", by_alias(1)) == "no birth");
  BOOST_TEST(rows("DDATA/n/d", by_alias(2)) == "no birth");
  BOOST_TEST(rows("DDATA/n/e", by_alias()) == "no birth");
  for (const std::string& other : {field(Tag::type, 3), field(Tag::string_value, "x")})
    BOOST_TEST(rows("DDATA/n/d", field(2, field(Tag::alias, 7) + other)) == "no birth");
  rows("NBIRTH/n", named("a"));
  BOOST_TEST(rows("DDATA/n/d", by_alias()) == "no birth");
  BOOST_TEST(
      rows("NBIRTH/n", field(1, "ChirpStack")).starts_with("the payload is not Sparkplug B"));
  BOOST_TEST(rows("NDATA/n", by_alias()) == "no birth");
}

BOOST_FIXTURE_TEST_CASE(members_of_templates_go_by_name, Plant) {
  const auto pump = [](const std::string& name, std::uint64_t alias, const std::string& members) {
    return field(2, field(Tag::name, name) + field(Tag::alias, alias) + field(Tag::type, 19) +
                        field(Tag::instance, members));
  };
  const std::string members = named("rpm", 1) + named("celsius", 2);
  BOOST_TEST(rows("NBIRTH/n", pump("Pump", 9, members + field(5, 1)) + pump("p", 1, members) +
                                  pump("q", 2, members)) ==
             "p/rpm=-4 p/celsius=-4 q/rpm=-4 q/celsius=-4 ");
  BOOST_TEST(rows("NDATA/n", pump("", 1, by_alias(2))) == "p/celsius=-5 ");
}

BOOST_FIXTURE_TEST_CASE(dead_letters_that_return_and_clocks_that_jump_get_no_wrong_birth, Plant) {
  const auto at = [this](std::uint64_t received_s, std::uint64_t sent_s, const char* where,
                         const std::string& metric) {
    now_ms = kNowMs + 1000 * received_s;
    return rows(where, field(1, kNowMs + 1000 * sent_s) + metric);
  };
  at(20, 20, "NBIRTH/n", named("new"));
  at(30, 30, "NBIRTH/n", named("new"));
  BOOST_TEST(at(10, 10, "NBIRTH/n", named("old")) == "old=-4 ");
  BOOST_TEST(at(15, 15, "NDATA/n", by_alias()) == "no birth");
  BOOST_TEST(at(25, 25, "NDATA/n", by_alias()) == "new=-5 ");
  BOOST_TEST(at(5, 35, "NDATA/n", by_alias()) == "no birth");
  at(6, 36, "NBIRTH/n", named("older or newer"));
  BOOST_TEST(at(40, 1, "NDATA/n", by_alias()) == "no birth");
  at(7, 37, "NBIRTH/n", named("newer"));
  BOOST_TEST(at(40, 1, "NDATA/n", by_alias()) == "newer=-5 ");
  at(50, 50, "DBIRTH/n/d", named("ended"));
  for (const std::uint64_t time_s : {51U, 53U}) at(time_s, time_s, "NBIRTH/n", named("newer"));
  BOOST_TEST(at(52, 52, "DDATA/n/d", by_alias()) == "no birth");
  const std::string no_float =
      field(Tag::name, "f") + field(Tag::type, 9) + field(Tag::int_value, 1);
  BOOST_TEST(rows("NDATA/n", field(2, no_float)).ends_with("does not fit its type"));
}

BOOST_FIXTURE_TEST_CASE(a_certificate_replaces_a_lost_birth_from_its_time_on, Plant) {
  certify("lost", kNowMs + 60'000);
  BOOST_TEST(rows("NDATA/n", by_alias()) == "no birth");
  rows("NBIRTH/n", named("first"));
  BOOST_TEST(rows("NDATA/n", by_alias()) == "first=-5 ");
  now_ms += 60'000;
  BOOST_TEST(rows("NDATA/n", by_alias()) == "lost=-5 ");
  BOOST_TEST(changes.size() == 2U);
}

BOOST_FIXTURE_TEST_CASE(births_hold_no_values_and_the_unused_ones_go_at_the_limit, Plant) {
  rows("NBIRTH/busy", named("a") + field(2, field(Tag::name, "operator") + field(Tag::type, 12) +
                                                field(Tag::string_value, "Alice")));
  BOOST_TEST(changes.at(0).value.contains("operator"));
  BOOST_TEST(changes.at(0).value.find("Alice") == std::string::npos);
  for (int n = 0; n < 100; ++n) {
    rows("NBIRTH/" + std::to_string(n), named(std::string(1000, 'x')));
    BOOST_REQUIRE(rows("NDATA/busy", by_alias()) == "a=-5 ");
  }
  BOOST_TEST(births.bytes() <= 100'000U);
  BOOST_TEST(changes.back().value == "");
  BOOST_TEST(rows("NDATA/0", by_alias()) == "no birth");
}

BOOST_AUTO_TEST_CASE(births_stop_growing_at_their_share_of_the_tenants_memory) {
  constexpr std::uint64_t kMiB = 1 << 20;
  for (const std::uint64_t room : {5 * kMiB, std::uint64_t{0}}) {
    Births births(UINT64_MAX);
    Births::Changes changes;
    const std::string payload = named(std::string(1000, 'x'));
    for (std::uint64_t n = 0; n < 8000; ++n) {
      births.set_room(room - std::min<std::uint64_t>(room, births.bytes()));
      const std::string topic = "spBv1.0/g/NBIRTH/" + std::to_string(n);
      births.take(*SparkplugTopic::parse(topic), Row{{"", kNowMs + n}, topic, payload}, changes);
    }
    const std::uint64_t share = std::max(room / 5 * 4, Births::kLeastShare);
    BOOST_TEST(births.bytes() > share - 10'000);
    BOOST_TEST(births.bytes() < share + 10'000);
  }
}

BOOST_FIXTURE_TEST_CASE(large_and_compressed_payloads_pass_within_limits, Plant) {
  const auto compressed = [](const std::string& plain) {
    std::string body(plain.size() + 100, 0);
    uLongf size = body.size();
    compress(reinterpret_cast<Bytef*>(body.data()), &size,
             reinterpret_cast<const Bytef*>(plain.data()), plain.size());
    return field(4, "SPBV1.0_COMPRESSED") + field(5, body.substr(0, size));
  };
  std::string many;
  for (int n = 0; n < 12'000; ++n) many += named(std::string(50, 'x') + std::to_string(n), n);
  BOOST_TEST(std::ranges::count(rows("NBIRTH/n", compressed(many)), '=') == 12'000);
  BOOST_TEST(rows("NDATA/n", by_alias(11'999)).ends_with("x11999=-5 "));
  BOOST_TEST(*sparkplug_json(compressed(named("a"))) == *sparkplug_json(named("a")));
  BOOST_TEST(rows("NDATA/n", compressed(field(5, std::string(kMaxSparkplugBytes, 0))))
                 .ends_with("over 4194304 bytes"));
  BOOST_TEST(rows("NDATA/n", compressed(compressed(""))).ends_with("twice"));
  BOOST_TEST(rows("NDATA/n", compressed("") + field(5, "x")).ends_with("nor DEFLATE"));
  BOOST_TEST(rows("NDATA/n", named(std::string(1025, 'x'))).ends_with("over 1024 bytes"));
}

}  // namespace skald::sink::sparkplug_test
