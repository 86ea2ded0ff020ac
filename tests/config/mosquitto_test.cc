// Tests how Mosquitto configurations are parsed and translated.
#include <boost/test/unit_test.hpp>
#include <fstream>
#include <set>
#include <sstream>

#include "config/base/text.h"
#include "config/keys.h"
#include "config/mosquitto/broker.h"
#include "config/mosquitto/file.h"
#include "config/mosquitto/options.h"
#include "config/mosquitto/translate.h"
#include "tests/config/documented.h"
#include "tests/config/load_text.h"

namespace skald::config::mosquitto::mosquitto_test {
namespace {

Request usual_request() {
  return {.resolve = [](const std::string& host) { return host == "nowhere" ? "" : host; },
          .chain = [](const std::string& certificate, const std::string&) -> Result<std::string> {
            return certificate;
          }};
}

Result<Translation> import_text(const std::string& text, const Request& request) {
  const Include include = [](const std::string& folder) -> Result<std::vector<ConfigFile>> {
    if (folder != "/d") return Error{"no such folder"};
    return std::vector<ConfigFile>{{"a.conf", "max_inflight_messages 30\nlistener 2000\n"},
                                   {"b.conf", "max_connections 7\ninclude_dir /never\n"}};
  };
  const auto lines = read_lines({"m.conf", text}, include);
  if (!lines) return lines.error();
  const auto broker = understand(*lines, request.first_version);
  if (!broker) return broker.error();
  return translate(*broker, request);
}

/// Imports `text`, and returns the resulting non-comment lines joined by " | ", without those for
/// Mosquitto's defaults. Returns the error if the import fails.
std::string import_of(const std::string& text, const Request& request = usual_request()) {
  const auto made = import_text(text, request);
  if (!made) return made.error().message;
  const auto loaded = config::load(testing::from_file(made->toml));
  if (!loaded) return "does not load: " + loaded.error().message + "\n" + made->toml;
  std::istringstream lines(made->toml);
  std::string out;
  std::string title;  // of a table that has had no key yet
  for (std::string line; std::getline(lines, line);) {
    if (line.ends_with("# as in Mosquitto")) continue;
    line = line.substr(0, line.find("  #"));
    line.erase(line.find_last_not_of(' ') + 1);
    if (line.empty() || line.starts_with('#')) continue;
    if (line.starts_with('[')) {
      title = line + " | ";
      continue;
    }
    out.append(out.empty() ? "" : " | ").append(title).append(line);
    title.clear();
  }
  return out;
}

const std::string kOpen = "allow_anonymous true\n";
const std::string kBridge = "connection b\naddress far\ntopic a\n";
const std::string kListener = "[[listener]] | bind = \"::\" | port = ";
const std::string kNone = "no listener can be imported:\n";

BOOST_AUTO_TEST_CASE(the_table_names_real_keys_once) {
  std::set<std::string_view> names;
  for (const Option& option : options()) {
    BOOST_TEST(names.insert(option.name).second, option.name);
    if (option.key.empty() || option.section == "tenant.default") continue;
    BOOST_TEST((find_key(option.section, option.key) != nullptr), option.name);
  }
  BOOST_TEST((find_option("plugin_opt_config_file") == find_option("plugin_opt_")));
  BOOST_TEST((find_option("nonsense") == nullptr));
}

BOOST_AUTO_TEST_CASE(listeners_are_those_that_mosquitto_opens) {
  const std::string all = "[[listener]] | bind = \"::\" | port = ";
  const std::string open = " | [mqtt] | allow_anonymous = true";
  const struct {
    std::string text;
    std::string result;
  } kCases[] = {
      {"", "[[listener]] | bind = \"localhost\" | port = 1883"},
      {"listener 2000\n" + kOpen, all + "2000" + open},
      {"port 2000 # old\nbind_address 10.0.0.7\n" + kOpen,
       "[[listener]] | bind = \"10.0.0.7\" | port = 2000" + open},
      // A listener option before the first `listener` line also opens the default listener on port
      // 1883.
      {"max_connections 5\nlistener 2000\n" + kOpen, all + "2000 | " + all + "1883" + open},
      {"max_connections -1\nlistener 2000\n" + kOpen, all + "2000" + open},
      {"listener 0 /run/m.sock\n" + kOpen,
       "[[listener]] | bind = \"/run/m.sock\" | socket_access = \"group\"" + open},
      // The file names no address, so bind to localhost. Mosquitto 2.0.11 is the only version that
      // would accept remote clients with this file.
      {"max_connections -1\nprotocol websockets\n" + kOpen,
       "[[listener]] | bind = \"localhost\" | port = 1883 | protocol = \"ws\"" + open},
      {"listener 2000 lo\nsocket_domain ipv4\n" + kOpen,
       "[[listener]] | bind = \"127.0.0.1\" | port = 2000" + open},
      {"listener 2000\nenable_proxy_protocol 2\n" + kOpen, all + "2000 | proxy = true" + open},
      {"listener 2000\nlistener 2001\nprotocol http_api\nhttp_dir /d\n" + kOpen,
       all + "2000" + open},
      {"listener 2000\nsocket_domain ipv4\n" + kOpen,
       "[[listener]] | bind = \"0.0.0.0\" | port = 2000" + open},
      {"listener 2000\nprotocol websockets\nwebsockets_origin https://a\n" + kOpen,
       all + "2000 | protocol = \"ws\" | origins = \"https://a\"" + open},
      // Options in an included file never apply to a listener of another file.
      {"include_dir /d\n" + kOpen,
       all + "2000 | " + all + "1883 | [mqtt] | allow_anonymous = true | max_inflight = 30"},
  };
  for (const auto& one : kCases) BOOST_TEST(import_of(one.text) == one.result, one.text);
}

BOOST_AUTO_TEST_CASE(certificates) {
  const std::string tls = "listener 8883\ncertfile /c\nkeyfile /k\n";
  const std::string now =
      "[[listener]] | bind = \"::\" | port = 8883 | protocol = \"tls\" | certificate_file = \"/c\" "
      "| key_file = \"/k\"";
  BOOST_TEST(import_of(tls + "password_file /p\ncafile /a\ntls_version tlsv1.2\n") ==
             now + " | [auth] | password_file = \"/p\"");
  const std::string checked =
      now + " | client_certificate = \"required\" | client_ca_file = \"/a\"";
  const std::string asks = tls + "cafile /a\nrequire_certificate true\n";
  BOOST_TEST(import_of(asks + "crlfile /r\npassword_file /p\n") ==
             checked + " | revoked_file = \"/r\" | [auth] | password_file = \"/p\"");
  BOOST_TEST(import_of(asks + "use_identity_as_username true\n") ==
             checked + " | user_from = \"common_name\"");
}

/// The rows of the import's report, one a line.
std::string report_of(const std::string& text) {
  const auto made = import_text(text, usual_request());
  if (!made) return made.error().message;
  std::string report;
  for (const Row& row : made->rows) report += row.old + ": " + row.now + ": " + row.note + "\n";
  return report;
}

bool holds(const std::string& text, std::string_view part) { return text.contains(part); }

BOOST_AUTO_TEST_CASE(pre_shared_keys_and_mount_points) {
  const std::string old = "psk_file /k\nlistener 8883\npsk_hint my hint\n";
  const std::string tls = kListener + "8883 | protocol = \"tls\" | ";
  const std::string keys = "psk_file = \"/k\" | psk_format = \"hex\" | psk_hint = \"my hint\"";
  const std::string named = "use_identity_as_username true\n";
  const std::string users = " | [auth] | password_file = \"/p\"";
  BOOST_TEST(import_of(old + named + "mount_point plant 1/\n") ==
             tls + keys + " | user_from = \"psk_identity\" | mount_point = \"plant 1/\"");
  // A key alone is no login, and the key file serves only the listeners with a hint.
  BOOST_TEST(import_of(old).starts_with(kNone));
  const std::string two = old + "password_file /p\nlistener 1883\n";
  BOOST_TEST(import_of(two) == tls + keys + " | " + kListener + "1883" + users);
  BOOST_TEST(!holds(report_of(two), "no effect"));
  BOOST_TEST(holds(report_of("psk_file /k\nlistener 1883\n" + kOpen), "no effect without"));
  const std::string both = old + "certfile /c\nkeyfile /y\npassword_file /p\n";
  BOOST_TEST(import_of(both) ==
             tls + "certificate_file = \"/c\" | key_file = \"/y\" | " + keys + users);
  BOOST_TEST(holds(report_of(both), "each of its clients needs a key"));
  for (const char* line : {"cafile /a\nrequire_certificate true", "protocol websockets",
                           "ciphers PSK-AES128-CBC-SHA", "use_subject_as_username true"})
    BOOST_TEST(import_of(both + line).starts_with(kNone), line);
}

/// The lines that load go-auth with these options.
std::string go_auth(const std::string& options) {
  std::string text = "auth_plugin /mosquitto/go-auth.so\n";
  for (const std::string_view one : pieces_of(options, '\n'))
    text.append("auth_opt_").append(one).append("\n");
  return text;
}

const std::string kSqlite =
    "backends sqlite\nsqlite_source /u.db\nsqlite_userquery SELECT h FROM u WHERE n = ?\n";
const std::string kSqliteRights = "sqlite_aclquery SELECT t FROM a WHERE n = ? AND rw >= ?\n";
const std::string kSqliteKeys =
    " | [auth] | sql_url = \"sqlite:///u.db\" | sql_login = \"SELECT h FROM u WHERE n = "
    "${username}\"";
const std::string kSqliteRightsKey =
    " | sql_rights = \"SELECT t FROM a WHERE n = ${username} AND rw >= ${access}\"";

/// A backend with a server, and the options that it must have.
std::string server_options(const std::string& own) {
  const bool is_postgresql = own == "pg_";
  return (is_postgresql ? "backends postgres\n" : "backends mysql\n") + own + "user u\n" + own +
         "password geheim\n" + own + "dbname d\n" + own + "userquery SELECT " +
         (is_postgresql ? "$1\n" : "?\n");
}

BOOST_AUTO_TEST_CASE(go_auth_reaches_its_database_as_before) {
  const std::string pg = "postgresql://u:geheim@localhost:5432/d?sslmode=";
  const std::string my = "mysql://u:geheim@localhost:3306/d";
  const std::string roots = "%2Fetc%2Fssl%2Fcerts%2Fca-certificates.crt";
  const struct {
    std::string options;
    std::string url;
    std::string ca_file{};
  } kCases[] = {{"pg_connect_tries 5", pg + "verify-full&sslrootcert=" + roots},
                {"pg_sslmode require", pg + "require"},
                {"pg_sslmode verify-ca\npg_sslrootcert /r\npg_sslcert /c\npg_sslkey /k",
                 pg + "verify-ca&sslrootcert=%2Fr&sslcert=%2Fc&sslkey=%2Fk"},
                {"pg_sslmode disable\npg_host ::1\npg_port 7\npg_password 'geheim @\\'#'",
                 "postgresql://u:geheim%20%40%27%23@[::1]:7/d?sslmode=disable"},
                {"pg_sslmode disable\npg_host /run/pg",
                 "postgresql://u:geheim@%2Frun%2Fpg:5432/d?sslmode=disable"},
                {"mysql_allow_native_passwords true\nmysql_socket /s", my},
                {"mysql_protocol unix\nmysql_socket /s\nmysql_sslmode skip-verify",
                 my + "?socket=%2Fs&ssl-mode=required"},
                {"mysql_sslmode true", my, "/etc/ssl/certs/ca-certificates.crt"},
                {"mysql_sslmode custom\nmysql_sslrootcert /r\nmysql_sslcert /c\nmysql_sslkey /k",
                 my + "?ssl-cert=%2Fc&ssl-key=%2Fk", "/r"}};
  for (const auto& one : kCases) {
    const std::string own = one.options.substr(0, one.options.find('_') + 1);
    const std::string text = go_auth(server_options(own) + one.options) + "listener 2000\n";
    const std::string ca = one.ca_file.empty() ? "" : "sql_ca_file = \"" + one.ca_file + "\" | ";
    BOOST_TEST(import_of(text) == kListener + "2000 | [auth] | " + ca + "sql_url = \"" + one.url +
                                      "\" | sql_login = \"SELECT ${username}\"");
    BOOST_TEST(!holds(report_of(text), "geheim"), text);
  }
}

BOOST_AUTO_TEST_CASE(go_auth_has_its_parameters_named) {
  const struct {
    std::string options;
    std::string sql;
  } kCases[] = {
      {server_options("pg_") + "pg_aclquery SELECT '$1''?' WHERE $2=$2 AND j ? $1::text -- $3",
       "SELECT '$1''?' WHERE ${access}=${access} AND j ? ${username}::text -- $3"},
      {server_options("mysql_") + "mysql_aclquery SELECT `?`, '$SYS/#' /* ? */ WHERE n=? AND r=?",
       "SELECT `?`, '$SYS/#' /* ? */ WHERE n=${username} AND r=${access}"},
      {kSqlite + "sqlite_aclquery SELECT t WHERE $1 IN (?1, n) AND ?",
       "SELECT t WHERE ${username} IN (${username}, n) AND ${access}"}};
  for (const auto& one : kCases) {
    const std::string made = import_of(go_auth(one.options));
    BOOST_TEST(made.ends_with("sql_rights = \"" + one.sql + "\""), made);
  }
}

BOOST_AUTO_TEST_CASE(go_auth_grants_no_more_than_before) {
  const std::string super = kSqliteRights + "sqlite_superquery SELECT ?\n";
  const std::string files = "backends files, sqlite\nfiles_password_path /p\nfiles_acl_path /a\n";
  const struct {
    std::string options;
    std::string keys;
    std::string lines{};
  } kCases[] = {{"hasher bcrypt\nlog_level debug\nredis_host r\ncheck_prefix false", "", kOpen},
                {"sqlite_superquery SELECT ?", " | acl_file = \"/a\"", "acl_file /a\n"},
                {super, kSqliteRightsKey + " | sql_superuser = \"SELECT ${username}\""},
                {super + "disable_superuser true", kSqliteRightsKey},
                {super + "sqlite_register user, acl", kSqliteRightsKey},
                {kSqliteRights + "cache true\nacl_cache_seconds 20",
                 kSqliteRightsKey + " | sql_refresh_s = 20"},
                {kSqliteRights + files, kSqliteRightsKey + " | password_file = \"/p\""},
                {kSqliteRights + files + "files_register acl", kSqliteRightsKey},
                {"files_password_path /p", ""}};
  for (const auto& one : kCases) {
    BOOST_TEST(import_of(go_auth(kSqlite + one.options) + "listener 2000\n" + one.lines) ==
               kListener + "2000" + kSqliteKeys + one.keys);
  }
  const std::string usual = go_auth(kSqlite + kSqliteRights);
  const std::string refused[] = {go_auth(""),
                                 go_auth("backends files"),
                                 go_auth("backends postgres"),
                                 go_auth(server_options("pg_") + "pg_sslmode prefer"),
                                 go_auth(server_options("mysql_") + "mysql_sslmode custom"),
                                 go_auth(kSqlite + "backends sqlite, jwt"),
                                 go_auth(kSqlite + "backends sqlite, mysql"),
                                 go_auth(kSqlite + "check_prefix true"),
                                 go_auth(kSqlite + "use_clientid_as_username true"),
                                 go_auth(kSqlite + "sqlite_register user"),
                                 go_auth(kSqlite + "sqlite_register acl"),
                                 go_auth(kSqlite + "sqlite_source memory"),
                                 go_auth(kSqlite + "sqlite_acl_query SELECT ?, ?"),
                                 go_auth(kSqlite + "sqlite_aclquery SELECT t FROM a WHERE n = ?"),
                                 go_auth(kSqlite + "sqlite_userquery SELECT ?, ?"),
                                 go_auth(kSqlite + "sqlite_userquery SELECT ?, '${password}'"),
                                 go_auth(kSqlite + "of_tomorrow 1"),
                                 usual + usual,
                                 usual + "plugin /other.so\n",
                                 usual + "password_file /p\n",
                                 usual + "acl_file /a\n"};
  for (const std::string& text : refused)
    BOOST_TEST(import_of(text + "listener 2000\n" + kOpen).starts_with(kNone), text);
}

BOOST_AUTO_TEST_CASE(the_users_of_a_database_reach_no_other_listener) {
  const std::string usual = go_auth(kSqlite + kSqliteRights);
  const std::string keys = kSqliteKeys + kSqliteRightsKey;
  const auto beside = [&usual](const std::string& lines) {
    return import_of("per_listener_settings true\nlistener 2000\n" + usual + "listener 2001\n" +
                     lines);
  };
  const std::string both = kListener + "2000 | " + kListener + "2001";
  BOOST_TEST(beside(usual) == both + keys);
  BOOST_TEST(beside(kOpen + "password_file /p") == both + " | anonymous = \"unrestricted\"" + keys);
  for (const std::string& lines :
       {go_auth(kSqlite), std::string("password_file /p"), kOpen + "acl_file /a"})
    BOOST_TEST(beside(lines) == kListener + "2000" + keys, lines);
}

BOOST_AUTO_TEST_CASE(limits_keep_their_meaning) {
  const auto rest = [](const std::string& lines) {
    const std::string got = import_of("listener 2000\n" + kOpen + lines);
    const std::string before = "[[listener]] | bind = \"::\" | port = 2000 | [mqtt] | ";
    return got.starts_with(before) ? got.substr(before.size()) : got;
  };
  BOOST_TEST(rest("max_inflight_messages 0\n") == "allow_anonymous = true | max_inflight = 65535");
  BOOST_TEST(rest("max_inflight_messages 1\n") == "allow_anonymous = true | max_inflight = 20");
  const std::string all_bytes = "max_group_bytes = 8589934592";
  BOOST_TEST(rest("max_queued_bytes 0\n") ==
             "allow_anonymous = true | max_queued_bytes = 68719476736 | " + all_bytes);
  BOOST_TEST(rest("max_queued_messages 525600\nmessage_size_limit 1000\n") ==
             "allow_anonymous = true | max_queued_messages = 525600 | " + all_bytes +
                 " | [tenant.default] | MaxUserPayloadBytes = 1000");
  BOOST_TEST(rest("max_queued_messages 9\nmax_queued_bytes 5000\n") ==
             "allow_anonymous = true | max_queued_bytes = 5000 | max_queued_messages = 9");
  BOOST_TEST(rest("max_packet_size 100000000\n") ==
             "allow_anonymous = true | max_packet_size = 100000000");
  BOOST_TEST(rest("persistent_client_expiration 2w\n") ==
             "allow_anonymous = true | v3_session_expiry_s = 1209600");
  BOOST_TEST(rest("sys_interval 0\nlog_type error\nlog_type notice\n") ==
             "allow_anonymous = true | [admin] | sys_interval_s = 0 | [log] | level = \"notice\"");
  BOOST_TEST(rest("max_connections 9\nmax_qos 1\nmessage_size_limit 100\n") ==
             "allow_anonymous = true | [tenant.default] | MaxUserPayloadBytes = 100 | "
             "TotalConnections = 9 | MaximumQoS = 1");
  BOOST_TEST(rest("persistent_client_expiration 90s\n") ==
             "allow_anonymous = true | v3_session_expiry_s = 90");
  BOOST_TEST(
      rest("global_max_connections 5\nmax_connections 9\naccept_protocol_versions 4,5\n") ==
      "allow_anonymous = true | [tenant.default] | TotalConnections = 5 | MQTT3Enabled = false");
  BOOST_TEST(rest("message_size_limit 20000000\n") ==
             "allow_anonymous = true | max_packet_size = 20131072 | [tenant.default] | "
             "MaxUserPayloadBytes = 20000000");
  BOOST_TEST(rest("message_size_limit 268435455\n") ==
             "allow_anonymous = true | max_packet_size = 268435460 | "
             "[tenant.default] | MaxUserPayloadBytes = 268435455");
  BOOST_TEST(rest("message_size_limit 20000000\nmax_packet_size 1000\n") ==
             "allow_anonymous = true | max_packet_size = 1000 | [tenant.default] | "
             "MaxUserPayloadBytes = 20000000");
  BOOST_TEST(rest("max_queued_messages many\n") ==
             "m.conf:3: max_queued_messages many: Mosquitto does not understand this value");
}

BOOST_AUTO_TEST_CASE(without_a_line_the_defaults_of_mosquitto_hold) {
  for (const char* text : {"", "persistence false\n"}) {
    const auto made = import_text(text, usual_request());
    BOOST_REQUIRE(made.ok());
    const auto loaded = config::load(testing::from_file(made->toml));
    BOOST_REQUIRE(loaded.ok());
    const MqttOptions& mqtt = loaded->options.mqtt;
    BOOST_TEST(loaded->options.node.data_dir == "");
    BOOST_TEST(mqtt.acknowledge_denied);
    for (const char* line : {"max_queued_messages = 1000 ", "max_queued_bytes = 68719476736 ",
                             "max_group_bytes = 268435456 ", "v3_session_expiry_s = 0 "})
      BOOST_TEST(made->toml.contains(line), line);
  }
}

BOOST_AUTO_TEST_CASE(a_limit_that_still_holds_is_named) {
  const std::pair<std::string, const char*> kCases[] = {
      {"max_queued_messages 525600", "share of disk and memory"},
      {"max_queued_bytes 0", "share of disk and memory"},
      {"message_size_limit 0", "`[mqtt] max_packet_size` still limits a packet to 16 MiB"},
      {"memory_limit 0", "queue_memory_bytes"},
      {"max_inflight_bytes 0", "write_buffer_high"},
      {"retain_available true", "max_retained_messages"}};
  for (const auto& [line, words] : kCases) {
    BOOST_TEST(holds(report_of(line), words), line << ": " << report_of(line));
  }
}

/// These options restrict access in Mosquitto, but Skald cannot enforce them. The import must not
/// silently ignore them.
BOOST_AUTO_TEST_CASE(no_protection_is_lost_silently) {
  const std::string lines[] = {"mount_point a/${username}/",
                               "psk_hint h",
                               "bind_interface eth0",
                               "use_username_as_clientid true",
                               "plugin /p.so",
                               "auth_plugin /p.so",
                               "clientid_prefixes dev-",
                               "allow_zero_length_clientid false",
                               "require_certificate true",
                               "certfile /c",
                               "socket_domain ipv6",
                               "socket_domain other",
                               "protocol http_api",
                               "protocol other",
                               "listener_of_tomorrow 1",
                               "global_plugin /p.so",
                               "proxy_protocol_v2_require_tls true",
                               "enable_proxy_protocol 2\nrequire_certificate true",
                               "enable_proxy_protocol 2\nuse_identity_as_username true",
                               "certfile /c\nkeyfile /k\ncafile /a\nuse_identity_as_username true",
                               "certfile /c\nkeyfile /k\nciphers HIGH",
                               "certfile /c\nkeyfile /k\nciphers_tls1.3 TLS_AES_256_GCM_SHA384",
                               "certfile /c\nkeyfile /k\ntls_version tlsv1.4",
                               "certfile /c\nkeyfile /k\nuse_subject_as_username true",
                               "certfile /c\nkeyfile /k\ntls_version tlsv1.3",
                               "certfile /c\nkeyfile /k\nrequire_certificate true\ncapath /d"};
  for (const std::string& line : lines) {
    const std::string refused = import_of("listener 2000\n" + kOpen + line + "\n");
    BOOST_TEST(refused.starts_with("no listener can be imported:\n"), line + ": " + refused);
    // Another listener is affected only if the option applies to the whole broker.
    const std::string two = import_of("listener 2000\n" + line + "\nlistener 2001\n" + kOpen);
    const Option& option = *find_option(line.substr(0, line.find(' ')));
    const bool of_all = option.group == Group::broker || option.group == Group::login;
    BOOST_TEST(
        two.starts_with(of_all ? "no listener" : "[[listener]] | bind = \"::\" | port = 2001"),
        line + ": " + two);
  }
  for (const std::string address : {"2000 ::", "2000 nowhere", "2000 /run/s", "0 localhost"}) {
    BOOST_TEST(import_of("listener " + address + "\n" + kOpen).starts_with(kNone), address);
  }
  BOOST_TEST(import_of("listener 2000\naccept_protocol_versions 5\nlistener 2001\n" + kOpen) ==
             kListener + "2001 | [mqtt] | allow_anonymous = true");
  // Mosquitto's versions disagree on which listener the last line belongs to.
  BOOST_TEST(import_of(kOpen + "listener 2000\nport 2001\nmount_point a/\n").starts_with(kNone));
}

/// An option that restricts access must block the import even if its value is unknown. Tries each
/// such option for Mosquitto 1.x and 2.x.
BOOST_AUTO_TEST_CASE(a_value_that_is_unknown_protects) {
  for (const Option& option : options()) {
    if (option.rule != Rule::guards || option.name == "capath") continue;
    const std::string name = std::string(option.name) + (option.name.ends_with('_') ? "x" : "");
    const std::string use = name == "plugin_load" ? "plugin_use other\n" : "";
    const std::string text = "listener 2000\n" + kOpen + kBridge + name + " other\n" + use;
    for (const bool first_version : {false, true}) {
      Request request = usual_request();
      request.first_version = first_version;
      const std::string made = import_of(text, request);
      const char* table = option.group == Group::bridge ? "[[bridge]]" : "[[listener]]";
      BOOST_TEST(!made.contains(table), name + ": " + made);
    }
  }
}

BOOST_AUTO_TEST_CASE(no_hint_leads_past_a_plugin) {
  const std::string text = "auth_plugin /go.so\nauth_opt_a b\nlistener 1883\nlistener 1884\n";
  Request first = usual_request();
  first.first_version = true;
  for (const std::string& refused : {import_of(text), import_of(text, first)}) {
    BOOST_TEST(refused.starts_with(kNone), refused);
    BOOST_TEST(!refused.contains("--"), refused);
  }
  // The error suggests `--from 1` only if the file may be from Mosquitto 1.x, and if that version
  // would make the import succeed.
  BOOST_TEST(import_of("listener 2000\n").contains("--from 1"));
  for (const std::string line : {"allow_anonymous false", "psk_file /k", "max_qos 1"}) {
    BOOST_TEST(import_of("listener 2000\n" + line).find("--from") == std::string::npos, line);
  }
  BOOST_TEST(import_of("listener 2000\nmax_qos 1\n", first) ==
             "m.conf:2: max_qos 1: Mosquitto 1.x does not know this, so --from 1 is wrong");
}

BOOST_AUTO_TEST_CASE(plugins_and_listeners_of_version_2_1) {
  const std::string load =
      "plugin_load users /lib/mosquitto_password_file.so\nplugin_opt_password_file /p\n"
      "plugin_load rights /lib/mosquitto_acl_file.so\nplugin_opt_acl_file /a\n"
      "plugin_load other /lib/other.so\n";
  const std::string both = "listener 2000\nplugin_use users\nplugin_use rights\n";
  const std::string files = " | [auth] | password_file = \"/p\" | acl_file = \"/a\"";
  const struct {
    std::string text;
    std::string result;
  } kCases[] = {
      {load + both, kListener + "2000" + files},
      {load + both + "listener 2001\nplugin_use users\nplugin_use other\n",
       kListener + "2000" + files},
      {load + both + "listener 2001\nlistener_allow_anonymous true\n",
       kListener + "2000 | " + kListener + "2001 | anonymous = \"unrestricted\"" + files},
      {kOpen + "listener 2000\nlistener 2001\nlistener_allow_anonymous false\n",
       kListener + "2000 | [mqtt] | allow_anonymous = true"},
      {kOpen + "password_file /p\nlistener 2000\nlistener 2001\nlistener_allow_anonymous false\n",
       kListener + "2000 | anonymous = \"allow\" | " + kListener +
           "2001 | [auth] | password_file = \"/p\""},
      {kOpen +
           "global_plugin /lib/mosquitto_persist_sqlite.so\nplugin_opt_sync full\nlistener 2000\n",
       "[node] | data_dir = \"/var/lib/skald\" | " + kListener +
           "2000 | [mqtt] | allow_anonymous = true"},
  };
  for (const auto& one : kCases) BOOST_TEST(import_of(one.text) == one.result, one.text);
  const std::string refused[] = {
      "acl_file /b\n" + load + both,
      kOpen + "plugin /lib/mosquitto_acl_file.so\nplugin_opt_other /a\nlistener 2000\n",
      // A global plug-in applies to all listeners, wherever it appears in the file.
      "per_listener_settings true\nlistener 2000\n" + kOpen +
          "listener 2001\nglobal_plugin /p.so\n"};
  for (const std::string& text : refused) BOOST_TEST(import_of(text).starts_with(kNone), text);
}

BOOST_AUTO_TEST_CASE(a_changed_client_id_of_a_bridge_is_reported) {
  for (const std::string_view line : {"", "local_clientid a", "remote_clientid a", "clientid a"}) {
    const auto made = import_text(kBridge + std::string(line), usual_request());
    BOOST_REQUIRE(made.ok());
    bool reported = false;
    for (const auto& row : made->rows)
      reported |= row.now == "the client id changes from HOSTNAME.b to b";
    BOOST_TEST(reported == (line.empty() || line.starts_with("local")), line);
  }
}

BOOST_AUTO_TEST_CASE(bridges_keep_their_protection_and_their_meaning) {
  const std::string head = "[[listener]] | bind = \"localhost\" | port = 1883";
  const std::string name = head + " | [[bridge]] | name = \"b\" | ";
  const std::string rest =
      "addresses = [\"far:1883\"] | topics = [\"a out 0\"] | tell_remote = true";
  const struct {
    std::string lines;
    std::string keys;
  } kCases[] = {
      {"bridge_tls_use_os_certs true", "tls = true | "},
      {"bridge_cafile /a\nbridge_tls_use_os_certs false", "ca_file = \"/a\" | tls = true | "},
      {"bridge_capath /d\nbridge_tls_version tlsv1.2", "ca_dir = \"/d\" | tls = true | "},
      {"bridge_identity i\nbridge_psk 00112233",
       "psk_identity = \"i\" | psk = \"00112233\" | tls = true | "},
      {"bridge_require_ocsp false", ""},
      {"bridge_outgoing_retain false", "outgoing_retain = false | "},
      {"cleansession true", "clean_start = true | "},
      {"bridge_session_expiry_interval 0", "clean_start = true | "},
      {"bridge_session_expiry_interval 60", "session_expiry_s = 60 | "},
      {"bridge_receive_maximum 7", "max_inflight = 7 | "},
      {"restart_timeout 5 40 600", "retry_max_s = 40 | "},
      {"notification_topic $SYS/elsewhere", ""},
  };
  for (const auto& one : kCases) {
    BOOST_TEST(import_of(kBridge + one.lines) == name + one.keys + rest, one.lines);
  }
  BOOST_TEST(import_of(kBridge + "notification_topic up") ==
             name + rest + " | state_topic = \"up\"");
  BOOST_TEST(import_of("connection b\naddress fd00::1:8883\ntopic a BOTH 1 # note\n"
                       "notifications false\nnotification_topic up") ==
             name + "addresses = [\"[fd00::1]:8883\"] | topics = [\"a both 1\"]");
  for (const char* line :
       {"bridge_tls_version tlsv1.3", "bridge_require_ocsp true", "bridge_keyfile /k"}) {
    BOOST_TEST(import_of(kBridge + line) == head, line);
  }
  BOOST_TEST(import_of(kBridge + "bridge_tls_use_os_certs yes") ==
             "m.conf:4: bridge_tls_use_os_certs yes: must be true or false");
  BOOST_TEST(import_of("bridge_cafile /a\n" + kBridge) ==
             "m.conf:1: bridge_cafile /a: needs a connection before it, in the same file");
}

BOOST_AUTO_TEST_CASE(nobody_gets_in_who_could_not_before) {
  BOOST_TEST(import_of("listener 2000\n").starts_with(kNone));
  BOOST_TEST(import_of("allow_anonymous false\n").starts_with(kNone));
  Request first = usual_request();
  first.first_version = true;
  const std::string open = "[[listener]] | bind = \"::\" | port = 1883 | [mqtt] | ";
  BOOST_TEST(import_of("", first) == open + "allow_anonymous = true");
  BOOST_TEST(import_of("password_file /p\n", first) ==
             "[[listener]] | bind = \"::\" | port = 1883 | [auth] | password_file = \"/p\"");
  // When it serves only localhost, Mosquitto 2 admits anonymous clients even with a password file.
  BOOST_TEST(import_of("password_file /p\n") ==
             "[[listener]] | bind = \"localhost\" | port = 1883 | anonymous = \"allow\" | [auth] | "
             "password_file = \"/p\"");
}

BOOST_AUTO_TEST_CASE(settings_of_listeners) {
  const std::string each = "per_listener_settings true\n";
  const std::string local = "listener 1883 127.0.0.1\n" + kOpen;
  const std::string before =
      "[[listener]] | bind = \"127.0.0.1\" | port = 1883 | anonymous = \"always\" | [[listener]] | "
      "bind = \"::\" | port = 2000 | [auth] | password_file = \"/p\"";
  BOOST_TEST(import_of(each + local + "listener 2000\npassword_file /p\n") == before);
  // One listener is unrestricted, and the other has an ACL file. Test this with and without a
  // password file.
  const std::string unrestricted =
      "[[listener]] | bind = \"127.0.0.1\" | port = 1883 | anonymous = \"unrestricted\" | " +
      kListener;
  BOOST_TEST(import_of(each + local + "listener 2000\npassword_file /p\nacl_file /a\n") ==
             unrestricted + "2000 | [auth] | password_file = \"/p\" | acl_file = \"/a\"");
  BOOST_TEST(import_of(each + local + "listener 2000\nacl_file /a\n" + kOpen) ==
             unrestricted + "2000 | anonymous = \"allow\" | [auth] | acl_file = \"/a\"");
  // The import keeps only one password file and one ACL file. A listener that names a second file
  // of either kind is left out.
  const std::string first = each + "listener 2000\npassword_file /p\nacl_file /a\nlistener 2001\n";
  const std::string files = " | [auth] | password_file = \"/p\" | acl_file = \"/a\"";
  for (const char* second : {"password_file /q\nacl_file /a", "password_file /p\nacl_file /b",
                             "allow_anonymous true\nacl_file /b", "password_file /q"}) {
    BOOST_TEST(import_of(first + second) == kListener + "2000" + files, second);
  }
  // A listener without an ACL file gets the other listeners' file, which can only reduce rights.
  BOOST_TEST(import_of(first + "password_file /p") ==
             kListener + "2000 | " + kListener + "2001" + files);
  BOOST_TEST(import_of("password_file /p\n" + each) ==
             "m.conf:2: per_listener_settings true: must stand before passwords, permissions and "
             "plug-ins");
}

BOOST_AUTO_TEST_CASE(lines_that_mosquitto_refuses) {
  BOOST_TEST(
      import_of(" # x\nlistener\t1\nfoo 1\nport\n") ==
      "m.conf:1: #: unknown option, which might restrict access to any listener\n"
      "m.conf:2: listener\\u00091: unknown option, which might restrict access to any listener; "
      "put a space instead of the tab behind its name\n"
      "m.conf:3: foo: unknown option, which might restrict access to any listener\n"
      "m.conf:4: port has no value");
  BOOST_TEST(import_of("include_dir /x\n") == "m.conf:1: include_dir: no such folder");
  BOOST_TEST(import_of("allow_anonymous True\nlistener 99999\nlistener 0\n") ==
             "m.conf:1: allow_anonymous True: must be true or false\n"
             "m.conf:2: listener 99999: is not a valid port\n"
             "m.conf:3: listener 0: port 0 needs the path of a socket");
}

BOOST_AUTO_TEST_CASE(included_files_have_their_order) {
  std::vector<std::string> names = {"b.conf", "A.conf", "01.conf", "a.conf", "B.conf", "00.conf"};
  sort_included(names);
  const std::vector<std::string> wanted = {"00.conf", "01.conf", "A.conf",
                                           "a.conf",  "B.conf",  "b.conf"};
  BOOST_TEST(names == wanted, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(no_password_is_shown) {
  const auto made =
      import_text("listener 2000\n" + kOpen +
                      "connection cloud\naddress far:8883\nremote_password geheim\n"
                      "topic # out\nconnection other\naddress a:geheim@far\nbridge_secret geheim\n",
                  usual_request());
  BOOST_REQUIRE(made.ok());
  std::string all;
  for (const Row& row : made->rows) all += row.old + row.now + row.note;
  BOOST_TEST(!all.contains("geheim"));
  BOOST_TEST(all.contains("connection cloud"));
  BOOST_TEST(made->toml.contains("password = \"geheim\""));
}

BOOST_AUTO_TEST_CASE(the_documented_table_is_up_to_date) {
  testing::check_documented("mosquitto-options.md", "mosquitto options", reference());
}

}  // namespace
}  // namespace skald::config::mosquitto::mosquitto_test
