// A property test of P11: with random files, records and sources of identity, no deletion turns a
// refusal into a permission.
#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "config/base/release.h"
#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/admission.h"
#include "mqtt/access/auth/authorizer.h"
#include "mqtt/access/auth/explain.h"
#include "mqtt/access/auth/login_dialect.h"
#include "mqtt/access/auth/lookup_verdict.h"
#include "mqtt/access/auth/mosquitto_files.h"
#include "mqtt/access/records/state.h"

namespace skald::auth::taking_away_test {
namespace {

using Texts = std::vector<std::string>;
const Texts kLogins = {"ann", "bob", "shop/ann", "shop/bob", "home/ann"};
const Texts kTenants = {"shop", "home"};
const Texts kRoles = {"a", "b", "a,b", "b,all", "all", "none"};
const Texts kFilters = {"#", "t/#", "t/%u", "t/${clientid}", "u", "$queue/#", "$share/g/t/#"};

const Texts kCertificates = {std::string(64, 'a'), std::string(64, 'b')};
const Texts kAccessTokens = {"the first access token", "the second access token"};

/// What clients try, each with the answer: true if it is allowed.
using Answers = std::map<std::string, bool>;

class World {
 public:
  explicit World(std::uint64_t seed) : random_(seed) {
    source_.allow_anonymous = random_.one_in(3);
    source_.users_meant = true;
    source_.certified_users = random_.one_in(2);
    source_.keyed_users = random_.one_in(2);
    source_.login_service = random_.one_in(3);
    if (random_.one_in(2))
      source_.tokens = std::make_shared<const TokenRules>(KeySet(), TokenRules::Options{});
    source_.default_roles = {{maybe(kRoles)}, maybe(kRoles), maybe(kRoles),
                             maybe(kRoles),   maybe(kRoles), maybe(kRoles)};
    if (random_.one_in(2)) {
      const std::string query = "SELECT ${username}";
      config::AuthOptions auth;
      auth.sql_url = "sqlite://users";
      auth.sql_login = maybe({query}, 1);
      auth.sql_rights = auth.sql_login.empty() ? query : maybe({query}, 2);
      source_.database = std::make_shared<const config::Database>(*config::database_of(auth));
    }
    if (random_.one_in(3)) {
      source_.access_list = *parse_acl_file("acl", "pattern " + pick(kFilters) + "\nuser " +
                                                       pick(kLogins) + "\ntopic deny u\ntopic t/#");
    }
    if (random_.one_in(2)) add_account();
    if (source_.accounts.empty()) source_.users_meant = random_.one_in(2);
    files_ = *Directory::make(source_);
  }

  void add_or_change() {
    edit([&](AccountEditor& editor) {
      switch (random_.below(6)) {
        case 0:
          return editor.add_tenant(pick(kTenants));
        case 1:
          return editor.enable_tenant(pick(kTenants), random_.one_in(2));
        case 2:
        case 3:
          return editor.set_role(pick({"a", "b"}), rules());
        default:
          return editor.set_user(some_user(), AccountEditor::Exists::maybe);
      }
    });
  }

  /// Returns false if there was nothing to take.
  bool take_away(const std::string& what) {
    if (what == "listener with keys") {
      if (!std::exchange(source_.keyed_users, false)) return false;
      files_ = *Directory::make(source_, files_.get());
      return true;
    }
    if (what == "user of a file") {
      if (source_.accounts.empty()) return false;
      if (source_.access_list && random_.one_in(2))
        source_.access_list->users.erase(source_.accounts[0].login);
      source_.accounts.clear();
      files_ = *Directory::make(source_, files_.get());
      return true;
    }
    return edit([&](AccountEditor& editor) -> Status {
      if (what == "tenant") return editor.delete_tenant(pick(kTenants));
      if (what == "role") return editor.delete_role(pick({"a", "b"}));
      const std::string login = pick(kLogins);
      if (what == "user") return editor.delete_user(login);
      const Identity who = *make_identity(claims_of_login(login));
      const auto user = find_user(state_.table(), who.tenant, who.user);
      if (!user || user->roles.empty()) return Error{"it has no role"};
      return editor.set_user({.login = login, .roles = pick({"", "-", ","})},
                             AccountEditor::Exists::yes);
    });
  }

