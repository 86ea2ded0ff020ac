// Tests that the main thread notices when a core actor exits, regardless of other messages that the
// thread receives.
#include "actors/state/core_actors.h"

#include <boost/test/unit_test.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <chrono>

#include "actors/loop/envelope.h"
#include "actors/messages/lifecycle.h"

namespace skald::actors::core_actors_test {
namespace {

BOOST_AUTO_TEST_CASE(an_unexpected_end_is_noticed_among_other_mail) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  int handled = 0;
  CoreActors core(system, {[&handled](EpochEnded) { ++handled; }});
  const caf::actor doomed = system.spawn([] { return caf::behavior{[](const Envelope&) {}}; });
  core.watch(doomed);
  send_to(core.address(), EpochEnded{});
  send_to(core.address(), Tick{});  // nobody handles it
  send_to(core.address(), EpochEnded{});
  while (core.take_mail({})) {
  }
  BOOST_TEST(core.ended().empty());
  BOOST_TEST(handled == 2);

  caf::anon_send_exit(doomed, caf::exit_reason::kill);
  BOOST_TEST(core.take_mail(std::chrono::seconds(30)));
  BOOST_TEST(!core.ended().empty());
}

}  // namespace
}  // namespace skald::actors::core_actors_test
