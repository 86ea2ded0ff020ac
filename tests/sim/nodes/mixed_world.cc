#include "tests/sim/nodes/mixed_world.h"

#include <bitset>
#include <deque>
#include <map>

#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "tests/sim/nodes/operator_requests.h"
#include "tests/sim/nodes/rule_shell.h"

namespace skald::sim {
namespace {

class MixedWorld {
 public:
  explicit MixedWorld(const ShopOptions& options)
      : options_(options), random_(mix_seed(options.seed) ^ 0x5a3a) {}

  Outcome run(bool loud) {
    draw_wrong_clock(options_.seed, shop_.cluster, shop_.scheduler);
    set_up();
    for (const Micros end = now() + random_.between(5, 20) * kSecond; now() < end; step()) {
      if (has_[kFaults] && now() >= fault_until_ && random_.one_in(300))
        fault_until_ = begin_outage(shop_, options_, random_, stats_);
      if (has_[kFaults] && random_.one_in(500)) split_somewhere(shop_, options_, random_, stats_);
      if (random_.one_in(50)) change_a_setting();
      if (random_.one_in(15)) operate();
      if (random_.one_in(6)) publish(any_client());
      if (has_[kReceipts] && random_.one_in(20)) send_command();
      if (has_[kReconnects] && random_.one_in(100))
        disturb(clients_[random_.below(clients_.size())]);
    }
    steps(10 * kSecond);
    while (requests_.check_open() > 0 && shop_.violation().none()) step();
    if (has_[kQuotas]) lift_quotas();
    if (has_[kRights]) shop_.allow_only("#");
    for (const Micros end = now() + 400 * kSecond; now() < end && !missing().empty();)
      steps(kSecond);
    steps(10 * kSecond);
    shop_.expect(missing().empty(), "I1", missing());
    shop_.expect(requests_.answered() > 0, "operations", "every request was refused");
    if (has_[kStream]) check_stream();
    for (const auto& one : shop_.placed) shop_.expect(one->fault.empty(), "protocol", one->fault);
    shop_.expect(miscount_of_queues(shop_.cluster).empty(), "queues", "a queue has miscounted");
    return outcome_of(shop_, stats_, loud);
  }

 private:
  using Message = session::testing::Message;
  using QoS = codec::QoS;
  enum Feature : std::uint8_t {
    kQueue,
    kShared,
    kStream,
    kRetention,
    kDelays,
    kRule,
    kReceipts,
    kRights,
    kQuotas,
    kPresence,
    kReconnects,
    kFaults,
    kFeatures
  };
  /// The purpose of a subscription, and its identifier.
  enum Use : std::uint8_t {
    kPlain = 1,
    kJobs,
    kDeadJobs,
    kMember,
    kReplay,
    kRows,
    kDeadRows,
    kCommands,
    kEvents,
    kUses
  };
  struct Subscription {
    Use use;
    std::string filter;
    QoS qos = QoS::at_least_once;
  };
  struct Client : Roamer {
    Micros away_until = 0;
    std::deque<Message> refusals{};  // it answers them with the next step
  };
  struct Fate {
    bool is_acked = false;
    bool is_command = false;
    bool comes_once = false;
    Micros due = 0;
    std::bitset<kUses> came{};
  };
  static constexpr std::uint64_t kLeastStreamBytes = 40'000;

  Micros now() const { return shop_.scheduler.now(); }
  Client& any_client() { return clients_[random_.below(3)]; }
  QoS any_qos() { return random_.one_in(2) ? QoS::at_least_once : QoS::exactly_once; }
  static bool is_bad_job(std::uint64_t number) { return number % 9 == 0; }

  MqttNodeOptions draw_nodes() {
    MqttNodeOptions nodes = draw_shop_nodes(options_.nodes, random_);
    config::TenantSettings settings;
    settings.set(config::TenantKey::presence, has_[kPresence] ? 1 : 0);
    nodes.config.tenants = {{std::string(auth::kDefaultTenant), settings}};
    nodes.has_admin = true;
    if (has_[kRule]) nodes.config.sinks = {rule_options_};
    return nodes;
  }

  // -- clients

