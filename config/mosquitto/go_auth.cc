#include "config/mosquitto/go_auth.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <set>
#include <utility>

#include "config/base/text.h"
#include "config/keys.h"
#include "config/mosquitto/broker.h"
#include "config/sql_text.h"
#include "config/url.h"

namespace skald::config::mosquitto {
namespace {

/// Go trusts the system's authorities by default. The libraries of the databases need a file.
constexpr const char* kSystemAuthorities = "/etc/ssl/certs/ca-certificates.crt";
/// The beginnings of the options that decide about no client, and of those of other backends.
constexpr std::string_view kIdleOptions =
    "log_ cache auth_cache_ acl_cache_ auth_jitter_ acl_jitter_ hasher retry_count prefixes "
    "strip_prefix check_prefix use_clientid_as_username exhaust_backend_first disable_superuser "
    "pg_ mysql_ sqlite_ files_ grpc_ http_ js_ jwt_ ldap_ mongo_ plugin_ redis_";
/// The same for the options of the database, behind its prefix.
constexpr std::string_view kIdleOfDatabase =
    "hasher salt_encoding connect_tries max_life_time allow_native_passwords register superquery "
    "ssl socket";

bool begins_with_any(std::string_view name, std::string_view beginnings) {
  return std::ranges::any_of(words_of(beginnings),
                             [name](std::string_view one) { return name.starts_with(one); });
}

/// The plug-in pastes its values into a connection string, in which quotes and backslashes escape.
std::string without_quotes(std::string text) {
  if (text.size() > 1 && text.front() == '\'' && text.back() == '\'')
    text = text.substr(1, text.size() - 2);
  for (std::size_t at = 0; (at = text.find('\\', at)) != text.npos; ++at) text.erase(at, 1);
  return text;
}

/// Replaces the first parameter by ${username} and the second by ${access}, except in quotes and
/// comments. Returns nullopt unless the query has exactly `count` parameters.
std::optional<std::string> with_placeholders(std::string_view sql, int count, bool is_postgresql) {
  if (sql.contains("${")) return std::nullopt;
  std::string made;
  std::set<int> used;
  for (std::size_t length = 0; !sql.empty(); sql.remove_prefix(length)) {
    length = std::max<std::size_t>(inert_length(sql), 1);
    const bool is_mark = sql[0] == '?' && !is_postgresql;  // there it is an operator of JSON
    int number = used.empty() ? 1 : *used.rbegin() + 1;
    if (is_mark || sql[0] == '$')
      length = std::from_chars(sql.data() + 1, sql.data() + sql.size(), number).ptr - sql.data();
    if (is_mark || (sql[0] == '$' && length > 1)) {
      if (number < 1 || number > count) return std::nullopt;
      used.insert(number);
      made += number == 1 ? "${username}" : "${access}";
    } else {
      made += sql.substr(0, length);
    }
  }
  return std::ssize(used) == count ? std::optional(made) : std::nullopt;
}

class GoAuthTranslator {
 public:
  explicit GoAuthTranslator(const Plugin& plugin) : plugin_(plugin) {
    for (const Line& line : plugin.options)
      options_[line.name.substr(line.name.find("opt_") + 4)] = line;
  }

  GoAuth take() {
    if (!backends()) return std::move(made_);
    if (value("check_prefix") == "true") refuse("check_prefix", "Skald has no prefixes of names");
    if (value("use_clientid_as_username") == "true") {
      refuse("use_clientid_as_username",
             "import without this line, then write ${clientid} for ${username} in the queries");
    }
    if (!checks(own_, "user") || !checks(own_, "acl"))
      refuse(own_ + "register", "the import needs a database that checks both `user` and `acl`");
    own_ == "sqlite_" ? sqlite() : server();
    queries();
    if (has_files_) files();
    for (const auto& [name, line] : options_) {
      if (told_.contains(name)) continue;
      const bool is_own = name.starts_with(own_);
      if (begins_with_any(is_own ? name.substr(own_.size()) : name,
                          is_own ? kIdleOfDatabase : kIdleOptions)) {
        tell(name, Rule::needless, "", "");
      } else {
        refuse(name, "the import does not know this option, which might restrict access");
      }
    }
    return std::move(made_);
  }

