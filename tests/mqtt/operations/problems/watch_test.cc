// Tests the list of problems in virtual time.
#include "mqtt/operations/problems/watch.h"

#include <boost/test/unit_test.hpp>
#include <functional>

#include "mqtt/state/stream/flood_watch.h"

namespace skald::problem {
namespace {

/// Three nodes that hear each other at once. The first has run longest.
struct Nodes {
  struct Node {
    Nodes& all;
    NodeId id;
    Watch watch{id, "n" + std::to_string(id.value), id.value};
    Readings readings{.state = {.phase = node::Phase::serving}};
    std::map<std::string_view, std::string> entries{};
    bool is_dead = false;

    // The part of cluster::Cluster that a Watch needs.
    Node& gossip() { return *this; }
    Node& states() { return *this; }
    void set(std::string_view key, const std::string& value) { entries[key] = value; }
    std::map<NodeId, std::string_view> live_entries(std::string_view key) {
      std::map<NodeId, std::string_view> values;
      for (Node& one : all.nodes) {
        if (&one != this && !one.is_dead) values[one.id] = one.entries[key];
      }
      return values;
    }
  };

  /// `each_second` adds the symptoms of the last node.
  void pass(int seconds, const std::function<void(Symptoms&)>& each_second = [](Symptoms&) {}) {
    for (; seconds > 0; --seconds, now_ms += 1000) {
      Symptoms symptoms;
      each_second(symptoms);
      nodes[2].watch.add(symptoms.take());
      for (Node& one : nodes) {
        if (one.is_dead) continue;
        one.readings.now = {now_ms, now_ms};
        for (const Change& change : one.watch.look(one.readings).messages)
          told += std::to_string(one.id.value) + (change.begins ? "+" : "-") +
                  change.problem.key.subject + " ";
        one.watch.gossip_with(one);
      }
    }
  }
  /// As the second node knows it.
  std::string list() const {
    std::string text;
    for (const Problem& one : nodes[1].watch.problems())
      text += title_of(one.info().name, one.key.tenant, one.key.subject);
    return text;
  }

