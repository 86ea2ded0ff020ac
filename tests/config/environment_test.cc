// Tests how the configuration handles environment variables from Kubernetes, byte order marks, port
// conflicts, API tokens, and changes that a reload cannot apply.
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "config/changes.h"
#include "config/keys.h"
#include "config/load.h"
#include "tests/config/load_text.h"

namespace skald::config::environment_test {
namespace {

using testing::load_text;

std::string outcome(const std::string& text) { return testing::outcome(testing::from_file(text)); }

std::vector<std::string> changes(const std::string& running, const std::string& wanted) {
  return waiting_for_restart(load_text(running)->options, load_text(wanted)->options);
}

BOOST_AUTO_TEST_CASE(what_kubernetes_injects_is_no_error) {
  LoadRequest request;
  for (const char* name : {"SKALD_SERVICE_HOST", "SKALD_SERVICE_PORT", "SKALD_PORT",
                           "SKALD_PORT_1883_TCP", "SKALD_PORT_1883_TCP_ADDR"}) {
    request.environment.emplace_back(name, "tcp://10.0.0.7:1883");
  }
  request.environment.emplace_back("SKALD_MQTT__MAX_INFLIGHT", "77");
  const Result<Loaded> loaded = load(request);
  BOOST_REQUIRE(loaded.ok());
  BOOST_TEST(loaded->options.mqtt.max_inflight == 77);
  BOOST_REQUIRE(loaded->warnings.size() == 1U);
  BOOST_TEST(loaded->warnings[0] ==
             "environment: ignored variables that do not look like SKALD_<SECTION>__<KEY>: "
             "SKALD_SERVICE_HOST, "
             "SKALD_SERVICE_PORT, SKALD_PORT, SKALD_PORT_1883_TCP, SKALD_PORT_1883_TCP_ADDR");
  for (int i = 0; i < 200; ++i) request.environment.emplace_back("SKALD_\n", "");
  BOOST_TEST(load(request)->warnings.size() == 1U);
  BOOST_TEST(load(request)->warnings[0].ends_with(" and 155 more"));
  BOOST_TEST(load(request)->warnings[0].find('\n') == std::string::npos);
  for (const char* name : {"SKALD_MQTT__SERVICE_HOST", "SKALD_PORT__1883"}) {
    LoadRequest meant;
    meant.environment.emplace_back(name, "1");
    BOOST_TEST(!load(meant).ok(), name);
  }
}

BOOST_AUTO_TEST_CASE(a_byte_order_mark_may_stand_first) {
  const std::string mark = "\xef\xbb\xbf";
  BOOST_TEST(outcome(mark) == "loaded");
  BOOST_TEST(load_text(mark + "[mqtt]\nmax_inflight = 77")->options.mqtt.max_inflight == 77);
  BOOST_TEST(outcome(mark + "[mqtt]\nmax_inflight = 1").starts_with("node.toml:2: [mqtt] max_inf"));
  BOOST_TEST(outcome(mark + mark) != "loaded");
}

BOOST_AUTO_TEST_CASE(one_port_for_two) {
  const std::string open = "[mqtt]\nallow_anonymous = true\n";
  const auto listeners = [&open](const std::string& a, const std::string& b) {
    return outcome(open + "[[listener]]\nbind = '" + a + "'\n[[listener]]\nbind = '" + b + "'\n");
  };
  const auto admin = [&open](const std::string& a, const std::string& b) {
    return outcome(open + "[[listener]]\nbind = '" + a + "'\n[admin]\nport = 1883\nbind = '" + b +
                   "'\n");
  };
  const std::pair<const char*, const char*> same[] = {{"127.0.0.1", "127.0.0.1"},
                                                      {"localhost", "127.0.0.1"},
                                                      {"0.0.0.0", "127.0.0.1"},
                                                      {"::", "127.0.0.1"},
                                                      {"::", "::1"},
                                                      {"localhost", "::1"}};
  for (const auto& [a, b] : same) {
    BOOST_TEST_CONTEXT(a << " " << b) {
      BOOST_TEST(listeners(a, b) ==
                 "default: [[listener]] port = 1883: another listener uses this port");
      BOOST_TEST(listeners(b, a) == listeners(a, b));
      BOOST_TEST(admin(a, b) ==
                 "node.toml:6: [admin] port = 1883: is already used by the [[listener]] on " +
                     std::string(a));
    }
  }
  BOOST_TEST(listeners("localhost", "localhost") != "loaded");
  BOOST_TEST(listeners("localhost", "0.0.0.0") != "loaded");
  BOOST_TEST(listeners("0.0.0.0", "::1") == "loaded");
  BOOST_TEST(listeners("127.0.0.1", "::1") == "loaded");
  BOOST_TEST(admin("127.0.0.1", "127.0.0.2") == "loaded");
  BOOST_TEST(outcome("[[listener]]\nport = 0\n[[listener]]\nport = 0") == "loaded");
}

BOOST_AUTO_TEST_CASE(tokens_of_the_api_have_a_name_a_role_and_a_hash) {
  const auto tokens = [](const std::string& entry) {
    return outcome("[admin]\ntokens = ['" + entry + "']");
  };
  const std::string hash(64, 'a');
  BOOST_TEST(tokens("ops operate " + hash) == "loaded");
  BOOST_TEST(changes("", "[admin]\ntokens = ['ops read " + hash + "']").empty());
  const std::string place = "node.toml:2: [admin] tokens: ";
  BOOST_TEST(tokens(" read " + hash) == place + "must begin with a name without spaces");
  BOOST_TEST(tokens("ops admin " + hash) ==
             place + "the role of \"ops\" must be read, watch, operate, publish or send");
  BOOST_TEST(tokens("till publish " + hash + " tenant=shop topics=a/#, b c/+") == "loaded");
  for (const char* wrong : {" tenant=", " tenant=a/b", " tenants=a", " tenant=a tenant=b",
                            " topics=", " topics=a,", " topics=#/a", " topics=a tenant=shop"}) {
    BOOST_TEST(tokens("till publish " + hash + wrong).starts_with(place + "\"till\": "), wrong);
  }
  BOOST_TEST(tokens("ops operate " + hash + " topics=a") ==
             place + "\"ops\": only the roles publish and send can have topics");
  for (const std::string& wrong : {std::string("secret"), hash + "a", std::string(64, 'A')}) {
    BOOST_TEST(tokens("ops read " + wrong) ==
               place + "\"ops\" needs the hash that `skald token` prints");
  }
}

BOOST_AUTO_TEST_CASE(tokens_in_plain_http_beyond_loopback_need_a_choice) {
  const auto loads = [](const std::string& admin) {
    return load_text("[admin]\ntokens = ['ops read " + std::string(64, 'a') + "']\n" + admin).ok();
  };
  const std::string open = "port = 9883\nbind = '0.0.0.0'\n";
  BOOST_TEST(!loads(open));
  BOOST_TEST(loads(open + "certificate_file = 'a.pem'"));
  BOOST_TEST(loads(open + "trusted_network = true"));
  BOOST_TEST(loads(open + "trusted_network = false"));
  BOOST_TEST(loads("port = 9883"));
  BOOST_TEST(loads("bind = '0.0.0.0'"));
  BOOST_TEST(outcome("[admin]\nkey_file = 'a.key'") ==
             "node.toml:2: [admin] key_file: has no effect without certificate_file");
  BOOST_TEST(changes("", "[admin]\ncertificate_file = 'a.pem'").size() == 1U);
}

BOOST_AUTO_TEST_CASE(what_a_reload_does_not_take_is_told) {
  using Lines = std::vector<std::string>;
  BOOST_TEST(changes("", "").empty());
  BOOST_TEST(changes("",
                     "[mqtt]\nmax_inflight = 77\n[log]\nlevel = 'debug'\n"
                     "[[user]]\nname = 'a'\npassword = 'secret'\n[tenant.a]\nprofile = 'iot'")
                 .empty());
  BOOST_TEST((changes("[admin]\nport = 9883",
                      "[node]\nloops = 2\n[log]\nfile = '/a'\n"
                      "[mqtt]\nconnect_timeout_ms = 500") ==
              Lines{"[node] loops = 2 (now 0)", "[mqtt] connect_timeout_ms = 500 (now 10000)",
                    "[admin] port = 0 (now 9883)", "[log] file = \"/a\" (now \"\")"}));
  BOOST_TEST(changes("", "[[listener]]\nport = 1\n[[listener]]\nport = 2").empty());
  BOOST_TEST((changes("", "[store.inbox.balancer.range_leader]\nenabled = false") ==
              Lines{"[store.inbox.balancer.range_leader] enabled = false (now true)"}));
}

}  // namespace
}  // namespace skald::config::environment_test