 private:
  std::string value(const std::string& name, std::string usual = "") const {
    const Line* line = find_line(options_, name);
    return line == nullptr ? usual : line->rest;
  }

  /// Adds the row of an option. If the file lacks the option, the row is about the plug-in's line.
  void tell(const std::string& name, Rule rule, std::string now, std::string note) {
    const Line* found = find_line(options_, name);
    const Line& line = found == nullptr ? plugin_.line : *found;
    told_.insert(name);
    made_.rows.push_back({rule, line.place, shown(line), std::move(now), std::move(note)});
  }
  void refuse(const std::string& name, std::string why) {
    tell(name, Rule::guards, "", std::move(why));
  }

  void set(std::string_view key, std::string toml, const std::string& name) {
    made_.keys.set(key, std::move(toml), "go-auth's " + name);
    tell(name, Rule::other, "[auth] " + std::string(key), "");
  }

  /// The value of one of the database's options, for the URL. Without `usual`, it must be there.
  std::string part(const std::string& option, const char* usual = nullptr) {
    const std::string name = own_ + option;
    if (options_.contains(name)) {
      tell(name, Rule::other, "in [auth] sql_url", "");
    } else if (usual == nullptr) {
      refuse(name, "go-auth needs auth_opt_" + name);
    }
    const std::string text = value(name, usual == nullptr ? "" : usual);
    return own_ == "pg_" ? without_quotes(text) : text;
  }

  void parameter(std::string_view name, const std::string& text) {
    if (text.empty()) return;
    parameters_.append(parameters_.empty() ? "?" : "&").append(name);
    parameters_.append("=").append(percent_encoded(text));
  }

  bool checks(const std::string& backend, std::string_view check) const {
    const std::string listed = value(backend + "register", std::string(check));
    return std::ranges::count(pieces_of(listed, ','), check) > 0;
  }

  bool backends() {
    const std::string listed = value("backends");
    std::vector<std::string_view> names = pieces_of(listed, ',');
    has_files_ = std::erase(names, "files") > 0;
    const std::string_view name = names.size() == 1 ? names.front() : "";
    if (name != "postgres" && name != "mysql" && name != "sqlite") {
      refuse("backends",
             "of go-auth's backends the import takes one of postgres, mysql and sqlite, and files "
             "beside it; see docs/guides/logins.md for tokens and HTTP services");
      return false;
    }
    own_ = name == "postgres" ? "pg_" : std::string(name) + "_";
    tell("backends", Rule::other, "[auth] sql_url",
         "changed rows count for connected clients within `sql_refresh_s`; see "
         "docs/guides/databases.md");
    return true;
  }

  void sqlite() {
    const std::string path = part("source");
    if (!path.starts_with('/') || path.contains('?'))
      refuse("sqlite_source", "write the whole path of the file, and nothing else");
    made_.keys.set("sql_url", quoted("sqlite://" + path), "go-auth's sqlite_source");
  }

  void server() {
    const bool is_postgresql = own_ == "pg_";
    std::string url = is_postgresql ? "postgresql://" : "mysql://";
    url += percent_encoded(part("user")) + ":";
    url += percent_encoded(part("password")) + "@";
    const std::string host = part("host", "localhost");
    url += !host.contains(':')     ? percent_encoded(host)
           : host.starts_with('[') ? host
                                   : "[" + host + "]";
    url += ":" + percent_encoded(part("port", is_postgresql ? "5432" : "3306"));
    url += "/" + percent_encoded(part("dbname"));
    is_postgresql ? postgresql_parameters() : mysql_parameters();
    made_.keys.set("sql_url", quoted(url + parameters_), "go-auth's " + own_ + "*");
  }

