// A simulated cluster with one queue, and workers that a script connects to it.
#pragma once

#include <functional>
#include <string>

#include "mqtt/access/auth/mosquitto_files.h"
#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/broker/streams/declared_streams.h"
#include "mqtt/state/queue/names.h"
#include "tests/mqtt/broker/world.h"
#include "tests/sim/engine/outcome.h"
#include "tests/sim/nodes/queue_checks.h"

namespace skald::sim {

inline constexpr const char* kGroup = "$share/g/a/#";

struct Worker {
  std::string filter = kGroup;
  codec::QoS qos = codec::QoS::at_least_once;
  std::uint32_t expiry_s = 0;
  std::uint16_t window = 100;
  bool hangs = false;
  bool reads_all = false;  // is exempt from Shop::allow_only()
};

/// Its methods select a node by `distance`: 0 is the initial leader of kGroup's queue, 1 is the
/// node with the next id, and so on.
class Shop : public broker::World {
 public:
  using World::World;

  Machine number(std::size_t distance) const {
    return static_cast<Machine>((leader_.value - 1 + distance) % cluster.nodes.size() + 1);
  }
  MqttNode& at(std::size_t distance) { return cluster.node(NodeId{number(distance)}); }
  MqttSession& new_session(std::uint32_t expiry_s = 0) {
    return stage.session("client" + std::to_string(++clients_), expiry_s);
  }
  MqttConnection& client(std::size_t distance) {
    return connect_to(number(distance), new_session());
  }
  MqttConnection& join(std::size_t distance, const Worker& worker = {}) {
    return join(distance, new_session(worker.expiry_s), worker);
  }
  MqttConnection& join(std::size_t distance, MqttSession& session, const Worker& worker) {
    session.receive_maximum = worker.window;
    if (worker.reads_all) session.listener = config::Anonymous::unrestricted;
    MqttConnection& connection = begin_to_connect(number(distance), session);
    connection.set_hanging(worker.hangs);
    await([&] { return connection.is_open(); });
    const std::uint32_t operation = connection.subscribe(worker.filter, {.qos = worker.qos});
    await([&] { return connection.answer(operation).has_value(); });
    return connection;
  }
  void declare(const std::string& id, const queue::Settings& settings) {
    node.call_queues([id, settings](broker::QueueCalls& calls) {
      calls.manage(std::string(auth::kDefaultTenant), id, queue::Declare{settings},
                   [](const queue::Answer&) {});
    });
    pass(200 * kMillisecond);
  }
  void add_stream(const config::StreamOptions& wanted) {
    const auto is_added = std::make_shared<bool>(false);
    node.call_broker([wanted, is_added](broker::Broker& broker) {
      broker.declared_streams().add(wanted,
                                    [is_added](const auto& told) { *is_added = told.ok(); });
    });
    await([&is_added] { return *is_added; });
  }
  /// Lets anonymous clients read only `filter`. Clients of the unrestricted listener are another
  /// user.
  void allow_only(const std::string& filter) {
    auth::DirectorySource source;
    source.access_list = *auth::parse_acl_file("acl", "topic write #\ntopic read " + filter);
    source.unrestricted_listeners = true;
    source.version = ++reloads_ << 32;
    const auth::DirectoryRef users = *auth::Directory::make(std::move(source));
    for (const auto& one : cluster.nodes) one->set_users(users);
    pass(100 * kMillisecond);
  }
  /// Calls allow_only("a/own/#"), and returns an offline subscriber that may read everything.
  MqttSession& absent_worker(const std::string& filter = kGroup) {
    allow_only("a/own/#");
    MqttSession& session = new_session(broker::kHour);
    join(2, session, {.filter = filter, .reads_all = true}).disconnect();
    pass(100 * kMillisecond);
    return session;
  }
  /// Returns the queue as node 0 has it. Requires: there is exactly one queue.
  const queue::Queue& only_queue() { return *queues_of(at(0)).at(0); }

  void await(const std::function<bool()>& is_done) {
    const Micros end = scheduler.now() + 10 * kSecond;
    while (!is_done() && scheduler.now() < end) pass(100);
    expect(is_done(), "liveness", "the script waits in vain");
  }
  void expect(bool holds, const char* checker, const std::string& otherwise) {
    if (!holds && first_.none()) first_ = {checker, otherwise};
  }
  void expect_got(const MqttConnection& member, std::size_t wanted, const char* checker = "I9") {
    const std::size_t got = delivered(member);
    expect(got == wanted, checker,
           member.client() + " got " + std::to_string(got) + ", not " + std::to_string(wanted));
  }
  const Violation& violation() const { return first_; }
  Violation verdict() {
    pass(2 * kSecond);
    for (const std::string& what : {miscount_of_queues(cluster), left_in_queues(cluster, placed)}) {
      expect(what.empty(), "queues", what);
    }
    return first_;
  }

 private:
  const NodeId leader_ = node.leader_of(queue::inbox_of(kGroup));
  std::size_t clients_ = 0;
  std::uint64_t reloads_ = 0;
  Violation first_;
};

}  // namespace skald::sim
