#include "mqtt/access/auth/rights.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "mqtt/access/auth/filters.h"
#include "mqtt/access/auth/mosquitto_files.h"
#include "mqtt/access/auth/role.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::auth::rights_test {
namespace {

using namespace std::string_view_literals;

Rights compiled(const RuleSet& rules, std::string_view user = "bob",
                std::string_view client = "c1") {
  const RuleSet* sets[] = {&rules};
  return Rights(sets, user, client, 1, 1);
}

BOOST_AUTO_TEST_CASE(filters_that_cover_or_overlap) {
  struct Case {
    std::string_view a;
    std::string_view b;
    bool covers;
    bool overlaps;
  };
  const Case cases[] = {
      {"#", "#", true, true},          {"#", "a/b", true, true},
      {"#", "$SYS/#", false, false},   {"+/#", "$SYS/x", false, false},
      {"+", "$x", false, false},       {"$SYS/#", "$SYS/+", true, true},
      {"$SYS/#", "#", false, false},   {"a/#", "a", true, true},
      {"a/#", "a/+/c", true, true},    {"a/+", "a/#", false, true},
      {"a/+", "a/b", true, true},      {"a/b", "a/+", false, true},
      {"a/+", "a", false, false},      {"a/+", "a/", true, true},
      {"+/+", "a/#", false, true},     {"a/b", "a/c", false, false},
      {"a/+/c", "a/b/#", false, true}, {"a/+/c", "+/b/d", false, false},
      {"a/b/#", "a", false, false},    {"a", "a/#", false, true},
      {"a/#", "#", false, true},       {"", "+", false, true},
  };
  for (const Case& one : cases) {
    BOOST_TEST_CONTEXT(one.a << " and " << one.b) {
      BOOST_TEST(covers(one.a, one.b) == one.covers);
      BOOST_TEST(overlaps(one.a, one.b) == one.overlaps);
      BOOST_TEST(overlaps(one.b, one.a) == one.overlaps);
    }
  }
}

bool role_allows(std::string_view text, Action action, std::string_view topic) {
  const std::optional<RuleSet> set = read_role("r", text);
  BOOST_REQUIRE(set.has_value());
  return compiled(*set).allows(action, topic);
}

BOOST_AUTO_TEST_CASE(group_rules_hold_under_every_spelling) {
  const std::tuple<std::string, const char*, bool> cases[] = {
      {"allow all #\ndeny subscribe @#", "g/a", false},
      {"deny all @+\nallow all #", "g/a", false},
      {"deny subscribe @g\nallow all #", "h/a", true},
      {"deny subscribe @g/#\nallow all $x/#", "g/$x/a", false},
      {"deny subscribe @+/a/b\nallow all #", "g/a/#", false},
      {"deny subscribe @+/a/b\nallow all #", "g/a/c", true},
      {"allow subscribe @%u\ndeny subscribe @#\nallow all a", "bob/a", true},
      {"allow subscribe @%u\ndeny subscribe @#\nallow all a", "eve/a", false},
      {"allow subscribe @g", "g/#", false},
      {"allow subscribe @g/a\nallow receive #", "g/#", false},
      {"deny subscribe a\nallow subscribe @g\nallow receive #", "g/a", false}};
  for (const auto& [rules, subscription, allowed] : cases) {
    for (const std::string_view written : topic::kSharedPrefixes) {
      std::string text = rules;
      while (text.contains('@')) text.replace(text.find('@'), 1, written);
      for (const std::string_view prefix : topic::kSharedPrefixes)
        BOOST_TEST(
            role_allows(text, Action::subscribe, std::string(prefix) + subscription) == allowed,
            text);
    }
  }
  BOOST_TEST(role_allows("deny all $queue/#\nallow all a", Action::subscribe, "a"));
  for (const Action action : {Action::publish, Action::subscribe, Action::receive})
    BOOST_TEST(!role_allows("allow all $share/g/#", action, "a"));
}

BOOST_AUTO_TEST_CASE(an_unknown_placeholder_is_refused_and_fails_closed_if_stored) {
  for (const char* rule :
       {"allow all ${user}", "deny all a/${", "allow subscribe-literal ${username}",
        "allow client-id %c", "deny client-id a", "allow publish $queue/a"})
    BOOST_TEST(!parse_role(rule).ok(), rule);
  BOOST_TEST(parse_acl_file("acl", "pattern a/${username}").ok());
  for (const char* line : {"pattern a/${user}", "topic deny a/${username}"})
    BOOST_TEST(!parse_acl_file("acl", line).ok(), line);
  BOOST_TEST(!role_allows("deny all a/${user}\nallow all #", Action::publish, "a/bob"));
  BOOST_TEST(!role_allows("allow all a/${user}", Action::publish, "a/${user}"));
}

BOOST_AUTO_TEST_CASE(patterns_of_client_ids) {
  BOOST_TEST(fits_client_id("%u-*", "bob", "bob-1"));
  BOOST_TEST(fits_client_id("*-${username}-*x", "bob", "a-bob-x"));
  BOOST_TEST(!fits_client_id("%u-*", "bob", "abob-1"));
  BOOST_TEST(!fits_client_id("%u*b", "bob", "bob"));
  BOOST_TEST(!fits_client_id("%u", "*", "bob"));
  BOOST_TEST(!fits_client_id("%u*", "", "bob"));
}

BOOST_AUTO_TEST_CASE(the_right_to_a_whole_filter) {
  const Rights rights = compiled({.receive = {{"a/#"}, {"b/+"}, {"a/secret", true}}});
  for (const char* filter : {"a/open/#", "b/+", "b/c"})
    BOOST_TEST(rights.receives_all(filter), filter);
  for (const char* filter : {"a/#", "a/+", "b/#", "c"})
    BOOST_TEST(!rights.receives_all(filter), filter);
}

/// Checks overlaps() and covers() by brute force: matches both filters against all topics over a
/// small alphabet.
BOOST_AUTO_TEST_CASE(filters_relate_as_the_topics_they_match) {
  const std::string_view words[] = {"a", "b", "$s", "", "+", "#"};
  std::vector<std::string> topics;
  for (std::size_t i = 0; i < 4; ++i) {
    topics.emplace_back(words[i]);
    for (std::size_t k = 0; k < 4; ++k) {
      topics.push_back(std::string(words[i]) + "/" + std::string(words[k]));
      for (std::size_t m = 0; m < 4; ++m)
        topics.push_back(topics.back() + "/" + std::string(words[m]));
    }
  }
  std::vector<std::string> filters;
  for (const std::string_view first : words) {
    filters.emplace_back(first);
    for (const std::string_view second : words) {
      filters.push_back(std::string(first) + "/" + std::string(second));
    }
  }
  std::erase_if(filters, [](const std::string& f) {
    return topic::check_plain_filter(f) != topic::Refusal::none;
  });
  for (const std::string& a : filters) {
    for (const std::string& b : filters) {
      bool common = false;
      bool all = true;
      for (const std::string& name : topics) {
        common |= topic::matches(a, name) && topic::matches(b, name);
        all &= !topic::matches(b, name) || topic::matches(a, name);
      }
      BOOST_TEST_CONTEXT(a << " and " << b) {
        BOOST_TEST(overlaps(a, b) == common);
        // covers() may wrongly return false, but must never wrongly return true.
        if (covers(a, b)) BOOST_TEST(all);
        if (!a.contains('#') && !b.contains('#')) {
          BOOST_TEST(covers(a, b) == all);
        }
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(deny_wins_and_silence_refuses) {
  const RuleSet rules{.publish = {{"home/secret/#", true}, {"home/#", false}},
                      .subscribe = {{"home/#", false}, {"home/secret/#", true}},
                      .receive = {{"home/#", false}, {"alarm", false}}};
  const Rights rights = compiled(rules);
  BOOST_TEST(!rights.everything());
  BOOST_TEST(rights.allows(Action::publish, "home/x"));
  BOOST_TEST(rights.allows(Action::publish, "home"));
  BOOST_TEST(!rights.allows(Action::publish, "home/secret/x"));
  BOOST_TEST(!rights.allows(Action::publish, "alarm"));
  // The subscription is allowed, but messages on the denied topics below it are not delivered.
  BOOST_TEST(rights.allows(Action::subscribe, "home/#"));
  BOOST_TEST(rights.allows(Action::subscribe, "home/+/x"));
  BOOST_TEST(!rights.allows(Action::subscribe, "home/secret/+"));
  BOOST_TEST(!rights.allows(Action::subscribe, "#"));
  BOOST_TEST(!rights.allows(Action::subscribe, "+/x"));
  BOOST_TEST(!rights.allows(Action::receive, "home/secret/x"));
  BOOST_TEST(rights.allows(Action::receive, "home/x"));
  BOOST_TEST(rights.allows(Action::receive, "alarm"));
  const Rights none = compiled(RuleSet{});
  for (const Action action : {Action::publish, Action::subscribe, Action::receive}) {
    BOOST_TEST(!none.allows(action, "a"));
    BOOST_TEST(!Rights({}, "bob", "c1", 1, 1).allows(action, "a"));
  }
  BOOST_TEST(compiled(RuleSet{.everything = true}).allows(Action::subscribe, "$SYS/#"));
  BOOST_TEST(!compiled(RuleSet{.publish = {{"#", false}}}).allows(Action::publish, "$SYS/x"));
}

/// Guards against CVE-2017-7650 and similar attacks. A user name or client id that replaces %u or
/// %c may contain wildcards or slashes. Such a name must never make an allow rule match more, or a
/// deny rule match less.
BOOST_AUTO_TEST_CASE(names_never_widen_a_rule) {
  const RuleSet rules{
      .publish = {
          {"dev/%c/#", false}, {"%u/x", false}, {"all/#", false}, {"all/%c/private/#", true}}};
  const Rights good = compiled(rules, "bob", "c1");
  BOOST_TEST(good.allows(Action::publish, "dev/c1/up"));
  BOOST_TEST(!good.allows(Action::publish, "dev/c2/up"));
  BOOST_TEST(good.allows(Action::publish, "bob/x"));
  BOOST_TEST(good.allows(Action::publish, "all/c1/open"));
  BOOST_TEST(!good.allows(Action::publish, "all/c1/private/x"));
  const std::string_view attacks[] = {"+", "#", "a/b",    "+/#", "c2/#",
                                      "/", "",  "a\0b"sv, "c+",  "#c"};
  for (const std::string_view name : attacks) {
    BOOST_TEST_CONTEXT(name) {
      const Rights client = compiled(rules, "bob", name);
      for (const std::string_view topic :
           {"dev/c1/up"sv, "dev/c2/up"sv, "dev/a/b/x"sv, "dev//up"sv}) {
        BOOST_TEST(!client.allows(Action::publish, topic));
      }
      BOOST_TEST(!client.allows(Action::publish, "all/c1/private/x"));
      BOOST_TEST(!client.allows(Action::publish, "all/a/b/private/x"));
      // With an unsafe client id, even a topic outside "private" is denied.
      BOOST_TEST(!client.allows(Action::publish, "all/c1/open"));
      const Rights user = compiled(rules, name, "c1");
      BOOST_TEST(!user.allows(Action::publish, "bob/x"));
      BOOST_TEST(!user.allows(Action::publish, "a/b/x"));
      BOOST_TEST(!user.allows(Action::publish, "/x"));
    }
  }
  // Substituting a name into a rule never grants access to topics that begin with $. Placeholders
  // inside the name are not expanded.
  const RuleSet plain{.publish = {{"%u/#", false}}};
  BOOST_TEST(!compiled(plain, "$SYS").allows(Action::publish, "$SYS/x"));
  BOOST_TEST(compiled(plain, "%c", "c1").allows(Action::publish, "%c/x"));
  BOOST_TEST(!compiled(plain, "%c", "c1").allows(Action::publish, "c1/x"));
}

BOOST_AUTO_TEST_CASE(rules_that_cannot_be) {
  for (const std::string_view good : {"#", "a/%c/+", "%u", "100%/x", "$SYS/#", "a b"}) {
    BOOST_TEST(rule_problem(good, false).empty());
  }
  for (const std::string_view bad : {"", "a#", "#/a", "a+", "$share/g/x", "%c#"}) {
    BOOST_TEST(!rule_problem(bad, false).empty());
  }
}

Rights rights_by(const AccessList& list, const RuleSet& own, std::string_view user,
                 std::string_view client) {
  const RuleSet* sets[] = {&own, &list.everyone};
  return Rights(sets, user, client, 1, 1);
}

/// Except for the last two cases, Mosquitto 2.0.11 decides the same for the same file.
BOOST_AUTO_TEST_CASE(an_acl_file_decides_as_in_mosquitto) {
  struct Case {
    std::string_view file;
    std::string_view user;
    std::string_view client;
    std::string_view topic;
    bool allowed;
  };
  const std::string_view over = "user bob\ntopic a/#\npattern deny a/s/#\npattern #\n";
  const std::string_view under = "user bob\ntopic deny a/s/#\npattern a/#\n";
  const std::string_view plain = "user bob\ntopic u/%u/#\ntopic c/%c/#\n";
  const std::string_view names = "pattern u/%u/#\npattern c/%c/#\npattern all\n";
  const std::string_view denied = "pattern a/#\npattern deny a/%u/#\n";
  const Case cases[] = {
      {over, "bob", "c1", "a/s/1", true},  // bob's own lines take precedence over patterns
      {over, "kim", "c1", "a/s/1", false},
      {over, "kim", "c1", "b", true},
      {under, "bob", "c1", "a/s/1", false},
      {under, "bob", "c1", "a/t", true},
      {"user bob\ntopic a/#\ntopic deny a/s\ntopic a/s\n", "bob", "c1", "a/s", false},
      {plain, "bob", "c1", "u/bob/1", false},  // %u and %c are literal in topic lines
      {plain, "bob", "c1", "u/%u/1", true},
      {plain, "bob", "c1", "c/%c/1", true},
      {names, "bob", "c1", "u/bob/1", true},
      {names, "bob", "c1", "c/c1/1", true},
      // `pattern` lines grant nothing if the user name or client id has a wildcard.
      {names, "bob", "+", "all", false},
      {names, "a#b", "c1", "all", false},
      {over, "bob", "+", "a/s/1", true},
      {denied, "bob", "c1", "a/bob/1", false},
      {denied, "bob", "c1", "a/kim/1", true},
      {denied, "", "c1", "a/kim/1", true},  // the deny does not apply without a user name
      {names, "", "c1", "all", true},
      {names, "", "c1", "u//1", false},
      // Mosquitto allows this, which lets client "x/y" into the topics of client "x".
      {names, "bob", "x/y", "c/x/y/1", false},
      {"pattern %u/#\n", "$SYS", "c1", "$SYS/1", false},
  };
  for (const Case& one : cases) {
    BOOST_TEST_CONTEXT(one.file << one.user << " as " << one.client << ": " << one.topic) {
      const Result<AccessList> list = parse_acl_file("acl", one.file);
      BOOST_REQUIRE(list.ok());
      const auto own = list->users.find(one.user);
      const Rights rights =
          rights_by(*list, own == list->users.end() ? list->anonymous : own->second.rules, one.user,
                    one.client);
      BOOST_TEST(rights.allows(Action::publish, one.topic) == one.allowed);
      BOOST_TEST(rights.allows(Action::receive, one.topic) == one.allowed);
    }
  }
}

BOOST_AUTO_TEST_CASE(an_acl_file) {
  const Result<AccessList> list = parse_acl_file("acl", R"(# the anonymous part
topic read news/#
topic $SYS/#

user bob
topic readwrite bob/#
topic deny bob/private/#
topic write  with spaces/in it

user acme/eve
pattern read  dev/%c/up
pattern write dev/%c/down
)");
  BOOST_REQUIRE(list.ok());
  const auto with_patterns = [&list](const RuleSet& own, std::string_view user) {
    return rights_by(*list, own, user, "c1");
  };
  const Rights bob = with_patterns(list->users.at("bob").rules, "bob");
  BOOST_TEST(bob.allows(Action::publish, "bob/x"));
  BOOST_TEST(!bob.allows(Action::publish, "bob/private/x"));
  BOOST_TEST(!bob.allows(Action::receive, "bob/private/x"));
  BOOST_TEST(bob.allows(Action::publish, "with spaces/in it"));
  BOOST_TEST(!bob.allows(Action::receive, "with spaces/in it"));
  BOOST_TEST(bob.allows(Action::subscribe, "#"));  // bob receives only the topics that he may read
  BOOST_TEST(bob.allows(Action::subscribe, "bob/#"));
  BOOST_TEST(!bob.allows(Action::subscribe, "news/#"));
  BOOST_TEST(!bob.allows(Action::subscribe, "bob/private/x"));
  BOOST_TEST(bob.allows(Action::receive, "dev/c1/up"));
  BOOST_TEST(!bob.allows(Action::publish, "dev/c1/up"));
  BOOST_TEST(!bob.allows(Action::publish, "dev/c2/down"));
  const Rights anonymous = with_patterns(list->anonymous, "");
  BOOST_TEST(anonymous.allows(Action::receive, "news/x"));
  BOOST_TEST(!anonymous.allows(Action::publish, "news/x"));
  // The ACL file itself does not forbid publishing to $SYS.
  BOOST_TEST(anonymous.allows(Action::publish, "$SYS/x"));
  BOOST_TEST(list->users.contains("acme/eve"));
  const Result<AccessList> empty = parse_acl_file("acl", "\n# nothing\n");
  BOOST_REQUIRE(empty.ok());
  BOOST_TEST(!with_patterns(empty->anonymous, "").allows(Action::publish, "a"));
}

BOOST_AUTO_TEST_CASE(bad_files_are_refused_whole_with_their_lines) {
  const Result<AccessList> acl = parse_acl_file(
      "acl", "user a\n  topic loud x\ntopic\n\npattern read a#\nnonsense x\nuser\ntopic read ok\n");
  BOOST_REQUIRE(!acl.ok());
  for (const std::string_view part :
       {"acl:2: access", "acl:3: missing", "acl:5: topic", "acl:6: must begin", "acl:7: missing"}) {
    BOOST_TEST(acl.error().message.contains(part));
  }
  BOOST_TEST(!acl.error().message.contains("acl:8"));
  BOOST_TEST(!parse_acl_file("acl", "topic read a\0b"sv).ok());
  const auto hash = PasswordHash::pbkdf2("x", "salt", 5)->text();
  const Result<std::vector<Account>> good =
      parse_password_file("pw", "# users\r\nbob:" + hash + "\r\n\nacme/eve:" + hash);
  BOOST_REQUIRE(good.ok());
  BOOST_REQUIRE(good->size() == 2U);
  BOOST_TEST((*good)[1].identity->tenant == "acme");
  BOOST_TEST((*good)[1].identity->user == "eve");
  BOOST_TEST((*good)[1].login == "acme/eve");
  const Result<std::vector<Account>> bad =
      parse_password_file("pw", "bob\nbob:\nbob:plain\n:" + hash + "\nbad tenant/x:" + hash +
                                    "\nacme/:" + hash + "\n/x:" + hash + "\nok:" + hash);
  BOOST_REQUIRE(!bad.ok());
  for (int line = 1; line <= 7; ++line) {
    BOOST_TEST(bad.error().message.find("pw:" + std::to_string(line) + ": ") != std::string::npos);
  }
  BOOST_TEST(!bad.error().message.contains("pw:8"));
  // The error must not quote the invalid line, which may hold a password.
  BOOST_TEST(!bad.error().message.contains("plain"));
}

}  // namespace
}  // namespace skald::auth::rights_test