  void postgresql_parameters() {
    const std::string mode = part("sslmode", "verify-full");
    if (!options_.contains("pg_sslmode")) {
      tell("pg_sslmode", Rule::other, "sslmode=verify-full in [auth] sql_url",
           "the default of go-auth 2; before, it was `disable`");
    }
    parameter("sslmode", mode);
    if (mode == "disable") return;
    if (mode != "require" && mode != "verify-ca" && mode != "verify-full")
      refuse("pg_sslmode", "must be disable, require, verify-ca or verify-full");
    parameter("sslrootcert", part("sslrootcert", mode == "require" ? "" : kSystemAuthorities));
    for (const char* name : {"sslcert", "sslkey"}) parameter(name, part(name, ""));
  }

  void mysql_parameters() {
    if (part("protocol", "tcp") == "unix") parameter("socket", part("socket"));
    const std::string mode = part("sslmode", "false");
    if (mode == "skip-verify") {
      parameter("ssl-mode", "required");
    } else if (mode == "true") {
      set("sql_ca_file", quoted(kSystemAuthorities), "mysql_sslmode");
    } else if (mode == "custom" && options_.contains("mysql_sslrootcert")) {
      set("sql_ca_file", quoted(value("mysql_sslrootcert")), "mysql_sslrootcert");
      parameter("ssl-cert", part("sslcert", ""));
      parameter("ssl-key", part("sslkey", ""));
    } else if (mode != "false") {
      refuse("mysql_sslmode", "must be false, true, skip-verify, or custom with mysql_sslrootcert");
    }
  }

  void query(std::string_view key, const std::string& name, int parameters) {
    if (const auto sql = with_placeholders(value(name), parameters, own_ == "pg_"))
      return set(key, quoted(*sql), name);
    refuse(name, "auth_opt_" + name + " must have " +
                     (parameters == 1 ? "one parameter, the user's name"
                                      : "two parameters, the user's name and then the access"));
  }

  void queries() {
    query("sql_login", own_ + "userquery", 1);
    made_.has_rights = options_.contains(own_ + "aclquery");
    if (!made_.has_rights) {
      return tell(own_ + "aclquery", Rule::other, "no [auth] sql_rights",
                  "without " + own_ + "aclquery, go-auth allows every topic");
    }
    query("sql_rights", own_ + "aclquery", 2);
    if (options_.contains(own_ + "superquery") && value("disable_superuser") != "true" &&
        checks(own_, "superuser"))
      query("sql_superuser", own_ + "superquery", 1);
    const std::string cached = value("acl_cache_seconds");
    std::int64_t seconds = 0;
    std::from_chars(cached.data(), cached.data() + cached.size(), seconds);
    seconds = std::min(seconds, find_key("auth", "sql_refresh_s")->max);
    if (value("cache") == "true" && seconds > 0)
      set("sql_refresh_s", std::to_string(seconds), "acl_cache_seconds");
  }

  /// Older versions of the plug-in have these options without their prefix.
  void files() {
    const auto name_of = [this](const std::string& old) {
      return options_.contains("files_" + old) ? "files_" + old : old;
    };
    const std::string passwords = name_of("password_path");
    if (options_.contains(passwords) && checks("files_", "user"))
      set("password_file", quoted(value(passwords)), passwords);
    if (const std::string acl = name_of("acl_path"); options_.contains(acl)) {
      tell(acl, made_.has_rights ? Rule::missing : Rule::needless, "",
           "go-auth reads it otherwise than Mosquitto; see docs/guides/mosquitto.md before you "
           "name it as `[auth] acl_file`");
    }
  }

  const Plugin& plugin_;
  LineMap options_;             // by their names behind `auth_opt_`
  std::set<std::string> told_;  // the options that have a row
  std::string own_;             // the prefix of the database's options
  bool has_files_ = false;
  std::string parameters_;  // of the URL
  GoAuth made_;
};

}  // namespace

bool is_go_auth(const Plugin& plugin) { return plugin.path.ends_with("go-auth.so"); }

GoAuth translate_go_auth(const Plugin& plugin) { return GoAuthTranslator(plugin).take(); }

}  // namespace skald::config::mosquitto
