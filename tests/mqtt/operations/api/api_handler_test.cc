// Tests the HTTP API's table of operations, and the role that a token needs for each operation.
#include "mqtt/operations/api/api_handler.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/queues.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/api/openapi.h"
#include "mqtt/operations/api/token_hash.h"

namespace skald::api::api_handler_test {
namespace {

const std::string kReader = "skald_reader";
const std::string kWatcher = "skald_watcher";
const std::string kOperator = "skald_operator";
const config::ApiToken kReads{"grafana", config::Role::read, ""};
const config::ApiToken kWatches{"support", config::Role::watch, ""};

bool is_shop(const std::string& tenant) { return tenant == "shop"; }

ApiHandler handler_with_tokens() {
  return ApiHandler({"grafana read " + hash_of(kReader), "support watch " + hash_of(kWatcher),
                     "ops operate " + hash_of(kOperator)},
                    is_shop);
}

Request request(std::string method, std::string path, const std::string& token = {}) {
  Request one;
  one.method = std::move(method);
  one.path = std::move(path);
  if (!token.empty()) one.authorization = "Bearer " + token;
  return one;
}

std::vector<admin::Descriptor> operations() {
  std::vector<admin::Descriptor> all = admin::descriptors();
  std::erase_if(all, [](const admin::Descriptor& one) { return !one.role; });
  return all;
}

/// Builds a query string with a valid value for each required parameter of `operation`.
std::string arguments_of(const admin::Descriptor& operation) {
  std::string query;
  admin::Question question = operation.question;
  for (const admin::Parameter& one : operation.parameters(question)) {
    // The string of digits is valid as an id, as a number and as text.
    const char* sample = std::holds_alternative<bool*>(one.value) ? "true" : "0000000000000001";
    if (one.name == std::string_view("messages")) sample = R"([{"topic":"a"}])";
    if (one.required) query += std::string(one.name) + "=" + sample + "&";
  }
  return query;
}

int status_of(const ApiHandler::Reply& reply) {
  return reply.response ? reply.response->status : 0;
}

BOOST_AUTO_TEST_SUITE(handler)

/// The HTTP API leaves out 14 questions that are meant only for other nodes, or for programs on
/// the node's machine. In particular, `fail` must not be reachable from the network.
BOOST_AUTO_TEST_CASE(all_questions_but_fourteen_are_operations) {
  BOOST_TEST(operations().size() == admin::descriptors().size() - 14);
  for (const std::string name :
       {"open_console", "copy_range", "copies", "open_client", "fail", "health", "move_clients",
        "skip_blocking_message", "try_on_traffic", "count_behind", "count_in_network",
        "forget_clients", "users_in_use", "restart_node"}) {
    BOOST_REQUIRE(admin::find_descriptor(name) != nullptr);
    for (const char* method : {"GET", "POST"}) {
      BOOST_TEST(
          status_of(handler_with_tokens().take(request(method, "/api/" + name, kOperator))) == 404);
    }
  }
}

BOOST_AUTO_TEST_CASE(roles_decide_about_each_operation) {
  const ApiHandler handler = handler_with_tokens();
  for (const admin::Descriptor& one : operations()) {
    const std::string method(one.method());
    const std::string path = "/api/" + std::string(one.name);
    const bool is_question = !one.is_command();
    const bool is_of_payloads =
        path == "/api/messages" || path == "/api/history" || path == "/api/chart";
    const auto asked = [&](const std::string& token) {
      Request full = request(method, path, token);
      full.query = arguments_of(one);
      return handler.take(full);
    };
    BOOST_TEST(status_of(asked({})) == 401, one.name);
    BOOST_TEST(status_of(asked("skald_wrong")) == 401, one.name);
    BOOST_TEST(status_of(asked(kReader)) == (is_question && !is_of_payloads ? 0 : 403), one.name);
    BOOST_TEST(status_of(asked(kWatcher)) == (is_question ? 0 : 403), one.name);
    const ApiHandler::Reply reply = asked(kOperator);
    BOOST_REQUIRE_MESSAGE(reply.question.has_value(), one.name);
    BOOST_CHECK(reply.question->type() == one.question.type());
    BOOST_TEST(reply.token->name == "ops");
    const Request wrong = request(method == "GET" ? "POST" : "GET", path, kOperator);
    BOOST_TEST(status_of(handler.take(wrong)) == 405, one.name);
  }
}

BOOST_AUTO_TEST_CASE(a_node_that_awaits_its_records_calls_no_token_invalid) {
  ApiHandler handler({}, is_shop);
  for (const bool is_current : {false, true}) {
    handler.set_records({}, is_current);
    BOOST_TEST(handler.take(request("GET", "/api/status", "till")).response->status ==
               (is_current ? 403 : 503));
  }
}

BOOST_AUTO_TEST_CASE(restricted_tokens_gain_nothing_without_a_majority) {
  ApiHandler handler({"own operate " + hash_of(kOperator) + " tenant=shop"}, is_shop);
  records::Table table;
  table.set(records::key_of(records::Kind::token, "till"), "publish " + hash_of("till"));
  for (const bool is_current : {true, false}) {
    handler.set_records(table, is_current);
    BOOST_TEST(handler.may_watch(hash_of(kOperator), "shop") == is_current);
    BOOST_TEST(!handler.may_watch(hash_of(kOperator), "other"));
    BOOST_TEST(!handler.may_watch(hash_of(kOperator), ""));
    for (const admin::Descriptor& one : operations()) {
      const auto status = [&](const std::string& token) {
        Request full = request(std::string(one.method()), "/api/" + std::string(one.name), token);
        full.query = arguments_of(one) + (one.question.is<admin::Kick>() ? "kind=user" : "");
        if (one.name == std::string_view("end-sessions")) full.query += "prefix=a";
        return status_of(handler.take(full));
      };
      const int allowed = is_current || one.role == config::Role::read ? 0 : 503;
      BOOST_TEST(status("till") == (one.role == config::Role::publish ? allowed : 403), one.name);
      BOOST_TEST(
          status(kOperator) == (one.confinement == admin::Confinement::forbidden ? 403 : allowed),
          one.name);
    }
  }
}

BOOST_AUTO_TEST_CASE(without_tokens_the_answer_says_how_to_make_one) {
  const ApiHandler handler({}, is_shop);
  const ApiHandler::Reply reply = handler.take(request("GET", "/api/status", kReader));
  BOOST_REQUIRE_EQUAL(status_of(reply), 403);
  BOOST_TEST(reply.response->text->find("`skald token`") != std::string::npos);
}

BOOST_AUTO_TEST_CASE(tokens_change_with_a_reload) {
  ApiHandler handler = handler_with_tokens();
  BOOST_TEST(status_of(handler.take(request("GET", "/api/status", kReader))) == 0);
  handler.set_tokens({"ops operate " + hash_of(kOperator)});
  BOOST_TEST(status_of(handler.take(request("GET", "/api/status", kReader))) == 401);
}

BOOST_AUTO_TEST_CASE(a_body_of_bytes_is_the_payload) {
  Request publish = request("POST", "/api/publish", kOperator);
  publish.query = "topic=a";
  publish.content_type = "application/octet-stream";
  publish.body = std::string("\0\xff", 2);
  const ApiHandler::Reply reply = handler_with_tokens().take(publish);
  BOOST_REQUIRE(reply.question.has_value());
  BOOST_TEST(reply.question->get<admin::Publish>().message.payload == publish.body);
}

BOOST_AUTO_TEST_CASE(answers_become_responses) {
  const Response refused = response_to(admin::Refused{"no \"such\" client"}, kReads);
  BOOST_TEST(refused.status == 409);
  BOOST_TEST(refused.text->find(R"("message": "no \"such\" client")") != std::string::npos);
  admin::Retained large;
  large.messages.resize(1000);
  for (auto& one : large.messages) one.topic = std::string(10'000, 'x');
  BOOST_TEST(response_to(large, kReads).status == 409);
  large.messages.resize(10);
  BOOST_TEST(response_to(large, kReads).status == 200);
}

/// Payloads must be hidden from tokens with the role `read`. The test counts the payload fields in
/// the OpenAPI document, so that it fails when a new answer with payloads is added.
BOOST_AUTO_TEST_CASE(only_answers_that_are_redacted_have_payloads) {
  const std::string& document = openapi_document();
  std::size_t payloads = 0;
  for (std::size_t at = 0; (at = document.find("\"payload\": {", at)) != std::string::npos; ++at) {
    ++payloads;
  }
  // Four records are redacted (QueuedMessage, RetainedMessage, LatestMessage, ReceiptInfo), one
  // needs the role `watch` (PastMessage), and five payloads are parameters.
  BOOST_TEST(payloads == 10U);
  admin::Queue queue;
  queue.messages.emplace_back().payload = "secret";
  admin::Retained retained;
  retained.messages.emplace_back().payload = "secret";
  admin::QueueDetail peeked;
  peeked.messages = peeked.held = queue.messages;
  for (const admin::Answer& answer :
       {admin::Answer(queue), admin::Answer(retained), admin::Answer(peeked)}) {
    BOOST_TEST(response_to(answer, kReads).text->find("secret") == std::string::npos);
    BOOST_TEST(response_to(answer, kWatches).text->find("secret") != std::string::npos);
  }
}

BOOST_AUTO_TEST_CASE(the_document_has_every_operation) {
  for (const admin::Descriptor& one : operations()) {
    const std::string id = "\"operationId\": \"" + std::string(one.name) + "\"";
    BOOST_TEST(openapi_document().contains(id), id);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::api::api_handler_test
