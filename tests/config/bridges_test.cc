// Tests the `topics` setting of bridges, and the import of bridges from mosquitto.conf.
#include "config/bridges.h"

#include <boost/test/unit_test.hpp>

#include "config/mosquitto/bridge.h"
#include "tests/config/load_text.h"

namespace skald::config::bridges_test {
namespace {

BOOST_AUTO_TEST_SUITE(bridges)

BOOST_AUTO_TEST_CASE(topics_are_those_of_mosquitto) {
  const struct {
    std::string line;
    BridgeTopic topic;
  } kCases[] = {
      {"#", {"#", true, false, {}, "", ""}},
      {"a/+ out", {"a/+", true, false, {}, "", ""}},
      {"topic a/+  in\t2", {"a/+", false, true, 2, "", ""}},
      {"a both 1 here/", {"a", true, true, 1, "here/", ""}},
      {"# in 1 \"\" there/", {"#", false, true, 1, "", "there/"}},
      {"\"\" out 1 here/x there/y", {"", true, false, 1, "here/x", "there/y"}},
  };
  for (const auto& one : kCases) {
    const Result<BridgeTopic> read = parse_bridge_topic(one.line);
    BOOST_TEST_CONTEXT(one.line) {
      BOOST_REQUIRE(read.ok());
      BOOST_TEST((*read == one.topic));
    }
  }
}

BOOST_AUTO_TEST_CASE(what_is_no_topic_is_refused) {
  for (const std::string& line :
       {std::string(), std::string("a up"), std::string("a out 3"), std::string("\"\" out 1"),
        std::string("a#"), std::string("#/a"), std::string("a+/b"), std::string("a out 1 x/#/ y/"),
        std::string("$share/g/a in"), std::string("a out 1 b c d")}) {
    BOOST_TEST(!parse_bridge_topic(line).ok(), line);
  }
}

BOOST_AUTO_TEST_CASE(keys_that_could_not_work_are_refused) {
  const std::string bridge = "[[bridge]]\nname = 'b'\naddresses = ['far']\ntopics = ['x']\n";
  for (const char* line : {"ca_dir = '/ca'", "state_topic = 'a/#'", "state_topic = '$SYS/b'"}) {
    BOOST_TEST(!testing::load_text(bridge + line).ok(), line);
  }
  BOOST_TEST(testing::load_text(bridge + "tls = true\nca_dir = '/ca'\nstate_topic = 'a/b'").ok());
}

BOOST_AUTO_TEST_CASE(a_key_needs_tls_and_an_identity_and_no_certificates) {
  const std::string bridge = "[[bridge]]\nname = 'b'\naddresses = ['far']\ntopics = ['x']\n";
  const std::string named = "tls = true\npsk_identity = 'i'\n";
  for (const std::string& lines : std::vector<std::string>{
           named, named + "psk = 'geheim'", named + "psk = '17'\nca_file = 'c'",
           "tls = true\npsk = '17'", "psk_identity = 'i'\npsk = '17'"}) {
    const Result<Loaded> loaded = testing::load_text(bridge + lines);
    BOOST_TEST((!loaded && !loaded.error().message.contains("geheim")), lines);
  }
  BOOST_TEST(testing::load_text(bridge + named + "psk = '17'").ok());
}

BOOST_AUTO_TEST_CASE(an_address_may_name_a_websocket) {
  const auto parsed = [](const char* text, bool tls) {
    const auto address = parse_bridge_address(text, tls);
    return address ? to_string(address->endpoint) + address->path : "refused";
  };
  BOOST_TEST(parsed("far", true) == "far:8883");
  BOOST_TEST(parsed("ws://far", false) == "far:80/mqtt");
  BOOST_TEST(parsed("ws://far:8/", false) == "far:8/");
  BOOST_TEST(parsed("ws://far/a@b", false) == "far:80/a@b");
  BOOST_TEST(parsed("wss://[::1]/a/b", true) == "[::1]:443/a/b");
  for (const char* bad : {"wss://far", "ws://", "ws://a:b@far", "ws://far/a b", "ws://far/?a=b",
                          "ws://@far/", "ws://:@far/", "ws:///far/x"})
    BOOST_TEST(parsed(bad, false) == "refused", bad);
}

BOOST_AUTO_TEST_CASE(a_password_is_not_printed) {
  const Result<Loaded> loaded = testing::load_text(
      "[[bridge]]\nname = 'b'\naddresses = ['far']\ntopics = ['x']\npassword = 'geheim'\n");
  BOOST_REQUIRE(loaded.ok());
  BOOST_TEST(loaded->options.bridges.at(0).password == "geheim");
  BOOST_TEST(print_config(*loaded).find("geheim") == std::string::npos);
}

BOOST_AUTO_TEST_CASE(connections_of_mosquitto_become_bridges) {
  const auto line = [](std::string name, std::string rest) {
    return mosquitto::Line{"m.conf:1", 0, std::move(name), std::move(rest)};
  };
  mosquitto::OldBridge old{"m.conf:1", "far/away", {}};
  old.lines = {line("address", "far other:8883"), line("topic", "# both 1 a/ b/"),
               line("bridge_cafile", "/ca"),      line("restart_timeout", "5 30"),
               line("notifications", "false"),    line("remote_clientid", "me")};
  std::vector<mosquitto::Row> rows;
  const auto table = mosquitto::translate_bridge(old, rows);
  BOOST_REQUIRE(table.has_value());
  const Result<Loaded> loaded = testing::load_text(table->text());
  BOOST_REQUIRE_MESSAGE(loaded.ok(), table->text());
  const BridgeOptions& made = loaded->options.bridges.at(0);
  BOOST_TEST(made.name == "far-away");
  BOOST_TEST((made.addresses == std::vector<std::string>{"far:1883", "other:8883"}));
  BOOST_TEST((made.topics == std::vector<std::string>{"# both 1 a/ b/"}));
  BOOST_TEST(made.tls);
  BOOST_TEST(made.ca_file == "/ca");
  BOOST_TEST(made.retry_max_s == 30U);
  BOOST_TEST(made.client_id == "me");
  BOOST_TEST(!made.tell_remote);

  old.lines.push_back(line("bridge_require_ocsp", "true"));  // Skald's bridges cannot do that
  BOOST_TEST(!mosquitto::translate_bridge(old, rows).has_value());
  BOOST_TEST(rows.back().now.contains("left out"));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::config::bridges_test