  /// The fourth client is a further worker, and the only one whose rights change.
  void set_up() {
    shop_.stage.history.log("# features " + has_.to_string());
    for (const auto& node : shop_.cluster.nodes) node->on_begin_anew = [] {};
    shop_.allow_only("#");
    for (int i = 0; i < 4; ++i) add_client(i < 3);
    steps(kSecond);
    subscribe(any_client(), {kPlain, "a/#", plain_qos_});
    subscribe(clients_[0], {kCommands, "cmd", any_qos()});
    // A QoS 2 job that has moved to a session is lost with the right to it after a reconnect.
    const bool may_lose = has_[kRights] && (has_[kReconnects] || has_[kFaults]);
    const QoS guest_qos = may_lose ? QoS::at_least_once : any_qos();
    if (has_[kQueue]) {
      shop_.declare("$share/dead/$dead-letters/dead", {});
      shop_.declare(kGroup, draw_queue());
      subscribe(any_client(), {kDeadJobs, "$share/dead/a/#"});
      subscribe(any_client(), {kJobs, random_.one_in(2) ? "$queue/g" : kGroup, any_qos()});
      subscribe(clients_[3], {kJobs, "$queue/g", guest_qos});
    }
    if (has_[kShared]) {
      const std::string group = random_.one_in(2) ? "$share/h/a/#" : "$oshare/h/a/#";
      subscribe(any_client(), {kMember, group, any_qos()});
      subscribe(clients_[3], {kMember, group, guest_qos});
    }
    if (has_[kStream]) {
      shop_.add_stream({.name = "s", .filter = "a/#", .partitions = 2});
      subscribe(any_client(), {kReplay, "$replay/s/earliest/a/#"});
    }
    if (has_[kRule]) {
      shop_.declare("$share/rows/r/#", {});
      subscribe(any_client(), {kRows, "$queue/rows"});
      subscribe(any_client(), {kDeadRows, "$queue/dead:r"});
    }
    if (has_[kPresence]) subscribe(clients_[1], {kEvents, "$SYS/brokers/+/clients/+/connected"});
    connacks_before_ = shop_.count(" rc=0 sp=");
  }

  void add_client(bool reads_all) {
    Client& client = clients_.emplace_back(Client{{shop_.new_session(broker::kHour)}});
    MqttSession& session = client.session;
    if (reads_all) session.listener = config::Anonymous::unrestricted;
    session.receive_maximum = static_cast<std::uint16_t>(1U << random_.below(7));
    session.padding = random_.below(1000);
    session.on_acked = [this](std::uint64_t number) { fates_[number].is_acked = true; };
    session.takes = [this, &client](const Message& message) { return take(client, message); };
  }

  void subscribe(Client& client, const Subscription& wanted) {
    MqttConnection& connection = *client.connection;
    const std::uint32_t operation =
        connection.subscribe(wanted.filter, {.qos = wanted.qos}, wanted.use);
    shop_.await([&] {
      return connection.answer(operation) && !codec::is_error(*connection.answer(operation));
    });
    shop_.stage.history.log("# " + client.session.client + " has " + wanted.filter);
  }

  /// Returns true if the client refuses the message.
  bool take(Client& client, const Message& message) {
    if (client.session.unreleased.contains(message.packet_id)) return false;
    const std::uint64_t number = std::stoull(message.payload);
    const std::uint32_t use = message.subscription_ids.at(0);
    const std::string what = "message " + std::to_string(number);
    Fate& fate = fates_.at(number);
    shop_.expect(now() >= fate.due, "delay", what + " came early");
    shop_.expect(use != kPlain || !fate.comes_once || !fate.came[use], "I2", what + " came twice");
    shop_.expect(use != kDeadRows || number % 13 == 0, "I9", what + " is a good row, but dead");
    if (use == kJobs && is_bad_job(number)) {
      client.refusals.push_back(message);
      return true;
    }
    fate.came.set(use);
    return false;
  }

  void step() {
    for (Client& client : clients_) {
      if (now() >= client.away_until) client.keep_connected(shop_, random_);
      for (const Message& one : std::exchange(client.refusals, {})) {
        if (client.is_open()) client.connection->refuse(one);
      }
    }
    if (has_[kRule]) rule_.step(shop_.at(random_.below(options_.nodes)), now() / kMillisecond);
    requests_.check_open();
    shop_.pass(10 * kMillisecond);
  }
  void steps(Micros time) {
    for (const Micros end = now() + time; now() < end;) step();
  }

  void disturb(Client& client) {
    if (!client.is_open()) return;
    random_.one_in(2) ? client.connection->abort() : client.connection->disconnect();
    client.away_until = now() + random_.below(2 * kSecond);
  }

