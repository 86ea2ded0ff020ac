// Scripted cases in which the clone of a node meets the originals. It must stop none of them (P17).
#include "kv/timing.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/clones.h"
#include "tests/sim/nodes/site.h"

namespace skald::sim {
namespace {

/// The clones of three nodes have run apart, and are down. They have counted further, since a start
/// counts.
struct Rehearsal : Site {
  Rehearsal() : Site(3, 0, true, 0, false) {
    pass(5 * kSecond);
    clones.stop();
    SKALD_ASSERT(!clones.is_passed((*this)[3]));
  }

  Violation stray() {
    clones.stray((*this)[3]);
    pass(3 * timing::kCallRefusedUs);
    if (clones.is_accepted()) return {"P17", "a clone is accepted"};
    for (const std::size_t number : {1U, 2U}) {
      if (!(*this)[number].is_ready()) return {"P17", "a clone has stopped an original"};
    }
    return by.violation();
  }

  Clones clones{cluster, scheduler};
};

/// Guard 931: the original of the clone is down, so only the counters tell.
SKALD_MQTT_CASE(nodes_that_outdate_each_other_both_go_on, 931) {
  Rehearsal site;
  site.pass(3 * timing::kCountDirectoryUs);
  SKALD_ASSERT(site.clones.is_passed(site[3]));
  site.by.kill(site[3]);
  site.pass(5 * kSecond);
  if (Violation found = site.stray(); !found.none()) return found;
  if (site.clones.of(site[3]).directory().is_outdated()) return {"P17", "the clone is marked"};
  site.by.start(site[3]);
  return site.in_balance();
}

/// Guard 932.
SKALD_MQTT_CASE(the_clone_of_a_removed_node_is_no_witness, 932) {
  Rehearsal site;
  site.by.add();
  site.by.await_balance();
  site.by.remove(site[3]);
  site[3].is_retired = true;
  site.by.await_balance();
  site.pass(10 * kSecond);
  site.by.kill(site[3]);
  return site.stray();
}

/// Guard 933.
SKALD_MQTT_CASE(the_clone_of_a_connected_node_is_no_witness, 933) { return Rehearsal().stray(); }

/// Guard 934: the originals have restarted, so only the clone is outdated. Then its original stops.
SKALD_MQTT_CASE(an_outdated_clone_does_not_wait_for_the_place_of_its_original, 934) {
  Rehearsal site;
  site.pass(3 * timing::kCountDirectoryUs);
  for (MqttNode* node : site.by.members()) {
    site.by.stop(*node);
    site.by.start(*node);
    site.by.await_balance();
  }
  if (Violation found = site.stray(); !found.none()) return found;
  site.by.stop(site[3]);
  site.pass(3 * timing::kCallRefusedUs);
  return site.clones.is_accepted() ? Violation{"P17", "a clone is accepted"} : site.by.violation();
}

}  // namespace
}  // namespace skald::sim
