// Tests the settings of listeners, and the lists of networks from which proxies may connect.
#include "config/listeners.h"

#include <boost/test/unit_test.hpp>

#include "config/networks.h"
#include "tests/config/load_text.h"

namespace skald::config::listeners_test {
namespace {

/// Loads a [[listener]] section with this body. Returns "loaded", or the error message without its
/// location.
std::string outcome(const std::string& listener) {
  const Result<Loaded> loaded = testing::load_text("[[listener]]\n" + listener);
  if (loaded) return "loaded";
  const std::string& error = loaded.error().message;
  return error.substr(error.find("[[listener]] ") + 13);
}

BOOST_AUTO_TEST_CASE(listeners) {
  const std::string tls = "protocol = 'tls'\ncertificate_file = 'c'\n";
  const std::string checked = tls + "client_certificate = 'required'\nclient_ca_file = 'a'\n";
  const std::string keyed = "protocol = 'tls'\npsk_file = 'k'\npsk_format = 'hex'\n";
  const struct {
    std::string listener;
    std::string result;
  } kCases[] = {
      {tls, "loaded"},
      {"protocol = 'ws'\npath = '/mqtt'", "loaded"},
      {"bind = '/run/skald.sock'\nproxy = true", "loaded"},
      {checked + "user_from = 'email'\nrevoked_file = 'r'", "loaded"},
      // A listener on a public address needs access control. Identifying users by client
      // certificate meets that requirement.
      {checked + "user_from = 'common_name'\nbind = '0.0.0.0'", "loaded"},
      {"protocol = 'wss'", "protocol = \"wss\": needs a certificate_file or a psk_file"},
      {keyed + "user_from = 'psk_identity'\nbind = '0.0.0.0'", "loaded"},
      {keyed + "certificate_file = 'c'\npsk_hint = 'h'", "loaded"},
      {keyed + "client_certificate = 'required'\nclient_ca_file = 'a'",
       "client_certificate = \"required\": cannot be combined with psk_file; give each its own "
       "listener"},
      {"protocol = 'tls'\npsk_file = 'k'",
       "psk_file = \"k\": needs psk_format = \"hex\", as in Mosquitto, or \"text\", as in EMQX"},
      {"psk_file = 'k'\npsk_format = 'hex'",
       "psk_file = \"k\": has no effect without protocol = \"tls\" or \"wss\""},
      {tls + "psk_hint = 'h'", "psk_hint = \"h\": has no effect without psk_file"},
      {checked + "user_from = 'psk_identity'", "user_from = \"psk_identity\": needs a psk_file"},
      {"protocol = 'ws'\ncertificate_file = 'c'",
       "certificate_file = \"c\": has no effect without protocol = \"tls\" or \"wss\""},
      {tls + "client_certificate = 'optional'",
       "client_certificate = \"optional\": needs a client_ca_file, or user_from = \"fingerprint\""},
      {tls + "client_ca_file = 'a'",
       "client_ca_file = \"a\": has no effect without client_certificate"},
      {tls + "revoked_file = 'r'",
       "revoked_file = \"r\": has no effect without client_certificate"},
      {tls + "user_from = 'uri'", "user_from = \"uri\": has no effect without client_certificate"},
      {"protocol = 'ws'\nforwarded_for = true", "loaded"},
      {"forwarded_for = true",
       "forwarded_for = true: has no effect without protocol = \"ws\" or \"wss\""},
      {"protocol = 'ws'\nforwarded_for = true\nproxy = true",
       "forwarded_for = true: cannot be combined with `proxy`: such a proxy passes "
       "X-Forwarded-For on unchecked, so clients could forge it"},
      {"proxy_from = '10.0.0.0/33'", "proxy_from = \"10.0.0.0/33\": not a network: 10.0.0.0/33"},
      {"bind = '/s'\n[[listener]]\nbind = '/s'", "bind = \"/s\": another listener uses this path"},
      {"bind = '/s'\n[[listener]]\nbind = '/t'", "loaded"},
      {"bind = '0.0.0.0'\nanonymous = 'allow'", "loaded"},
      {"bind = '/s'\n[[listener]]\nbind = '127.0.0.1'", "loaded"},
  };
  for (const auto& one : kCases) BOOST_TEST(outcome(one.listener) == one.result, one.listener);
}

BOOST_AUTO_TEST_CASE(networks) {
  const auto holds = [](const char* list, const char* address) {
    const auto networks = Networks::parse(list);
    BOOST_REQUIRE(networks.ok());
    return networks->contains(address);
  };
  BOOST_TEST(holds("10.0.0.0/8", "10.255.0.1"));
  BOOST_TEST(!holds("10.0.0.0/8", "11.0.0.1"));
  BOOST_TEST(holds("192.0.2.7", "192.0.2.7"));
  BOOST_TEST(!holds("192.0.2.7", "192.0.2.6"));
  BOOST_TEST(holds("192.0.2.128/25", "::ffff:192.0.2.200"));
  BOOST_TEST(!holds("192.0.2.128/25", "192.0.2.127"));
  BOOST_TEST(holds("::1, 2001:db8::/33", "2001:db8:7fff::1"));
  BOOST_TEST(!holds("::1 2001:db8::/33", "2001:db8:8000::1"));
  BOOST_TEST(holds("0.0.0.0/0", "203.0.113.1"));
  BOOST_TEST(!holds("0.0.0.0/0", "2001:db8::1"));
  BOOST_TEST(holds("::/0", "203.0.113.1"));
  BOOST_TEST(!holds("", "127.0.0.1"));
  BOOST_TEST(!holds("::/0", "unix"));
  for (const char* bad : {"x", "10.0.0.0/", "10.0.0.0/33", "::/129", "10.0.0/8", "10.0.0.0/8/8",
                          "/8", "10.0.0.0/-1"}) {
    BOOST_TEST(!Networks::parse(bad).ok(), bad);
  }
}

}  // namespace
}  // namespace skald::config::listeners_test
