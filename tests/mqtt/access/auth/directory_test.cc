#include "mqtt/access/auth/directory.h"

#include <boost/test/unit_test.hpp>
#include <set>

#include "mqtt/access/auth/admission.h"
#include "mqtt/access/auth/authorizer.h"
#include "tests/mqtt/access/auth/rights_of.h"

namespace skald::auth::directory_test {
namespace {

using codec::ReasonCode;

const Origin kLoopback{.address = "127.0.0.1", .loopback = true};
const Origin kRemote{.address = "192.0.2.1", .loopback = false};

Account account(const std::string& login, const std::string& password = "x",
                const std::string& tenant = "", std::optional<RuleSet> rules = std::nullopt) {
  Account made{.origin = "node.toml:" + login,
               .login = login,
               .identity = nullptr,
               .password = *PasswordHash::pbkdf2(password, "salt", 1),
               .rules = std::move(rules)};
  made.identity = *make_identity(login, tenant, made.password);
  return made;
}

DirectoryRef directory_of(DirectorySource source) {
  auto made = Directory::make(std::move(source));
  BOOST_REQUIRE(made.ok());
  return *made;
}

Admission ask(const Directory& directory, const Origin& origin,
              std::optional<std::string> user = std::nullopt,
              std::optional<std::string> password = std::nullopt) {
  codec::Connect connect;
  connect.user_name = std::move(user);
  connect.password = std::move(password);
  return examine(directory, connect, origin);
}

BOOST_AUTO_TEST_CASE(the_stored_session_of_a_bridge_keeps_its_rights) {
  const DirectoryRef users = directory_of({.accounts = {account("bob")}});
  // The name must not change, because existing data directories store it.
  BOOST_TEST(own_identity(ClientKind::bridge, "")->user == "$bridge");
  BOOST_TEST(users->resolve("default", "$bridge").exists());
  const std::vector<const RuleSet*> rules =
      users->policy_of(stored_identity("default", "$bridge")).sets;
  BOOST_TEST((rules.size() == 1 && rules.front()->everything));
  BOOST_TEST(!stored_identity("default", "bob").is_own());
  BOOST_TEST(users->policy_of({.tenant = "default", .user = "$bridge"}).sets.empty());
}

BOOST_AUTO_TEST_CASE(anonymous_clients) {
  const DirectoryRef none = directory_of({});
  const DirectoryRef open = directory_of({.allow_anonymous = true, .accounts = {account("bob")}});
  const DirectoryRef closed = directory_of({.accounts = {account("bob")}});
  struct Case {
    const Directory& directory;
    const Origin& origin;
    Admission::Outcome outcome;
  };
  const Case cases[] = {{*none, kLoopback, Admission::Outcome::admit},
                        {*none, kRemote, Admission::Outcome::refuse},
                        {*open, kLoopback, Admission::Outcome::admit},
                        {*open, kRemote, Admission::Outcome::admit},
                        {*closed, kLoopback, Admission::Outcome::refuse},
                        {*closed, kRemote, Admission::Outcome::refuse}};
  for (const Case& one : cases) {
    const Admission got = ask(one.directory, one.origin);
    BOOST_TEST((got.outcome == one.outcome));
    BOOST_TEST((got.identity != nullptr) == (one.outcome == Admission::Outcome::admit));
    if (got.identity) BOOST_TEST(got.identity->user.empty());
    BOOST_TEST((got.reason == ReasonCode::not_authorized));
  }
  // Without accounts a user name has no effect. In particular, it does not choose the tenant.
  const Admission named = ask(*none, kLoopback, "other/admin", "x");
  BOOST_REQUIRE(named.identity != nullptr);
  BOOST_TEST(named.identity->tenant == "default");
  BOOST_TEST(named.identity->user.empty());
  // Once accounts exist, the user name is checked even if anonymous clients are allowed.
  BOOST_TEST((ask(*open, kLoopback, "bob", "wrong").outcome == Admission::Outcome::verify));
}

BOOST_AUTO_TEST_CASE(a_listener_may_let_anonymous_clients_in) {
  const DirectoryRef users =
      directory_of({.accounts = {account("bob")}, .anonymous_listeners = true});
  const auto at = [](config::Anonymous anonymous) {
    return Origin{.address = "192.0.2.1", .anonymous = anonymous};
  };
  const Origin allowing = at(config::Anonymous::allow);
  BOOST_TEST((ask(*users, at(config::Anonymous::standard)).outcome == Admission::Outcome::refuse));
  BOOST_TEST((ask(*users, allowing).outcome == Admission::Outcome::admit));
  BOOST_TEST((ask(*users, allowing, "bob", "x").outcome == Admission::Outcome::verify));
  // On a listener with Anonymous::always, every client is anonymous, whatever name it gives.
  const Admission got = ask(*users, at(config::Anonymous::always), "bob", "x");
  BOOST_REQUIRE((got.outcome == Admission::Outcome::admit));
  BOOST_TEST(got.identity->user == "");
  BOOST_TEST(users->resolve("default", "").exists());
  BOOST_TEST(!directory_of({.accounts = {account("bob")}})->resolve("default", "").exists());
}

/// A login with an empty password is refused, even if a password file holds its hash.
BOOST_AUTO_TEST_CASE(an_empty_password_is_none) {
  const DirectoryRef users = directory_of({.accounts = {account("bob", "")}});
  for (const std::optional<std::string>& password :
       {std::optional<std::string>(), std::optional<std::string>("")}) {
    const Admission got = ask(*users, kLoopback, "bob", password);
    BOOST_TEST((got.outcome == Admission::Outcome::refuse));
    BOOST_TEST((got.reason == ReasonCode::bad_user_name_or_password));
  }
}

BOOST_AUTO_TEST_CASE(users_of_certificates) {
  const auto with = [](const std::string& name) {
    return Origin{.address = "192.0.2.1", .loopback = false, .certified_user = name};
  };
  const DirectoryRef off = directory_of({.allow_anonymous = true});
  BOOST_TEST((ask(*off, with("dev")).outcome == Admission::Outcome::refuse));

  const RuleSet narrow{.publish = {{.filter = "own"}}};
  AccessList list;
  list.users.emplace("dev", AccessList::User{.origin = "acl:1", .rules = narrow});
  const DirectoryRef directory =
      directory_of({.accounts = {account("bob")}, .access_list = list, .certified_users = true});
  for (const char* name : {"", "no tenant/x", "t/"}) {
    BOOST_TEST((ask(*directory, with(name)).outcome == Admission::Outcome::refuse), name);
  }
  // The certificate names the user, who needs no account. The user name in CONNECT is ignored.
  for (const char* name : {"dev", "default/dev", "bob", "other", "t/dev"}) {
    const Admission got = ask(*directory, with(name), "bob", "wrong");
    BOOST_REQUIRE((got.outcome == Admission::Outcome::admit));
    BOOST_TEST(got.identity->tenant == (std::string(name) == "t/dev" ? "t" : "default"));
    BOOST_TEST(!directory->is_stale(*got.identity, false));
    BOOST_TEST(directory->resolve(got.identity->tenant, got.identity->user).exists());
    const bool listed = std::string(name).ends_with("dev") && std::string(name) != "t/dev";
    BOOST_TEST(directory->policy_of(*got.identity).sets.size() == (listed ? 2U : 1U), name);
  }
  // Identities from certificates become stale once no listener takes user names from certificates.
  const DirectoryRef later = directory_of({.accounts = {account("bob")}});
  BOOST_TEST(later->is_stale(*directory->identify({.credential = kByCertificate, .user = "other"}),
                             false));
  BOOST_TEST(
      later->is_stale(*directory->identify({.credential = kByCertificate, .user = "bob"}), false));
}

/// A client's identity is derived by the same rules, whether it comes from a certificate, a token
/// or an HTTP service.
BOOST_AUTO_TEST_CASE(claims_of_every_source) {
  const RuleSet own{.publish = {{.filter = "bob/#"}}};
  const auto with = [](std::vector<Account> accounts) {
    return directory_of(
        {.accounts = std::move(accounts),
         .certified_users = true,
         .tokens = std::make_shared<const TokenRules>(KeySet(), TokenRules::Options{}),
         .login_service = true});
  };
  const DirectoryRef users = with({account("bob", "x", "home", own)});
  const DirectoryRef without_bob = with({});
  const DirectoryRef with_eve = with({account("eve", "x", "home", own)});
  struct Case {
    std::optional<std::string> tenant;
    std::string user;
    // The expected identity as "tenant user", or empty if the claims must be refused.
    std::string is;
  };
  const Case cases[] = {{{}, "bob", "home bob"},
                        {"home", "bob", "home bob"},
                        {"other", "bob", "other bob"},
                        {{}, "eve", "default eve"},
                        {{}, "spiffe://example.org/a", "default spiffe://example.org/a"},
                        {"", "bob", ""},
                        {"a b", "bob", ""},
                        {{}, "$bridge", ""},
                        {"home", "$unrestricted", ""},
                        {{}, std::string("a\0b", 3), ""}};
  for (const Voucher voucher : {kByCertificate, kByToken, kByService}) {
    const auto identify = [&](std::optional<std::string> tenant, const std::string& user) {
      return users->identify({.credential = voucher, .tenant = std::move(tenant), .user = user});
    };
    for (const Case& one : cases) {
      const IdentityRef got = identify(one.tenant, one.user);
      BOOST_TEST((got ? got->tenant + " " + got->user : "") == one.is, voucher << one.user);
    }
    const IdentityRef bob = identify({}, "bob");
    BOOST_TEST((*users->policy_of(*bob).sets.at(0) == own));
    BOOST_TEST(identify({}, "home/bob")->tenant ==
               (voucher == kByCertificate ? "home" : "default"));
    // Once bob's account is removed, he must not become an unrestricted user of the tenant "home".
    BOOST_TEST(without_bob->is_stale(*bob, false));
    BOOST_TEST(without_bob->policy_of(*bob).sets.empty());
    BOOST_TEST(with_eve->is_stale(*identify({}, "eve"), false));
  }
  BOOST_TEST(without_bob->policy_of(*users->by_login("bob")->identity).sets.empty());
}

BOOST_AUTO_TEST_CASE(rules_of_another_tenants_user_are_not_borrowed) {
  AccessList list;
  for (const char* name : {"bob", "work/kim"}) {
    list.users.emplace(name, AccessList::User{.origin = "acl", .rules = {.publish = {{"#"}}}});
  }
  const DirectoryRef users = directory_of(
      {.accounts = {account("bob", "x", "home")}, .access_list = list, .login_service = true});
  for (const char* name : {"bob", "work/kim"}) {
    const IdentityRef other =
        users->identify({.credential = kByService, .tenant = "default", .user = name});
    BOOST_TEST(users->policy_of(*other).sets.size() == 1U, name);  // only `pattern` rules apply
  }
}

BOOST_AUTO_TEST_CASE(names_and_passwords) {
  const DirectoryRef directory = directory_of(
      {.accounts = {account("bob"), account("acme/eve"), account("kim", "x", "acme")}});
  struct Case {
    std::string login;
    std::string tenant;
    std::string user;
  };
  for (const Case& one : {Case{"bob", "default", "bob"}, Case{"default/bob", "default", "bob"},
                          Case{"acme/eve", "acme", "eve"}, Case{"kim", "acme", "kim"},
                          Case{"acme/kim", "acme", "kim"}}) {
    const Admission got = ask(*directory, kRemote, one.login, "x");
    BOOST_TEST_CONTEXT(one.login) {
      BOOST_TEST((got.outcome == Admission::Outcome::verify));
      BOOST_TEST(got.known);
      BOOST_REQUIRE(got.identity != nullptr);
      BOOST_TEST(got.identity->tenant == one.tenant);
      BOOST_TEST(got.identity->user == one.user);
    }
  }
  for (const std::string login : {"eve", "acme/bob", "acme", "acme/", "/bob", "", "BOB"}) {
    const Admission got = ask(*directory, kRemote, login, "x");
    BOOST_TEST_CONTEXT(login) {
      // An unknown name also gets a password check, so that timing does not reveal which names
      // exist.
      BOOST_TEST((got.outcome == Admission::Outcome::verify));
      BOOST_TEST(!got.known);
      BOOST_TEST(got.identity == nullptr);
      BOOST_REQUIRE(got.password.has_value());
      BOOST_CHECK(got.password == ask(*directory, kRemote, login, "y").password);
    }
  }
  // A login with a known user name but no password must be refused (CVE-2016-9877).
  const Admission without = ask(*directory, kLoopback, "bob");
  BOOST_TEST((without.outcome == Admission::Outcome::refuse));
  BOOST_TEST((without.reason == ReasonCode::bad_user_name_or_password));
}

BOOST_AUTO_TEST_CASE(names_that_cannot_be) {
  const PasswordHash hash = *PasswordHash::pbkdf2("x", "salt", 1);
  for (const std::string_view name : {"a", "acme", "A-b_c.9", "0"})
    BOOST_TEST(is_tenant_name(name));
  for (const std::string_view name :
       {"", ".", "..", "-a", ".a", "a/b", "a b", "a\n", "caf\xc3\xa9", "$SYS", "a#"}) {
    BOOST_TEST(!is_tenant_name(name));
  }
  BOOST_TEST(is_tenant_name(std::string(64, 'a')));
  BOOST_TEST(!is_tenant_name(std::string(65, 'a')));
  BOOST_TEST(!make_identity("acme/bob", "other", hash).ok());
  BOOST_TEST(make_identity("acme/bob", "acme", hash).ok());
  BOOST_TEST(!make_identity("", "acme", hash).ok());
  BOOST_TEST(!make_identity("acme/", "", hash).ok());
  BOOST_TEST(!make_identity("/bob", "", hash).ok());
  BOOST_TEST(!make_identity("$bridge", "", hash).ok());  // reserved for the node's bridges
  BOOST_TEST(!make_identity("acme/$bridge", "", hash).ok());
  BOOST_TEST(!make_identity("$unrestricted", "", hash).ok());
  const auto twice = Directory::make({.accounts = {account("bob"), account("bob")}});
  BOOST_REQUIRE(!twice.ok());
  const auto same =
      Directory::make({.accounts = {account("acme/kim"), account("kim", "x", "acme")}});
  BOOST_REQUIRE(!same.ok());
  BOOST_TEST(same.error().message.starts_with("node.toml:kim: "));
}

BOOST_AUTO_TEST_CASE(what_became_of_an_identity) {
  const DirectoryRef before = directory_of({.accounts = {account("bob"), account("eve")}});
  const DirectoryRef after = directory_of({.accounts = {account("bob", "new"), account("kim")}});
  const Identity bob = *before->by_login("bob")->identity;
  const Identity eve = *before->by_login("eve")->identity;
  BOOST_TEST(!before->is_stale(bob, false));
  BOOST_TEST(after->is_stale(bob, false));
  BOOST_TEST(after->is_stale(eve, false));
  const Identity anonymous{.tenant = "default", .user = {}};
  BOOST_TEST(after->is_stale(anonymous, true));
  BOOST_TEST(!directory_of({})->is_stale(anonymous, true));
}

BOOST_AUTO_TEST_CASE(whose_rules_count) {
  AccessList list;
  list.users["bob"].rules.publish = {{"bob/#"}};
  list.everyone.publish = {{"all"}};
  list.anonymous.publish = {{"news"}};
  const RuleSet own{.publish = {{"own"}}};
  Authorizer authorizer;
  const auto may = [&authorizer](const Identity& who, std::string_view topic) {
    Access access{.identity = std::make_shared<const Identity>(who), .rights = nullptr};
    const bool once = allows(authorizer, access, Action::publish, "c1", topic);
    // The second check is answered from the cache.
    BOOST_TEST(allows(authorizer, access, Action::publish, "c1", topic) == once);
    const Decision away = authorizer.decide(who, Action::publish, "c1", topic);
    BOOST_TEST((away == Decision::allowed) == once);
    return once;
  };
  const Identity bob{.tenant = "default", .user = "bob"};
  const Identity eve{.tenant = "default", .user = "eve"};
  const Identity gone{.tenant = "acme", .user = "bob"};
  const Identity anonymous{.tenant = "default", .user = {}};
  BOOST_TEST(!may(bob, "all"));  // no directory: nobody may do anything
  authorizer.set_directory(
      directory_of({.accounts = {account("bob"), account("eve")}, .version = 1}));
  BOOST_TEST(may(bob, "anything"));
  BOOST_TEST(may(anonymous, "anything"));
  BOOST_TEST(!may(gone, "anything"));
  authorizer.set_directory(directory_of({.accounts = {account("bob"), account("eve", "x", "", own)},
                                         .access_list = list,
                                         .version = 2}));
  BOOST_TEST(may(bob, "bob/x"));
  BOOST_TEST(may(bob, "all"));
  BOOST_TEST(!may(bob, "news"));
  BOOST_TEST(may(eve, "own"));
  BOOST_TEST(!may(eve, "all"));  // eve's own rules replace the access list
  BOOST_TEST(may(anonymous, "news"));
  BOOST_TEST(may(anonymous, "all"));
  BOOST_TEST(!may(anonymous, "bob/x"));
  BOOST_TEST(!may(gone, "all"));
}

BOOST_AUTO_TEST_CASE(new_rules_hold_at_once_and_rights_are_shared) {
  const auto with = [](const char* filter, std::uint64_t version) {
    return directory_of({.accounts = {account("bob", "x", "", RuleSet{.publish = {{filter}}})},
                         .version = version});
  };
  Authorizer authorizer;
  authorizer.set_directory(with("a", 1));
  const IdentityRef bob = authorizer.directory()->by_login("bob")->identity;
  Access one{bob, nullptr};
  Access two{bob, nullptr};
  for (int i = 0; i < 100; ++i) {
    BOOST_TEST(allows(authorizer, one, Action::publish, "c1", "a"));
    BOOST_TEST(allows(authorizer, two, Action::publish, "c2", "a"));
  }
  BOOST_TEST(authorizer.counters().compiled == 1U);
  BOOST_TEST(authorizer.counters().judged == 1U);
  authorizer.set_directory(with("b", 2));
  BOOST_TEST(!allows(authorizer, one, Action::publish, "c1", "a"));
  BOOST_TEST(allows(authorizer, two, Action::publish, "c2", "b"));
  authorizer.set_directory(with("dev/%c", 3));
  BOOST_TEST(allows(authorizer, one, Action::publish, "c1", "dev/c1"));
  BOOST_TEST(!allows(authorizer, two, Action::publish, "c2", "dev/c1"));
  BOOST_TEST(allows(authorizer, two, Action::publish, "c2", "dev/c2"));
  const std::string deep = "dev/" + std::string(Authorizer::kMaxCachedTopic, 'x');
  BOOST_TEST(!allows(authorizer, two, Action::publish, "c2", deep));
}

BOOST_AUTO_TEST_CASE(unknown_names_cost_what_known_ones_do) {
  std::vector<Account> accounts;
  for (int i = 0; i < 8; ++i) accounts.push_back(account("user" + std::to_string(i)));
  const DirectoryRef directory = directory_of({.accounts = std::move(accounts), .seed = 7});
  std::set<const Account*> used;
  for (int i = 0; i < 200; ++i) used.insert(&directory->decoy("nobody" + std::to_string(i)));
  BOOST_TEST(used.size() == 8U);
}

BOOST_AUTO_TEST_CASE(where_users_are_meant_nobody_comes_in_without_being_one) {
  const DirectoryRef empty = directory_of({.users_meant = true});
  const DirectoryRef open = directory_of({.allow_anonymous = true, .users_meant = true});
  BOOST_TEST((ask(*empty, kLoopback).outcome == Admission::Outcome::refuse));
  BOOST_TEST((ask(*open, kRemote).outcome == Admission::Outcome::admit));
  for (const Directory* one : {&*empty, &*open}) {
    const Admission named = ask(*one, kLoopback, "admin", "x");
    BOOST_TEST((named.outcome == Admission::Outcome::refuse));
    BOOST_TEST((named.reason == ReasonCode::bad_user_name_or_password));
  }
  BOOST_TEST(empty->warnings().size() == 1U);
}

BOOST_AUTO_TEST_CASE(acl_lines_find_their_user_in_either_spelling) {
  const auto lines = [](const char* place, const char* filter) {
    const RuleList rules{{filter, true}};
    return AccessList::User{place, {.publish = rules, .subscribe = rules, .receive = rules}};
  };
  AccessList list;
  list.users = {{"bob", lines("acl:1", "a")},
                {"home/bob", lines("acl:2", "b")},
                {"default/kim", lines("acl:3", "a")},
                {"gone", lines("acl:4", "a")},
                {"eve", lines("acl:5", "a")}};
  list.everyone.publish = {{"#", false}};
  std::vector<Account> accounts{account("bob", "x", "home"), account("kim"),
                                account("eve", "x", "", RuleSet{})};
  const DirectoryRef directory =
      directory_of({.accounts = std::move(accounts), .access_list = list});
  Authorizer authorizer;
  authorizer.set_directory(directory);
  const auto may = [&](const char* login, const char* topic) {
    Access access{directory->by_login(login)->identity, nullptr};
    return allows(authorizer, access, Action::publish, "c1", topic);
  };
  BOOST_TEST(!may("bob", "a"));
  BOOST_TEST(!may("bob", "b"));
  BOOST_TEST(may("bob", "c"));
  BOOST_TEST(!may("kim", "a"));
  BOOST_REQUIRE(directory->warnings().size() == 2U);
  BOOST_TEST(directory->warnings()[0] ==
             "acl:5: the rules of eve at node.toml:eve apply instead of these");
  BOOST_TEST(directory->warnings()[1] == "acl:4: there is no user gone");
}

BOOST_AUTO_TEST_CASE(a_client_with_a_wildcard_does_not_share_its_users_rights) {
  AccessList list;
  list.everyone = {.dialect = Dialect::pattern_lines, .publish = {{"all", false}}};
  Authorizer authorizer;
  authorizer.set_directory(directory_of({.accounts = {account("bob")}, .access_list = list}));
  const IdentityRef bob = authorizer.directory()->by_login("bob")->identity;
  Access plain{bob, nullptr};
  Access wild{bob, nullptr};
  Access later{bob, nullptr};
  BOOST_TEST(allows(authorizer, plain, Action::publish, "c1", "all"));
  BOOST_TEST(!allows(authorizer, wild, Action::publish, "c+", "all"));
  BOOST_TEST(allows(authorizer, later, Action::publish, "c2", "all"));
  BOOST_TEST(plain.rights != wild.rights);
}

}  // namespace
}  // namespace skald::auth::directory_test
