// Runs the stores of three nodes in one process. They form one cluster, every range gets three
// voters, each node reaches every range, and two nodes keep working when the third stops.
#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <chrono>
#include <functional>
#include <future>
#include <memory>

#include "actors/cluster/cluster_actor.h"
#include "actors/loop/envelope.h"
#include "actors/messages/admin.h"
#include "actors/messages/cluster.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/requests.h"
#include "actors/messages/store.h"
#include "actors/store/store_actor.h"
#include "config/base/release.h"
#include "kv/host/store_id.h"
#include "kv/route/router.h"
#include "kv/store/memory_engine.h"
#include "kv/store/memory_log_store.h"
#include "mqtt/broker/dispatch/receivers.h"
#include "mqtt/operations/admin/operations/ranges.h"
#include "mqtt/operations/problems/watch.h"
#include "mqtt/state/dist/codec.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/journal/buffer.h"
#include "tests/actors/local_network.h"
#include "tests/actors/receive.h"

namespace skald::actors::store_cluster_test {
namespace {

constexpr std::chrono::seconds kTimeout{60};

/// Lets the nodes work for a moment.
void pause() { std::promise<void>().get_future().wait_for(std::chrono::milliseconds(5)); }

void until(const std::function<bool()>& so) {
  const auto deadline = std::chrono::steady_clock::now() + kTimeout;
  while (!so()) {
    BOOST_REQUIRE(std::chrono::steady_clock::now() < deadline);
    pause();
  }
}

/// A node without loops and clients.
class Member {
 public:
  Member(caf::actor_system& system, LocalSwitch& local_switch, std::uint64_t number)
      : system_(system), network_(local_switch, NodeId{number}), self_(system) {
    state_.records.publish(std::make_shared<const records::Table>());
    state_.tenant_rules.publish(std::make_shared<const setup::Rules>(
        setup::Rules{{}, std::make_shared<const config::Options>(state_.options)}));
    state_.epoch = {NodeId{number}, EpochNumber{1}};
    state_.problems = std::make_shared<problem::Watch>(NodeId{number}, "node", number);
    state_.journal = std::make_shared<journal::Buffer>("node");
    state_.seed = number * 1000;
    state_.connections = std::vector<std::atomic<std::uint64_t>>(1);
    state_.network = &network_;
    state_.clock.settle();
    control_.start();
    landscape::Introduction says;
    says.node = state_.epoch.node;
    says.name = "node" + std::to_string(number);
    says.endpoint = "n" + std::to_string(number) + ":1";
    says.supported_level = kRelease.level;
    says.seeds = {"n1:1", "n2:1", "n3:1"};
    state_.cluster = spawn_pinned<ClusterActor>(
        control_, state_, cluster::Start{.self = says, .seed = state_.seed}, caf::actor(self_));
  }
  ~Member() { stop(); }

  /// Waits until the node knows its cluster, then opens the stores and waits until they are usable.
  ClusterId begin() {
    landscape::NodeStatus decided;
    while (!decided.cluster) {
      receive(self_,
              [&](const ClusterChanged& told) { decided = told.news.status.value_or(decided); });
    }
    state_.lifecycle = {.founds = decided.founds};
    if (!decided.founds) send_from(*self_, state_.cluster, ClusterSettled{});
    log_ = std::make_unique<LogWriter>(std::make_unique<store::MemoryLogStore>(), stats_);
    log_->start();
    background_.start();
    for (const StoreKind kind : kStoreKinds) {
      auto setup = std::make_shared<StoreSetup>(
          state_, kind, std::move(*store::DataStore::open(std::make_unique<store::MemoryEngine>())),
          true, *log_, background_);
      BOOST_REQUIRE(setup->service->store().open({}).ok());
      setup->main = caf::actor(self_);
      loops_.push_back(std::make_unique<Loop>(system_, static_cast<std::uint16_t>(kind)));
      loops_.back()->add_alarm();
      state_.stores[static_cast<std::size_t>(kind)] =
          spawn_pinned<StoreActor>(*loops_.back(), state_, setup);
    }
    for (auto& loop : loops_) loop->start();
    if (decided.founds) {
      wait_until_ready();
      send_from(*self_, state_.cluster, ClusterSettled{});
    }
    return decided.cluster;
  }

  void wait_until_ready() {
    for (; ready_ < std::size(kStoreKinds); ++ready_) {
      receive(self_, [&](const StoreReady& store) {
        state_.ranges[static_cast<std::size_t>(store.store)] = store.ranges;
      });
    }
  }

  /// Reads from range `number` of the store `kind` through this node, and returns the descriptor in
  /// the reply.
  range::Descriptor descriptor(StoreKind kind, std::size_t number) {
    const range::Descriptor& known = state_.ranges[static_cast<std::size_t>(kind)].at(number);
    for (;;) {
      RangeRequests request;
      request.requests.push_back(
          {known.replicas.front().store, known.id, range::ReadRequest{7, 0, {}}});
      send_from(*self_, state_.stores[static_cast<std::size_t>(kind)], std::move(request));
      range::Reply reply;
      receive(self_, [&](const RangeReplies& replies) { reply = replies.replies.front().second; });
      if (reply.outcome == range::Outcome::kDone) return reply.descriptors.front();
      pause();
    }
  }

