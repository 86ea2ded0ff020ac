// What a sink makes of a message: `select` with SQLite's traps, line protocol, ids and times.
#include <sqlite3.h>

#include <boost/test/unit_test.hpp>
#include <protozero/pbf_writer.hpp>
#include <set>

#include "mqtt/connectors/sink/http_exchange.h"
#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/partial_write.h"
#include "mqtt/connectors/sink/shaper.h"
#include "mqtt/connectors/sink/sparkplug_json.h"

namespace skald::sink {
namespace {

using config::SinkOptions;
using config::SinkType;
using namespace std::string_literals;

constexpr std::string_view kId = "019b6231-5a40-7001-9c1e-52f000000007";
constexpr std::uint64_t kTimeMs = 1'767'323'045'123;  // 2026-01-02T03:04:05.123Z

Row row_with(std::string_view payload, std::string_view topic = "a/b/c") {
  return {{kId, kTimeMs, 2, true, "meter", "", 456}, topic, payload};
}

/// The payloads of the rows, joined by |; or the error of the statement or of the message.
std::string made(const SinkOptions& options, const Row& row) {
  Result<Shaper> shaper = Shaper::make(options);
  if (!shaper) return "wrong: " + shaper.error().message;
  Message message(row);
  if (const Status shaped = shaper->shape(message); !shaped)
    return "dead: " + shaped.error().message;
  std::string all;
  for (const Row* one : rows_of({&message}))
    all.append(all.empty() ? "" : "|").append(one->payload);
  return all;
}

std::string objects(const std::string& select, std::string_view payload = "") {
  return made({.select = select}, row_with(payload));
}

/// The value of an expression, as JSON.
std::string evaluated(const std::string& expression, std::string_view payload = "") {
  const std::string object = objects("SELECT " + expression + " AS x FROM messages", payload);
  return object.starts_with("{\"x\":") ? object.substr(5, object.size() - 6) : object;
}

/// The lines, with T for the message's time.
std::string lines(std::string_view payload, SinkOptions options = {},
                  std::string_view topic = "t") {
  options.type = SinkType::influxdb;
  std::string text = made(options, row_with(payload, topic));
  const std::string time = " 1767323045123456007\n";
  for (std::size_t at; (at = text.find(time)) != text.npos;) text.replace(at, time.size(), " T");
  return text;
}

bool has_part(const std::string& text, std::string_view part) { return text.contains(part); }

BOOST_AUTO_TEST_CASE(messages_has_the_columns_of_the_postgresql_sink) {
  Row row = row_with("{\"a\":\n1}");
  row.properties = {{Property::Kind::user, "k", "v"}};
  BOOST_TEST(made({.select = "SELECT * FROM messages"}, row) ==
             "{\"id\":\"" + std::string(kId) +
                 R"(","time":1767323045123,"topic":"a/b/c","client_id":"meter","username":"",)"
                 R"("qos":2,"retain":true,"properties":{"user_properties":[["k","v"]]},)"
                 R"("payload":"{\"a\":\u000a1}","payload_json":{"a": 1}})");
  BOOST_TEST(evaluated("time") == "\"2026-01-02T03:04:05.123456Z\"");
  BOOST_TEST(evaluated("properties") == "null");
  BOOST_TEST(evaluated("payload = 'ON'", "ON") == "1");
  BOOST_TEST(evaluated("payload", "\xff") == R"({"x_base64":"/w=="})");
  for (const std::string& text : {"ON"s, ""s, "{\"t\":nan}"s, "{}\0"s, "\"\xb0\""s})
    BOOST_TEST(evaluated("payload_json", text) == "null");
}

BOOST_AUTO_TEST_CASE(a_message_gives_no_row_one_or_several) {
  const std::string select = "SELECT value FROM messages, json_each(payload_json) WHERE value > 1";
  BOOST_TEST(objects(select, "[1]") == "");
  BOOST_TEST(objects(select, "ON") == "");
  BOOST_TEST(objects(select, "[1,2]") == R"({"value":2})");
  BOOST_TEST(objects(select, "[2,1,3.5]") == R"({"value":2}|{"value":3.5})");
  BOOST_TEST(objects("SELECT fullkey FROM messages, json_tree(payload_json) WHERE atom",
                     R"({"a":{"b":1}})") == R"({"fullkey":"$.a.b"})");
}

BOOST_AUTO_TEST_CASE(a_wrong_statement_is_refused_with_its_place) {
  const std::pair<const char*, const char*> cases[] = {
      {"SELECT topic\n  FORM messages", "line 2, column 8: near \"messages\": syntax error"},
      {"SELECT celsius FROM messages", "line 1, column 8: no such column: celsius"},
      {"SELECT \"celsius\" FROM messages", "no such column"},
      {"SELECT payload_json->>'a' AS a FROM messages", "line 1, column 23: a path must begin"},
      {"SELECT payload_json -> 'PM2.5' AS a FROM messages", "a path must begin"},
      {"SELECT payload_json->>0 AS a FROM messages", "a path must begin"},
      {"SELECT payload_json->>topic AS a FROM messages", "a path must begin"},
      {"SELECT random() AS a FROM messages", "column 8: the function random() is not allowed"},
      {"SELECT load_extension('none') AS a FROM messages", "load_extension"},
      {"SELECT unhex('00') AS a FROM messages", "unhex"},
      {"SELECT concat('a') AS a FROM messages", "concat"},
      {"WITH RECURSIVE c(n) AS (SELECT 1 UNION SELECT n FROM c) SELECT n FROM messages, c",
       "recursion"},
      {"ATTACH ':memory:' AS other", "must be one SELECT"},
      {"PRAGMA temp_store", "must be one SELECT"},
      {"CREATE TABLE t AS SELECT * FROM messages", "must be one SELECT"},
      {"EXPLAIN SELECT * FROM messages", "must be one SELECT"},
      {"SELECT name FROM messages, sqlite_master", "must be one SELECT"},
      {"SELECT file FROM messages, pragma_database_list", ""},
      {"SELECT topic FROM messages; SELECT 1", "column 28: must be one SELECT"},
      {"SELECT 1 AS a", "must be one SELECT"},
      {"-- nothing", "must be one SELECT"},
      {"SELECT ? AS a FROM messages", "has no parameters"},
      {"SELECT length(topic) FROM messages", "needs a plain name"},
      {"SELECT topic, 1 AS Topic FROM messages", "two columns"}};
  for (const auto& [select, words] : cases) {
    const std::string said = objects(select);
    BOOST_TEST((said.starts_with("wrong: ") && has_part(said, words)), select << ": " << said);
  }
  BOOST_TEST(objects("SELECT '->''->' AS a /* -> */ FROM messages; -- ->") == R"({"a":"->'->"})");
  BOOST_TEST(has_part(made({.select = "SELECT payload FROM messages", .type = SinkType::mqtt}, {}),
                      "needs a column `topic`"));
  BOOST_TEST(has_part(
      made({.select = "SELECT payload, 1 AS a FROM messages", .type = SinkType::kafka}, {}),
      "has no place"));
}

BOOST_AUTO_TEST_CASE(limits_end_a_message_and_the_next_one_runs) {
  const SinkOptions options{.select = R"(
      SELECT format('%.*c', a.value, 'x') AS x FROM messages, json_each(payload_json) AS a
      WHERE a.value >= 0 OR (SELECT sum(b.key + c.key + a.key)
        FROM json_each(payload_json) AS b, json_each(payload_json) AS c) < 0)"};
  const auto array = [](const std::string& value, std::size_t count) {
    std::string text = "[" + value;
    while (--count > 0) text += "," + value;
    return text + "]";
  };
  Result<Shaper> shaper = Shaper::make(options);
  const auto error_of = [&shaper](const std::string& payload) {
    Message message(row_with(payload));
    const Status status = shaper->shape(message);
    return status ? std::to_string(message.row_count()) : status.error().message;
  };
  BOOST_TEST(error_of(array("-1", 200)) == "it takes over 1000000 steps");
  BOOST_TEST(error_of(array("1", 16'001)) == "it makes over 16000 rows");
  BOOST_TEST(error_of(array("1000000", 17)) == "its rows have over 16777216 bytes");
  BOOST_TEST(error_of("[" + std::string(1 << 20, ' ') + "]") == "a value has over 1048576 bytes");
  BOOST_TEST(error_of(array("1", 16'000)) == "16000");
}

BOOST_AUTO_TEST_CASE(the_traps_of_the_guide_and_their_cures) {
  const std::string t = "(payload_json->>'$.t')";
  BOOST_TEST(evaluated(t + " * 9 / 5", R"({"t":21})") == "37");
  BOOST_TEST(evaluated("number(" + t + ") * 9 / 5", R"({"t":21})") == "37.8");
  for (const char* payload : {R"({"t":"21.5"})", R"({"t":"unavailable"})"}) {
    BOOST_TEST(evaluated(t + " > 30", payload) == "1");
    BOOST_TEST(evaluated("number(" + t + ") > 30", payload) != "1");
  }
  BOOST_TEST(evaluated("CAST(payload AS REAL)", "nan") == "0");
  for (const char* payload : {"ON", ""}) {
    BOOST_TEST(evaluated("payload->>'$.t'", payload) == "dead: malformed JSON");
    BOOST_TEST(evaluated(t, payload) == "null");
  }
  BOOST_TEST(evaluated("'t=' || payload_json->>'$.t'", R"({"t":1})") == "dead: malformed JSON");
  BOOST_TEST(evaluated("'t=' || " + t, R"({"t":1})") == "\"t=1\"");
  BOOST_TEST(evaluated(t, R"({"t":true})") == "1");
  for (const std::string value : {"true", "12123761797011939329", R"({"a":[1.10]})"})
    BOOST_TEST(evaluated("payload_json->'$.t'", "{\"t\":" + value + "}") == value);
  BOOST_TEST(evaluated("json_object('t', 1.0 / 3)") == R"({"t":0.333333333333333})");
  BOOST_TEST(evaluated("1.0 / 3") == "0.3333333333333333");
  const std::string inner =
      " AS x FROM (SELECT payload_json->'$' AS p FROM messages, json_each('[1]') GROUP BY key)";
  BOOST_TEST(objects("SELECT json_object('p', p)" + inner, "{}") == R"({"x":{"p":"{}"}})");
  BOOST_TEST(objects("SELECT json(p)" + inner, "{}") == R"({"x":{}})");
}

BOOST_AUTO_TEST_CASE(paths_mean_the_same_in_both_debians) {
  const char* const payload =
      R"({"ENERGY":{"Power":1},"PM2.5":2,"3303":3,"0x4773":4,"1-0:1.8.0":5})";
  int wanted = 0;
  for (const std::string path : {"ENERGY.Power", "\"PM2.5\"", "3303", "0x4773", "\"1-0:1.8.0\""})
    BOOST_TEST(evaluated("payload_json->>'$." + path + "'", payload) == std::to_string(++wanted));
}

BOOST_AUTO_TEST_CASE(the_debians_differ_as_the_guide_says) {
  const bool is_old = sqlite3_libversion_number() < 3'042'000;
  BOOST_TEST_MESSAGE("SQLite " << sqlite3_libversion());
  BOOST_TEST(evaluated("payload_json->>'$.\"a/b\"'", R"({"a\/b":1})") == (is_old ? "null" : "1"));
  BOOST_TEST(evaluated("(SELECT value FROM json_each(payload_json) WHERE key = 'a/b')",
                       R"({"a\/b":1})") == "1");
  BOOST_TEST(evaluated("round(21.45, 1)") == (is_old ? "21.5" : "21.4"));
  BOOST_TEST(evaluated("unixepoch(time, 'subsec')") == (is_old ? "null" : "1767323045.123"));
  BOOST_TEST(evaluated("payload->>'$.t'", R"({"t":nan})") ==
             (is_old ? "dead: malformed JSON" : "null"));
}

BOOST_AUTO_TEST_CASE(own_functions) {
  const std::pair<const char*, const char*> cases[] = {
      {"topic_level(topic, 1)", "\"a\""},
      {"topic_level(topic, -1)", "\"c\""},
      {"topic_level('a//', 3)", "\"\""},
      {"coalesce(topic_level(topic, 0), topic_level(topic, 4), topic_level(topic, -4))", "null"},
      {"number(' 21.5\n') + number('true') + number('+1e1')", "32.5"},
      {"coalesce(number('nan'), number('inf'), number(''), number('1x'), number(NULL))", "null"},
      {"number_at(x'00fffb', 1, 'int16be')", "-5"},
      {"number_at(x'00fffb', 1, 'uint16le')", "64511"},
      {"number_at(x'ff', 0, 'int8')", "-1"},
      {"number_at(x'6666aa41', 0, 'float32le')", "21.3"},
      {"number_at(x'4035800000000000', 0, 'float64be')", "21.5"},
      {"coalesce(number_at(x'00', 0, 'int16be'), number_at(x'00', -1, 'int8'))", "null"},
      {"base64(from_hex('00Ff'))", "\"AP8=\""},
      {"hex(from_base64('AP8='))", "\"00FF\""},
      {"coalesce(from_hex('0'), from_hex('0g'), from_base64('*'))", "null"},
      {"unix_ms(time)", "1767323045123"},
      {"unix_ms('2026-01-02 04:04:05.123456789+01:00')", "1767323045123"},
      {"unix_ms('2026-01-02T03:04:05')", "1767323045000"},
      {"coalesce(unix_ms('soon'), unix_ms('infinite-future'), unix_ms(-1), unix_ms(1e300))",
       "null"},
      {"sparkplug(x'0a')", "dead: the payload is not Sparkplug B"}};
  for (const auto& [expression, wanted] : cases)
    BOOST_TEST(evaluated(expression) == wanted, expression << ": " << evaluated(expression));
  BOOST_TEST(evaluated("number_at(x'0000', 0, 'int16')").starts_with("dead: number_at() needs"));
}

BOOST_AUTO_TEST_CASE(sparkplug_integers_are_cut_to_their_width_and_nesting_ends) {
  const auto metric = [](std::uint32_t type, std::uint32_t tag, std::uint64_t bits) {
    std::string bytes, payload;
    protozero::pbf_writer writer(bytes);
    if (type != 0) writer.add_uint32(4, type);
    writer.add_uint64(tag, bits);
    protozero::pbf_writer(payload).add_message(2, bytes);
    return evaluated("sparkplug(payload)->'$.metrics[0].value'", payload);
  };
  BOOST_TEST(metric(2, 10, 65531) == "-5");
  BOOST_TEST(metric(2, 10, 0xFFFF'FFFB) == "-5");
  for (const std::uint64_t bits : {251U, 65531U, 0xFFFF'FFFBU})
    BOOST_TEST(metric(0, 10, bits).starts_with("dead: an integer has no type"));
  BOOST_TEST(metric(2, 10, 70000).starts_with("dead: a value does not fit"));
  BOOST_TEST(metric(0, 10, 1450) == "1450");
  BOOST_TEST(metric(7, 10, 0xFFFF'FFFB) == "4294967291");
  BOOST_TEST(metric(7, 11, 7) == "7");
  BOOST_TEST(metric(8, 11, 12123761797011939329U) == "12123761797011939329");
  BOOST_TEST(metric(3, 7, 1) == "null");
  std::string nested;
  for (int level = 1; level <= 9; ++level) {  // a template in a metric
    std::string in_metric, in_template;
    protozero::pbf_writer(in_metric).add_message(18, nested);
    protozero::pbf_writer(in_template).add_message(2, in_metric);
    nested = in_template;
    BOOST_TEST(sparkplug_json(nested).ok() == (level <= 8));
  }
}

BOOST_AUTO_TEST_CASE(sparkplug_payloads_of_real_libraries) {
  // From sparkplug-payload 1.0.3 (npm).
  BOOST_TEST(*sparkplug_json(*from_hex(
                 "08e807121d0a0166100120094a0f0a04756e69741207080c420343656c656666aa41120d0a0169"
                 "2002280150fbffffff0f12230a016420108a011b08021201611201621801180c220d0a0608ffff"
                 "ffff0f0a03320178122a0a0174201392012212080a026f6e200b70011a0e0a0170100a31000000"
                 "000000e03f220470756d7028001802")) ==
             R"({"timestamp":1000,"seq":2,"metrics":[{"name":"f","alias":1,"type":"Float",)"
             R"("properties":{"unit":"Cel"},"value":21.3},)"
             R"({"name":"i","type":"Int16","is_historical":true,"value":-5},)"
             R"({"name":"d","type":"DataSet","value":{"columns":["a","b"],"rows":[[-1,"x"]]}},)"
             R"({"name":"t","type":"Template","value":{"template_ref":"pump",)"
             R"("parameters":[{"name":"p","value":0.5}],)"
             R"("metrics":[{"name":"on","type":"Boolean","value":true}]}}]})");
  // From pysparkplug 0.6.1.
  BOOST_TEST(objects("SELECT value->'$.value' AS v FROM messages, "
                     "json_each(sparkplug(payload), '$.metrics')",
                     *from_hex("0801120c0a01612017820104fbff2c01120c0a0161201e8201046666aa41120e"
                               "0a01612020820106090000008080120d0a016120218201057800c3a900120a0a"
                               "0161201182010200ff1801")) ==
             R"({"v":[-5,300]}|{"v":[21.3]}|{"v":[true,false,false,false,false,false,false,false,)"
             R"(true]}|{"v":["x","é"]}|{"v":"AP8="})");
}

BOOST_AUTO_TEST_CASE(numbers_and_booleans_become_float_fields) {
  BOOST_TEST(lines(R"({"celsius":21.5})") == "mqtt,topic=t celsius=21.5 T");
  BOOST_TEST(lines("21") == "mqtt,topic=t value=21 T");
  BOOST_TEST(lines("021.50\r\n") == "mqtt,topic=t value=21.5 T");
  BOOST_TEST(lines("{\"a\":1}\0"s) == "mqtt,topic=t a=1 T");
  BOOST_TEST(lines(R"({"a":{"b":[true,null,"x",1e5]},"c":1e999,"d":"21"})") ==
             R"(mqtt,topic=t a_b_0=1,a_b_2_text="x",a_b_3=100000,c_text="1e999",d_text="21" T)");
}

BOOST_AUTO_TEST_CASE(a_value_that_no_float_can_hold_has_a_field_of_its_own) {
  const std::pair<std::string, std::string> cases[] = {
      {"ON", R"(value_text="ON")"},
      {"ON\0"s, R"(value_text="ON")"},
      {"\xff\0"s, R"(value_base64="/wA=")"},
      {"nan", R"(value_text="nan")"},
      {"\xEF\xBB\xBF{\"a\":-inf}", R"(a_text="-inf")"},
      {"{\"a\":\"\xb0\"}", R"(a_base64="sA==")"},
      {R"({"a":"\u0000"})", R"(a_base64="AA==")"},
      {R"({"a":"\n"})", R"(a_base64="Cg==")"},
      {"9007199254740992", "value=9007199254740992"},
      {"-21.300000000000001", "value=-21.3"},
      {"0.000000000000000000", "value=0"},
      {"9007199254740993", R"(value=9007199254740992,value_text="9007199254740993")"},
      {"0.10000000000000000001", R"(value=0.1,value_text="0.10000000000000000001")"}};
  for (const auto& [payload, fields] : cases)
    BOOST_TEST(lines(payload) == "mqtt,topic=t " + fields + " T");
  BOOST_TEST(has_part(lines("", {.select = "SELECT 9007199254740993 AS n FROM messages"}),
                      R"(n_text="9007199254740993")"));
  for (const char* payload : {"", "{}", R"({"a":null})"})
    BOOST_TEST(lines(payload).starts_with("dead: its payload has no value"));
  BOOST_TEST(lines("ON", {.text_fields = {"other"}}) == "");
}

BOOST_AUTO_TEST_CASE(names_are_plain_and_never_clash) {
  BOOST_TEST(
      lines(R"({"DS18B20-1":1,"switch:0":2,"PM2.5":3,"_x":4,"\u00b0C":5,"\ud83d\ude00":6})") ==
      "mqtt,topic=t DS18B20_1=1,switch_0=2,PM2_5=3,x=4,ub0C=5,u1f600=6 T");
  BOOST_TEST(lines(R"({"time":1,"Timestamp":2,"POWER":3,"Power":4,"power_2":5,"topic":6})") ==
             "mqtt,topic=t time_=1,Timestamp_=2,POWER=3,Power_2=4,power_2_2=5,topic_2=6 T");
  std::string wide = "[0";
  for (std::size_t i = 0; i < LineWriter::kMaxFields; ++i) wide += ",0";
  BOOST_TEST(lines(wide + "]") == "dead: a line has over 1000 fields");
}

BOOST_AUTO_TEST_CASE(tags_and_text_are_written_if_asked_and_cannot_break_a_line) {
  BOOST_TEST(lines("1", {}, "a b,c=d\\\n") == R"(mqtt,topic=a\ b\,c\=d%5c%0a value=1 T)");
  BOOST_TEST(lines(R"({"username":"root","id":7,"room":"","n":1})",
                   {.tags = {"username", "room", "id", "client_id"}}) ==
             R"(mqtt,client_id=meter,id=7 username_text="root",n=1 T)");
  BOOST_TEST(lines(R"({"s":"a\"\\","n":1,"o":"x"})", {.text_fields = {"s", "n"}}) ==
             R"(mqtt,topic=t s="a\"\\",n="1" T)");
  BOOST_TEST(lines("ON", {.text_fields = {"value"}}) == "mqtt,topic=t value=\"ON\" T");
}

BOOST_AUTO_TEST_CASE(select_shapes_a_line) {
  const char* const payload = R"({"a":1})";
  BOOST_TEST(lines(payload, {.select = "SELECT * FROM messages"}) == lines(payload));
  BOOST_TEST(
      lines(payload, {.select = "SELECT 'm 1' AS measurement, 'r' AS room, 2 AS b, 1e11 + 1.5 AS "
                                "time, 'x' AS c FROM messages",
                      .tags = {"room"}}) == "m_1,room=r b=2,c_text=\"x\" 100000000001500000\n");
  BOOST_TEST(lines(payload, {.select = "SELECT 'r' AS room FROM messages", .tags = {"room"}}) ==
             "mqtt,room=r a=1 T");
  BOOST_TEST(
      lines(payload, {.select = "SELECT 'x' AS time FROM messages"}).starts_with("dead: `time`"));
  BOOST_TEST(has_part(lines(payload, {.select = "SELECT 1767323045 AS time FROM messages"}),
                      "looks like seconds"));
  BOOST_TEST(
      lines("[1,1,2]", {.select = "SELECT value AS k, key AS n FROM messages, json_each(payload)",
                        .tags = {"k"}}) ==
      "mqtt,k=1 n=0 T|mqtt,k=1 n=1 1767323045124456007\n|mqtt,k=2 n=2 T");
}

BOOST_AUTO_TEST_CASE(the_rows_of_a_burst_have_distinct_ids_and_times_also_in_a_retry) {
  const SinkOptions options{
      .select = "SELECT messages.id, time, value FROM messages, json_each(payload)",
      .type = SinkType::postgresql};
  Result<Shaper> shaper = Shaper::make(options);
  const queue::Stamps stamps;
  std::set<std::string> ids;
  std::set<std::uint64_t> times;
  std::uint64_t last_us = 0;
  for (std::uint64_t n = 0; n < 900; ++n) {
    const queue::Id id(kTimeMs, 0, n);
    Row row{{id.text()}, "t", "[1,2,3]"};
    row.set_time_us(stamps.next_us(last_us, kTimeMs + n / 300, kTimeMs + n / 300));
    BOOST_TEST(std::exchange(last_us, row.time_us()) < row.time_us());
    for (int tries = 0; tries < 2; ++tries) {
      Message message(row);
      BOOST_REQUIRE(shaper->shape(message).ok());
      BOOST_TEST(message.rows->front().id == id.text());
      for (const Row& one : *message.rows) {
        ids.emplace(one.id);
        times.insert(one.time_us());
      }
    }
  }
  BOOST_TEST(ids.size() == 2700U);
  BOOST_TEST(times.size() == 2700U);
  BOOST_TEST(last_us / 1000 <= kTimeMs + 3);
}

BOOST_AUTO_TEST_CASE(the_bursts_of_several_nodes_get_distinct_times_up_to_a_second_ahead) {
  for (const std::uint64_t nodes : {1U, 3U, 7U, 50U}) {
    std::set<std::uint64_t> times;
    for (std::uint64_t rank = 0; rank < nodes; ++rank) {
      const queue::Stamps stamps{rank, nodes};
      std::uint64_t last_us = 0;
      // Some of the messages have waited.
      for (std::uint64_t n = 0; n < 2000; ++n)
        times.insert(last_us = stamps.next_us(last_us, kTimeMs - n % 3 * 5000, kTimeMs));
    }
    BOOST_TEST(times.size() == 2000 * nodes);
    BOOST_TEST(*times.rbegin() / 1000 <= kTimeMs + 2 * nodes + 1);
  }
  const std::uint64_t most_ms = kTimeMs + queue::Stamps::kAheadMaxMs;
  BOOST_TEST(queue::Stamps{}.next_us(most_ms * 1000 + 999, kTimeMs, kTimeMs) / 1000 == most_ms);
  BOOST_TEST(queue::Stamps::next_ms(kTimeMs - 9, kTimeMs) == kTimeMs);
  BOOST_TEST(queue::Stamps::next_ms(kTimeMs + 9, kTimeMs) == kTimeMs + 10);
  BOOST_TEST(queue::Stamps::next_ms(most_ms, kTimeMs) == most_ms);
}

BOOST_AUTO_TEST_CASE(only_targets_that_take_milliseconds_get_the_later_one) {
  std::string stored;
  queue::put_envelope(stored, queue::Stamp{1, kTimeMs * 1000 + 7, 12}, {});
  const auto shift_us = [&stored](const SinkOptions& options) {
    Row row{{}, "t", "1"};
    std::string_view properties = stored;
    BOOST_REQUIRE(queue::take_envelope(properties, row));
    Message message(row);
    BOOST_REQUIRE(Shaper::make(options)->shape(message).ok());
    return rows_of({&message}).at(0)->time_us() - kTimeMs * 1000;
  };
  BOOST_TEST(shift_us({.type = SinkType::http}) == 12'007U);
  BOOST_TEST(shift_us({.type = SinkType::kafka}) == 12'007U);
  BOOST_TEST(shift_us({.type = SinkType::http, .time_format = config::SinkTimeFormat::rfc3339}) ==
             7U);
  BOOST_TEST(shift_us({.type = SinkType::postgresql}) == 7U);
  BOOST_TEST(shift_us({.type = SinkType::influxdb}) == 7U);
}

BOOST_AUTO_TEST_CASE(a_row_that_cannot_be_published_makes_a_dead_letter) {
  for (const std::string columns :
       {"NULL AS topic", "'' AS topic", "'a/+' AS topic", "x'ff' AS topic",
        "'$delayed/1/a' AS topic", "topic, 3 AS qos", "topic, 'yes' AS retain",
        "topic, '[]' AS properties", "topic, json_object('colour', 'red') AS properties",
        "topic, json_object('response_topic', '#') AS properties"}) {
    const SinkOptions options{.select = "SELECT " + columns + " FROM messages",
                              .type = SinkType::mqtt};
    BOOST_TEST(made(options, row_with("")).starts_with("dead: `"), columns);
  }
}

BOOST_AUTO_TEST_CASE(time_as_text_and_embedded_json_are_options) {
  const SinkOptions options{.time_format = config::SinkTimeFormat::rfc3339, .embed_json = true};
  const auto body = [&options](std::string_view payload) {
    const Row row = row_with(payload);
    return http_request({&row}, options).body;
  };
  BOOST_TEST(has_part(body(""), R"("time":"2026-01-02T03:04:05.123456Z")"));
  BOOST_TEST(body("{\"a\":\n1}").ends_with(R"("payload":{"a": 1}}])"));
  BOOST_TEST(body("ON").ends_with(R"("payload":"ON"}])"));
}

BOOST_AUTO_TEST_CASE(each_influxdb_gets_its_form_of_the_token) {
  for (const auto& [path, scheme] :
       {std::pair("/api/v2/write?org=o&bucket=b", "Token"), {"/api/v3/write_lp?db=d", "Bearer"}}) {
    const SinkOptions options{
        .type = SinkType::influxdb, .url = "http://far"s + path, .token = "t"};
    BOOST_TEST(http_request({}, options).headers.back() == "Authorization: "s + scheme + " t");
  }
}

BOOST_AUTO_TEST_CASE(an_answer_keeps_the_words_of_the_server) {
  const Row row;
  const SinkOptions options{.url = "http://far/api/v1/import"};
  const Outcome missing = outcome_of({404, "database not found"}, {&row}, options);
  BOOST_TEST(missing.full_text() == "the server answers 404: database not found");
  BOOST_TEST((missing.kind == Outcome::Kind::failed && missing.blame == Outcome::Blame::none));
  BOOST_TEST(outcome_of({401, "your token"}, {&row}, options).remote_text == "");
  BOOST_TEST((outcome_of({500}, {&row}, options).blame == Outcome::Blame::batch));
  BOOST_TEST((outcome_of({502}, {&row}, options).blame == Outcome::Blame::unclear));
  BOOST_TEST((outcome_of({204}, {&row}, options).kind == Outcome::Kind::taken));
  BOOST_TEST((outcome_of({204, "", 0, true}, {&row}, options).kind == Outcome::Kind::failed));
}

BOOST_AUTO_TEST_CASE(influxdb_may_refuse_an_empty_batch_only_for_being_empty) {
  const auto passes = [](const char* words) {
    return outcome_of({400, words}, {}, {.type = SinkType::influxdb}).kind == Outcome::Kind::taken;
  };
  BOOST_TEST(passes("incoming write was empty"));
  BOOST_TEST(passes(R"({"code":"invalid","message":"writing requires points"})"));
  BOOST_TEST(!passes(R"({"error":"database is required"})"));
}

BOOST_AUTO_TEST_CASE(a_partial_write_names_its_lines_or_none) {
  Row fresh, old, other;
  fresh.payload = "m,topic=a t=1,u=2 1800000000000000000\n";
  old.payload = "m,topic=b t=1 5000\n";
  other.payload = "n,topic=c u=3 1800000000000000001\n";
  const auto refused = [&](const std::string& words) {
    return refused_lines(R"({"error":"partial write: )" + words + "\"}", {&fresh, &old, &other});
  };
  const auto conflict = [](const std::string& field) {
    return R"(field type conflict: input field \")" + field +
           R"(\" on measurement \"m\" is type float, already exists as type string dropped=1)";
  };
  BOOST_TEST(refused("points beyond retention policy dropped=1") == std::vector<std::size_t>{1});
  BOOST_TEST(refused(conflict("u")) == std::vector<std::size_t>{0});
  BOOST_TEST(refused(conflict("t")).empty());  // two lines have it
  BOOST_TEST(refused("points beyond retention policy dropped=4").empty());
  BOOST_TEST(refused("max-values-per-tag limit exceeded dropped=1").empty());
}

}  // namespace
}  // namespace skald::sink
