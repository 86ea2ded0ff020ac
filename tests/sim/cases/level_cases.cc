// Scripted cases with nodes of two releases in one cluster (docs/guides/upgrades.md). Guard numbers
// refer to balancers/guards.h.
#include "balancers/cluster/cluster.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/site.h"

namespace skald::sim {
namespace {

constexpr std::uint32_t kNextLevel = kLevelNow + 1;

/// A cluster of three nodes that all run the next release.
struct NewerSite : Site {
  NewerSite() : Site(3, 0, false) {
    for (MqttNode* one : by.members()) by.install(*one, kNextLevel);
    by.await_balance();
    pass(2 * kSecond);
  }

  void expect_refusal(const MqttNode& older) {
    by.await("levels", [&] {
      if (older.serves()) by.fail({"levels", "an older release serves after the raise"});
      return older.is_up() || older.refusal.empty() ? "an older release goes on" : "";
    });
  }
  Violation expect_no_raise() {
    for (MqttNode* asked : by.members()) {
      if (!asked->serves()) continue;
      const auto judge = [](cluster::Cluster& to) -> Result<std::string> {
        const auto verdict = to.check_level(kNextLevel);
        return verdict ? std::string() : verdict.error().message;
      };
      if (asked->command(judge)->find("n3") != std::string::npos) continue;
      return {"levels", "node 3 does not keep the level from being raised"};
    }
    return by.violation();
  }
};

}  // namespace

/// Guard 800: the data format level must not be raised while a node runs the older release.
SKALD_MQTT_CASE(the_level_stays_while_a_node_has_the_older_release, 800) {
  NewerSite site;
  site.by.install(site[3], kLevelNow);
  site.by.await_level(kLevelNow);
  site.pass(2 * kSecond);
  return site.expect_no_raise();
}

/// Guard 801: node 3 had the newer release when it died. Node 1 restarts and never hears from node
/// 3, so it must not raise the format level.
SKALD_MQTT_CASE(the_level_stays_while_a_member_is_silent, 801) {
  NewerSite site;
  site.by.kill(site[3]);
  site.by.install(site[1], kNextLevel);
  site.by.await_ready(site[1]);
  if (const Violation found = site.expect_no_raise(); !found.none()) return found;
  site[3].is_retired = true;
  site.by.remove(site[3]);
  site.by.raise_level(kNextLevel);
  site.by.await_level(kNextLevel);
  return site.by.violation();
}

/// Guard 802: once the data format level is raised, a node with the older release must be refused.
SKALD_MQTT_CASE(an_older_release_is_refused_after_the_raise, 802) {
  NewerSite site;
  const auto leader = static_cast<Machine>(site[1].leader_of_dist().value);
  const Machine absent = leader % 3 + 1;
  // Cut this node off, so that it misses the new format level. Raising the level still succeeds,
  // because the leader has heard from the node recently.
  site.cut_off(absent, true);
  SKALD_ASSERT(site[leader].raise_level(kNextLevel).ok());
  site.by.kill(site[absent]);
  site.cut_off(absent, false);
  site.pass(3 * kSecond);
  MqttNode& blank = site.cluster.add();
  site.by.start(blank);
  site.expect_refusal(blank);
  if (blank.directory().cluster) return {"levels", "an older release has joined"};
  for (const std::size_t number : {absent, leader}) {
    site.by.install(site[number], kLevelNow);
    site.expect_refusal(site[number]);
    site.by.install(site[number], kNextLevel);
    site.by.await_ready(site[number]);
  }
  site.by.install(blank, kNextLevel);
  site.by.await_level(kNextLevel);
  return site.in_balance();
}

SKALD_MQTT_CASE(a_raise_is_completed_after_all_nodes_have_crashed) {
  NewerSite site;
  site.by.raise_level(kNextLevel);
  for (MqttNode* node : site.by.members()) site.by.crash(*node);
  site.by.await_level(kNextLevel);
  return site.by.violation();
}

}  // namespace skald::sim