  /// Adds a route through this node, as its route keeper would.
  void add_route(const std::string& filter) {
    if (!router_) {
      send_from(*self_, state_.stores[1], NodeServes{state_.epoch, {}, {}});
      router_ = std::make_unique<route::Router>(range::CommandChannelId{state_.epoch, 1},
                                                route::RouterOptions{});
      for (const auto& range : state_.ranges[1]) router_->learn(range);
    }
    dist::ChangeRoutes change;
    change.changes.push_back(
        {.kind = dist::RouteChange::Kind::add,
         .route = {.tenant = "t", .filter = filter, .receiver = dist::NodeReceiver{state_.epoch}}});
    router_->submit(1, dist::route_key(change.changes.front().route),
                    dist::encode_command(change, kLevelNow));
    bool done = false;
    until([&] {
      router_->tick(Clock::monotonic_us());
      route::Router::Out out = router_->take();
      for (const auto& result : out.results) done |= result.outcome == range::Outcome::kDone;
      if (!out.requests.empty()) send_from(*self_, state_.stores[1], RangeRequests{out.requests});
      while (self_->has_next_message()) {
        receive(
            self_,
            [&](const RangeReplies& replies) {
              for (const auto& [id, reply] : replies.replies) router_->on_reply(id, reply);
            },
            // Do not block, because the message may be of another kind.
            std::chrono::seconds(0));
      }
      return done;
    });
  }

  /// True if a route to another node matches `topic`. The node's own routes are left out, because
  /// it needs none to reach its own clients.
  bool matches(const std::string& topic) {
    state_.receivers.refresh(receivers_, version_);
    bool found = false;
    receivers_.routes.tries().match("t", topic, [&found](const auto&) { found = true; });
    return found;
  }

  void tell(StoreKind kind, Envelope message) {
    send_from(*self_, state_.stores[static_cast<std::size_t>(kind)], std::move(message));
  }

  /// The dist range as `skald ctl ranges` shows it.
  admin::RangeInfo dist_range() {
    admin::RangeInfo range;
    tell(StoreKind::dist, StatusWanted{});
    receive(self_, [&](const RangesInfo& seen) { range = seen.ranges.at(0); });
    return range;
  }

  /// Skips the range's next log entry, as `skald ctl skip` does.
  bool skip(const admin::RangeInfo& range) {
    bool is_done = false;
    tell(StoreKind::dist,
         OperatorCommand{1, admin::SkipEntry{range.store, range.id, range.applied + 1}});
    receive(self_, [&](const Commanded& done) { is_done = done.answer.is<admin::Done>(); });
    return is_done;
  }

  Network& network() { return network_; }

  /// Stops without notifying anybody, like a kill.
  void stop() {
    if (!state_.cluster) return;
    std::vector<caf::actor> all = {state_.cluster};
    for (const StoreKind kind : kStoreKinds) {
      const caf::actor& store = state_.stores[static_cast<std::size_t>(kind)];
      if (store) all.push_back(store);
    }
    for (const caf::actor& actor : all) {
      self_->monitor(actor);
      caf::anon_send_exit(actor, caf::exit_reason::kill);
    }
    for (std::size_t left = all.size(); left > 0; --left) {
      self_->receive([](const caf::down_msg&) {});
    }
    all.clear();
    state_.cluster = nullptr;
    state_.stores = {};
    background_.stop();
    control_.stop();
    for (auto& loop : loops_) loop->stop();
    if (log_) log_->stop();
  }

 private:
  caf::actor_system& system_;
  NodeState state_;
  LocalNetwork network_;
  Loop control_{system_, 0};
  std::vector<std::unique_ptr<Loop>> loops_;
  Background background_;
  LogStats stats_;
  std::unique_ptr<LogWriter> log_;
  std::unique_ptr<route::Router> router_;
  dispatch::ReceiverTries receivers_;
  std::uint64_t version_ = 0;
  std::size_t ready_ = 0;
  caf::scoped_actor self_;
};

std::size_t voters(const range::Descriptor& range) {
  return static_cast<std::size_t>(std::count_if(
      range.replicas.begin(), range.replicas.end(),
      [](const range::Replica& one) { return one.role == range::Replica::Role::kVoter; }));
}

using Members = std::vector<std::unique_ptr<Member>>;

Members found(caf::actor_system& system, LocalSwitch& local_switch) {
  Members members;
  for (std::uint64_t number = 1; number <= 3; ++number) {
    members.push_back(std::make_unique<Member>(system, local_switch, number));
  }
  const ClusterId cluster = members[0]->begin();
  BOOST_CHECK(members[1]->begin() == cluster);
  BOOST_CHECK(members[2]->begin() == cluster);
  for (auto& member : members) member->wait_until_ready();
  return members;
}

bool wants_votes(const std::string& frame) {
  const auto decoded = wire::decode_store_frame(frame);
  if (!decoded || !std::holds_alternative<range::Packet>(*decoded)) return false;
  const std::vector<range::Body>& bodies = std::get<range::Packet>(*decoded).bodies;
  return std::any_of(bodies.begin(), bodies.end(), [](const range::Body& body) {
    const auto* raft = std::get_if<range::RaftMessage>(&body);
    return raft != nullptr && std::holds_alternative<raft::VoteRequest>(raft->message.body);
  });
}

BOOST_AUTO_TEST_SUITE(store_cluster)

BOOST_AUTO_TEST_CASE(three_nodes_found_replicate_and_lose_one) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  LocalSwitch local_switch;
  const Members members = found(system, local_switch);