  Node nodes[3] = {{*this, NodeId{1}}, {*this, NodeId{2}}, {*this, NodeId{3}}};
  std::uint64_t now_ms = 1'800'000'000'000;
  std::string told;
};

void slow_viewer(Symptoms& to) { to.add(Kind::receiver_slow, "red", "viewer", "slow"); }
void denied_device(Symptoms& to) { to.add(Kind::access_denied, "red", "device", "denied"); }

BOOST_FIXTURE_TEST_CASE(a_state_must_last_and_is_told_once, Nodes) {
  pass(9, slow_viewer);
  pass(5);
  pass(9, slow_viewer);
  BOOST_TEST(list() + told == "");
  pass(60, slow_viewer);
  BOOST_TEST(list() == "receiver_slow \"viewer\" (tenant red)");
  pass(7);
  BOOST_TEST(list() + told == "1+viewer 1-viewer ");
}

BOOST_FIXTURE_TEST_CASE(a_state_that_keeps_returning_stays_listed, Nodes) {
  for (int i = 0; i < 10; ++i) {
    pass(15, slow_viewer);
    pass(8);
  }
  BOOST_TEST(told == "1+viewer 1-viewer 1+viewer ");
}

BOOST_FIXTURE_TEST_CASE(rare_events_become_one_problem, Nodes) {
  for (int i = 0; i < 10; ++i) {
    pass(300);
    pass(1, denied_device);
  }
  BOOST_TEST(told == "1+device 1-device 1+device ");
  pass(605);
  BOOST_TEST(list() == "");
}

BOOST_FIXTURE_TEST_CASE(the_next_reporter_tells_the_end, Nodes) {
  pass(40, slow_viewer);
  nodes[0].is_dead = true;
  pass(10);
  BOOST_TEST(told == "1+viewer 2-viewer ");
}

BOOST_FIXTURE_TEST_CASE(a_sound_node_reports_a_hung_disk, Nodes) {
  pass(3);
  nodes[0].readings.disk.writing_ms = 6000;
  pass(3);
  BOOST_TEST(told == "2+n1 ");
}

BOOST_FIXTURE_TEST_CASE(a_flood_of_subjects_is_bounded_and_hides_no_other_kind, Nodes) {
  int client = 0;
  pass(30, [&](Symptoms& to) {
    for (int i = 0; i < 3000; ++i) {
      to.add(Kind::messages_dropped, "t" + std::to_string(i % 300), std::to_string(++client),
             std::string(300, 'x'));
    }
    slow_viewer(to);
  });
  BOOST_TEST(nodes[2].watch.problems().size() <= 2 * kTenantsMax + 2);
  BOOST_TEST(nodes[2].entries["watch.problems"].size() < Watch::kReportBytes + 1024);
  BOOST_TEST(nodes[1].watch.left_out() > 0U);
  BOOST_TEST(list().ends_with("receiver_slow \"viewer\" (tenant red)"));
}

BOOST_FIXTURE_TEST_CASE(many_troubled_tenants_hide_no_other_and_cost_little_gossip, Nodes) {
  std::size_t bytes = 0, second = 0;
  std::string last;
  pass(200, [&](Symptoms& to) {
    for (std::size_t i = 0; i < 150 + 2 * second; ++i)
      to.add(Kind::access_denied, "t" + std::to_string(i / 10), std::to_string(i), "denied");
    if (++second > 150) to.add(Kind::access_denied, "zed", "device", "denied");
    const std::string& report = nodes[2].entries["watch.problems"];
    if (std::exchange(last, report) != report) bytes += report.size();
  });
  BOOST_TEST(list().contains("(tenant zed)"));
  BOOST_TEST(bytes < 200'000 * Watch::kBytesPerMs + Watch::kReportBytes);
}

BOOST_FIXTURE_TEST_CASE(devices_that_wake_together_are_one_problem, Nodes) {
  for (int round = 0; round < 8; ++round) {
    pass(4, [](Symptoms& to) { to.add(Kind::clients_locked_out, "red", "id", "refused", 2); });
    pass(33);
  }
  BOOST_TEST(told == "1+id 1-id 1+id ");  // the third burst shows the period
}

BOOST_FIXTURE_TEST_CASE(the_view_of_a_node_without_a_lease_counts_only_if_none_had_one, Nodes) {
  for (const bool have_others_one : {true, false}) {
    pass(60);
    told.clear();
    for (Node& one : nodes) one.readings.has_lease = have_others_one && &one != &nodes[2];
    pass(45, [&](Symptoms& to) {
      to.add(Kind::no_leader, {}, "inbox", "none");
      if (!have_others_one) nodes[0].watch.add(Symptoms(to).take());
    });
    for (Node& one : nodes) one.readings.has_lease = true;
    pass(60);
    BOOST_TEST((!told.contains("+inbox")) == have_others_one, told);
  }
}

BOOST_FIXTURE_TEST_CASE(clients_that_change_their_node_have_not_vanished, Nodes) {
  nodes[0].readings.clients = {{"red", 500}};
  pass(20);
  nodes[2].readings.clients = {{"red", 500}};
  pass(5);
  nodes[0].is_dead = true;
  nodes[2].readings.clients = {{"red", 490}};
  pass(60);
  BOOST_TEST(told == "");
  nodes[2].readings.clients = {{"red", 200}, {"blue", 900}};
  pass(30);
  BOOST_TEST(list() == "fleet_vanished \"clients\" (tenant red)");
  pass(3000);
  BOOST_TEST(list() != "");
  pass(600);
  BOOST_TEST(told == "2+clients 2-clients ");
}

BOOST_FIXTURE_TEST_CASE(the_drops_and_dead_letters_of_a_bridge_are_problems, Nodes) {
  nodes[0].readings.bridges = {{.name = "cloud", .dropped = 5}};
  pass(3);
  BOOST_TEST(list() == "messages_skipped \"bridge cloud\"");
  nodes[0].readings.bridges[0].dead = 5;
  pass(3);
  BOOST_TEST(list().contains("dead_letters \"dead:bridge:cloud\""));
}

BOOST_FIXTURE_TEST_CASE(a_flood_of_causes_is_bounded, Nodes) {
  int client = 0;
  pass(30, [&](Symptoms& to) {
    for (int i = 0; i < 3000; ++i) {
      to.add(Kind::access_denied, "red", {std::to_string(++client), std::to_string(i % 100)},
             [] { return "denied"; });
    }
    BOOST_TEST(Symptoms(to).take().size() <= 2 * kSubjectsMax + 1);
  });
  BOOST_TEST(nodes[2].watch.problems().size() <= 2 * kSubjectsMax + 1);
}

/// A node that has not reported yet may have the clients that feed the new filter.
BOOST_AUTO_TEST_CASE(no_filter_is_judged_while_a_node_tells_no_refutations) {
  std::vector<Symptom> symptoms{{{Kind::filter_misses, "red", "queue jobs"}, "", 1}};
  const std::string own = Refutations().take(symptoms, 1000);
  Refutations::apply({own, own}, symptoms);
  BOOST_TEST(symptoms.size() == 1U);
  Refutations::apply({own, ""}, symptoms);
  BOOST_TEST(symptoms.empty());
}

BOOST_FIXTURE_TEST_CASE(a_budget_must_keep_filling_up_for_a_quarter_of_an_hour, Nodes) {
  const auto forecast = [this](std::uint64_t full_in_s) {
    tenant::BudgetOutlook disk;
    disk.name = tenant::kDiskBudget;
    disk.size = disk.free = 1 << 30;
    disk.full_in_s = full_in_s;
    nodes[0].readings.budgets = std::make_shared<std::vector<tenant::BudgetOutlook>>(1, disk);
  };
  forecast(3600);
  pass(890);
  BOOST_TEST(list() == "");
  pass(20);
  BOOST_TEST(list() == "budget_fills_up \"disk of n1\"");
  forecast(86'400);
  pass(7);
  BOOST_TEST(list() == "");
}

BOOST_AUTO_TEST_CASE(only_a_key_far_above_the_others_floods_a_partition) {
  const auto flooder = [](std::uint32_t others, int times) {
    stream::FloodWatch watch;
    for (int round = 0; round < 100; ++round) {
      for (std::uint32_t key = 1; key <= others; ++key) watch.add(key, 100);
      for (int i = 0; i < times; ++i) watch.add(63, 100);
      watch.end_block(63, "loud", 1 << 20);
    }
    BOOST_TEST(watch.topic(1000) == "");  // nothing is erased yet
    watch.erased(0, 1000);
    BOOST_TEST(watch.topic(32'000) == "");
    return std::string(watch.topic(1000));
  };
  BOOST_TEST(flooder(28, 200) == "loud");
  BOOST_TEST(flooder(28, 1) == "");
  BOOST_TEST(flooder(2, 5) == "");
  BOOST_TEST(flooder(0, 200) == "");
}

}  // namespace
}  // namespace skald::problem