  /// Everybody who gets through authentication now, by each source.
  std::map<std::string, IdentityRef> log_in() const {
    const DirectoryRef now = users();
    const auto given =
        std::make_shared<const GivenRules>(GivenRules{{{.publish = {{"u"}}}}, false});
    std::map<std::string, IdentityRef> all;
    const auto in_dialect = [&](std::string name, std::optional<std::string> password,
                                std::optional<std::string> certificate = {}, bool is_key = false) {
      codec::Connect connect;
      connect.user_name = name;
      connect.password = password;
      Origin origin{.address = {}, .loopback = true, .certified_user = certificate};
      LoginDialect{true, true, !is_key, is_key}.translate(connect, origin);
      return examine(*now, connect, origin, true).identity;
    };
    for (const std::string& one : kCertificates)
      all["fingerprint " + one] = in_dialect("?SDK", {}, one);
    for (const std::string& one : kAccessTokens) all[one] = in_dialect(one, {});
    for (const std::string& login : kLogins) {
      all[login + " by a cut name"] = in_dialect(login + "?SDK", "next");
      all[login + " by a key"] = in_dialect("bob", "secret", login, true);
      codec::Connect connect;
      connect.user_name = login;
      connect.password = "secret";
      all[login + " by password"] =
          examine(*now, connect, {.address = {}, .loopback = true}, true).identity;
      Claims claims = claims_of_login(login);
      for (const Voucher voucher : {kByCertificate, kByToken, kByService}) {
        claims.credential = voucher;
        all[login + " by " + std::to_string(voucher)] = now->identify(claims);
      }
      if (examine(*now, connect, {}, true).may_look_up) {
        LookupResult row{.claims = claims};
        row.claims.credential = kByDatabase;
        if (now->database()->rights.is_set()) row.claims.rules = given;
        all[login + " by a row"] =
            verdict_on_lookup(*now, nullptr, {.database = {}, .logs_in = true}, row).identity;
      }
      claims.rules = given;
      all[login + " with rules"] = now->identify(claims);
    }
    if (now->admits_anonymous(true)) all["anonymous"] = now->anonymous();
    std::erase_if(all, [](const auto& one) { return !one.second; });
    for (auto& [name, identity] : all) {
      if (now->lacks_rows(*identity)) identity = with_lookup(*identity, {}, given);
    }
    for (const auto& [name, identity] : std::map(all))
      all[name + " at the listener"] =
          with_listener_role(identity, source_.default_roles.listeners[0]);
    return all;
  }

  /// Topics are asked even of a barred client that `connected` has let in, because it is closed
  /// only later.
  Answers ask(const std::map<std::string, IdentityRef>& clients,
              const Answers* connected = nullptr) const {
    const std::pair<Action, const char*> kUses[] = {{Action::publish, "t/ann"},
                                                    {Action::publish, "u"},
                                                    {Action::receive, "t/x"},
                                                    {Action::subscribe, "#"},
                                                    {Action::subscribe, "$share/g/t/#"}};
    Authorizer authorizer;
    authorizer.set_directory(users());
    const Directory& now = *authorizer.directory();
    Answers answers;
    for (const auto& [name, identity] : clients) {
      for (const char* id : {"ann", "x"}) {
        const std::string who = name + " in " + identity->tenant + " as " + id;
        answers[who] = now.why_barred(*identity, id) == nullptr && !now.is_stale(*identity, true);
        if (!(connected != nullptr ? *connected : answers).at(who)) continue;
        Access access{identity, nullptr};
        for (const auto& [action, topic] : kUses) {
          const Decision decision = authorizer.decide(access, action, id, topic, 0);
          if (explain(now, *identity, action, id, topic).decision != decision)
            BOOST_FAIL("explained wrongly: " << who);
          answers[who + ": " + topic] = decision == Decision::allowed;
        }
      }
    }
    return answers;
  }