  for (auto& member : members) {
    until([&] { return voters(member->descriptor(StoreKind::dist, 0)) == 3; });
    until([&] { return voters(member->descriptor(StoreKind::retain, 0)) == 3; });
    for (std::size_t i = 0; i < 8; ++i) {
      until([&] { return voters(member->descriptor(StoreKind::inbox, i)) == 3; });
    }
  }

  members[1]->add_route("a/1");
  BOOST_CHECK(members[0]->matches("a/1"));
  BOOST_CHECK(members[2]->matches("a/1"));

  local_switch.unplug(NodeId{1});
  members[0]->stop();
  members[2]->add_route("a/2");
  BOOST_CHECK(members[1]->matches("a/2"));
}

/// The network may delay heartbeats between idle nodes; this test holds them back entirely. But
/// when a client's request needs a heartbeat, it must be sent at once, or the request would wait
/// for an election. The test allows retries, because a half-second stall of the test machine also
/// causes an election.
BOOST_AUTO_TEST_CASE(a_request_to_idle_nodes_does_not_wait) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  LocalSwitch local_switch;
  const Members members = found(system, local_switch);
  for (const auto& member : members) {
    until([&] { return voters(member->descriptor(StoreKind::retain, 0)) == 3; });
  }
  bool waits = true;
  for (int i = 0; i < 10 && waits; ++i) {
    local_switch.hold();
    until([&] { return local_switch.holds_one_for(Port::retain_store); });
    for (const auto& member : members) member->descriptor(StoreKind::retain, 0);
    const std::vector<std::string> sent = local_switch.release();
    waits = std::any_of(sent.begin(), sent.end(), wants_votes);
  }
  BOOST_CHECK(!waits);
}

BOOST_AUTO_TEST_CASE(an_operator_skips_an_entry_that_no_replica_can_apply) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  LocalSwitch local_switch;
  const Members members = found(system, local_switch);
  until([&] { return voters(members[0]->descriptor(StoreKind::dist, 0)) == 3; });
  const admin::RangeInfo range = members[0]->dist_range();
  BOOST_TEST(!members[0]->skip(range));
  RangeRequests nonsense;
  nonsense.requests.push_back(
      {store_of(range.leader), range.id,
       range::DataRequest{
           .id = 1000, .boundary_ver = range.boundary_ver, .channel = {}, .bytes = "nonsense"}});
  members[0]->tell(StoreKind::dist, std::move(nonsense));
  std::size_t skipped = 0;
  until([&] {
    for (const auto& member : members) {
      const admin::RangeInfo now = member->dist_range();
      if (!now.halted.empty() && member->skip(now)) ++skipped;
    }
    return skipped == members.size();
  });
  members[1]->add_route("a/1");
  until([&] { return members[0]->matches("a/1") && members[2]->matches("a/1"); });
}

/// A node with a failed disk still has connected clients. It must still evict them when other nodes
/// take over their sessions.
BOOST_AUTO_TEST_CASE(a_store_whose_disk_has_failed_passes_evictions_on) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  LocalSwitch local_switch;
  caf::scoped_actor loop{system};
  const Members members = found(system, local_switch);
  const LivenessEpoch epoch{NodeId{2}, EpochNumber{1}};
  members[1]->tell(StoreKind::inbox, NodeServes{epoch, {caf::actor(loop)}, {}});
  members[1]->tell(StoreKind::inbox, DataFlushed{Error{"no space left"}});
  inbox::PeerBatch batch;
  batch.evictions.emplace_back().owner.epoch = epoch;
  members[0]->network().send(
      epoch.node, Channel::bulk, Port::inbox_store,
      wire::encode(wire::Other{inbox::encode_peer_message(std::move(batch), kLevelNow)}));
  bool is_evicted = false;
  const auto take = [&](const InboxBatch& got) { is_evicted = !got.evictions.empty(); };
  while (!is_evicted && receive(loop, take, kTimeout)) {
  }
  BOOST_TEST(is_evicted);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::store_cluster_test
