#include "mqtt/operations/admin/login_trial.h"

#include <algorithm>
#include <utility>

#include "mqtt/access/auth/admission.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/explain.h"
#include "mqtt/access/auth/login_dialect.h"
#include "mqtt/access/auth/lookup_verdict.h"
#include "mqtt/access/auth/placeholders.h"

namespace skald::admin {
namespace {

std::string words_of_conditions(const auth::Conditions& conditions) {
  std::string words;
  for (int qos = 0; qos < 3 && conditions.qos != auth::Conditions{}.qos; ++qos) {
    if ((conditions.qos >> qos & 1) != 0)
      words += (words.empty() ? ", QoS " : " or ") + std::to_string(qos);
  }
  if (conditions.retain) words += *conditions.retain ? ", retained" : ", not retained";
  if (conditions.max_payload_bytes != UINT32_MAX)
    words += ", up to " + std::to_string(conditions.max_payload_bytes) + " bytes";
  return words;
}

class LoginWalk {
 public:
  LoginWalk(const TestLogin& test, const auth::Directory& users, AskDatabase ask)
      : users_(users), ask_(ask), has_password_(!test.password.empty()) {
    connect_.user_name = test.name;
    connect_.password = has_password_ ? test.password : "none is given";
    connect_.client_id = test.client_id.empty() ? test.name : test.client_id;
    origin_.address = test.address.empty() ? "127.0.0.1" : test.address;
    origin_.loopback = test.address.empty();
  }

  LoginTrial run(const TestLogin& test, const std::vector<config::Listener>& listeners,
                 std::uint64_t now_ms) && {
    const auto named = std::ranges::find(listeners, test.port, &config::Listener::port);
    if (test.port != 0 && named == listeners.end()) {
      step("listener", false, "no [[listener]] has this port");
      return std::move(trial_);
    }
    const config::Listener listener = test.port != 0 ? *named : config::Listener{};
    const bool is_in =
        (test.by.empty()
             ? log_in(listener)
             : take(auth::supposed_identity(users_, listeners, test.name, test.by, test.port))) &&
        (test.port == 0 || enter(listener));
    if (is_in && read_rights() && may_connect(now_ms)) tell_rights();
    return std::move(trial_);
  }

 private:
  bool step(const char* name, bool ok, std::string text) {
    trial_.steps.push_back({name, ok, std::move(text)});
    return trial_.ok = ok;
  }

  bool take(const Result<auth::IdentityRef>& identity) {
    if (identity) who_ = *identity;
    return step(
        "user", identity.ok(),
        identity ? "it logs in " + auth::login_words(users_, *who_) : identity.error().message);
  }

  bool enter(const config::Listener& listener) {
    if (!listener.tenant.empty() && listener.tenant != who_->tenant)
      return step("listener", false, "the listener is for another tenant");
    who_ = auth::with_listener_role(who_, listener.default_role);
    if (listener.mount_point.empty()) return true;
    const auto mount = auth::mount_point_for(listener.mount_point, who_->user, connect_.client_id);
    return step("listener", mount.has_value(),
                mount ? "it puts " + config::quoted(*mount) + " before the client's topics; " +
                            "rights apply to the whole topic"
                      : "the user name or client id cannot stand in its mount point");
  }

  bool log_in(const config::Listener& listener) {
    using Outcome = auth::Admission::Outcome;
    if (listener.user_from != config::UserFrom::connect)
      return step("listener", false, "it takes the user from a certificate or key; see --by");
    origin_.anonymous = listener.anonymous;
    auth::LoginDialect{.cuts_user_names = listener.cut_user_names}.translate(connect_, origin_);
    if (users_.has_login_service())
      step("service", true,
           "a real login asks http_url first; this supposes that it answers ignore");
    const auth::Admission admission = auth::examine(users_, connect_, origin_, true);
    if (admission.outcome == Outcome::look_up) return log_in_by_database();
    if (admission.outcome == Outcome::check_token)
      return step("password", false, "it is a JSON Web Token, which this command does not check");
    who_ = admission.identity;
    if (listener.anonymous == config::Anonymous::always ||
        listener.anonymous == config::Anonymous::unrestricted)
      return step("user", who_ != nullptr, "this listener ignores names and passwords");
    if (!connect_.user_name)
      return step("user", who_ != nullptr, "the listener cuts off the whole name");
    if (who_ && who_->user.empty())
      return step("user", true, "no passwords are set up, so it is anonymous; see --by");
    const auth::Claims named = auth::claims_of_login(*connect_.user_name);
    const std::string tenant = named.tenant.value_or(std::string(auth::kDefaultTenant));
    if (!who_ && !users_.resolve(tenant, named.user).hides_row)
      return step("user", false, "no file and no stored user has a password for it; see --by");
    const auth::Account* account = users_.by_login(*connect_.user_name);
    step("user", true, account != nullptr ? "it is at " + account->origin : "it is a stored user");
    if (!who_ && !has_password_)
      who_ = std::make_shared<const auth::Identity>(auth::stored_identity(tenant, named.user));
    if (check_password(admission.outcome == Outcome::admit,
                       admission.known ? admission.password : std::nullopt))
      return true;
    if (!admission.may_look_up) return false;
    trial_.steps.back() = {"password", true,
                           "it is not that of this user, so the database is asked"};
    who_ = nullptr;
    return log_in_by_database();
  }

