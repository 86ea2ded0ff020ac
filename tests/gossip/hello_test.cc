#include "gossip/hello.h"

#include <boost/test/unit_test.hpp>
#include <functional>

namespace skald::gossip::hello_test {
namespace {

Hello hello(std::uint64_t node) {
  Hello one;
  one.env = "Test";
  one.node = NodeId{node};
  one.name = "node" + std::to_string(node);
  one.process = 100 + node;
  one.version = "0.1.0";
  one.clock_ms = 1'000'000;
  one.address = {"10.0.0." + std::to_string(node), 8900};
  return one;
}

struct Case {
  const char* what;
  std::function<void(Hello& ours, Hello& theirs)> change;
  Verdict::Kind expected;
  const char* reason;
};

const Case kCases[] = {
    {"blank nodes", [](Hello&, Hello&) {}, Verdict::Kind::accept, ""},
    {"one has a cluster", [](Hello& ours, Hello&) { ours.cluster = 7; }, Verdict::Kind::accept, ""},
    {"both have the same", [](Hello& ours, Hello& theirs) { ours.cluster = theirs.cluster = 7; },
     Verdict::Kind::accept, ""},
    {"two clusters", [](Hello& ours, Hello& theirs) { ours.cluster = 7, theirs.cluster = 8; },
     Verdict::Kind::refuse, "to cluster 000000000000000"},
    {"other env", [](Hello&, Hello& theirs) { theirs.env = "Prod"; }, Verdict::Kind::refuse,
     "its [cluster] env is \""},
    {"its own address",
     [](Hello& ours, Hello& theirs) { ours.node = theirs.node, ours.process = theirs.process; },
     Verdict::Kind::itself, ""},
    {"a copied directory", [](Hello& ours, Hello& theirs) { ours.node = theirs.node; },
     Verdict::Kind::refuse, "on a copy of the other's data directory"},
    {"a later release that still speaks ours",
     [](Hello&, Hello& theirs) { theirs.protocol = kProtocol + 1; }, Verdict::Kind::accept, ""},
    {"the previous release", [](Hello&, Hello& theirs) { theirs.protocol = kOldestProtocol; },
     Verdict::Kind::accept, ""},
    {"the release before that",
     [](Hello&, Hello& theirs) { theirs.protocol = 8, theirs.oldest_protocol = 7; },
     Verdict::Kind::refuse, "are too far apart; update one release at a time"},
    {"a much later release",
     [](Hello&, Hello& theirs) { theirs.protocol = theirs.oldest_protocol = kProtocol + 1; },
     Verdict::Kind::refuse, "are too far apart"},
};

BOOST_AUTO_TEST_CASE(both_sides_come_to_the_same_verdict) {
  for (const Case& one : kCases) {
    BOOST_TEST_CONTEXT(one.what) {
      Hello ours = hello(1);
      Hello theirs = hello(2);
      one.change(ours, theirs);
      for (const Verdict& verdict : {judge_hello(ours, theirs), judge_hello(theirs, ours)}) {
        BOOST_TEST((verdict.kind == one.expected));
        BOOST_TEST(verdict.reason.contains(one.reason), verdict.reason);
        BOOST_TEST(verdict.reason.empty() == (one.expected != Verdict::Kind::refuse));
      }
    }
  }
  BOOST_TEST((judge_hello(hello(1), Hello{}).kind == Verdict::Kind::refuse));
}

BOOST_AUTO_TEST_CASE(differences_are_told) {
  Hello theirs = hello(2);
  BOOST_TEST(difference(hello(1), theirs).empty());
  theirs.accounts_digest = 5;
  BOOST_TEST(difference(hello(1), theirs).contains("other users"));
  BOOST_TEST(describe(theirs) == "node2 (0000000000000002, 10.0.0.2:8900)");
}

/// The hello of node 2 just after a start.
Hello started(std::uint64_t process, std::uint64_t count) {
  Hello one = hello(2);
  one.process = process;
  one.counters = {count, count, {}};
  return one;
}

BOOST_AUTO_TEST_CASE(an_outdated_directory_is_refused_by_both_sides) {
  Hello witness = hello(1);
  Hello node = started(1, 5);
  node.counters.count = 7;
  witness.counters.learn(node.node, node.process, node.counters);
  BOOST_TEST(!is_outdated(node, witness));  // the same process reconnects
  BOOST_TEST(!is_outdated(started(2, 7), witness));
  // A node's counter may be higher than its peer (the witness) remembers. The node may have saved
  // the counter, and died before announcing it.
  BOOST_TEST(!is_outdated(started(2, 8), witness));
  const Hello older_release = started(2, 0);
  BOOST_TEST(!is_outdated(older_release, witness));
  witness.counters.learn(node.node, older_release.process, older_release.counters);

  Hello copy = started(3, 6);
  // A node that was started from an old copy of its data stays outdated. That holds even if its
  // counter has since caught up, while it ran with peers that could not detect the problem.
  copy.counters.count = 100;
  BOOST_TEST(is_outdated(copy, witness));
  BOOST_TEST(!is_outdated(witness, copy));
  BOOST_TEST((judge_hello(copy, witness).kind == Verdict::Kind::refuse));
  BOOST_TEST((judge_hello(witness, copy).kind == Verdict::Kind::refuse));
}

BOOST_AUTO_TEST_CASE(an_outdated_node_ends_for_its_original_but_not_for_itself) {
  Hello outdated = started(1, 5);
  outdated.counters.standing = Standing::outdated;
  BOOST_TEST(judge_hello(outdated, started(2, 7)).must_end);
  BOOST_TEST(!judge_hello(outdated, outdated).must_end);
}

BOOST_AUTO_TEST_CASE(only_a_node_that_is_otherwise_accepted_is_a_witness) {
  const Hello node = started(1, 5);
  Hello witness = hello(1);
  witness.counters = {3, 3, {{node.node, {7, 9}}}};
  BOOST_TEST(judge_hello(node, witness).outdates_us);
  for (const Acquaintance& known :
       {Acquaintance{.forgery = "forged"}, {.is_removed = true}, {.has_twin = true}}) {
    BOOST_TEST(!judge_hello(node, witness, known).outdates_us);
  }
  for (const Case& one : kCases) {
    Hello ours = node, theirs = witness;
    one.change(ours, theirs);
    if (one.expected != Verdict::Kind::accept) BOOST_TEST(!judge_hello(ours, theirs).outdates_us);
  }
  Hello original = node;
  original.counters.seen[witness.node] = {4, 9};
  for (const Verdict& verdict : {judge_hello(original, witness), judge_hello(witness, original)}) {
    BOOST_TEST((verdict.kind == Verdict::Kind::refuse && !verdict.outdates_us));
    BOOST_TEST(verdict.clones.contains("10.0.0.1"));
    BOOST_TEST(verdict.clones.contains("10.0.0.2"));
  }
}

}  // namespace
}  // namespace skald::gossip::hello_test
