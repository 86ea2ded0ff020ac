// Tests how the query string or body of an HTTP request is parsed into an admin::Question.
#include "mqtt/operations/api/arguments.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/topics.h"

namespace skald::api::arguments_test {
namespace {

Arguments of_query(std::string_view query) {
  Arguments arguments;
  BOOST_REQUIRE(add_query(query, arguments));
  return arguments;
}

/// Returns the error message, or an empty string if the arguments are accepted.
std::string refusal(std::string_view id, const Arguments& arguments) {
  const auto question = question_of(*admin::find_descriptor(id), arguments);
  return question ? "" : question.error().message;
}

BOOST_AUTO_TEST_SUITE(arguments)

BOOST_AUTO_TEST_CASE(queries_are_decoded) {
  const Arguments found = of_query("id=a%2Fb+c%26&tenant=&&x");
  BOOST_TEST(found.at("id").text == "a/b c&");
  BOOST_TEST(found.at("tenant").text.empty());
  BOOST_TEST(found.at("x").text.empty());
  Arguments other;
  for (const char* wrong : {"id=%", "id=%4", "id=%zz", "%g0=1"}) {
    BOOST_TEST(!add_query(wrong, other).ok(), wrong);
  }
}

BOOST_AUTO_TEST_CASE(bodies_are_objects_of_plain_values) {
  Arguments found;
  BOOST_REQUIRE(add_json(R"({"topic": "a\u0000b", "qos": 2, "retain": true})", found));
  BOOST_TEST(found.at("topic").text == std::string("a\0b", 3));
  BOOST_TEST(found.at("qos").text == "2");
  BOOST_TEST(found.at("retain").text == "true");
  BOOST_REQUIRE(add_json(R"({"content_type": null})", found));
  BOOST_TEST(found.at("content_type").is_null);
  for (const char* wrong :
       {"", "[]", "{", "{\"a\": {}}", "{\"a\": 1.5}", "{\"a\": 1, \"a\": 2}", "\xff"}) {
    BOOST_TEST(!add_json(wrong, found).ok(), wrong);
  }
  BOOST_TEST(!add_json(std::string(100'000, '['), found).ok());
}

BOOST_AUTO_TEST_CASE(arguments_become_the_fields_of_the_question) {
  const auto clients =
      question_of(*admin::find_descriptor("clients"),
                  of_query("prefix=m&after_tenant=t&after_id=m1&tenant=x&limit=7"));
  BOOST_REQUIRE(clients.ok());
  const auto& list = clients->get<admin::ListClients>();
  BOOST_TEST(list.prefix == "m");
  BOOST_TEST(list.tenant == "x");
  BOOST_TEST(list.after.tenant == "t");
  BOOST_TEST(list.after.id == "m1");
  BOOST_TEST(list.limit == 7);
  const auto one = question_of(*admin::find_descriptor("client"), of_query("id=m1"));
  BOOST_REQUIRE(one.ok());
  BOOST_TEST(one->get<admin::ShowClient>().name.id == "m1");
  BOOST_TEST(one->get<admin::ShowClient>().limit == 100);  // the default
}

BOOST_AUTO_TEST_CASE(what_does_not_fit_is_named) {
  BOOST_TEST(refusal("client", {}) == "\"id\" is missing");
  BOOST_TEST(refusal("clients", {{"limit", "many"}}) == "\"limit\" must be a number");
  BOOST_TEST(refusal("clients", {{"limit", "-1"}}) == "\"limit\" must be a number");
  BOOST_TEST(refusal("actors", {{"node", "7"}}) ==
             "\"node\" must be an id of 16 hexadecimal digits");
  BOOST_TEST(refusal("publish", {{"topic", "a"}, {"retain", "yes"}}) ==
             "\"retain\" must be true or false");
  BOOST_TEST(refusal("end-sessions", {{"tenant", "a"}, {"prefix", ""}}) == "\"prefix\" is empty");
  BOOST_TEST(refusal("waits", {{"prefix", "a"}}) == "unknown parameter; valid ones are: limit");
  BOOST_TEST(refusal("status", {{"prefix", "a"}}) == "this operation has no parameters");
}

BOOST_AUTO_TEST_CASE(lists_hold_records) {
  Arguments found;
  BOOST_REQUIRE(add_json(R"({"messages": [{"topic": "a"}, {"topic": "b", "qos": 2,
                             "user_properties": [{"name": "n", "value": "v"}]}]})",
                         found));
  const auto batch = question_of(*admin::find_descriptor("publish-batch"), found);
  BOOST_REQUIRE(batch.ok());
  const auto messages = admin::messages_of(*batch);
  BOOST_REQUIRE(messages.size() == 2U);
  BOOST_TEST(messages[0].qos == 1U);
  BOOST_TEST(messages[1].user_properties.at(0).value == "v");
  BOOST_TEST(refusal("publish-batch", {{"messages", R"([{}, {"qos": -1}])"}}) ==
             "\"messages\"[1].qos must be a number");
  BOOST_TEST(refusal("publish-batch", {{"messages", R"([{"tenant": "a"}])"}}) ==
             "\"messages\"[0] has the unknown member \"tenant\"");
  BOOST_TEST(refusal("publish-batch", {{"messages", "{"}}) == "\"messages\" must be a JSON array");
  BOOST_REQUIRE(add_json(R"({"id": []})", found = {}));
  BOOST_TEST(refusal("client", found) == "\"id\" must be text");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::api::arguments_test
