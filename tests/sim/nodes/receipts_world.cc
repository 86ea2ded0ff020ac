#include "tests/sim/nodes/receipts_world.h"

#include <deque>
#include <utility>

#include "mqtt/broker/direct/receipt_calls.h"

namespace skald::sim {
namespace {

class ReceiptsWorld {
 public:
  explicit ReceiptsWorld(const ShopOptions& options)
      : options_(options),
        random_(mix_seed(options.seed) ^ 0x4ec1),
        shop_(draw_shop_nodes(options.nodes, random_), 2) {}

  Outcome run(bool loud) {
    draw_wrong_clock(options_.seed, shop_.cluster, shop_.scheduler);
    for (const auto& node : shop_.cluster.nodes) node->on_begin_anew = [] {};
    for (const std::uint32_t expiry_s : {0U, 0U, 1U, broker::kHour, broker::kHour, broker::kHour})
      add_device(expiry_s);
    for (const Micros end = now() + random_.between(5, 20) * kSecond; now() < end; step()) {
      if (has_faults_ && now() >= fault_until_ && random_.one_in(300))
        fault_until_ = begin_outage(shop_, options_, random_, stats_);
      if (has_faults_ && random_.one_in(500)) split_somewhere(shop_, options_, random_, stats_);
      for (Device& device : devices_) disturb(device);
      if (random_.one_in(4))
        send(orders_.emplace_back(Order{orders_.size() + 1, random_.below(devices_.size())}));
      if (orders_.empty()) continue;
      Order& recent =
          orders_[orders_.size() - 1 - random_.below(std::min<std::size_t>(orders_.size(), 30))];
      if (random_.one_in(10)) send(recent);
      if (random_.one_in(5)) ask(recent, random_.one_in(2));
    }
    for (const Micros end = now() + 20 * kSecond; now() < end;) step();
    for (Order& order : orders_) {
      order.was_asked = false;
      ask(order, false);
      step();
    }
    for (const Micros end = now() + kSecond; now() < end;) step();
    for (const Order& order : orders_) check(order);
    Outcome outcome = outcome_of(shop_, stats_, loud);
    outcome.stats[Count::kAcked] = std::ranges::count_if(orders_, &Order::is_acked);
    return outcome;
  }

 private:
  using Fate = inbox::Receipt::Outcome;
  struct Device : Roamer {
    Micros away_until = 0;
    bool is_deaf = false;  // it acknowledges nothing more on this connection
  };
  struct Order {
    std::uint64_t number = 0;
    std::size_t device = 0;
    std::uint32_t got = 0;  // without DUP
    bool has_come = false;
    bool is_acked = false;
    bool was_asked = false;
    std::optional<Fate> outcome{};  // the last one seen
    mqtt::TimeMs created_ms = 0;    // of that receipt
    bool is_closed = false;         // it has a final state that forbids another try
  };

  Micros now() const { return shop_.scheduler.now(); }
  static std::string id_of(const Order& order) { return std::to_string(order.number); }
  inbox::Name client_of(const Order& order) const {
    return {std::string(auth::kDefaultTenant), devices_[order.device].session.client};
  }

  void add_device(std::uint32_t expiry_s) {
    Device& device = devices_.emplace_back(Device{{shop_.new_session(expiry_s), "cmd"}});
    if (random_.one_in(3)) device.qos = codec::QoS::exactly_once;
    device.session.receive_maximum = random_.one_in(2) ? 100 : 1;
    device.session.takes = [this, &device](const session::testing::Message& message) {
      Order& order = orders_.at(std::stoull(message.payload) - 1);
      shop_.expect(&devices_[order.device] == &device, "I1", message.payload + " came to another");
      order.has_come = true;
      order.got += !message.dup;
      order.is_acked |= !device.is_deaf;
      return device.is_deaf;
    };
  }

