#include "config/load.h"

#include <boost/test/unit_test.hpp>
#include <cstdio>

#include "config/file.h"
#include "config/keys.h"
#include "config/limits.h"
#include "config/listeners.h"
#include "tests/config/documented.h"
#include "tests/config/load_text.h"

namespace skald::config::load_test {
namespace {

using namespace std::string_literals;
using testing::from_file;
using testing::outcome;

LoadRequest from_environment(const std::string& name, const std::string& value) {
  LoadRequest request;
  request.environment.emplace_back(name, value);
  return request;
}

bool contains(const std::string& text, std::string_view part) { return text.contains(part); }

std::string header(const Key& key) { return title_of(key.section) + "\n"; }

/// The keys that every bridge must set, each with a valid sample value.
constexpr std::pair<std::string_view, std::string_view> kOfBridges[] = {
    {"name", "b"}, {"addresses", "far"}, {"topics", "x"}};

bool is_needed(const Key& key) {
  if (key.section == kSecretSection) return true;
  if (key.section == kSinkSection)
    return key.name == "name" || key.name == "filter" || key.name == "url";
  if (key.section == kQueueSection || key.section == kStreamSection)
    return key.name == "name" || key.name == "filter";
  return key.section == kBridgeSection &&
         std::any_of(std::begin(kOfBridges), std::end(kOfBridges),
                     [&key](const auto& one) { return one.first == key.name; });
}

std::string upper(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return out;
}

std::string variable(const Key& key) {
  std::string section = upper(key.section);
  const std::size_t dot = section.find('.');
  if (dot != std::string::npos) section.replace(dot, 1, "__");
  return "SKALD_" + section + "__" + upper(key.name);
}

/// Converts a value from its form in a file to its form in an environment variable.
std::string unquoted(const std::string& value) {
  if (value == "[]") return {};
  return value.starts_with('"') ? value.substr(1, value.size() - 2) : value;
}

/// Checks that `value` is accepted or refused for `key`, as `accepted` says, both in a file and in
/// an environment variable. Other keys are set only if their section requires them.
void check_value(const Key& key, const std::string& value, bool accepted) {
  BOOST_TEST_CONTEXT(key.section << "." << key.name << " = " << value) {
    std::string text = header(key) + std::string(key.name) + " = " + value;
    LoadRequest by_variable = from_environment(variable(key), unquoted(value));
    for (const auto& [name, needed] : kOfBridges) {
      if (key.section != kBridgeSection) break;
      const bool list = name != "name";
      text.append("\n").append(name).append(list ? " = [\"" : " = \"").append(needed);
      text.append(list ? "\"]" : "\"");
      by_variable.environment.emplace_back("SKALD_BRIDGE__" + upper(name), needed);
    }
    if (key.section == kQueueSection || key.section == kStreamSection) {
      text.append("\nname = 'q'\nfilter = 'x'");
      by_variable.environment.emplace_back("SKALD_" + upper(key.section) + "__NAME", "q");
      by_variable.environment.emplace_back("SKALD_" + upper(key.section) + "__FILTER", "x");
    }
    if (key.section == kSinkSection) {
      text.append("\nname = 's'\nfilter = 'x'\nurl = 'http://far/write'");
      by_variable.environment.emplace_back("SKALD_SINK__NAME", "s");
      by_variable.environment.emplace_back("SKALD_SINK__FILTER", "x");
      by_variable.environment.emplace_back("SKALD_SINK__URL", "http://far/write");
    }
    if (key.name == "resend_s") {
      text.append("\ntype = 'influxdb'");
      by_variable.environment.emplace_back("SKALD_SINK__TYPE", "influxdb");
    }
    if (key.name == "time_scale") {
      text.append("\nport = 7880\n[node]\ndata_dir = \"data\"");
      by_variable.environment.emplace_back("SKALD_NODE__DATA_DIR", "data");
      by_variable.environment.emplace_back("SKALD_CLUSTER__PORT", "7880");
    }
    const std::string file = outcome(from_file(text));
    const std::string variable_text = outcome(by_variable);
    if (accepted) {
      BOOST_TEST(file == "loaded");
      BOOST_TEST(variable_text == "loaded");
      return;
    }
    BOOST_TEST(contains(file, "node.toml:2: "));
    BOOST_TEST(contains(variable_text, "environment " + variable(key) + ": "));
    for (const std::string& error : {file, variable_text}) {
      BOOST_TEST(contains(error, key.name));
      BOOST_TEST(contains(error, value));
      BOOST_TEST(contains(error, "must be " + allowed(key)));
    }
  }
}

/// True if the valid values of this key also depend on another key, and not only on its own min and
/// max.
bool has_partner(const Key& key) {
  // Setting the cluster port also brings the checks of a cluster.
  if (key.section == "cluster") return key.name == "port";
  return key.name == "write_buffer_low" || key.name == "write_buffer_high";
}

BOOST_AUTO_TEST_CASE(defaults_need_nothing) {
  const Result<Loaded> loaded = load({});
  BOOST_REQUIRE(loaded.ok());
  Options expected;
  expected.node.data_dir = "skald.data";
  BOOST_TEST((loaded->options == expected));
  BOOST_TEST(loaded->origins.empty());
}

BOOST_AUTO_TEST_CASE(the_data_directory_is_named_after_the_node) {
  const auto directory = [](const std::string& keys) {
    const Result<Loaded> loaded = testing::load_text("[node]\n" + keys);
    return loaded ? loaded->options.node.data_dir : loaded.error().message;
  };
  BOOST_TEST(directory("name = 'n1'") == "n1.data");
  BOOST_TEST(directory("name = '..'") == "...data");
  BOOST_TEST(directory("name = 'n1'\n[cluster]\nport = 7880") == "n1.data");
  BOOST_TEST(directory("data_dir = ''") == "");
  BOOST_TEST(directory("name = '../n1'\ndata_dir = 'mine'") == "mine");
  BOOST_TEST(
      contains(directory("name = '../n1'"), "cannot name the data directory; add `data_dir"));
}

BOOST_AUTO_TEST_CASE(each_row_fits_its_field_and_its_default) {
  for (const Key& key : keys()) {
    BOOST_TEST_CONTEXT(key.section << "." << key.name) {
      Options options;
      const Field field = key.field(options, 0);
      std::uint64_t widest = ~std::uint64_t{0} >> 1;
      if (std::holds_alternative<std::uint16_t*>(field)) widest = 0xffff;
      if (std::holds_alternative<std::uint32_t*>(field)) widest = 0xffff'ffff;
      const bool is_signed = std::holds_alternative<std::int32_t*>(field) ||
                             std::holds_alternative<std::int64_t*>(field);
      BOOST_TEST(key.min >= (is_signed ? -1 : 0));
      BOOST_TEST(key.max >= key.min);
      BOOST_TEST(std::cmp_less_equal(key.max, widest));
      BOOST_TEST(!key.doc.empty());
      BOOST_TEST(find_key(key.section, key.name) == &key);
      if (!is_needed(key)) check_value(key, value_text(key, options, 0), true);
    }
  }
}

BOOST_AUTO_TEST_CASE(each_number_has_its_limits) {
  for (const Key& key : keys()) {
    if (type_name(key) != "integer") continue;
    check_value(key, std::to_string(key.min - 1), false);
    check_value(key, "-9223372036854775808", false);
    check_value(key, "9223372036854775807", false);
    check_value(key, "9223372036854775808", false);  // one beyond what TOML can hold
    check_value(key, "99999999999999999999999", false);
    check_value(key, std::to_string(key.max + 1), false);
    check_value(key, "1.5", false);
    if (has_partner(key)) continue;
    check_value(key, "0", key.min <= 0 && key.max >= 0);
    check_value(key, std::to_string(key.min), true);
    check_value(key, std::to_string(key.max), true);
  }
}

BOOST_AUTO_TEST_CASE(each_key_refuses_other_types) {
  for (const Key& key : keys()) {
    const std::string_view type = type_name(key);
    if (type == "integer" || type == "boolean") check_value(key, "word", false);
    if (type == "boolean") check_value(key, "1", false);
    const std::string name(key.name);
    const std::string wrong = type == "integer" || type == "boolean" ? "\"12\"" : "12";
    for (const std::string& value : {wrong, std::string("[[]]"), std::string("1979-05-27")}) {
      const std::string error = outcome(from_file(header(key) + name + " = " + value));
      BOOST_TEST(contains(error, "node.toml:2: "), name << " = " << value << ": " << error);
      BOOST_TEST(contains(error, name));
      BOOST_TEST(contains(error, "must be " + allowed(key)));
    }
  }
}

struct Case {
  const char* what;
  const char* text;
  const char* error;  // the expected message; a leading ~ means that a substring match is enough
};

const Case kBadFiles[] = {
    {"unknown key", "[mqtt]\nmax_inflght = 30",
     "node.toml:2: [mqtt] unknown key max_inflght = 30; did you mean max_inflight?"},
    {"key of another section", "[mqtt]\nport = 30",
     "node.toml:2: [mqtt] unknown key port = 30; it is a key of [listener]"},
    {"key like no other", "[log]\nqwertyuiop = 'x'",
     "node.toml:2: [log] unknown key qwertyuiop = \"x\""},
    {"unknown section", "\n[mqqt]\nmax_inflight = 30",
     "node.toml:3: unknown section [mqqt] (for max_inflight); did you mean [mqtt]?"},
    {"empty unknown section", "[elsewhere]",
     "node.toml:1: unknown section [elsewhere]; sections are node, listener, mqtt, auth, admin, "
     "backup, cluster, store, store.dist, store.inbox, store.retain, bridge, queue, stream, sink, "
     "role, secret, log, user, "
     "tenant"},
    {"key outside of sections", "port = 1", "node.toml:1: port: a key must be inside a [section]"},
    {"a section twice as array", "[[mqtt]]\n",
     "node.toml:1: [[mqtt]]: only [[listener]], [[bridge]], [[queue]], [[stream]], [[sink]], "
     "[[role]], [[secret]] and [[user]] may appear more than once"},
    {"one listener as table", "[listener]\nport = 1",
     "node.toml:1: listener: write [[listener]], once for each address"},
    {"no listener", "listener = []",
     "node.toml:1: listener: write [[listener]], once for each address"},
    {"choice", "[log]\nlevel = 'loud'",
     "node.toml:2: [log] level = \"loud\": must be one of \"error\" \"warning\" \"notice\" \"info\""
     " \"debug\""},
    {"control characters", "[node]\nname = \"a\\nb\\u007f\"",
     "node.toml:2: [node] name = \"a\\u000Ab\\u007F\": must be a string of 1 to 255 bytes"},
    {"a key's name may hold anything", "[node]\n\"a\\nb\" = 1",
     "node.toml:2: [node] unknown key a\\u000Ab = 1"},
    {"empty name", "[node]\nname = ''",
     "node.toml:2: [node] name = \"\": must be a string of 1 to 255 bytes"},
    {"bad address", "[[listener]]\nbind = 'localhos'",
     "node.toml:2: [[listener]] bind = \"localhos\": must be an IPv4 or IPv6 address, localhost, "
     "or "
     "the path of a unix socket"},
    {"two listeners on one port", "[[listener]]\n[[listener]]\nport = 1883",
     "node.toml:3: [[listener]] port = 1883: another listener uses this port"},
    {"low above high", "[mqtt]\nwrite_buffer_low = 5000\nwrite_buffer_high = 5000",
     "node.toml:2: [mqtt] write_buffer_low = 5000: must be below write_buffer_high = 5000"},
    {"open to others", "[[listener]]\nbind = '192.0.2.1'",
     "~is open to other machines, but no login is configured"},
    {"syntax", "[mqtt\n", "~node.toml:1: "},
    {"no name", "[mqtt]\n[[(\n", "~node.toml:2: "},
    {"key twice", "[mqtt]\nmax_inflight = 30\nmax_inflight = 40", "~node.toml:3: "},
    {"no closing quote", "[node]\nname = \"a\n[log]\nlevel = 'x'",
     "node.toml:2: the closing quote is missing in: name = \"a; name must be a string of 1 to 255 "
     "bytes\n"
     "node.toml:4: [log] level = \"x\": must be one of \"error\" \"warning\" \"notice\" \"info\" "
     "\"debug\""},
    {"no quotes", "[[listener]]\nbind = 0.0.0.0\nport = 70000",
     "node.toml:2: put the value in quotes in: bind = 0.0.0.0; bind must be a string of 1 to 107 "
     "bytes\n"
     "node.toml:3: [[listener]] port = 70000: must be an integer from 0 to 65535"},
    {"no value", "[mqtt]\nallow_anonymous =\nretain_available = yes",
     "node.toml:2: the value is missing in: allow_anonymous =; allow_anonymous must be true or "
     "false\n"
     "node.toml:3: write true or false in: retain_available = yes; retain_available must be true "
     "or "
     "false"},
    {"Mosquitto's names", "[mqtt]\nmax_inflight_messages = 5\npid_file = 'x'",
     "node.toml:2: [mqtt] unknown key max_inflight_messages = 5; Mosquitto's "
     "max_inflight_messages: "
     "write max_inflight of [mqtt]\n"
     "node.toml:3: [mqtt] unknown key pid_file = \"x\"; Mosquitto's pid_file: the service manager "
     "knows the process"},
    {"Mosquitto's protocol", "[[listener]]\nprotocol = 'websockets'",
     "node.toml:2: [[listener]] protocol = \"websockets\": must be one of \"tcp\" \"tls\" \"ws\" "
     "\"wss\"; did you mean \"ws\"?"},
    {"a bridge with Mosquitto's key", "[[bridge]]\naddress = 'x'",
     "node.toml:2: [[bridge]] unknown key address = \"x\"; did you mean addresses?"},
    {"a bridge without its keys", "[[bridge]]\nname = 'a'\ntopics = ['x up', 'a/#/b']",
     "node.toml:1: [[bridge]] addresses: must name the other broker, as host:port\n"
     "node.toml:3: [[bridge]] topics: \"x up\" must have out, in or both after the pattern\n"
     "node.toml:3: [[bridge]] topics: \"a/#/b\" has # before its end"},
    {"a bridge's password is not shown", "[[bridge]]\npassword = 17",
     "node.toml:2: [[bridge]] password = (hidden): must be a string of 0 to 65535 bytes"},
    {"several at once, by line",
     "[mqtt]\nreceive_maximum = 0\n[node]\nloops = -1\n[log]\nformat = 'xml'\n[x]\ny = 1",
     "node.toml:2: [mqtt] receive_maximum = 0: must be an integer from 1 to 65535\n"
     "node.toml:4: [node] loops = -1: must be an integer from 0 to 1024\n"
     "node.toml:6: [log] format = \"xml\": must be one of \"text\" \"json\"\n"
     "node.toml:8: unknown section [x] (for y); sections are node, listener, mqtt, auth, admin, "
     "backup, cluster, store, store.dist, store.inbox, store.retain, bridge, queue, stream, sink, "
     "role, secret, log, user, "
     "tenant"},
};

BOOST_AUTO_TEST_CASE(bad_files_are_refused_with_the_reason) {
  for (const Case& c : kBadFiles) {
    BOOST_TEST_CONTEXT(c.what) {
      const std::string error = outcome(from_file(c.text));
      if (c.error[0] == '~') {
        BOOST_TEST(contains(error, c.error + 1), error);
      } else {
        BOOST_TEST(error == c.error);
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(bytes_that_never_reach_the_parser) {
  for (const char c : {'\0', '\x01', '\x1b', '\x7f', '\r'}) {
    const std::string text = std::string("[mqtt]\n[[") + c + "]]";
    BOOST_TEST(outcome(from_file(text)) == "node.toml:2: holds a control character");
  }
  const std::string u = "\xc3\xbc";
  for (const std::string& bad :
       {u, "[" + u + "]", "a = 'b'" + u, "a = \"\\\\\"" + u, "a = '''b'''''" + u,
        "a = \"\"\"\n\"\"\"\"\"" + u, "a = 'b\n" + u, "# a\n" + u}) {
    BOOST_TEST(contains(outcome(from_file(bad)), "beyond ASCII outside of quotes"), bad);
  }
  for (const std::string& bad : {"a = '" + u, "a = '''\n''" + u, "d=-.'\xef\xbb\xba:"s}) {
    BOOST_TEST(outcome(from_file(bad)).starts_with("node.toml:"), bad);
  }
  for (const char* bad :
       {"#\xff", "a = \"\xc3", "#\xc0\x80", "#\xed\xa0\x80", "#\xf4\x90\x80\x80"}) {
    BOOST_TEST(contains(outcome(from_file(bad)), "is not UTF-8"), bad);
  }
  for (const std::string& bad : {"a = \"\\" + u, "a = \"\"\"\n\\ \n\t" + u}) {
    BOOST_TEST(contains(outcome(from_file(bad)), "beyond ASCII after a backslash"), bad);
  }
  for (const char* bad : {"a = 6'b'", "a = 'b' 'c'", "a 'b' = 1", "[a'b']", "'a'\"b\""}) {
    BOOST_TEST(outcome(from_file(bad)) == "node.toml:1: has a quote where no string can begin",
               bad);
  }
  for (const std::string& good :
       {"#'" + u, "[node]\r\n\tname = \"" + u + "\" #" + u, "[node]\nname = \"\\\"" + u + "\"",
        "[node]\nname = \"\"\"\\\n  a" + u + "\"\"\"\"\"", "[node]\nname = '\\'#" + u,
        "[node]\nname = \"\xf0\x9f\x8e\x89\""s}) {
    BOOST_TEST(outcome(from_file(good)) == "loaded", good);
  }
}

BOOST_AUTO_TEST_CASE(literal_strings_keep_each_character) {
  const std::string value = "d/m\xc3\xbcller\\n\"";
  for (const auto& [written, meant] : {std::pair("'" + value + "'", value),
                                       {"'''\n" + value + "'''", value},
                                       {"''''" + value + "'''''", "'" + value + "''"}}) {
    const auto loaded = testing::load_text("[node]\n'data_dir' = " + written);
    BOOST_REQUIRE(loaded.ok());
    BOOST_TEST(loaded->options.node.data_dir.ends_with(meant), written);
  }
}

BOOST_AUTO_TEST_CASE(too_much_is_refused) {
  BOOST_TEST(contains(outcome(from_file(std::string(kMaxConfigFileBytes + 1, '\n'))), "larger"));
  std::string listeners;
  for (std::size_t i = 0; i <= kMaxListeners; ++i) {
    listeners += "[[listener]]\nport = " + std::to_string(i + 1) + "\n";
  }
  BOOST_TEST(contains(outcome(from_file(listeners)), "at most 64"));
  const std::string long_name =
      outcome(from_file("[node]\nname = '" + std::string(9999, 'x') + "'"));
  BOOST_TEST(contains(long_name, "xxx...\": must be a string of 1 to 255 bytes"));
  BOOST_TEST(long_name.size() < 400);
  std::string unknown = "[mqtt]\n";
  for (std::size_t i = 0; i < kMaxReportedErrors + 7; ++i) {
    unknown += "k" + std::to_string(i) + " = 1\n";
  }
  BOOST_TEST(contains(outcome(from_file(unknown)), "\nand 7 more"));
}

BOOST_AUTO_TEST_CASE(environment_names) {
  BOOST_TEST(outcome(from_environment("PATH", "/bin")) == "loaded");
  BOOST_TEST(outcome(from_environment("SKALD_MQTT__MAX_INFLIGHT", "77")) == "loaded");
  BOOST_TEST(outcome(from_environment("SKALD_MQTT__MAX_INFLGHT", "77")) ==
             "environment SKALD_MQTT__MAX_INFLGHT: [mqtt] unknown key max_inflght = \"77\"; did "
             "you mean max_inflight?");
  for (const char* number : {"", " 77", "77 ", "0x20", "+77", "77k", "99999999999999999999"}) {
    BOOST_TEST(contains(outcome(from_environment("SKALD_MQTT__MAX_INFLIGHT", number)),
                        "must be an integer from 20 to 65535"),
               number);
  }
  LoadRequest two = from_file("[[listener]]\nport = 1\n[[listener]]\nport = 2\n");
  two.environment.emplace_back("SKALD_LISTENER__PORT", "3");
  BOOST_TEST(contains(outcome(two), "which of the 2 listeners"));
}

BOOST_AUTO_TEST_CASE(strings_are_well_formed) {
  for (const char* good : {"a", "\xc2\x80", "\xdf\xbf", "\xe0\xa0\x80", "\xed\x9f\xbf",
                           "\xef\xbf\xbf", "\xf0\x90\x80\x80", "\xf4\x8f\xbf\xbf"}) {
    BOOST_TEST(outcome(from_environment("SKALD_NODE__NAME", good)) == "loaded", good);
  }
  for (const char* bad :
       {"\x1f", "\x7f", "\x80", "\xc1\xbf", "\xc3", "\xc3(", "\xe0\x9f\xbf", "\xed\xa0\x80",
        "\xef\xbf", "\xf0\x8f\xbf\xbf", "\xf4\x90\x80\x80", "\xf5\x80\x80\x80", "\xff"}) {
    BOOST_TEST(contains(outcome(from_environment("SKALD_NODE__NAME", bad)), "must be"), bad);
  }
}

BOOST_AUTO_TEST_CASE(later_sources_win_and_say_so) {
  LoadRequest request = from_file(
      "[node]\ndata_dir = '/file'\nname = 'n1'\n[[listener]]\nport = 1\n[[listener]]\nport = 2\n"
      "[mqtt]\nmax_inflight = 30\n");
  request.environment.emplace_back("SKALD_MQTT__MAX_INFLIGHT", "40");
  request.environment.emplace_back("SKALD_NODE__DATA_DIR", "/environment");
  request.overrides.push_back({"--data", "node", "data_dir", "/flag"});
  request.port = "3";
  const Result<Loaded> loaded = load(request);
  BOOST_REQUIRE(loaded.ok());
  BOOST_TEST(loaded->options.node.name == "n1");
  BOOST_TEST(loaded->options.node.data_dir == "/flag");
  BOOST_TEST(loaded->options.mqtt.max_inflight == 40);
  BOOST_REQUIRE(loaded->options.listeners.size() == 1U);
  BOOST_TEST(loaded->options.listeners[0].bind == "localhost");
  BOOST_TEST(loaded->options.listeners[0].port == 3);
  const Origins expected = {{"node.data_dir", "command line --data"},
                            {"node.name", "node.toml:3"},
                            {"listener[0].bind", "command line --port"},
                            {"listener[0].port", "command line --port"},
                            {"mqtt.max_inflight", "environment SKALD_MQTT__MAX_INFLIGHT"}};
  BOOST_TEST((loaded->origins == expected));
}

BOOST_AUTO_TEST_CASE(what_is_printed_loads_to_the_same) {
  const Result<Loaded> loaded =
      load(from_file("[node]\nname = \"a\\\"b\\\\c \xc3\xbc\"\n[[listener]]\nbind = '::1'\nport = "
                     "1\n[[listener]]\n"
                     "port = 0\n[log]\nformat = 'json'\n[mqtt]\nretain_available = false\n"));
  BOOST_REQUIRE(loaded.ok());
  const std::string printed = print_config(*loaded);
  BOOST_TEST(contains(printed, "\nmax_inflight = 256  # default\n"));
  BOOST_TEST(contains(printed, "\nformat = \"json\"  # node.toml:9\n"));
  const Result<Loaded> again = load(from_file(printed));
  BOOST_REQUIRE(again.ok());
  BOOST_TEST((again->options == loaded->options));
}

BOOST_AUTO_TEST_CASE(anonymous_clients_beyond_loopback_need_a_word) {
  for (const char* address : {"127.0.0.1", "127.8.9.10", "::1", "localhost"}) {
    BOOST_TEST(outcome(from_file("[[listener]]\nbind = '" + std::string(address) + "'")) ==
               "loaded");
    BOOST_TEST(is_loopback(address));
  }
  for (const char* address : {"0.0.0.0", "::", "10.0.0.1", "128.0.0.1", "::ffff:127.0.0.1"}) {
    const std::string listener = "[[listener]]\nbind = '" + std::string(address) + "'\n";
    BOOST_TEST(contains(outcome(from_file(listener)), "allow_anonymous"));
    BOOST_TEST(outcome(from_file(listener + "[mqtt]\nallow_anonymous = true")) == "loaded");
  }
}

const char* const kAccounts = R"([[user]]
name = "bob"
password = "$6$x$y"
[[user]]
name = "acme/eve"
password = "hash"
publish = ["a/#", "!a/\"b"]
subscribe = []
[tenant.acme]
profile = "bifromq"
MaxTopicLevels = 20
RetainEnabled = false
[tenant."x.y"]
TotalConnections = 5
)";

BOOST_AUTO_TEST_CASE(users_and_tenants) {
  const Result<Loaded> loaded = load(from_file(kAccounts));
  BOOST_REQUIRE(loaded.ok());
  const Options& options = loaded->options;
  BOOST_REQUIRE(options.users.size() == 2U);
  BOOST_TEST(options.users[0].name == "bob");
  BOOST_TEST(options.users[0].place.text == "node.toml:1");
  BOOST_TEST(!options.users[0].publish.has_value());
  BOOST_TEST((options.users[1].publish == std::vector<std::string>{"a/#", "!a/\"b"}));
  BOOST_TEST(options.users[1].subscribe->empty());
  BOOST_TEST(!options.users[1].receive.has_value());
  BOOST_REQUIRE(options.tenants.size() == 2U);
  const TenantSettings& acme = options.tenants[0].settings;
  BOOST_TEST(options.tenants[0].name == "acme");
  BOOST_TEST(acme.get(TenantKey::max_topic_levels) == 20);
  BOOST_TEST(!acme.is_set(TenantKey::retain_enabled));
  BOOST_TEST(acme.get(TenantKey::max_topic_filters_per_sub) == 10);
  BOOST_TEST(options.tenants[1].settings.get(TenantKey::total_connections) == 5);
  const Result<Loaded> again = load(from_file(print_config(*loaded)));
  BOOST_REQUIRE(again.ok());
  Options hidden = options;
  for (UserOptions& user : hidden.users) user.password = kHidden;
  BOOST_TEST((again->options == hidden));
}

BOOST_AUTO_TEST_CASE(only_the_secret_part_is_hidden) {
  const struct {
    Secret secret;
    std::string_view text;
    std::string_view shown;
  } kCases[] = {
      {Secret::whole, "", ""},
      {Secret::whole, "a", "(hidden)"},
      {Secret::in_url, "https://b:1/c", "https://b:1/c"},
      {Secret::in_url, "https://a:p@b/c?k=v", "https://(hidden)@b/c?(hidden)"},
      {Secret::in_url, "https://a:p/@q@b/c", "https://(hidden)@b/c"},
      {Secret::in_url, "https://b/c?k=v@w", "https://(hidden)"},
      {Secret::in_url, "a:p://q@b", "(hidden)@b"},
      {Secret::in_header, "Authorization: Basic a:b", "Authorization: (hidden)"},
      {Secret::in_header, "Bearer a", "(hidden)"},
  };
  for (const auto& one : kCases) BOOST_TEST(concealed(one.text, one.secret) == one.shown);
}

BOOST_AUTO_TEST_CASE(a_hidden_value_still_counts_as_a_change) {
  Options other;
  other.auth.http_url = "https://a:one@b";
  Options options = other;
  const Key& key = *find_key("auth", "http_url");
  BOOST_TEST(has_same_value(key, options, other, 0));
  options.auth.http_url = "https://a:two@b";
  BOOST_TEST(!has_same_value(key, options, other, 0));
}

BOOST_AUTO_TEST_CASE(escaped_text_cannot_steer_a_terminal) {
  const std::string text = "a\n\x7f\xc2\x85\xe2\x80\xae\x9b\xc3\xa4\xc3";
  const std::string rest = "\\u007F\\u0085\\u202E\\x9B\xc3\xa4\\xC3";
  BOOST_TEST(escaped(text) == "a\\u000A" + rest);
  BOOST_TEST(escaped_lines(text) == "a\n" + rest);
  BOOST_TEST(escaped(escaped(text)) == escaped(text));
}

BOOST_AUTO_TEST_CASE(what_may_be_a_password_is_never_repeated) {
  for (const char* text : {
           "[auth]\npassword = 'hunter2'",
           "[auth]\nPassWord = ['hunter2']",
           "[auth]\nadmin_token = 'hunter2'",
           "[auth]\nsecret.x = 'hunter2'",
           "[mqtt]\nusers = { name = 'a', password = 'hunter2' }",
           "[password]\nbob = 'hunter2'",
           "password = 'hunter2'",
           "[[user]]\nname = 'a'\npassword = 'hunter2",
           "[[user]]\nname = 'a'\n  secret = \"hunter2\\q\"",
           "[[user]]\nname = 'a'\npassword = \"\"\"\nhunter2\\q\"\"\"",
           "[[user]]\n{ password = hunter2 }",
           "[auth]\nhttp_url = https://a:hunter2@b/",
           "[auth]\nhttp_url https://a:hunter2@b/",
           "[auth]\nhttp_url = \"https://a:hunter2@b/\\t\"",
           "[auth]\nhttp_uri = 'https://a:hunter2@b/'",
           "[auth]\nurl = 'https://b/?a=hunter2'",
           "[mqtt]\nhttp_rights_url = 'https://a:hunter2@b/'",
           "[auth]\nhttp_header = 'A: hunter2'",
           "[auth]\nhttp_headers = \"A: hunter2\\t\"",
           "[auth]\nhttp_headers = { A = 'hunter2' }",
           "[auth]\nhttp_headers = [\n'A: b==',\n\"B: hunter2==\\q\"]",
           "[[bridge]]\nname = 'a'\ntopics = ['a']\naddresses = ['mqtt://a:hunter2@b']",
       }) {
    const Result<Loaded> loaded = load(from_file(text));
    BOOST_TEST_CONTEXT(text) {
      BOOST_REQUIRE(!loaded.ok());
      BOOST_TEST(!loaded.error().message.contains("hunter2"));
    }
  }
  LoadRequest request;
  request.environment = {{"SKALD_AUTH__PASSWORD", "hunter2"}, {"SKALD_PASSWORD", "hunter2"}};
  const Result<Loaded> loaded = load(request);
  BOOST_REQUIRE(!loaded.ok());
  BOOST_TEST(!loaded.error().message.contains("hunter2"));
}

BOOST_AUTO_TEST_CASE(bad_users_and_tenants) {
  const std::pair<const char*, const char*> cases[] = {
      {"[[user]]\nname = 'a'", "node.toml:1: [[user]] needs a name and a password"},
      {"[[user]]\nname = 'a'\npassword = 5", "node.toml:3: password: must be"},
      {"[[user]]\nname = ''\npassword = 'x'", "node.toml:2: name: must be"},
      {"[[user]]\nname = 'a'\npasswort = 'secret'", "node.toml:3: [[user]] unknown key passwort"},
      {"[[user]]\nname = 'a'\npassword = 'x'\npublish = 'a'", "node.toml:4: publish: must be"},
      {"[[user]]\nname = 'a'\npassword = 'x'\npublish = [1]", "node.toml:4: publish: must be"},
      {"user = 5", "[[user]]"},
      {"[user]\nname = 'a'", "[[user]]"},
      {"tenant = 5", "[tenant.<name>]"},
      {"[tenant]\nx = 5", "[tenant.<name>]"},
      {"[tenant.a]\nprofile = 'x'", "node.toml:2: profile: must be one of"},
      {"[tenant.a]\nMaximumQoS = 3", "node.toml:2: MaximumQoS: must be an integer from 0 to 2"},
      {"[tenant.a]\nRetainEnabled = 1", "node.toml:2: RetainEnabled: must be true or false"},
      {"[tenant.a]\nRetainEnable = true", "unknown key RetainEnable"},
      {"[tenant.\"a/b\"]\nprofile = 'home'", "a tenant's name"},
  };
  for (const auto& [text, error] : cases) {
    BOOST_TEST_CONTEXT(text) {
      const std::string got = outcome(from_file(text));
      BOOST_TEST(contains(got, error), got);
      BOOST_TEST(!contains(got, "secret"));
    }
  }
  BOOST_TEST(!contains(outcome(from_file("[[user]]\npassword = 'sec\nret'")), "sec"));
  BOOST_TEST(outcome(from_file("[[listener]]\nbind = '0.0.0.0'\n" + std::string(kAccounts))) ==
             "loaded");
}

BOOST_AUTO_TEST_CASE(the_table_of_tenant_settings) {
  BOOST_TEST(tenant_rows().size() == 64U);
  for (const TenantRow& row : tenant_rows()) {
    BOOST_TEST_CONTEXT(row.name) {
      BOOST_TEST(!row.name.empty());
      BOOST_TEST(!row.meaning.empty());
      for (const std::int64_t value : row.defaults) {
        BOOST_TEST(value >= row.min);
        BOOST_TEST(value <= row.max);
      }
    }
  }
  // tenant_rows() must be in the order of the enum TenantKey. Check the first and last row of each
  // group.
  BOOST_TEST(tenant_rows()[0].name == "MQTT3Enabled");
  const auto name = [](TenantKey key) { return tenant_rows()[static_cast<std::size_t>(key)].name; };
  BOOST_TEST(name(TenantKey::total_queue_bytes) == "TotalQueueBytes");
  BOOST_TEST(name(TenantKey::retain_message_match_limit) == "RetainMessageMatchLimit");
  BOOST_TEST(name(TenantKey::total_connections) == "TotalConnections");
  BOOST_TEST(name(TenantKey::total_retain_match_bytes_per_second) ==
             "TotalRetainMatchBytesPerSecond");
}

BOOST_AUTO_TEST_CASE(a_missing_file_is_named) {
  const Result<ConfigFile> missing = read_config_file("/nonexistent/node.toml");
  BOOST_REQUIRE(!missing.ok());
  BOOST_TEST(missing.error().message == "/nonexistent/node.toml: No such file or directory");
  const Result<ConfigFile> folder = read_config_file("/");
  BOOST_REQUIRE(!folder.ok());
  BOOST_TEST(contains(folder.error().message, "/: "));
}

BOOST_AUTO_TEST_CASE(the_documented_reference_is_up_to_date) {
  testing::check_documented("configuration.md", "config reference", reference());
}

}  // namespace
}  // namespace skald::config::load_test