  bool check_password(bool is_proved, const std::optional<auth::PasswordHash>& hash) {
    using Match = auth::PasswordHash::Match;
    if (!has_password_) return step("password", true, "not checked; see --ask-password");
    const Match match = hash        ? hash->matches(*connect_.password)
                        : is_proved ? Match::yes
                                    : Match::no;
    if (match == Match::failed) return step("password", false, "it could not be verified");
    return step("password", match == Match::yes,
                match == Match::yes ? "it is right" : "it is wrong");
  }

  bool ask(const auth::Lookup& lookup) {
    found_ = ask_(lookup);
    if (*found_.key == '\0') return step("database", true, "it answers all queries");
    return step(std::string_view(found_.key) == "sql_url" ? "database" : found_.key, false,
                found_.why);
  }

  bool log_in_by_database() {
    const auth::Lookup lookup = auth::lookup_of_login(users_, connect_, origin_.address);
    if (!ask(lookup)) return false;
    if (found_.outcome == auth::LookupResult::no_user) {
      std::string why = lookup.password.empty() ? "it finds no row"
                        : has_password_ ? "it finds no row: the name or the password is wrong"
                                        : "it compares the password; see --ask-password";
      if (lookup.database->login.has(config::Query::clientid))
        why += "; the client id is " + config::quoted(lookup.client_id);
      return step("sql_login", false, found_.notes.empty() ? why : found_.notes.front());
    }
    step("sql_login", true, found_.hash ? "it finds a row with a valid hash" : "it finds a row");
    if (check_password(true, found_.hash)) return take_rows(lookup);
    if (found_.hash && found_.hash->kind() == auth::PasswordHash::Kind::salted)
      trial_.steps.back().text += ", unless `sql_hash` or the column `salt` is";
    return false;
  }

  bool read_rights() {
    if (who_->lookup || !users_.lacks_rows(*who_)) return true;
    const auto lookup = auth::lookup_of_rights(users_, *who_, connect_.client_id, origin_.address);
    return ask(lookup) && take_rows(lookup);
  }

  bool take_rows(const auth::Lookup& lookup) {
    if (!found_.has_valid_rights) return step("rights", false, found_.notes.front());
    for (const std::string& note : found_.notes) step("note", true, note);
    const auth::ConnectVerdict verdict =
        auth::verdict_on_lookup(users_, who_.get(), lookup, found_);
    who_ = verdict.identity;
    return !codec::is_error(verdict.reason) || step("access", false, verdict.why);
  }

  bool may_connect(std::uint64_t now_ms) {
    const records::Table& table = *users_.records();
    const char* why = users_.why_barred(*who_, connect_.client_id);
    if (auth::is_address_banned(table, origin_.address, now_ms) ||
        auth::is_client_banned(table, who_->tenant, who_->user, connect_.client_id, now_ms))
      why = "it is banned";
    if (why != nullptr) return step("access", false, why);
    const std::string name = who_->tenant + "/" + who_->user;
    return step("access", true,
                who_->user.empty() ? "it connects anonymously" : "it connects as " + name);
  }

  void tell_rights() {
    constexpr std::size_t kRulesShown = 50;
    const auth::Policy policy = users_.policy_of(*who_);
    std::size_t count = 0;
    bool allows_rest = false;
    for (const auth::RuleSet* set : policy.sets) {
      allows_rest |= set->everything;
      const auth::RuleList* const lists[] = {&set->publish, &set->subscribe, &set->receive};
      for (std::size_t action = 0; action < std::size(lists); ++action) {
        for (const auth::Rule& rule : *lists[action]) {
          // See auth::Rights::check().
          const bool receives = lists[action] == &set->receive;
          if (receives && rule.deny && rule.conditions.qos != auth::Conditions{}.qos) continue;
          if (++count > kRulesShown) continue;
          step("rights", true,
               (rule.deny ? "deny " : "allow ") + std::string(auth::kActionNames[action]) +
                   (rule.literal ? " eq " : " ") + rule.filter +
                   (receives ? "" : words_of_conditions(rule.conditions)));
        }
      }
    }
    if (count > kRulesShown)
      step("rights", true, std::to_string(count - kRulesShown) + " more rules");
    step("rights", true,
         std::string(count == 0 ? "all topics are " : "all other topics are ") +
             (allows_rest ? "allowed" : "denied"));
  }

  const auth::Directory& users_;
  const AskDatabase ask_;
  const bool has_password_;
  codec::Connect connect_;
  auth::Origin origin_;
  auth::LookupResult found_;
  auth::IdentityRef who_;
  LoginTrial trial_;
};

}  // namespace

LoginTrial try_login(const TestLogin& test, const auth::Directory& users,
                     const std::vector<config::Listener>& listeners, std::uint64_t now_ms,
                     AskDatabase ask) {
  return LoginWalk(test, users, ask).run(test, listeners, now_ms);
}

}  // namespace skald::admin