  std::string pick(const Texts& texts) { return texts[random_.below(texts.size())]; }

 private:
  /// Empty in `of_four` cases.
  std::string maybe(const Texts& texts, std::uint64_t of_four = 3) {
    return random_.below(4) < of_four ? "" : pick(texts);
  }
  UserEdit some_user() {
    UserEdit user{.login = pick(kLogins),
                  .roles = maybe(kRoles, 1),
                  .client_id = maybe({"ann"}),
                  .disabled = random_.one_in(5)};
    const std::uint64_t kind = random_.below(3);
    if (kind == 0) user.secret = pick({"secret", "secret", "next"});
    if (kind == 1) user.certificate = pick(kCertificates);
    if (kind == 2) user.access_token = pick(kAccessTokens);
    user.keep_old_s = random_.one_in(2);
    return user;
  }
  std::string rules() {
    std::string text = maybe({"allow client-id %u\n"});
    for (int i = 0; i < 2; ++i) {
      text += pick({"allow all ", "allow subscribe ", "deny all "});
      text += pick(kFilters) + "\n";
    }
    return text;
  }
  void add_account() {
    const std::string login = pick(kLogins);
    const std::string tenant = claims_of_login(login).tenant ? "" : maybe(kTenants, 2);
    const PasswordHash hash = (*Directory::make({}))->decoy_hash(login);
    source_.accounts.push_back({"file", login, *make_identity(login, tenant, hash), hash, {}});
    if (random_.one_in(2)) source_.accounts.back().rules = RuleSet{.publish = {{"u"}}};
  }
  DirectoryRef users() const {
    return files_->with(std::make_shared<const records::Table>(state_.table()));
  }
  bool edit(const std::function<Status(AccountEditor&)>& command) {
    const DirectoryRef now = users();
    AccountEditor editor(*now, options_, kLevelNow);
    std::vector<range::Write> writes;
    return command(editor) && state_.apply({NodeId{1}, ++last_, editor.take_changes()}, writes) ==
                                  records::Verdict::done;
  }

  Random random_;
  const config::Options options_{};
  DirectorySource source_;
  DirectoryRef files_;
  records::State state_;
  std::uint64_t last_ = 0;
};

BOOST_AUTO_TEST_CASE(no_deletion_turns_a_refusal_into_a_permission) {
  const Texts kinds = {"user",      "tenant",         "role",
                       "last role", "user of a file", "listener with keys"};
  const Texts new_ways = {"fingerprint " + kCertificates[0], kAccessTokens[0], "ann by a cut name",
                          "shop/ann by a key", "ann by a row"};
  std::map<std::string, int> deletions;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    World world(seed);
    for (int round = 0; round < 12; ++round) {
      for (int i = 0; i < 5; ++i) world.add_or_change();
      const auto connected = world.log_in();
      Answers before = world.ask(connected);
      const std::string what = world.pick(kinds);
      if (!world.take_away(what)) continue;
      ++deletions[what];
      for (const std::string& way : new_ways) deletions[way] += connected.contains(way);
      for (const Answers& after : {world.ask(connected, &before), world.ask(world.log_in())}) {
        for (const auto& [attempt, is_allowed] : after) {
          if (is_allowed && !before[attempt])
            BOOST_FAIL("seed " << seed << ": without a " << what << ", " << attempt);
        }
      }
    }
  }
  for (const std::string& way : new_ways) BOOST_TEST(deletions[way] >= 30, way);
  for (const std::string& kind : kinds)
    BOOST_TEST(deletions[kind] >= 30, kind << ": " << deletions[kind]);
}

}  // namespace
}  // namespace skald::auth::taking_away_test