  void publish(Client& client) {
    for (std::uint64_t left = random_.one_in(10) ? 20 : 1;
         left > 0 && client.connection->room() > 0; --left) {
      const std::uint64_t delay_s = has_[kDelays] && random_.one_in(3) ? random_.between(1, 8) : 0;
      const std::string prefix = delay_s == 0 ? "" : "$delayed/" + std::to_string(delay_s) + "/";
      const QoS qos = any_qos();
      client.connection->publish(prefix + "a/" + std::to_string(random_.below(5)), qos);
      fates_[shop_.stage.history.last_message()] = {
          .comes_once = std::min(qos, plain_qos_) == QoS::exactly_once,
          .due = now() + delay_s * kSecond};
    }
  }

  // -- operators

  void operate() {
    const std::uint64_t which = random_.below(8);
    const std::string& client = clients_[random_.below(clients_.size())].session.client;
    if (which == 0) return requests_.give_harmless_command();
    if (which == 1) return publish_as_operator();
    if (which == 2 && has_[kReconnects]) return requests_.ask(admin::Disconnect{{{}, client}});
    requests_.ask_any_question(client);
  }

  void publish_as_operator() {
    const std::uint64_t number = shop_.stage.history.new_message();
    Fate& fate = fates_[number];
    requests_.ask(
        admin::Publish{{}, {.topic = "a/0", .payload = std::to_string(number)}},
        [&fate](const admin::Answer& answer) { fate.is_acked = answer.is<admin::Done>(); });
  }

  void send_command() {
    const std::uint64_t number = shop_.stage.history.new_message();
    Fate& fate = fates_[number] = {.is_command = true};
    admin::SendMessage send;
    send.client.id = clients_[0].session.client;
    send.topic = "cmd";
    send.payload = std::to_string(number);
    send.wait_s = random_.below(2);
    requests_.ask(send, [this, &fate](const admin::Answer& answer) {
      if (!answer.is<admin::Receipts>()) return;
      const admin::ReceiptInfo& receipt = answer.get<admin::Receipts>().receipts.at(0);
      fate.is_acked = !receipt.is_final;
      shop_.expect(receipt.state != "acknowledged" || fate.came[kCommands], "I1",
                   "a receipt tells of an ack that was never sent");
    });
  }

  queue::Settings draw_queue() {
    return {.ordered = random_.one_in(3),
            .max_bytes = random_.one_in(4) ? 10'000U : 1U << 30,
            .max_deliveries = static_cast<std::uint32_t>(random_.between(1, 3)),
            .dead_letters = "dead",
            .retry_delay_s = static_cast<std::uint32_t>(random_.below(2)),
            .prefetch = random_.one_in(2) ? 0U : 2U};
  }

  void change_a_setting() {
    const std::uint64_t which = random_.below(4);
    shop_.stage.history.log("# change " + std::to_string(which));
    if (which == 0 && has_[kQueue]) {
      const queue::Settings drawn = draw_queue();
      admin::DeclareQueue declare;
      declare.id.name = "g";
      declare.texts = {{"filter", "a/#"}, {"dead_letters", drawn.dead_letters}};
      declare.flags = {{"ordered", drawn.ordered}};
      declare.numbers = {{"max_bytes", drawn.max_bytes},
                         {"max_deliveries", drawn.max_deliveries},
                         {"retry_delay_s", drawn.retry_delay_s},
                         {"ack_timeout_s", drawn.ack_timeout_s},
                         {"prefetch", drawn.prefetch}};
      requests_.ask(declare);
    } else if (which == 1 && has_[kStream]) {
      const std::uint64_t bytes = kLeastStreamBytes << (random_.one_in(2) ? 10 : random_.below(3));
      admin::SetStream set;
      set.id.name = "s";
      set.texts = {{"max_bytes", has_[kRetention] ? std::to_string(bytes) : ""},
                   {"replay_rate", random_.one_in(2) ? "0" : "200"}};
      requests_.ask(set);
    } else if (which == 2 && has_[kRights]) {
      constexpr const char* kReadable[] = {"#", "#", "a/1", "other"};
      shop_.allow_only(kReadable[random_.below(std::size(kReadable))]);
    } else if (which == 3 && has_[kQuotas]) {
      set_quotas(random_.one_in(2));
    }
  }

