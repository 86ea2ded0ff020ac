// Nodes with files of different ages (docs/internals/set-up.md). SET_UP_SEEDS sets the number of
// runs.
#include <cstdlib>

#include "mqtt/broker/queues/declared_queues.h"
#include "mqtt/broker/streams/declared_streams.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/setup/plan.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/shop.h"

namespace skald::sim {
namespace {

/// Each edition of the file has higher limits than the one before.
config::Options edition_of_file(std::uint32_t edition, const std::string& filter = "a/#") {
  const std::uint32_t limit = 10'000 + edition;
  config::Options file;
  for (const char* name : {"kept", "gone"}) {
    file.queues.push_back({{.max_age_s = limit}, {}, name, {}, filter});
    file.streams.push_back({.name = name, .filter = filter, .max_age_s = limit, .partitions = 2});
    file.sinks.push_back({.name = name, .filter = filter, .url = "http://h/", .max_age_s = limit});
  }
  file.tenants.emplace_back().name = "kept";
  file.tenants.back().settings.set(config::TenantKey::total_connections, limit);
  return file;
}

void each_partition(const MqttNode& node,
                    const std::function<void(const stream::Partition&)>& visit) {
  for (range::Range* range : node.ranges(StoreKind::inbox)) {
    stores::inbox_of(*range).streams().visit({}, [&](const auto&, const stream::Partition& one) {
      visit(one);
      return true;
    });
  }
}

/// The first node never stops, so its replicas show the history in its order.
class FileRollout : public Shop {
 public:
  explicit FileRollout(std::uint64_t seed) : Shop(broker::kThree), random_(seed) {}

