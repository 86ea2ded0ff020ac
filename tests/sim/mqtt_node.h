// A simulated MQTT node: real loop brokers, the route keeper and the three stores, wired by lanes
// that keep their order and take their time.
//
// It is what actors/ is to the real ones: each actor has a mailbox, whose messages it takes one
// after the other, and a loop ends its rounds some time after its inputs. A crash takes the process
// and with it all that was not on the disk; its clients see their connections break.
//
// Several nodes are a cluster (MqttCluster). Then a node serves its clients only while it may
// (design.md section 4), and begins anew when the others have ended its life.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/random.h"
#include "config/options.h"
#include "mqtt/broker/broker.h"
#include "mqtt/broker/connection.h"
#include "mqtt/broker/route_keeper.h"
#include "mqtt/tenant/usage.h"
#include "tests/sim/disk.h"
#include "tests/sim/mqtt_links.h"
#include "tests/sim/mqtt_store.h"
#include "tests/sim/scheduler.h"
#include "tests/sim/trace.h"

namespace skald::sim {

struct MqttNodeOptions {
  std::uint16_t loops = 2;
  std::uint32_t nodes = 1;
  std::uint32_t voters = 1;
  /// Without a `[cluster]` section; see broker::Node::visitors. Only with one node.
  bool has_visitors = true;
  config::Options config{};
  DiskOptions disk{};
  Micros message_delay = 200;       // between two actors, at most
  Micros network_delay = 2000;      // between a client and its socket, at most
  std::size_t socket_bytes = 8192;  // what the network holds for a client that does not read
  std::uint32_t flush_one_in = 40;  // ticks of a store
  Micros clock_skew = 0;            // between the wall clocks of two nodes, at most
};

/// The client's end of a connection.
class MqttClientEnd {
 public:
  virtual ~MqttClientEnd() = default;
  virtual void on_bytes(std::string_view bytes) = 0;
  /// The broker has closed it, or its process is gone. Nothing comes any more.
  virtual void on_closed() = 0;
};

class MqttNode;
class MqttSocket;

/// The nodes and what connects them.
struct MqttCluster {
  MqttCluster(const MqttNodeOptions& options, const NetworkOptions& network, Scheduler& scheduler,
              Trace& trace, Random random);

  MqttNode& node(NodeId id) { return *nodes[id.value - 1]; }

  MqttLinks links;
  std::vector<std::unique_ptr<MqttNode>> nodes;  // number 1 comes first
};

class MqttNode final : private MqttStore::Host, private broker::Shared, private MqttLinks::End {
 public:
  MqttNode(NodeId id, const MqttNodeOptions& options, MqttCluster& cluster, Scheduler& scheduler,
           Trace& trace, Random random);
  ~MqttNode() override;

  NodeId id() const { return id_; }
  /// The process starts; it serves some time later.
  void start();
  void crash();
  /// The process stands still.
  void pause(Micros duration);
  /// As a post office does when it has been without a serve lease for long.
  void send_clients_away();
  /// Splits the inbox range that holds the hash byte of `hint`, if this node leads it.
  bool split_inbox(std::uint64_t hint, RangeId child);
  std::size_t inbox_splits() const;
  bool serves() const { return serves_; }
  bool is_up() const { return up_; }
  /// Nothing is under way in brokers and stores.
  std::string unrest();
  /// See MqttStore::left_of.
  void gather_ended(std::map<NodeId, LifeNumber>& newest) const;
  std::string left_of(const std::map<NodeId, LifeNumber>& ended) const;

  // -- for clients. `socket` names a connection, of whichever process.

  /// 0: nobody listens.
  std::uint64_t connect(std::uint16_t loop, MqttClientEnd& client);
  void write(std::uint64_t socket, std::string bytes);
  /// The client closes in good order, or breaks the connection: then its last bytes may be lost.
  void close(std::uint64_t socket, bool abort);
  /// Whether the client reads.
  void set_reading(std::uint64_t socket, bool reading);

  Disk& disk() { return disk_; }
  /// The broker has told that it passes a message of the client over.
  std::function<void(const std::string& client, std::string_view payload)> on_drop;
  /// The other nodes end its life, whether it knows or not.
  std::function<void()> on_life_over;
  /// It has to be started anew.
  std::function<void()> on_begin_anew;

 private:
  struct Loop;
  using Socket = MqttSocket;
  using Letter = std::function<void()>;