  void disturb(Device& device) {
    if (!device.is_open()) return;
    if (random_.one_in(300)) device.is_deaf = true;
    if (!random_.one_in(device.is_deaf ? 50 : 200)) return;
    has_faults_&& random_.one_in(2) ? device.connection->abort() : device.connection->disconnect();
    device.away_until = now() + random_.below(3 * kSecond);
  }

  void step() {
    for (Device& device : devices_) {
      if (now() >= device.away_until && device.keep_connected(shop_, random_))
        device.is_deaf = false;
    }
    shop_.pass(10 * kMillisecond);
  }

  void call(Order& order,
            std::function<void(broker::ReceiptCalls&, broker::ReceiptCalls::Done)> what) {
    MqttNode& node = shop_.at(random_.below(options_.nodes));
    if (!node.serves()) return;
    node.call_broker([this, &order, what](broker::Broker& broker) {
      what(broker.receipts(), [this, &order](const Result<inbox::ReceiptAnswer>& answer) {
        order.was_asked = true;
        if (answer) see(order, answer->receipts.at(0));
      });
    });
  }
  void send(Order& order) {
    const broker::ReceiptCalls::Message message{id_of(order), "cmd", id_of(order),
                                                codec::QoS::exactly_once,
                                                random_.one_in(2) ? 1U : 3600U};
    call(order, [client = client_of(order), message, wait_ms = random_.below(2) * 300](
                    auto& calls, auto done) { calls.send(client, message, wait_ms, done); });
  }
  void ask(Order& order, bool cancels) {
    call(order, [question = inbox::AskReceipt{client_of(order), id_of(order), cancels}](
                    auto& calls, auto done) { calls.ask(question, 0, done); });
  }

  /// Answers from different nodes may overtake each other, so an open state may follow a final one.
  void see(Order& order, const inbox::Receipt& receipt) {
    if (receipt.is_untaken()) return;
    if (receipt.created_ms < order.created_ms) {
      return shop_.expect(!receipt.is_final() || receipt.is_missed(), "I2",
                          id_of(order) + " was tried again, though it had not been missed");
    }
    if (std::exchange(order.created_ms, receipt.created_ms) < receipt.created_ms) {
      shop_.expect(!order.is_closed, "I2", id_of(order) + " is tried again after its end");
      order.outcome.reset();
    }
    order.is_closed |= receipt.is_final() && !receipt.is_missed();
    if (order.outcome < Fate::acknowledged) order.outcome = receipt.outcome;
    shop_.expect(!receipt.is_final() || order.outcome == receipt.outcome, "I1",
                 id_of(order) + " has two final states");
    shop_.expect(receipt.outcome != Fate::acknowledged || order.is_acked, "I1",
                 id_of(order) + " has had no ack");
  }

  void check(const Order& order) {
    const std::string what = "message " + id_of(order);
    shop_.expect(order.was_asked, "liveness", what + " gets no answer");
    shop_.expect(order.got <= 1, "I2", what + " was sent twice");
    const bool may_have_come = order.outcome >= Fate::in_flight && order.outcome <= Fate::in_doubt;
    shop_.expect(!order.has_come || may_have_come, "I1", what + " has come, but counts as unsent");
    shop_.expect(has_faults_ || !order.is_acked || order.outcome == Fate::acknowledged, "I1",
                 what + " lacks its ack");
    const Device& device = devices_[order.device];
    const bool is_owed =
        device.session.expiry_s == broker::kHour && !device.is_deaf && order.outcome;
    shop_.expect(!is_owed || order.outcome >= Fate::acknowledged, "liveness", what + " stays open");
  }

  const ShopOptions options_;
  Random random_;
  Shop shop_;
  const bool has_faults_ = !random_.one_in(4);
  std::deque<Device> devices_;
  std::deque<Order> orders_;
  Micros fault_until_ = 0;
  Stats stats_;
};

}  // namespace

Outcome run_receipts(const ShopOptions& options, bool loud) {
  return ReceiptsWorld(options).run(loud);
}

}  // namespace skald::sim
