// Tests that a connection's Detach goes to the inbox only after all its other operations. A
// connection that waits to take the session over is notified after the Detach is done.
#include "mqtt/state/inbox/detach_sequencer.h"

#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::detach_sequencer_test {
namespace {

constexpr std::uint64_t kOld = 1;
const Owner kNew = owner(1, 2);
const Owner kNewest = owner(1, 3);

Detach detach_of(Incarnation incarnation) {
  return {.name = {"t", "c"}, .incarnation = incarnation, .expiry_s = std::nullopt};
}

bool nothing(const DetachSequencer::Next& next) { return !next.detach && next.gone_for.empty(); }

bool detaches(const DetachSequencer::Next& next, Incarnation incarnation) {
  return next.detach && next.detach->incarnation == incarnation && next.gone_for.empty();
}

bool tells(const DetachSequencer::Next& next, const Owner& owner) {
  return !next.detach && next.gone_for == std::vector{owner};
}

BOOST_AUTO_TEST_CASE(leaves_at_once_when_nothing_is_on_its_way) {
  DetachSequencer sequencer;
  BOOST_TEST(detaches(sequencer.leave(kOld, detach_of(5)), 5));
  BOOST_TEST(!sequencer.empty());
  BOOST_TEST(nothing(sequencer.detached(kOld)));
  BOOST_TEST(sequencer.empty());
}

BOOST_AUTO_TEST_CASE(leaves_after_all_that_it_did) {
  DetachSequencer sequencer;
  sequencer.hold(kOld);
  sequencer.hold(kOld);
  BOOST_TEST(nothing(sequencer.release(kOld)));
  BOOST_TEST(sequencer.waiting(kOld) == nullptr);
  BOOST_TEST(nothing(sequencer.leave(kOld, detach_of(5))));
  BOOST_TEST(sequencer.waiting(kOld)->incarnation == 5);
  BOOST_TEST(detaches(sequencer.release(kOld), 5));
  BOOST_TEST(sequencer.waiting(kOld) == nullptr);
  BOOST_TEST(nothing(sequencer.release(kOld)));  // a further release() has no effect
}

BOOST_AUTO_TEST_CASE(who_takes_the_session_hears_of_it_last) {
  for (const bool connected : {true, false}) {  // the eviction comes before or after leave()
    DetachSequencer sequencer;
    sequencer.hold(kOld);
    if (connected) BOOST_TEST(nothing(sequencer.evict(kOld, kNew, true)));
    BOOST_TEST(nothing(sequencer.leave(kOld, detach_of(5))));
    if (!connected) BOOST_TEST(nothing(sequencer.evict(kOld, kNew, false)));
    BOOST_TEST(detaches(sequencer.release(kOld), 5));
    BOOST_TEST(tells(sequencer.detached(kOld), kNew));
  }
}

BOOST_AUTO_TEST_CASE(evicted_while_its_detach_is_under_way_or_later) {
  DetachSequencer sequencer;
  BOOST_TEST(detaches(sequencer.leave(kOld, detach_of(5)), 5));
  BOOST_TEST(nothing(sequencer.evict(kOld, kNew, false)));
  BOOST_TEST(tells(sequencer.detached(kOld), kNew));
  // The old connection is long gone.
  BOOST_TEST(tells(sequencer.evict(kOld, kNewest, false), kNewest));
}

BOOST_AUTO_TEST_CASE(one_that_its_inbox_never_knew_is_gone_at_once) {
  DetachSequencer sequencer;
  BOOST_TEST(nothing(sequencer.evict(kOld, kNew, true)));
  BOOST_TEST(tells(sequencer.leave(kOld, std::nullopt), kNew));
  BOOST_TEST(nothing(sequencer.leave(kOld, std::nullopt)));
  BOOST_TEST(sequencer.empty());
}

/// Several connections of one client want the session at the same time.
BOOST_AUTO_TEST_CASE(all_that_want_the_session_are_told) {
  DetachSequencer sequencer;
  BOOST_TEST(nothing(sequencer.evict(kOld, kNew, true)));
  BOOST_TEST(detaches(sequencer.leave(kOld, detach_of(5)), 5));
  BOOST_TEST(nothing(sequencer.evict(kOld, kNewest, false)));
  BOOST_TEST((sequencer.detached(kOld).gone_for == std::vector{kNew, kNewest}));
  BOOST_TEST(sequencer.empty());
}

}  // namespace
}  // namespace skald::inbox::detach_sequencer_test
