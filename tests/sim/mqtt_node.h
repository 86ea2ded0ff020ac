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

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/random.h"
#include "config/base/store_kind.h"
#include "config/options.h"
#include "mqtt/broker/broker.h"
#include "mqtt/broker/connection.h"
#include "mqtt/broker/route_keeper.h"
#include "mqtt/tenant/usage.h"
#include "tests/sim/disk.h"
#include "tests/sim/mqtt_links.h"
#include "tests/sim/scheduler.h"
#include "tests/sim/trace.h"

namespace skald::stores {
struct Ready;
}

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
  std::size_t flush_bytes = 4000;   // of a store's log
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

class MqttNode final : private broker::Shared, private MqttLinks::End {
 public:
  MqttNode(NodeId id, const MqttNodeOptions& options, MqttCluster& cluster, Scheduler& scheduler,
           Trace& trace, Random random);
  ~MqttNode();

  NodeId id() const { return id_; }
  /// The process starts; it serves some time later.
  void start();
  void crash();
  /// The process stands still.
  void pause(Micros duration);
  /// Lets other nodes lead its ranges, as before a stop. `done` runs in an event of its own.
  void hand_over(std::function<void()> done);
  /// The next write of that store's data fails, and for so long the data cannot be reopened.
  void break_data(StoreKind kind, Micros duration);
  /// Closes all clients at once: Broker::send_away().
  void send_clients_away();
  /// Splits the inbox range that holds the hash byte of `hint`, if this node leads it.
  bool split_inbox(std::uint64_t hint, RangeId child);
  std::size_t inbox_splits() const;
  /// The node that leads the range of this client's session, as far as this one knows.
  NodeId leader_of(const std::string& client) const;
  /// It has its leases, and does not stand still.
  bool may_act() const { return up_ && paused_until_ == 0 && leases().may_act(); }
  bool serves() const { return serves_; }
  bool is_up() const { return up_; }
  /// Nothing is under way in brokers and stores.
  std::string unrest();
  /// The newest ended lives of all nodes, as far as the ranges here know.
  void gather_ended(std::map<NodeId, LifeNumber>& newest) const;
  /// At rest: a range here that has not ended one of these lives, or has routes of it. Empty: none.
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
  class StoreShell;
  using Socket = MqttSocket;
  using Letter = std::function<void()>;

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
  LifeNumber ended(NodeId node) const override;
  broker::Leases leases() const override;
  // MqttLinks::End
  void on_peer(Machine peer, bool connected) override;
  bool answers() const override { return paused_until_ == 0; }

  /// An actor by its number: loops from 0 on, then these.
  using Actor = std::uint32_t;
  static constexpr Actor kKeeper = 100;
  static constexpr Actor kStores = 200;  // and the kind of store
  StoreShell& store(StoreKind kind) const { return *stores_[static_cast<std::size_t>(kind) - 1]; }

  /// Messages are in the mailbox at once; each is handled some time after the one before.
  void post(Actor to, Letter letter);
  void work(Actor actor);
  /// Not run when the process is gone by then.
  void after(Micros delay, Letter letter);
  /// Runs it now, or when the process goes on.
  void awake(Letter letter);
  std::uint64_t wall_us() const { return wall_base_ + scheduler_.now(); }
  unsigned first_inbox_ranges() const { return alone() ? 4 : 2; }
  bool alone() const { return options_.nodes == 1; }
  Machine machine() const { return static_cast<Machine>(id_.value); }
  void beat(std::uint64_t beat_ms);
  void watch_life();
  void life_is_silent(Life life);
  Life life_before() const { return {id_, LifeNumber{life_.number.value - 1}}; }
  void maybe_begin_life();
  void serve();
  void request(StoreKind of, Actor asker, broker::Requests requests);
  void carry_out_keeper();
  void carry_out(StoreKind kind, stores::Ready& ready);
  void tell_loops(stores::Ready& ready);
  void send_replies(StoreKind of, Actor asker, broker::Replies replies);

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
  void ask_inboxes(Actor asker, broker::InboxAsk ask);
  mqtt::TimeMs held_since_ms() const;

  const NodeId id_;
  const MqttNodeOptions options_;
  MqttCluster& cluster_;
  Scheduler& scheduler_;
  Trace& trace_;
  Random random_;
  Disk disk_;
  std::uint64_t wall_base_;
  std::vector<std::unique_ptr<StoreShell>> stores_;  // dist, inbox, retain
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
  std::uint64_t hash_seed_ = 0;
  std::map<NodeId, LifeNumber> ended_;
  Micros life_until_ = 0;
  bool life_ended_ = false;
  std::shared_ptr<const retain::Messages> retained_;
  std::uint64_t retained_version_ = 0;
  class Journal;
  class Totals;
  std::unique_ptr<Totals> totals_;
  std::set<StoreKind> ending_;    // stores that end the life before this one
  std::size_t handing_over_ = 0;  // stores
  Letter on_handed_over_;
};

}  // namespace skald::sim
