#include "tests/sim/nodes/workers_world.h"

#include <deque>
#include <list>
#include <map>

namespace skald::sim {
namespace {

class WorkersWorld {
 public:
  explicit WorkersWorld(const ShopOptions& options)
      : options_(options),
        random_(mix_seed(options.seed) ^ 0x70b5),
        shop_(draw_shop_nodes(options.nodes, random_), 2) {}

  Outcome run(bool loud) {
    draw_wrong_clock(options_.seed, shop_.cluster, shop_.scheduler);
    for (const auto& node : shop_.cluster.nodes) node->on_begin_anew = [] {};
    shop_.declare("$share/dead/$dead-letters/dead", {});
    shop_.declare(kGroup, settings_);
    add_clients();
    const Micros load_until = now() + random_.between(5, 20) * kSecond;
    while (now() < load_until) {
      if (has_faults_ && now() >= fault_until_ && random_.one_in(300))
        fault_until_ = begin_outage(shop_, options_, random_, stats_);
      if (random_.one_in(20)) publish_job();
      if (random_.one_in(10)) publish_delayed();
      step();
    }
    for (const Micros end = now() + 20 * kSecond; now() < end;) step();
    for (auto& [number, job] : jobs_) job.is_refused = is_refused(number);
    for (auto& [number, delayed] : delayed_) delayed.is_refused = is_refused(number);
    for (const Micros end = now() + 1800 * kSecond; now() < end && !unfinished().empty();) step();
    for (const Micros end = now() + 10 * kSecond; now() < end;) step();
    shop_.expect(unfinished().empty(), "I9", unfinished());
    shop_.expect(miscount_of_queues(shop_.cluster).empty(), "queues", "a queue has miscounted");
    return outcome_of(shop_, stats_, loud);
  }

 private:
  using Message = session::testing::Message;
  /// The behaviour of a job's handler. The last three are the bad jobs.
  enum class Kind : std::uint8_t { good, fails_once, fails, hangs, crashes };
  struct Job {
    Kind kind = Kind::good;
    std::uint32_t runs = 0;
    Micros rejected_at = 0;
    bool is_done = false;
    bool is_dead = false;
    bool is_refused = false;
  };
  struct Delayed {
    Micros due = 0;
    bool has_come = false;
    bool is_refused = false;
  };
  struct Client : Roamer {
    Micros busy_until = 0;
    std::deque<Message> jobs{};  // a worker takes them one after the other
  };

  Micros now() const { return shop_.scheduler.now(); }
  static std::uint64_t number_of(const Message& message) { return std::stoull(message.payload); }

  /// True if the publisher got an error, so that nothing was promised (P1).
  bool is_refused(std::uint64_t number) {
    return shop_.count(" m=" + std::to_string(number) + " rc=151") > 0;
  }

  Client& add(std::uint32_t expiry_s, const std::string& filter = "") {
    return clients_.emplace_back(Client{{shop_.new_session(expiry_s), filter}});
  }

  void add_clients() {
    writer_ = &add(broker::kHour);
    add(0, "$share/dead/a/#").session.takes = [this](const Message& message) {
      Job& job = jobs_.at(number_of(message));
      job.is_dead = true;
      shop_.expect(job.kind >= Kind::fails, "I9", "good job " + message.payload + " is dead");
      return false;
    };
    Client& reader = add(broker::kHour, "d/#");
    reader.qos = codec::QoS::exactly_once;
    reader.session.takes = [this, &reader](const Message& message) {
      if (reader.session.unreleased.contains(message.packet_id)) return false;
      Delayed& delayed = delayed_.at(number_of(message));
      shop_.expect(!std::exchange(delayed.has_come, true), "I2", message.payload + " came twice");
      shop_.expect(now() >= delayed.due, "delay", message.payload + " came early");
      shop_.expect(has_faults_ || now() < delayed.due + kSecond, "latency",
                   message.payload + " came late");
      return false;
    };
    for (std::uint64_t left = random_.between(1, 3); left > 0; --left) {
      Client& worker = add(random_.one_in(3) ? broker::kHour : 0, "$queue/g");
      worker.session.receive_maximum = random_.one_in(2) ? 100 : 2;
      worker.session.takes = [&worker](const Message& message) {
        worker.jobs.push_back(message);
        return true;
      };
    }
    for (int i = 0; i < 200; ++i) step();
  }

