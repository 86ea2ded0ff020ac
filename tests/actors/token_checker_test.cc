// Tests where the token checker sends its verdicts.
#include "actors/broker/token_checker.h"

#include <boost/test/unit_test.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>

#include "actors/loop/envelope.h"
#include "actors/messages/logins.h"
#include "tests/actors/receive.h"

namespace skald::actors::token_checker_test {
namespace {

BOOST_AUTO_TEST_CASE(a_late_verdict_does_not_reach_the_loop_of_the_next_epoch) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  const caf::actor_addr ended_loop = caf::scoped_actor(system).address();
  caf::scoped_actor new_loop(system);
  NodeState node;
  node.loop_actors = {caf::actor_cast<caf::actor>(new_loop)};
  const caf::actor checker = system.spawn(token_checker, &node);

  send_to(checker, TokenPassed{TokenCheck{broker::question_id(0, 1), {}, {}, 0}, ended_loop});
  send_to(checker,
          TokenPassed{TokenCheck{broker::question_id(0, 2), {}, {}, 0}, new_loop.address()});
  receive(new_loop, [](const LoginVerdict& verdict) { BOOST_TEST(verdict.token == 2U); });

  new_loop->send_exit(checker, caf::exit_reason::user_shutdown);
  new_loop->wait_for(checker);
}

}  // namespace
}  // namespace skald::actors::token_checker_test
