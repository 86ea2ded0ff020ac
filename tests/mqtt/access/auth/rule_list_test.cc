// The index of long lists must decide as a plain walk over the rules does.
#include "mqtt/access/auth/rule_list.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "mqtt/access/auth/rights.h"

namespace skald::auth::rule_list_test {
namespace {

using Words = std::initializer_list<const char*>;

class Draw {
 public:
  explicit Draw(std::uint64_t seed) : random_(seed) {}

  std::uint64_t below(std::uint64_t end) { return random_.next() % end; }
  std::string one_of(Words words) { return words.begin()[below(words.size())]; }

  std::string levels(Words words, bool is_filter) {
    std::string text = below(8) == 0 ? "$x" : one_of(words);
    for (std::uint64_t more = below(4); more > 0; --more) text += "/" + one_of(words);
    if (is_filter && below(3) == 0) text = below(30) == 0 ? "#" : text + "/#";
    return text.empty() ? "a" : text;
  }
  std::string topic() { return levels({"a", "b", "c", "", "bob", "c1", "bob-c1", "%u"}, false); }
  std::string filter() { return levels({"a", "b", "c", "+", "+", "bob", "c1", "%u"}, true); }
  std::string subscription() {
    return one_of({"", "", "", "$share/g/", "$share/bob/", "$queue/h/", "$stream/g/",
                   "$replay/bob/0/"}) +
           filter();
  }

  Rule rule(std::size_t number) {
    Rule made{.filter = {},
              .deny = below(3) == 0,
              .literal = below(10) == 0,
              .origin = std::to_string(number)};
    made.filter = levels(
        {"a", "a", "b", "b", "c", "c", "", "+", "+", "bob", "%u", "${clientid}", "${username}-%c"},
        true);
    if (below(200) == 0) made.filter = "a/${unknown}/b";
    if (below(6) == 0) {
      const std::string group =
          one_of({"$share/", "$queue/", "$stream/"}) + one_of({"g", "h", "+", "%u"});
      made.filter = below(4) == 0 ? group : group + "/" + made.filter;
    }
    if (below(200) == 0) made.filter = "$share/#";
    if (below(6) == 0) made.conditions.qos = static_cast<std::uint8_t>(1 + below(7));
    return made;
  }

 private:
  Random random_;
};

RuleSet set_of(Dialect dialect, std::span<const Rule> rules) {
  RuleSet set{.dialect = dialect};
  for (const Rule& rule : rules) {
    for (RuleList* list : {&set.publish, &set.subscribe, &set.receive}) list->push_back(rule);
  }
  return set;
}

Rights rights_by(const std::vector<RuleSet>& sets, const std::string& user,
                 const std::string& client) {
  std::vector<const RuleSet*> all;
  all.reserve(sets.size());
  for (const RuleSet& set : sets) all.push_back(&set);
  return {all, user, client, 1, 1};
}

std::string told(const Rights::Verdict& verdict) {
  return (verdict.allowed ? "allowed " : "denied ") + (verdict.rule ? verdict.rule->origin : "");
}

/// Everything that Rights says about these texts, with the rules that have decided.
std::string answers(const Rights& rights, const std::string& topic, const std::string& filter,
                    const std::string& subscription, std::optional<Traits> traits) {
  return told(rights.check(Action::publish, topic, traits)) + ", " +
         told(rights.check(Action::receive, topic, traits)) + ", " +
         told(rights.check(Action::subscribe, subscription, traits)) + ", " +
         told({false, rights.denies_group(subscription)}) + ", " +
         told(rights.receives_any(filter)) + ", " + told({rights.receives_all(filter)});
}

BOOST_AUTO_TEST_CASE(the_index_decides_as_a_plain_walk) {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    Draw draw(seed);
    std::vector<RuleSet> indexed;
    std::vector<RuleSet> plain;  // a set for each rule, in the order in which they decide
    for (std::size_t number = 0, sets = 1 + draw.below(2); sets > 0; --sets) {
      const auto dialect = static_cast<Dialect>(draw.below(5));
      std::vector<Rule> rules(9 + draw.below(50));
      for (Rule& rule : rules) rule = draw.rule(++number);
      indexed.push_back(set_of(dialect, rules));
      if (dialect != Dialect::role && dialect != Dialect::emqx)
        std::ranges::stable_partition(rules, &Rule::deny);
      for (const Rule& rule : rules) plain.push_back(set_of(dialect, {&rule, 1}));
    }
    if (draw.below(4) == 0) {
      for (auto* sets : {&indexed, &plain}) sets->push_back({.everything = true});
    }
    const std::string user = draw.one_of({"bob", "bob", "a", "", "a/b", "$x"});
    const std::string client = draw.one_of({"c1", "c1", "b", "c/1"});
    const Rights fast = rights_by(indexed, user, client);
    const Rights slow = rights_by(plain, user, client);
    for (int question = 0; question < 40; ++question) {
      const std::string topic = draw.topic();
      const std::string filter = draw.filter();
      const std::string subscription = draw.subscription();
      std::optional<Traits> traits;
      if (draw.below(2) == 0) traits = Traits{static_cast<codec::QoS>(draw.below(3))};
      BOOST_TEST_INFO("seed " << seed << ": " << topic << " " << filter << " " << subscription);
      BOOST_REQUIRE_EQUAL(answers(fast, topic, filter, subscription, traits),
                          answers(slow, topic, filter, subscription, traits));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_search_tries_only_rules_that_may_match) {
  RuleList list;
  for (int i = 0; i < 1000; ++i) list.push_back({"fleet/%u/" + std::to_string(i) + "/#"});
  const auto tried = [&list](const RuleList::Search& search) {
    int count = 0;
    list.first(search, [&count](const Rule&) { return ++count > 0; });
    return count;
  };
  BOOST_TEST(tried({.filter = "fleet/bob/999/x"}) == 1);
  BOOST_TEST(tried({.filter = "fleet/bob/other"}) == 0);
  BOOST_TEST(tried({.filter = "fleet/#"}) == 0);
  BOOST_TEST(tried({.filter = "#", .by_overlap = true}) == 1);
}

BOOST_AUTO_TEST_CASE(a_copy_shares_the_rules_until_it_changes) {
  const RuleList list{{"a"}};
  RuleList copy = list;
  BOOST_TEST((copy.begin() == list.begin()));
  copy.push_back({"b"});
  BOOST_TEST(list.size() == 1U);
  BOOST_TEST((copy != list));
}

}  // namespace
}  // namespace skald::auth::rule_list_test