  Violation run() {
    give(node, 0);
    watch(2 * kSecond);
    expect(limits_.size() == 9, "liveness", "the first file is not in effect");
    for (int left = 60; left > 0; --left) {
      if (left == 30) delete_some();
      disturb(*cluster.nodes[random_.below(3)]);
      watch(random_.one_in(4) ? random_.below(3 * kSecond) : random_.below(30 * kMillisecond));
    }
    heal();
    for (const auto& one : cluster.nodes) give(*one, newest_);
    watch(5 * kSecond);
    // Each definition has arrived, or each node says that it has not.
    for (const char* title : {"queue kept", "stream kept", "sink kept", "tenant kept"}) {
      for (const auto& one : cluster.nodes) {
        const bool is_told =
            one->file_outcome && std::ranges::count(one->file_outcome->conflicts, title,
                                                    &setup::FileOutcome::Conflict::title) == 1;
        expect(is_told != (limits_[title] == 10'000 + newest_), "P12",
               title + std::string(" is misreported"));
      }
    }
    expect(limits_["queue sink:kept"] == limits_["sink kept"], "liveness", "a sink's queue lags");
    expect(deleted_.size() == 3, "liveness", "the deletions have not happened");
    return violation();
  }

 private:
  void give(MqttNode& to, std::uint32_t edition) {
    to.set_file(edition_of_file(editions_[to.id()] = edition));
  }

  void disturb(MqttNode& one) {
    const std::uint64_t what = random_.below(8);
    if (what < 4) {  // a node gets no older file than it has had, unless it is its first
      newest_ += random_.one_in(2);
      const std::uint32_t had = editions_[one.id()];
      give(one, had + static_cast<std::uint32_t>(random_.below(newest_ - had + 1)));
    } else if (what == 4) {
      config::Options oldest = edition_of_file(0);
      oldest.node.role = config::NodeRole::edge;
      one.set_file(oldest);
    } else if (!one.is_up()) {
      one.start();
    } else if (&one != &node) {
      what == 5 ? one.pause(random_.below(kSecond)) : one.crash();
    }
  }

  void heal() {
    for (const auto& one : cluster.nodes) {
      if (!one->is_up()) one->start();
    }
    watch(15 * kSecond);
  }

  void delete_some() {
    heal();
    node.call_broker([](broker::Broker& broker) {
      broker.declared_queues().command("default", "gone", queue::Undeclare{}, [](auto) {});
      broker.declared_streams().command("default", "gone", stream::Delete{}, [](auto) {});
    });
    const auto users =
        (*auth::Directory::make({}))->with(std::make_shared<records::Table>(node.records()));
    const setup::Id sink{setup::Kind::sink, {}, "gone"};
    records::Changes changes;
    const setup::File no_file(config::Options(), *users);
    setup::Step deletion;
    deletion.id = sink;
    deletion.before = setup::find(node.records(), sink);
    SKALD_ASSERT(setup::record(deletion, false, *users, no_file, 0, changes).ok());
    expect(node.change_records(changes).ok(), "liveness", "the sink stays");
  }

  std::map<std::string, std::uint64_t> present() const {
    std::map<std::string, std::uint64_t> all;
    for (const queue::Queue* one : queues_of(node)) {
      if (const std::uint32_t limit = one->header().settings.max_age_s)
        all["queue " + std::string(queue::name_in(one->id()))] = limit;
    }
    each_partition(node, [&all](const stream::Partition& one) {
      if (one.index() == 0 && one.declaration().is_alive())
        all["stream " + std::string(one.stream())] = one.declaration().settings.limits.max_age_s;
    });
    for (const auto& [id, one] : setup::all_in(node.records()))
      all[id.title()] = std::stoull(
          one.at(id.kind == setup::Kind::sink ? "max_age_s" : "TotalConnections").front());
    return all;
  }

  void watch(Micros time) {
    for (const Micros end = scheduler.now() + time; scheduler.now() < end;) {
      pass(5 * kMillisecond);
      const auto now = present();
      for (const auto& [title, limit] : now) {
        expect(limit >= std::exchange(limits_[title], limit), "set-up", title + " has gone back");
        expect(!deleted_.contains(title), "set-up", title + " has returned");
      }
      for (const auto& [title, limit] : limits_) {
        if (!now.contains(title)) deleted_.insert(title);
      }
    }
  }

  Random random_;
  std::uint32_t newest_ = 0;
  std::map<NodeId, std::uint32_t> editions_;
  std::map<std::string, std::uint64_t> limits_;
  std::set<std::string> deleted_;
};

}  // namespace

SKALD_MQTT_CASE(files_of_any_age_take_no_definition_back) {
  const char* const seeds = std::getenv("SET_UP_SEEDS");
  for (int seed = seeds == nullptr ? 6 : std::atoi(seeds); seed > 0; --seed) {
    const auto [checker, what] = FileRollout(seed).run();
    if (!what.empty()) return {checker, "seed " + std::to_string(seed) + ": " + what};
  }
  return {};
}

SKALD_MQTT_CASE(a_changing_filter_neither_loses_nor_doubles) {
  constexpr std::size_t kChanges = 12, kEach = 30;
  constexpr const char* kFilters[] = {"a/#", "+/b", "a/+"};
  Shop shop(broker::kThree);
  shop.at(0).set_file(edition_of_file(0));
  MqttConnection& writer = shop.client(1);
  for (std::size_t i = 1; i <= kChanges; ++i) {
    shop.at(0).set_file(edition_of_file(0, kFilters[i % 3]));
    for (std::size_t sent = 0; sent < kEach; ++sent) shop.publish_all(writer, "a/b", 1);
  }
  shop.pass(kSecond);
  shop.publish_all(writer, "only-of-an-old-filter/b", 1);
  shop.pass(kSecond);
  std::uint64_t queued = 0, streamed = 0;
  for (const queue::Queue* one : queues_of(shop.node)) queued += one->header().counters.appended;
  each_partition(shop.node, [&](const stream::Partition& one) {
    streamed += one.log().end();
    shop.expect(one.declaration().previous_filter == "a/+", "liveness", "a filter has stayed");
  });
  shop.expect(
      queued == 4 * kChanges * kEach && streamed == 2 * kChanges * kEach, "I1",
      std::to_string(queued) + " are queued, and " + std::to_string(streamed) + " in streams");
  return shop.violation();
}

}  // namespace skald::sim
