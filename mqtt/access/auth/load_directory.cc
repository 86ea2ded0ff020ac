#include "mqtt/access/auth/load_directory.h"

#include <algorithm>
#include <utility>

#include "config/shared_keys.h"
#include "mqtt/access/auth/mosquitto_files.h"
#include "mqtt/access/auth/stored_hash.h"

namespace skald::auth {

namespace {

class Loader {
 public:
  explicit Loader(const ReadFile& read) : read_(read) {}

  void users(const config::Options& options) {
    for (const config::UserOptions& user : options.users) add(user);
  }

  void tenants(const config::Options& options) {
    for (const config::TenantOptions& tenant : options.tenants) {
      if (!is_tenant_name(tenant.name)) fail("[tenant." + tenant.name + "]", kBadTenant);
    }
  }

  void password_file(const std::string& path) {
    if (path.empty()) return;
    source.users_meant = true;
    const Result<std::string> text = read_(path);
    if (!text) return fail("[auth] password_file", text.error().message);
    Result<std::vector<Account>> accounts = parse_password_file(path, *text);
    if (!accounts) return lines(accounts.error().message);
    for (Account& account : *accounts) source.accounts.push_back(std::move(account));
  }

  void acl_file(const std::string& path) {
    if (path.empty()) return;
    const Result<std::string> text = read_(path);
    if (!text) return fail("[auth] acl_file", text.error().message);
    Result<AccessList> list = parse_acl_file(path, *text);
    if (!list) return lines(list.error().message);
    source.access_list = std::move(*list);
    rights += "acl" + *text;
  }

  /// The listener reports the faults of its file.
  void keys(const config::Listener& listener) {
    if (listener.user_from != config::UserFrom::psk_identity) return;
    source.keyed_users = true;
    const Result<std::string> text = read_(listener.psk_file);
    if (!text) return;
    const auto keys = config::SharedKeys::parse(listener.psk_file, *text, listener.psk_format);
    if (!keys) return;
    for (const auto& [name, key] : keys->all())
      source.keys.emplace_back(name, short_digest_of(key));
  }

  void tokens(const config::AuthOptions& auth, const config::AdminOptions& admin) {
    if (!auth.token_file.empty() || !auth.token_jwks_url.empty())
      source.tokens =
          token_rules("[auth] token_file", auth.token_file,
                      {auth.token_issuer, auth.token_audience, auth.token_user, auth.token_tenant,
                       !auth.token_jwks_url.empty(), auth.token_any_audience});
    if (!admin.login_issuer.empty())
      source.operator_tokens = token_rules(
          "[admin] login_key_file", admin.login_key_file,
          {admin.login_issuer, admin.login_audience, admin.login_user, admin.login_tenant});
  }

  void database(const config::AuthOptions& auth) {
    if (auth.sql_url.empty()) return;
    Result<config::Database> database = config::database_of(auth);
    if (!database) return lines("[auth] " + database.error().message);
    if (const Status known = check_hash_algorithm(auth.sql_hash); !known)
      return fail("[auth] sql_hash", known.error().message);
    if (!auth.sql_password_file.empty()) {
      const Result<std::string> text = read_(auth.sql_password_file);
      if (!text) return fail("[auth] sql_password_file", text.error().message);
      database->url.password = text->substr(0, text->find_first_of("\r\n"));
    }
    source.database = std::make_shared<const config::Database>(std::move(*database));
  }

  const std::string& errors() const { return errors_; }

  DirectorySource source;
  std::string rights;  // see DirectorySource::rights_digest

 private:
  static constexpr const char* kBadTenant =
      "a tenant's name is 1 to 64 letters, digits, _, - or ., and must not begin with - or .";

  void lines(const std::string& text) { errors_.append(errors_.empty() ? "" : "\n").append(text); }
  void fail(const std::string& place, const std::string& what) { lines(place + ": " + what); }

