// Tests which WebSocket upgrade requests are accepted, and which are refused.
#include "mqtt/protocol/websocket/handshake.h"

#include <boost/test/unit_test.hpp>
#include <string>

namespace skald::websocket::handshake_test {
namespace {

using Status = Answer::Status;

/// The example request of RFC 6455 section 1.3, adapted for MQTT.
const std::string kRequest =
    "GET /mqtt?x=1 HTTP/1.1\r\nHost: example.com\r\nUpgrade: websocket\r\n"
    "Connection: keep-alive, Upgrade\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
    "Origin: https://example.com\r\nSec-WebSocket-Protocol: chat, mqtt\r\n"
    "Sec-WebSocket-Version: 13\r\n\r\n";

std::string changed(const std::string& from, const std::string& to) {
  std::string request = kRequest;
  const std::size_t at = request.find(from);
  BOOST_REQUIRE(at != std::string::npos);
  return request.replace(at, from.size(), to);
}

std::string outcome(const std::string& request, const Rules& rules = {}) {
  const Answer answer = answer_request(request, rules);
  if (answer.status == Status::incomplete) return "incomplete";
  return answer.text.substr(0, answer.text.find("\r\n")).substr(9);
}

BOOST_AUTO_TEST_SUITE(handshake)

BOOST_AUTO_TEST_CASE(accepts) {
  const Answer answer = answer_request(kRequest + "frames", {});
  BOOST_TEST((answer.status == Status::accepted));
  BOOST_TEST(answer.size == kRequest.size());
  BOOST_TEST(answer.text ==
             "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
             "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"
             "Sec-WebSocket-Protocol: mqtt\r\n\r\n");
  BOOST_TEST(answer.forwarded_for.empty());
}

BOOST_AUTO_TEST_CASE(variants_that_are_accepted) {
  const std::string accepted = "101 Switching Protocols";
  BOOST_TEST(outcome(changed("Upgrade: websocket", "UPGRADE:WebSocket ")) == accepted);
  BOOST_TEST(outcome(changed("chat, mqtt", "mqttv3.1")) == accepted);
  BOOST_TEST(outcome(changed("chat, mqtt", "chat\r\nSec-WebSocket-Protocol: mqtt")) == accepted);
  BOOST_TEST(outcome(kRequest, {.path = "/mqtt", .origins = {}}) == accepted);
  BOOST_TEST(outcome(kRequest, {.path = {}, .origins = "http://a https://example.com"}) ==
             accepted);
  // A request without Origin is accepted, because only browsers send that header.
  BOOST_TEST(outcome(changed("Origin: https://example.com\r\n", ""),
                     {.path = {}, .origins = "http://a"}) == accepted);
}

BOOST_AUTO_TEST_CASE(only_the_host_of_an_origin_makes_it_local) {
  const auto is_foreign = [](const char* origin) {
    return answer_request(changed("https://example.com", origin), {}).foreign_page;
  };
  for (const char* origin : {"http://localhost:8080", "https://127.0.0.1", "http://[::1]:80"})
    BOOST_TEST(!is_foreign(origin), origin);
  for (const char* origin : {"null", "http://localhost.example.com", "http://127.0.0.1.example.com",
                             "http://localhost:80@example.com"})
    BOOST_TEST(is_foreign(origin), origin);
}

BOOST_AUTO_TEST_CASE(refusals) {
  const std::string bad = "400 Bad Request";
  BOOST_TEST(outcome(changed("GET", "POST")) == bad);
  BOOST_TEST(outcome(changed("HTTP/1.1", "")) == bad);
  BOOST_TEST(outcome(changed("Upgrade: websocket\r\n", "")) == "426 Upgrade Required");
  BOOST_TEST(outcome(changed(", Upgrade", "")) == "426 Upgrade Required");
  BOOST_TEST(outcome(changed("Version: 13", "Version: 8")) == "426 Upgrade Required");
  BOOST_TEST(outcome(changed("dGhlIHNhbXBsZSBub25jZQ==", "")) == bad);
  BOOST_TEST(outcome(changed("dGhlIHNhbXBsZSBub25jZQ==", "dGhlIHNhbXBsZSBub25jZQ=x")) == bad);
  BOOST_TEST(outcome(changed("chat, mqtt", "chat")) == bad);
  BOOST_TEST(outcome(kRequest, {.path = "/other", .origins = {}}) == "404 Not Found");
  BOOST_TEST(outcome(kRequest, {.path = "/mqt", .origins = {}}) == "404 Not Found");
  BOOST_TEST(outcome(kRequest, {.path = {}, .origins = "https://example.co"}) == "403 Forbidden");
  BOOST_TEST(outcome("\x10\x0C") == bad);  // plain MQTT is refused at once
  BOOST_TEST(outcome("GET /" + std::string(kRequestMax, 'x')) ==
             "431 Request Header Fields Too Large");
}

BOOST_AUTO_TEST_CASE(every_beginning_is_incomplete) {
  for (std::size_t size = 0; size < kRequest.size(); ++size) {
    BOOST_TEST(outcome(kRequest.substr(0, size)) == "incomplete");
  }
}

BOOST_AUTO_TEST_CASE(logging_does_not_depend_on_how_a_request_is_split) {
  const std::string health_check = "OPTIONS / HTTP/1.0\r\n\r\n";
  for (std::size_t size = 0; size < health_check.size(); ++size) {
    BOOST_TEST(outcome(health_check.substr(0, size)) == "incomplete");
  }
  BOOST_TEST(answer_request(health_check, {}).plain_http);
  for (const char* mqtt : {"\x10", "\x10\r\n\r\n"}) {
    BOOST_TEST(outcome(mqtt) == "400 Bad Request");
    BOOST_TEST(!answer_request(mqtt, {}).plain_http);
  }
}

BOOST_AUTO_TEST_CASE(forwarded_for_the_last_proxy) {
  const std::string request =
      changed("Host:", "X-Forwarded-For: 203.0.113.1, 192.0.2.7\r\nx-forwarded-for: ::7\r\nHost:");
  BOOST_TEST(answer_request(request, {}).forwarded_for == "::7");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::websocket::handshake_test