  // MqttStore::Host
  void on_applied(MqttStore& store, range::Range& range) override;
  void on_reply(MqttStore& store, MqttStore::Asker asker, std::uint64_t id,
                const range::Reply& reply) override;
  void on_round(MqttStore& store) override;
  Life life() const override { return {id_, serves_ ? life_.number : LifeNumber{}}; }
  std::uint64_t wall_us() const override { return wall_base_ + scheduler_.now(); }
  void awake(Letter letter) override;
  bool send(MqttStore& store, NodeId to, bool control, const wire::StoreFrame& frame) override;
  void announce(MqttStore& store, const landscape::StoreAnnouncement& says) override;
  void life_is_silent(Life life) override;
  void life_is_over(Life life) override;
  void have_lapsed(const std::vector<Life>& lives) override;
  // broker::Shared
  std::string_view intern(std::string_view tenant) override;
  std::shared_ptr<const retain::RetainSnapshot> newer_retained(std::uint64_t& version) override;
  session::Stuck stuck_of(const inbox::Name& name, inbox::Incarnation birth) override {
    return stuck_.of(name, birth);
  }
  void ended_behind(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq) override {
    stuck_.ended(name, birth, seq);
  }
  std::uint64_t silent_us(NodeId node) const override;
  LifeNumber ended(NodeId node) const override { return dist_.ended_life(node); }
  bool may_act() const override;
  bool is_alive() const override { return alone() || scheduler_.now() < dist_.lives().until_us(); }
  // MqttLinks::End
  void on_peer(Machine peer, bool connected) override;
  bool answers() const override { return paused_until_ == 0; }

  /// An actor by its number: loops from 0 on, then these.
  using Actor = std::uint32_t;
  static constexpr Actor kKeeper = 100;
  static constexpr Actor kStores = 200;  // and the kind of store
  static Actor actor_of(StoreKind kind) { return kStores + static_cast<Actor>(kind); }
  static Actor actor_of(const MqttStore& store) { return actor_of(store.kind()); }
  std::array<MqttStore*, 3> stores() { return {&dist_, &inbox_, &retain_}; }
  MqttStore& store(StoreKind kind) { return *stores()[static_cast<std::size_t>(kind) - 1]; }

  /// Messages are in the mailbox at once; each is handled some time after the one before.
  void post(Actor to, Letter letter);
  void work(Actor actor);
  /// Not run when the process is gone by then.
  void after(Micros delay, Letter letter);
  bool alone() const { return options_.nodes == 1; }
  Machine machine() const { return static_cast<Machine>(id_.value); }
  void tick_stores();
  void watch_life();
  void told_over(Life life) {
    if (serves_ && life == life_ && on_life_over) on_life_over();
  }
  void maybe_begin_life();
  void serve();
  void carry_out_keeper();
  void send_replies(StoreKind of);

  // mqtt_loops.cc
  void tick_loops();
  /// What the shell does around each input of a broker.
  void input(Loop& loop, const std::function<void(broker::Broker&)>& what);
  void tell(std::uint16_t loop, std::function<void(broker::Broker&)> what);
  void tell_loop_of(std::uint64_t session, std::function<void(broker::Broker&)> what);
  void end_round(Loop& loop);
  void carry_out(Loop& loop);
  void send_to_nodes(broker::Ready& ready);
  void answer_for_earlier_life(const wire::LaneBatch& batch);
  void ask_inboxes(std::uint16_t loop, broker::InboxAsk ask);
  void carry_out_sessions();
  mqtt::TimeMs held_since_ms() const;
  Micros act_until() const;

  const NodeId id_;
  const MqttNodeOptions options_;
  MqttCluster& cluster_;
  Scheduler& scheduler_;
  Trace& trace_;
  Random random_;
  Disk disk_;
  std::uint64_t wall_base_;
  MqttStore dist_, inbox_, retain_;
  std::uint64_t process_ = 0;
  bool up_ = false;
  bool serves_ = false;
  bool begins_ = false;
  Life life_;

  // Of the process:
  Micros paused_until_ = 0;
  std::deque<Letter> deferred_;  // while it stands still
  std::map<Actor, std::deque<Letter>> mailboxes_;
  std::unique_ptr<broker::RouteKeeper> keeper_;
  std::vector<std::unique_ptr<Loop>> loops_;
  std::map<std::uint64_t, std::unique_ptr<Socket>> sockets_;
  std::uint64_t last_socket_ = 0;
  std::map<std::string, std::unique_ptr<std::string>, std::less<>> names_;
  std::unique_ptr<dispatch::NodeReceivers> receivers_;
  std::unique_ptr<inbox::Visitors> visitors_;
  session::StuckMessages stuck_;
  std::shared_ptr<const retain::RetainSnapshot> retained_;
  std::uint64_t retained_version_ = 0;
  class Journal;
  class Totals;
  std::unique_ptr<Totals> totals_;
  /// Of this round, by store and asker.
  std::map<std::pair<StoreKind, Actor>, broker::Replies> replies_;
  std::size_t lives_to_end_ = 0;
};

}  // namespace skald::sim
