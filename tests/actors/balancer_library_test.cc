// Tests balancers loaded from shared libraries. The example balancer must work, and faulty
// balancers must be switched off.
#include "actors/cluster/balancer_library.h"

#include <unistd.h>

#include <boost/test/unit_test.hpp>
#include <chrono>
#include <cstdlib>
#include <future>

#include "tests/balancers/scene.h"

namespace skald::actors::balancer_library_test {
namespace {

using balancers::Command;
using balancers::Scene;
using balancers::View;

/// Returns a view of one range that has three voters and a learner, and is led by node2.
View scene() {
  Scene scene;
  for (std::uint64_t store = 1; store <= 4; ++store) scene.silent_us[store] = 0;
  scene.ranges[7] = {{1, 2, 3}, {4}, 2};
  scene.ranges[7].bytes = 5000;
  scene.drained = {3};
  scene.zones[3] = "c";
  View view = scene.look(2);
  for (std::uint64_t store = 1; store <= 4; ++store) {
    view.names[range::StoreId{store}] = "node" + std::to_string(store);
  }
  return view;
}

std::string library(const std::string& name) {
  const char* const folder = std::getenv("BALANCERS");
  BOOST_REQUIRE(folder != nullptr);
  return std::string(folder) + "/" + name + ".so";
}

/// Makes the test's faulty balancer hang: it blocks on a pipe until the pipe is closed.
struct Hanging {
  Hanging() {
    BOOST_REQUIRE(pipe(ends) == 0);
    setenv("BAD_BALANCER", "hang", 1);
    setenv("BAD_BALANCER_PIPE", std::to_string(ends[0]).c_str(), 1);
  }
  ~Hanging() { close(ends[1]); }
  int ends[2] = {};
};

/// Polls the balancer, because on a busy machine its answer may come with a later call.
std::vector<Command> answer_of(const balancers::Balancer& balancer) {
  for (;;) {
    std::vector<Command> commands = balancer.plan(scene());
    if (!commands.empty() || !balancer.failure->empty()) return commands;
    std::promise<void>().get_future().wait_for(std::chrono::seconds(1));
  }
}

BOOST_AUTO_TEST_SUITE(balancer_library)

BOOST_AUTO_TEST_CASE(the_example_keeps_leaders_off_node2) {
  const auto balancer = open_balancer(library("keep_leaders_off"), "inbox");
  BOOST_REQUIRE_MESSAGE(balancer.ok(), (balancer ? "" : balancer.error().message));
  const std::vector<Command> commands = answer_of(*balancer);
  BOOST_REQUIRE(commands.size() == 1U);
  BOOST_CHECK(commands.front().range == RangeId{7});
  BOOST_CHECK(std::get<range::TransferTo>(commands.front().body).store == range::StoreId{1});
}

BOOST_AUTO_TEST_CASE(one_sees_sizes_zones_and_drains_and_splits_only_inboxes) {
  setenv("BAD_BALANCER", "split", 1);
  const std::vector<Command> commands = answer_of(*open_balancer(library("bad_balancer"), "inbox"));
  BOOST_CHECK(std::holds_alternative<range::SplitAt>(commands.at(0).body));
  BOOST_CHECK(answer_of(*open_balancer(library("bad_balancer"), "dist")).empty());
}

BOOST_AUTO_TEST_CASE(a_faulty_one_is_switched_off) {
  for (const char* fault : {"throw", "fail", "no such range", "no vote", "two voters"}) {
    const auto balancer = open_balancer(library("bad_balancer"), "inbox");
    BOOST_REQUIRE(balancer.ok());
    setenv("BAD_BALANCER", fault, 1);
    BOOST_TEST(answer_of(*balancer).empty(), fault);
    BOOST_TEST(!balancer->failure->starts_with("it does not answer"), fault);
    setenv("BAD_BALANCER", "", 1);
    BOOST_TEST(balancer->plan(scene()).empty());  // the library is no longer called
    BOOST_TEST(answer_of(*open_balancer(library("bad_balancer"), "inbox")).size() == 1U);
  }
}

BOOST_AUTO_TEST_CASE(one_that_does_not_return_is_switched_off) {
  const Hanging hanging;
  const auto balancer = open_balancer(library("bad_balancer"), "inbox");
  BOOST_REQUIRE(balancer.ok());
  for (unsigned look = 0; look < kBalancerTimeoutRounds; ++look) {
    BOOST_TEST(balancer->failure->empty());
    BOOST_TEST(balancer->plan(scene()).empty());
  }
  BOOST_TEST(balancer->failure->starts_with("it does not answer"));
}

BOOST_AUTO_TEST_CASE(what_is_no_balancer_is_refused) {
  BOOST_CHECK(!open_balancer(library("nothing_there"), "inbox").ok());
  BOOST_CHECK(!open_balancer("libc.so.6", "inbox").ok());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::balancer_library_test