  void set_quotas(bool are_tight) {
    constexpr const char* kLimits[] = {"TotalQueueBytes", "TotalPersistentSessionSpaceBytes"};
    const bool by_disk = are_tight && (random_.one_in(2) || options_.seed % 4 < 2);
    has_set_total_ |= are_tight && !by_disk;
    const std::uint64_t tight = are_tight && !by_disk ? random_.below(2) : std::size(kLimits);
    for (unsigned i = 0; i < std::size(kLimits); ++i) {
      const std::string value = i == tight ? std::to_string(random_.between(10'000, 100'000)) : "";
      requests_.ask(admin::SetLimit{{}, kLimits[i], value}, [this, i](const admin::Answer& answer) {
        if (answer.is<admin::Done>()) limits_lifted_ |= 1U << i;
      });
    }
    for (const auto& node : shop_.cluster.nodes)
      node->capacity.disk = by_disk ? node->used_disk() + random_.below(200'000) : 1ULL << 40;
  }

  // -- the end

  void lift_quotas() {
    constexpr unsigned kBoth = 3;
    limits_lifted_ = 0;
    for (const Micros end = now() + 60 * kSecond; limits_lifted_ != kBoth && now() < end;) {
      set_quotas(false);
      steps(kSecond);
    }
    shop_.expect(limits_lifted_ == kBoth, "operations", "a limit cannot be reset");
  }

  /// Names the first message that is still owed; empty if there is none.
  std::string missing() const {
    for (const auto& [number, fate] : fates_) {
      const std::bitset<kUses>& came = fate.came;
      const char* const lacks =
          !fate.is_acked    ? nullptr
          : fate.is_command ? (came[kCommands] ? nullptr : "its device")
          : has_[kQueue] && !came[kJobs] && !came[kDeadJobs]     ? "a worker or the dead letters"
          : has_[kStream] && !has_[kRetention] && !came[kReplay] ? "the stream's reader"
          : has_[kRule] && !came[kRows] && !came[kDeadRows]      ? "the rule's rows or dead letters"
          : has_[kShared] && !has_set_total_ && !came[kMember]   ? "the group"
          : !has_set_total_ && !came[kPlain]                     ? "the session"
                                                                 : nullptr;
      if (lacks != nullptr)
        return "message " + std::to_string(number) + " has not reached " + lacks;
    }
    const bool lacks_events =
        has_[kPresence] && !has_[kQuotas] &&
        clients_[1].session.presence.size() + connacks_before_ < shop_.count(" rc=0 sp=");
    return lacks_events ? "a connection has had no presence event" : "";
  }

  void check_stream() {
    constexpr std::uint64_t kBlockBytes = 64 << 10;
    std::uint64_t kept = 0;
    std::uint64_t bytes = 0;
    for (range::Range* range : shop_.node.ranges(StoreKind::inbox)) {
      stores::inbox_of(*range).streams().visit({}, [&](const auto&, const stream::Partition& one) {
        const std::string has = "a partition has " + std::to_string(one.bytes()) + " bytes";
        kept += one.messages();
        bytes += one.bytes();
        shop_.expect(bytes <= one.declaration().settings.limits.max_bytes + 2 * kBlockBytes,
                     "retention", "the partitions have " + std::to_string(bytes) + " bytes");
        shop_.expect(one.bytes() <= std::max(one.max_bytes(), kBlockBytes), "retention", has);
        shop_.expect(one.first() == 0 || one.messages() > 0, "retention", has);
        return true;
      });
    }
    const MqttConnection& reader =
        shop_.join(0, {.filter = "$replay/s/earliest/a/#", .reads_all = true});
    steps(2 * kSecond + kept * kSecond / 100);
    shop_.expect_got(reader, kept, "retention");
  }

  const ShopOptions options_;
  Random random_;
  const std::bitset<kFeatures> has_{random_.next() | (options_.seed % 2 * mix_seed(options_.seed))};
  const QoS plain_qos_ = any_qos();
  const config::SinkOptions rule_options_{
      .name = "r",
      .filter = "a/#",
      .select =
          "SELECT iif(CAST(payload AS INTEGER) % 13, 'r/x', '#') AS topic, payload FROM messages",
      .type = config::SinkType::mqtt,
      .retry_max_s = 2};
  RuleShell rule_{rule_options_};
  Shop shop_{draw_nodes(), 2};
  OperatorRequests requests_{shop_, random_.fork()};
  unsigned limits_lifted_ = 0;  // a bit for each that the cluster has confirmed
  bool has_set_total_ = false;
  std::deque<Client> clients_;
  std::map<std::uint64_t, Fate> fates_;  // by the number of the message
  std::size_t connacks_before_ = 0;
  Micros fault_until_ = 0;
  Stats stats_;
};

}  // namespace

Outcome run_mixed(const ShopOptions& options, bool loud) { return MixedWorld(options).run(loud); }

}  // namespace skald::sim