  void step() {
    for (Client& client : clients_) {
      if (client.keep_connected(shop_, random_)) {
        client.jobs.clear();
        client.busy_until = now();
      }
      if (client.is_open() && !client.jobs.empty() && now() >= client.busy_until) work(client);
    }
    shop_.pass(10 * kMillisecond);
  }

  void work(Client& worker) {
    const Message message = worker.jobs.front();
    worker.jobs.pop_front();
    Job& job = jobs_.at(number_of(message));
    // A fault may lose a negative ack. So may a crash of the worker.
    shop_.expect(
        has_faults_ || has_crashes_ || job.rejected_at == 0 || now() >= job.rejected_at + kSecond,
        "I9", "job " + message.payload + " came again at once");
    worker.busy_until = now() + random_.below(50) * kMillisecond;
    ++job.runs;
    if (job.kind == Kind::crashes) return worker.connection->abort();
    if (job.kind == Kind::hangs) {
      worker.busy_until = UINT64_MAX;
      return;
    }
    if (job.kind == Kind::fails || (job.kind == Kind::fails_once && job.runs == 1)) {
      job.rejected_at = now();
      worker.connection->puback(message.packet_id, codec::ReasonCode::unspecified_error);
    } else {
      job.is_done = true;
      worker.connection->puback(message.packet_id);
    }
    if (random_.one_in(restarts_)) worker.connection->disconnect();
  }

  /// Returns the number of the message, or 0 if the writer cannot publish now.
  std::uint64_t publish(const std::string& topic, codec::QoS qos) {
    if (!writer_->is_open() || writer_->connection->room() == 0) return 0;
    writer_->connection->publish(topic + std::to_string(random_.below(5)), qos);
    return shop_.stage.history.last_message();
  }

  void publish_job() {
    const std::uint64_t number = publish("a/", codec::QoS::at_least_once);
    if (number == 0) return;
    const Kind kind = random_.one_in(8) ? static_cast<Kind>(random_.between(1, 4)) : Kind::good;
    jobs_[number].kind = kind == Kind::crashes && !has_crashes_ ? Kind::good : kind;
  }

  void publish_delayed() {
    const std::uint64_t seconds = random_.between(1, 8);
    const std::uint64_t number =
        publish("$delayed/" + std::to_string(seconds) + "/d/", codec::QoS::exactly_once);
    if (number != 0) delayed_[number].due = now() + seconds * kSecond;
  }

  /// Names the first message that has not reached its end; empty if there is none.
  std::string unfinished() const {
    for (const auto& [number, job] : jobs_) {
      if (!job.is_done && !job.is_dead && !job.is_refused)
        return "job " + std::to_string(number) + " is neither done nor dead";
    }
    for (const auto& [number, delayed] : delayed_) {
      if (!delayed.has_come && !delayed.is_refused)
        return "delayed message " + std::to_string(number) + " has not come";
    }
    return "";
  }

  const ShopOptions options_;
  Random random_;
  Shop shop_;
  const queue::Settings settings_{.ordered = random_.one_in(3),
                                  .max_deliveries = random_.one_in(2) ? 2U : 4U,
                                  .dead_letters = "dead",
                                  .ack_timeout_s = 2,
                                  .prefetch = random_.one_in(2)   ? 0U
                                              : random_.one_in(2) ? 1U
                                                                  : 4U};
  const bool has_faults_ = !random_.one_in(4);
  const bool has_crashes_ = random_.one_in(2);                 // some jobs crash their workers
  const std::uint64_t restarts_ = random_.one_in(4) ? 1 : 30;  // after one job in so many
  std::list<Client> clients_;
  Client* writer_ = nullptr;
  std::map<std::uint64_t, Job> jobs_;
  std::map<std::uint64_t, Delayed> delayed_;
  Micros fault_until_ = 0;
  Stats stats_;
};

}  // namespace

Outcome run_workers(const ShopOptions& options, bool loud) {
  return WorkersWorld(options).run(loud);
}

}  // namespace skald::sim
