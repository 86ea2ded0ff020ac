#include "gossip/address_book.h"

#include <boost/test/unit_test.hpp>
#include <set>

#include "kv/timing.h"

namespace skald::gossip::address_book_test {
namespace {

using Outcome = AddressBook::Outcome;
using config::Endpoint;

struct Fixture {
  std::vector<Endpoint> due() {
    return book.due(now_us, [this](NodeId node) { return connected.contains(node); });
  }
  /// Advances the clock until an address is due to be dialled, and returns the time that passed.
  std::uint64_t wait() {
    const std::uint64_t begin_us = now_us;
    while (due().empty()) now_us += 1000;
    return now_us - begin_us;
  }

  AddressBook book{Random(1)};
  std::uint64_t now_us = 1;
  std::set<NodeId> connected;
  const Endpoint address{"node1", 8900};
};

BOOST_FIXTURE_TEST_CASE(an_address_that_does_not_answer_is_called_for_ever, Fixture) {
  book.add(address, false, now_us);
  BOOST_TEST((due() == std::vector{address}));
  BOOST_TEST(due().empty());  // a call to the address is in progress
  std::uint64_t waited_us = 0;
  for (int i = 0; i < 5000; ++i) {
    book.called(address, Outcome::failed, {}, now_us);
    waited_us = wait();
    BOOST_TEST(waited_us <= timing::kCallAgainMaxUs + 1000);
    if (i == 0) BOOST_TEST(waited_us <= timing::kCallAgainUs + 1000);
  }
  BOOST_TEST(waited_us >= timing::kCallAgainMaxUs / 2);
}

BOOST_FIXTURE_TEST_CASE(a_node_is_called_when_it_is_lost_only, Fixture) {
  book.add(address, false, now_us);
  BOOST_TEST(due().size() == 1U);
  connected.insert(NodeId{1});
  book.called(address, Outcome::met, NodeId{1}, now_us);
  now_us += 10'000'000;
  BOOST_TEST(due().empty());
  connected.clear();
  BOOST_TEST(due().size() == 1U);
  // A different node now answers at this address.
  connected.insert(NodeId{2});
  book.called(address, Outcome::met, NodeId{2}, now_us);
  now_us += 10'000'000;
  BOOST_TEST(due().empty());
}

BOOST_FIXTURE_TEST_CASE(a_removed_node_is_not_called, Fixture) {
  const Endpoint other{"node2", 8900};
  for (const Endpoint& one : {address, other}) book.add(one, false, now_us);
  BOOST_TEST(due().size() == 2U);
  book.called(address, Outcome::failed, {}, now_us);
  book.called(other, Outcome::met, NodeId{2}, now_us);
  now_us += 10'000'000;
  book.forget(NodeId{1}, other);  // no effect, because node 2 now has that address
  BOOST_TEST(due().size() == 2U);
  book.forget(NodeId{1}, address);
  book.forget(NodeId{2}, {});
  book.called(other, Outcome::failed, {}, now_us);
  now_us += 10'000'000;
  BOOST_TEST(due().empty());
}

BOOST_FIXTURE_TEST_CASE(its_own_address_and_refusals_are_tried_seldom, Fixture) {
  book.add(address, false, now_us);
  BOOST_TEST(due().size() == 1U);
  book.called(address, Outcome::itself, {}, now_us);
  BOOST_TEST(wait() >= timing::kCallItselfUs);
  book.called(address, Outcome::refused, {}, now_us);
  BOOST_TEST(wait() >= timing::kCallRefusedUs / 2);
}

BOOST_FIXTURE_TEST_CASE(learned_addresses_are_bounded_and_forgotten, Fixture) {
  for (std::uint16_t port = 1; port <= 2000; ++port) book.add({"node1", port}, true, now_us);
  BOOST_TEST(due().size() == AddressBook::kMaxAddresses);
  book.add({"node1", 0}, true, now_us);
  book.add({"no host", 1}, false, now_us);
  for (std::uint16_t port = 1; port <= 2000; ++port) {
    book.called({"node1", port}, Outcome::failed, {}, now_us);
  }
  book.add({"node1", 7}, false, now_us);  // an address that an operator names is kept
  now_us += timing::kForgetAddressUs + 1;
  BOOST_TEST((due() == std::vector<Endpoint>{{"node1", 7}}));
}

}  // namespace
}  // namespace skald::gossip::address_book_test
