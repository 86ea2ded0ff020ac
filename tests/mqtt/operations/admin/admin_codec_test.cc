// Tests that admin questions and answers survive encoding and decoding, even between different
// releases.
#include "mqtt/operations/admin/operations/admin_codec.h"

#include <boost/test/unit_test.hpp>

#include "kv/wire/capnp_bytes_codec.h"
#include "mqtt/operations/admin/operations/admin.capnp.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/message.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/ranges.h"

namespace skald::admin::admin_codec_test {
namespace {

ClusterStatus example() {
  ClusterStatus status;
  status.self = NodeId{0xa1};
  status.version = "0.1.0";
  status.uptime_s = 75;
  status.cluster = ClusterId{0xc1};
  status.waits = {"waiting for 10.0.0.2:7880"};
  status.nodes = {{NodeId{0xa1}, "node1", "10.0.0.1:7880", true, 0, EpochNumber{86'400'000}},
                  {NodeId{0xa2}, "node2", "10.0.0.2:7880", false, 12'000, {}}};
  RangeInfo range;
  range.store = "inbox";
  range.id = RangeId{0xe1};
  range.conf_ver = 3;
  range.boundary_ver = 1;
  range.leader = NodeId{0xa1};
  range.voters = {NodeId{0xa1}, NodeId{0xa2}};
  range.here = true;
  range.applied = 41;
  range.last = 42;
  range.bytes = 2048;
  status.ranges = {range};
  status.balancers_off = {"inbox.range_leader"};
  return status;
}

void set(schema::Value::Builder value, std::string_view name, std::uint64_t number) {
  value.setName(wire::blob(name));
  value.setNumber(number);
}

/// Encodes the question `name` as another release might send it. The parameter named `first` has
/// the value 1, and the one named `second` has the value 2.
std::string question_with(std::string_view name, std::string_view first, std::string_view second) {
  capnp::MallocMessageBuilder message;
  auto root = message.initRoot<schema::Question>();
  root.setName(wire::blob(name));
  auto parameters = root.initParameters(2);
  set(parameters[0], first, 1);
  set(parameters[1], second, 2);
  return wire::to_bytes(message);
}

BOOST_AUTO_TEST_SUITE(admin_codec)

BOOST_AUTO_TEST_CASE(answers_come_back_as_they_were) {
  const std::string bytes = encode(Answer(example()));
  const Result<Answer> back = decode_answer(bytes, ShowStatus{});
  BOOST_REQUIRE(back.ok());
  BOOST_TEST(json_of(*back) == json_of(Answer(example())));
  const ClusterStatus& status = back->get<ClusterStatus>();
  BOOST_TEST(status.nodes.at(1).silent_ms == 12'000U);
  BOOST_TEST((status.ranges.at(0).voters == std::vector{NodeId{0xa1}, NodeId{0xa2}}));
  BOOST_TEST(decode_answer(encode(Answer(Refused{"no"})), ShowStatus{})->get<Refused>().reason ==
             "no");
  BOOST_TEST(decode_question(encode(Question(ShowStatus{}))).ok());
}

BOOST_AUTO_TEST_CASE(each_question_comes_back_with_all_its_parameters) {
  for (const Descriptor& descriptor : descriptors()) {
    Question question = descriptor.question;
    std::uint64_t next = 7;
    const auto change = [&next]<class T>(T* value) {
      if constexpr (std::is_same_v<T, std::string>) {
        *value = std::string("\0\xff", 2) + std::to_string(++next);
      } else if constexpr (std::is_same_v<T, bool>) {
        *value = !*value;
      } else if constexpr (requires { value->front().c_str(); }) {
        value->push_back("text");
      } else if constexpr (requires { value->emplace_back(); }) {
        value->push_back({std::to_string(++next), "x"});
      } else {
        *value = T{++next};
      }
    };
    const Parameters sent = descriptor.parameters(question);
    for (const Parameter& one : sent) std::visit(change, one.value);
    Result<Question> back = decode_question(encode(question));
    BOOST_REQUIRE(back.ok() && back->type() == question.type());
    const Parameters got = descriptor.parameters(*back);
    for (std::size_t i = 0; i < sent.size(); ++i) {
      const auto is_same = [&]<class T>(T* value) { return *value == *std::get<T*>(got[i].value); };
      BOOST_TEST(std::visit(is_same, sent[i].value), descriptor.name << " " << sent[i].name);
    }
  }
}

BOOST_AUTO_TEST_CASE(damaged_bytes_are_refused) {
  const std::string bytes = encode(Answer(example()));
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    BOOST_TEST(!decode_answer(std::string_view(bytes).substr(0, size), ShowStatus{}).ok());
  }
  BOOST_TEST(!decode_answer(bytes + "x", ShowStatus{}).ok());
  BOOST_TEST(decode_question("what?").error().message.starts_with("the message cannot be decoded"));
}

BOOST_AUTO_TEST_CASE(unknown_parameters_are_ignored_and_missing_ones_have_defaults) {
  const Result<Question> question = decode_question(question_with("drain", "gently", "node"));
  BOOST_REQUIRE(question.ok());
  const auto& drain = question->get<DrainNode>();
  BOOST_TEST(drain.node.value == 2U);
  BOOST_TEST(drain.on);
  BOOST_TEST(drain.rate == 100U);
}

BOOST_AUTO_TEST_CASE(so_it_is_with_the_fields_of_answers) {
  capnp::MallocMessageBuilder message;
  auto rows = message.initRoot<schema::Answer>().initRecord().initItems(1)[0];
  rows.setName(wire::blob("balancers"));
  auto fields = rows.initItems(1)[0].initItems(2);
  set(fields[0], "mood", 1);
  set(fields[1], "decided_ms", 2);
  const auto answer = expect<Balancers>(decode_answer(wire::to_bytes(message), ListBalancers{}));
  BOOST_REQUIRE(answer.ok() && answer->balancers.size() == 1U);
  BOOST_TEST(answer->balancers[0].decided_ms == 2U);
  BOOST_TEST(answer->balancers[0].on);
}

BOOST_AUTO_TEST_CASE(an_unknown_question_is_named) {
  const Result<Question> newer = decode_question(question_with("weather", "a", "b"));
  BOOST_REQUIRE(!newer.ok());
  BOOST_TEST(newer.error().message.ends_with("which does not know \"weather\""));
}

BOOST_AUTO_TEST_CASE(json_has_ids_as_in_the_log) {
  const std::string text = json_of(example().nodes);
  BOOST_TEST(text.find(R"("id": "00000000000000a1")") != std::string::npos);
  BOOST_TEST(text.find(R"("epoch": 86400000)") != std::string::npos);
  ClusterStatus status;
  status.waits = {"\xff"};  // invalid UTF-8, which a peer could send
  BOOST_TEST(json_of(Answer(status)).contains("not UTF-8"));
  BOOST_TEST(json_of(Answer(status)).find(R"("cluster": null)") != std::string::npos);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::admin::admin_codec_test