  TokenRulesRef token_rules(const char* key, const std::string& file, TokenRules::Options options) {
    Result<KeySet> keys = KeySet();
    if (!file.empty()) {
      const Result<std::string> text = read_(file);
      keys = text ? KeySet::of_file(*text) : text.error();
      if (!keys) fail(key, (text ? file + ": " : "") + keys.error().message);
    }
    return keys ? std::make_shared<const TokenRules>(std::move(*keys), std::move(options))
                : nullptr;
  }

  void add(const config::UserOptions& user) {
    const std::string place = user.place.text + ": [[user]] ";
    Result<PasswordHash> password = PasswordHash::parse(user.password);
    if (!password) return fail(place + "password", password.error().message);
    Result<IdentityRef> identity = make_identity(user.name, user.tenant, *password);
    if (!identity) return fail(place + "name", identity.error().message);
    Account account{.origin = user.place.text,
                    .login = user.name,
                    .identity = std::move(*identity),
                    .password = std::move(*password),
                    .rules = std::nullopt};
    if (user.publish || user.subscribe || user.receive) {
      rights += user.name;
      RuleSet rules;
      rules.publish = rules_of(user.publish, user.place.text, Action::publish);
      rules.subscribe = rules_of(user.subscribe, user.place.text, Action::subscribe);
      rules.receive =
          user.receive ? rules_of(user.receive, user.place.text, Action::receive) : rules.subscribe;
      account.rules = std::move(rules);
    }
    source.accounts.push_back(std::move(account));
  }

  RuleList rules_of(const std::optional<std::vector<std::string>>& list, const std::string& origin,
                    Action action) {
    const std::string place = origin + ": [[user]] " + std::string(name_of(action));
    RuleList rules;
    if (!list) return rules;
    for (const std::string& text : *list) {
      rights.append(name_of(action)).append(text);
      Rule rule{.filter = text, .deny = text.starts_with('!'), .origin = origin};
      if (rule.deny) rule.filter.erase(0, 1);
      std::string_view problem = rule_problem(rule.filter, action == Action::subscribe);
      if (problem.empty()) problem = placeholder_problem(rule.filter, true);
      if (!problem.empty()) fail(place + " " + text, std::string(problem));
      rules.push_back(std::move(rule));
    }
    return rules;
  }

  const ReadFile& read_;
  std::string errors_;
};

}  // namespace

Result<DirectoryRef> load_directory(const config::Options& options, const ReadFile& read,
                                    std::uint64_t seed, std::uint64_t version,
                                    const Directory* before) {
  Loader loader(read);
  loader.source.allow_anonymous = options.mqtt.allow_anonymous;
  loader.source.certified_users =
      std::any_of(options.listeners.begin(), options.listeners.end(), [](const auto& listener) {
        return listener.user_from != config::UserFrom::connect &&
               listener.user_from != config::UserFrom::fingerprint &&
               listener.user_from != config::UserFrom::psk_identity;
      });
  for (const config::Listener& listener : options.listeners) loader.keys(listener);
  loader.source.anonymous_listeners = std::any_of(
      options.listeners.begin(), options.listeners.end(),
      [](const auto& listener) { return listener.anonymous != config::Anonymous::standard; });
  loader.source.unrestricted_listeners = std::any_of(
      options.listeners.begin(), options.listeners.end(),
      [](const auto& listener) { return listener.anonymous == config::Anonymous::unrestricted; });
  loader.source.login_service = !options.auth.http_url.empty();
  loader.source.rights_service = !options.auth.http_rights_url.empty();
  loader.source.default_roles = DefaultRoles::of(options);
  loader.source.seed = seed;
  loader.source.version = version;
  loader.users(options);
  loader.tenants(options);
  loader.password_file(options.auth.password_file);
  loader.acl_file(options.auth.acl_file);
  loader.tokens(options.auth, options.admin);
  loader.database(options.auth);
  if (!loader.errors().empty()) return Error{loader.errors()};
  loader.source.rights_digest =
      digest_of(loader.rights + loader.source.default_roles.joined() + options.auth.sql_rights +
                (options.auth.http_rights_url.empty() ? "" : "service"));
  return Directory::make(std::move(loader.source), before);
}

}  // namespace skald::auth
