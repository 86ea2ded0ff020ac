// Tests the reduction of messages to a chart.
#include "mqtt/connectors/sink/chart.h"

#include <boost/test/unit_test.hpp>

namespace skald::sink::chart_test {
namespace {

constexpr std::uint64_t kMidnightMs = 20'000 * 86'400'000ULL;

Chart::Summary summary_of(const std::vector<std::string>& payloads, Chart::Options options = {}) {
  Chart chart(std::move(options));
  for (const std::string& one : payloads) chart.add(kMidnightMs, "t", one);
  return chart.summary();
}

BOOST_AUTO_TEST_SUITE(chart)

BOOST_AUTO_TEST_CASE(a_day_keeps_its_one_spike) {
  Chart chart({.steps = 800});
  for (std::uint64_t second = 86'400; second-- > 0;)
    chart.add(kMidnightMs + 1000 * second, "t", second == 50'001 ? "140" : "20");
  const Chart::Steps& steps = chart.summary().series.at({"t", ""});
  BOOST_TEST(steps.size() == 720U);
  for (const auto& [from_ms, step] : steps) {
    const bool has_spike = from_ms == kMidnightMs + 49'920'000;
    BOOST_REQUIRE(step.count == 120 && step.min == 20 && step.max == (has_spike ? 140 : 20));
    BOOST_REQUIRE_CLOSE(step.mean, has_spike ? 21 : 20, 1e-9);
  }
}

BOOST_AUTO_TEST_CASE(each_step_length_divides_the_next) {
  Chart chart({.steps = 2});
  for (std::uint64_t ms = 0; ms < kMidnightMs; ms += ms / 3 + 1) {
    const std::uint64_t before = chart.summary().step_ms;
    chart.add(ms, "t", "1");
    BOOST_REQUIRE(chart.summary().step_ms % before == 0);
    BOOST_REQUIRE(chart.summary().series.begin()->second.size() <= 2);
  }
}

BOOST_AUTO_TEST_CASE(series_beyond_the_first_form_one) {
  Chart chart({});
  for (int i = 0; i < 1000; ++i) {
    const std::string number = std::to_string(100 + i * 7 % 500);
    chart.add(kMidnightMs, "s/" + number, number);
  }
  const Chart::Summary& all = chart.summary();
  BOOST_TEST(all.series_count == 500U);
  BOOST_TEST(all.series.rbegin()->first.first == "s/107");
  const Chart::Step& others = all.others.at(kMidnightMs);
  BOOST_TEST((others.count == 984 && others.min == 108 && others.max == 599));
  BOOST_TEST((all.min_topic == "s/100" && all.max_topic == "s/599"));
}

BOOST_AUTO_TEST_CASE(it_reads_what_sinks_read) {
  const auto bare = summary_of({std::string("21.5\0", 5), "+3", "true", "warm", "\xff", ""});
  BOOST_TEST((bare.messages == 6 && bare.total.count == 3 && bare.total.max == 21.5));
  BOOST_TEST(summary_of({R"({"a":NaN,"b":1})"}).field == "b");
  BOOST_TEST(summary_of({"1.7e308", "1.7e308", "-1.7e308"}).total.mean < 6e307);
}

BOOST_AUTO_TEST_CASE(writers_of_opc_ua_are_told_apart) {
  const auto message = [](const std::string& writer, const std::string& body) {
    return R"({"Messages":[{"DataSetWriterId":")" + writer + R"(","SequenceNumber":7,)" +
           R"("Payload":{"Celsius":{"Type":11,"Body":)" + body + "}}}]}";
  };
  const auto all =
      summary_of({message("10", "230"), message("11", "4")}, {.by = "Messages_0_DataSetWriterId"});
  BOOST_TEST(all.field == "Messages_0_Payload_Celsius_Body");
  BOOST_TEST(all.series.at({"t", "11"}).at(kMidnightMs).max == 4);
  BOOST_TEST(all.texts.all().at(0) == "Messages_0_DataSetWriterId");
}

BOOST_AUTO_TEST_CASE(several_fields_name_a_sender_and_huge_payloads_are_only_counted) {
  Chart chart({.field = "c", .by = "model,id"});
  for (const char* one : {R"({"model":"a","id":1,"c":5})", R"({"model":"b","id":1,"c":6})"})
    chart.add(1, "t", one);
  chart.add(1, "t", R"({"c":7})" + std::string(Chart::kPayloadBytes, ' '));
  BOOST_TEST(chart.summary().series.contains({"t", "b 1"}));
  BOOST_TEST((chart.summary().messages == 3 && chart.summary().total.count == 2));
}

BOOST_AUTO_TEST_CASE(the_values_of_a_payload_and_of_a_page_are_bounded) {
  const auto array = [](const char* element, int count) {
    std::string text = "[1";
    while (count-- > 0) text.append(",").append(element);
    return text + "]";
  };
  BOOST_TEST(summary_of({array("1", 32'000), array("1", 33'000)}).total.count == 1U);
  const std::string with_text = R"([1,"\")" + std::string(40'000, ',') + R"("])";
  BOOST_TEST(summary_of({with_text}).total.count == 1U);
  for (const char* element : {"1", "null", "[]"})
    BOOST_TEST(14 * Chart::cost_of("t", array(element, 10'000)) >= Chart::kPageCost, element);
}

BOOST_AUTO_TEST_CASE(by_is_a_list_or_one_name_with_a_comma) {
  const auto label = [](const std::string& by) {
    return summary_of({R"({"c":1,"a":"A","b":"B","x,y":"XY"})"}, {.by = by})
        .series.begin()
        ->first.second;
  };
  BOOST_TEST(label(",,b, a,a,") == "A B");
  BOOST_TEST(label("x,y") == "XY");
}

BOOST_AUTO_TEST_CASE(only_a_whole_part_of_digits_is_an_index) {
  Chart::Names names;
  for (const char* name : {"0", "a_12_b", "a__1", "a1", "1a_", "a_1b2", "_"}) names.add(name);
  BOOST_TEST((names.inside == decltype(names.inside){"0", "a_12_b", "a__1"}));
}

BOOST_AUTO_TEST_CASE(a_long_array_displaces_no_other_field) {
  std::string state = R"({"headerId":1,"nodes":[0)";
  for (int i = 0; i < 2000; ++i) state += ",1";
  const auto all = summary_of({state + R"(],"agvPosition":{"x":2}})"});
  BOOST_TEST(all.field == "agvPosition_x");
  BOOST_TEST(all.numbers.all().front() == "agvPosition_x");
  BOOST_TEST((all.numbers.is_cut && all.numbers.all().size() == Chart::kNamesMax));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::sink::chart_test
