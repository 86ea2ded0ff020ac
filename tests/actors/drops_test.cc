// Tests that a drop of any reason reaches every sum that operators see.
#include <boost/test/unit_test.hpp>
#include <map>
#include <set>
#include <string>

#include "actors/monitor/tenant_metrics.h"
#include "mqtt/operations/admin/sys_topics.h"

namespace skald::actors::drops_test {

BOOST_AUTO_TEST_SUITE(drops)

BOOST_AUTO_TEST_CASE(each_reason_is_in_each_sum) {
  for (const auto& [reason, label, ground] : mqtt::kDropReasons) {
    BOOST_TEST_INFO_SCOPE(label);
    admin::NodeSummary summary;
    admin::TenantsBefore before;
    admin::LoopReport of_loop;
    of_loop.tenants.emplace_back("t", admin::TenantStats{}).second.traffic.dropped[reason] = 3;
    admin::take_tenants(of_loop, summary, before);
    mqtt::DropsByTenant of_store;
    of_store.add("t", reason, 10);
    of_store.add("other", reason, 100);
    admin::add_drops(of_store, summary, before);

    BOOST_TEST(admin::whole_of(summary).dropped() ==
               113U);  // for `ctl stats`, the page and the journal

    admin::SysTopics sys;
    sys.take(summary.tenants.at("t"), nullptr, 1, 60'000);
    const admin::SysValues values = sys.values();
    const std::map<std::string, std::string> by_topic(values.begin(), values.end());
    BOOST_TEST(by_topic.at("$SYS/broker/publish/messages/dropped") == "13");
    BOOST_TEST(by_topic.at("$SYS/broker/load/publish/dropped/1min") == "8.22");  // 13 * (1 - 1/e)

    Families metrics;
    add_tenant_metrics(summary, metrics);
    const std::string line =
        std::string("skald_messages_dropped_total{tenant=\"t\",reason=\"") + label + "\"} 13\n";
    BOOST_TEST(metrics.text().contains(line));
  }
}

/// `ctl queues` and the sums must call a queue's drop by the same name.
BOOST_AUTO_TEST_CASE(each_drop_of_a_queue_has_its_reason) {
  std::set<std::string> unmatched;
  for (const admin::FieldRef& field : admin::QueueDrops{}.fields()) unmatched.emplace(field.name);
  for (const auto& [counter, reason] : queue::kDropCounters) {
    queue::Counters counters;
    counters.*counter = 1;
    admin::QueueDrops shown = admin::drops_of(counters);
    const std::string label = mqtt::kDropReasons[static_cast<std::size_t>(reason)].label;
    for (const admin::FieldRef& field : shown.fields())
      BOOST_TEST(field.number() == (field.name == label ? 1U : 0U), label);
    unmatched.erase(label);
  }
  BOOST_TEST((unmatched == std::set<std::string>{"full"}));  // the loop counts it as group_full
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace skald::actors::drops_test
