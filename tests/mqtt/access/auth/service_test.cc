#include "mqtt/access/auth/service.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/access/auth/answer_memory.h"
#include "mqtt/access/auth/authorizer.h"
#include "mqtt/access/auth/directory.h"
#include "tests/mqtt/access/auth/rights_of.h"

namespace skald::auth::service_test {
namespace {

constexpr std::uint64_t kNow = 1'700'000'000'000;
const Origin kRemote{.address = "192.0.2.1", .loopback = false};

ConnectVerdict verdict_on(const LoginAnswer& answer) {
  return (*Directory::make({.login_service = true}))->verdict_on(answer);
}

BOOST_AUTO_TEST_CASE(questions_have_the_names_of_emqx) {
  codec::Connect connect;
  connect.client_id = "dev\"1";
  BOOST_TEST(login_question(connect, kRemote) ==
             R"({"clientid":"dev\"1","peerhost":"192.0.2.1","proto_name":"MQTT"})");
  connect.user_name = "bob";
  connect.password = "\xff";  // invalid UTF-8, so the JSON has null instead
  BOOST_TEST(login_question(connect, kRemote) ==
             R"({"clientid":"dev\"1","username":"bob","password":null,"peerhost":"192.0.2.1",)"
             R"("proto_name":"MQTT"})");
  const Identity bob{.tenant = "default", .user = "bob"};
  BOOST_TEST(rights_question(bob, "d", "192.0.2.1", {Action::subscribe, "a/#"}) ==
             R"({"clientid":"d","username":"bob","tenant":"default","peerhost":"192.0.2.1",)"
             R"("proto_name":"MQTT","action":"subscribe","topic":"a/#"})");
}

BOOST_AUTO_TEST_CASE(answers_about_logins) {
  struct Case {
    long status;
    std::string body;
    ServiceResult result;
  };
  const Case cases[] = {
      {200, R"({"result": "allow"})", ServiceResult::allow},
      {204, "", ServiceResult::allow},
      {200, R"({"result": "deny"})", ServiceResult::deny},
      {401, "", ServiceResult::deny},
      {200, R"({"result": "ignore"})", ServiceResult::ignore},
      // An unclear answer allows nothing, and counts as a temporary failure.
      {200, R"({"result": "yes"})", ServiceResult::failed},
      {200, R"({"result": "allow")", ServiceResult::failed},
      {200, "allow", ServiceResult::failed},
      {200, "", ServiceResult::failed},
      {302, R"({"result": "allow"})", ServiceResult::failed},
      {404, "", ServiceResult::failed},
      {429, "", ServiceResult::failed},
      {500, R"({"result": "allow"})", ServiceResult::failed},
      {0, R"({"result": "allow"})", ServiceResult::failed},
      // A field with an invalid value or null denies the login.
      {200, R"({"result": "allow", "expire_at": null})", ServiceResult::deny},
      {200, R"({"result": "allow", "client_attrs": null})", ServiceResult::deny},
      {200, R"({"result": "allow", "client_attrs": {"tenant": null}})", ServiceResult::deny},
      {200, R"({"result": "allow", "acl": 7})", ServiceResult::deny},
      {200, R"({"result": "allow", "client_attrs": "home"})", ServiceResult::deny},
      {200, R"({"result": "allow", "client_attrs": {"tenant": "a b"}})", ServiceResult::deny},
      {200, R"({"result": "allow", "client_attrs": {"tenant": 42}})", ServiceResult::deny},
      {200, R"({"result": "allow", "client_attrs": {"tenant": ""}})", ServiceResult::deny},
      {200, R"({"result": "allow", "expire_at": 1700000000})", ServiceResult::deny},
      {200, R"({"result": "allow", "expire_at": "never"})", ServiceResult::deny},
  };
  for (const Case& one : cases) {
    BOOST_TEST_CONTEXT(one.status << " " << one.body) {
      const LoginAnswer answer = read_login_answer(one.status, one.body, "bob", kNow);
      BOOST_TEST((answer.result == ServiceResult::ignore) == (one.result == ServiceResult::ignore));
      if (answer.result == ServiceResult::ignore) continue;
      const ConnectVerdict verdict = verdict_on(answer);
      BOOST_TEST((verdict.identity != nullptr) == (one.result == ServiceResult::allow));
      BOOST_TEST((verdict.reason == codec::ReasonCode::server_unavailable) ==
                 (one.result == ServiceResult::failed));
    }
  }
}

BOOST_AUTO_TEST_CASE(what_an_answer_gives) {
  const ConnectVerdict answer = verdict_on(read_login_answer(
      200, R"({"result": "allow", "is_superuser": false, "client_attrs": {"tenant": "home"},
               "expire_at": 1700000060, "acl": {"pub": ["up"]}})",
      "other/bob", kNow));
  BOOST_REQUIRE(answer.identity != nullptr);
  BOOST_TEST(answer.identity->tenant == "home");
  BOOST_TEST(answer.identity->user == "other/bob");  // "other/" is not read as a tenant
  BOOST_TEST(answer.lasts_ms == 60'000U);
  const auto may = [](const IdentityRef& identity, std::string_view topic) {
    Authorizer authorizer;
    authorizer.set_directory(*Directory::make({.login_service = true, .version = 1}));
    Access access{.identity = identity, .rights = {}};
    return allows(authorizer, access, Action::publish, "c", topic);
  };
  BOOST_TEST(may(answer.identity, "up"));
  BOOST_TEST(!may(answer.identity, "down"));
  const ConnectVerdict root = verdict_on(read_login_answer(
      200, R"({"result": "allow", "is_superuser": true, "acl": {"pub": ["up"]}})", "root", kNow));
  BOOST_TEST(may(root.identity, "down"));
}

BOOST_AUTO_TEST_CASE(old_answers_are_forgotten) {
  AnswerMemory memory("key");
  memory.add("url", "question", 200, "body", 1000);
  BOOST_TEST(memory.find("url", "question", 1000) == nullptr);  // the cache is off
  memory.set_period(500);
  memory.add("url", "question", 200, "body", 1000);
  BOOST_REQUIRE(memory.find("url", "question", 1499) != nullptr);
  BOOST_TEST(memory.find("url", "question", 1499)->body == "body");
  BOOST_TEST(memory.find("url", "question", 1500) == nullptr);
  BOOST_TEST(memory.find("other", "question", 1499) == nullptr);
}

BOOST_AUTO_TEST_CASE(remembered_answers_are_bounded) {
  AnswerMemory memory("key");
  memory.set_period(500);
  const std::string body(64 * 1024, 'x');
  const std::size_t fit = AnswerMemory::kMaxBytes / (body.size() + AnswerMemory::kEntryBytes);
  for (std::size_t i = 0; i < 2 * fit; ++i) memory.add("url", std::to_string(i), 200, body, 0);
  std::size_t there = 0;
  for (std::size_t i = 0; i < 2 * fit; ++i) {
    there += memory.find("url", std::to_string(i), 0) != nullptr ? 1U : 0U;
  }
  BOOST_TEST(there >= fit / 2);
  BOOST_TEST(there <= fit);
}

}  // namespace
}  // namespace skald::auth::service_test
