#include "tests/sim/nodes/streams_world.h"

#include <list>
#include <map>
#include <set>
#include <sstream>

namespace skald::sim {
namespace {

class StreamsWorld {
 public:
  explicit StreamsWorld(const ShopOptions& options)
      : options_(options), random_(mix_seed(options.seed) ^ 0x57e4), shop_(draw_nodes(), 2) {}

  Outcome run(bool loud) {
    draw_wrong_clock(options_.seed, shop_.cluster, shop_.scheduler);
    for (const auto& node : shop_.cluster.nodes) node->on_begin_anew = [] {};
    shop_.add_stream(stream_);
    for (int i = 0; i < 2; ++i) {
      writers_.push_back({shop_.new_session(broker::kHour)});
      writers_.back().session.padding = random_.below(300);
    }
    const Micros load_until = now() + random_.between(5, 20) * kSecond;
    while (now() < load_until) {
      if (has_faults_ && now() >= fault_until_ && random_.one_in(300))
        fault_until_ = begin_outage(shop_, options_, random_, stats_);
      if (has_faults_ && random_.one_in(300)) split_somewhere(shop_, options_, random_, stats_);
      if (readers_.size() < 6 && random_.one_in(100)) add_reader(draw_filter(), !random_.one_in(3));
      for (Reader& reader : readers_) disturb(reader);
      if (random_.one_in(3)) publish();
      step();
    }
    run_for(20 * kSecond);
    add_reader("s/#", false);
    run_for(15 * kSecond);
    check_stream(readers_.back());
    for (const Reader& reader : readers_) check_reader(reader, readers_.back());
    stats_[Fault::kMembership] = options_.nodes > 3 && has_moved();
    return outcome_of(shop_, stats_, loud);
  }

 private:
  using Message = session::testing::Message;
  using Place = std::pair<std::uint64_t, stream::Offset>;  // partition and offset
  struct Reader : Roamer {
    std::string topics{};
    std::set<Place> had{};                            // what it has acknowledged
    std::map<std::uint64_t, stream::Offset> least{};  // of the next message on this connection
    Micros is_deaf_until = 0;  // it acknowledges nothing more, and leaves at that time
    Micros stalls_until = 0;
  };

  Micros now() const { return shop_.scheduler.now(); }

  MqttNodeOptions draw_nodes() {
    MqttNodeOptions nodes = draw_shop_nodes(options_.nodes, random_);
    nodes.balances = has_faults_ && options_.nodes > 3;
    nodes.config.inbox_store.spread_mib_per_s = 0;
    nodes.set_voter_count(nodes.voters);
    return nodes;
  }

  std::string draw_filter() {
    return random_.one_in(3)   ? "s/#"
           : random_.one_in(3) ? "s/+/1"
                               : "s/" + std::to_string(random_.below(kKeys)) + "/#";
  }

  static std::uint64_t property(const Message& message, std::string_view name) {
    return std::stoull(message.properties.substr(message.properties.rfind(name) + name.size() + 2));
  }

  void add_reader(const std::string& topics, bool is_persistent) {
    Reader& reader = readers_.emplace_back(Reader{
        {shop_.new_session(is_persistent ? broker::kHour : 0), std::string(kPrefix) + topics},
        topics});
    reader.session.receive_maximum = random_.one_in(2) ? 100 : 5;
    reader.session.takes = [this, &reader](const Message& message) {
      return take(reader, message);
    };
  }

  bool take(Reader& reader, const Message& message) {
    const Place place{property(message, "partition"), property(message, "offset")};
    const std::uint64_t number = std::stoull(message.payload);
    const std::string what = reader.session.client + ": message " + std::to_string(number);
    shop_.expect(log_.try_emplace(place, number).first->second == number, "I9",
                 what + " has the offset of another");
    shop_.expect(message.topic == std::string(kPrefix) + topics_.at(number) &&
                     topic::matches(reader.filter, message.topic),
                 "I9", what + " has a wrong topic");
    shop_.expect(std::exchange(reader.least[place.first], place.second + 1) <= place.second, "I3",
                 what + " is out of order, or came twice");
    if (reader.is_deaf_until != 0 && message.packet_id != 0) return true;
    // A QoS 0 message behind one without an ack comes again with that one.
    const bool is_new = reader.had.insert(place).second || message.packet_id == 0;
    shop_.expect(is_new || has_faults_, "I2", what + " came again after its ack");
    return false;
  }

  void disturb(Reader& reader) {
    if (!reader.is_open() || reader.is_deaf_until != 0 || reader.stalls_until != 0) return;
    if (random_.one_in(400)) {
      reader.is_deaf_until = now() + random_.below(3 * kSecond) + 1;
    } else if (random_.one_in(800)) {
      reader.stalls_until = now() + random_.below(5 * kSecond) + 1;
      reader.connection->set_reading(false);
    }
  }

  void step() {
    for (Roamer& writer : writers_) writer.keep_connected(shop_, random_);
    for (Reader& reader : readers_) {
      if (reader.stalls_until != 0 && now() >= reader.stalls_until) {
        reader.stalls_until = 0;
        reader.connection->set_reading(true);
      }
      if (reader.is_deaf_until != 0 && now() >= reader.is_deaf_until && reader.is_open())
        has_faults_&& random_.one_in(2) ? reader.connection->abort()
                                        : reader.connection->disconnect();
      if (!reader.keep_connected(shop_, random_)) continue;
      reader.is_deaf_until = reader.stalls_until = 0;
      reader.least.clear();
      if (reader.session.expiry_s == 0) reader.had.clear();
    }
    shop_.pass(10 * kMillisecond);
  }
  void run_for(Micros time) {
    for (const Micros end = now() + time; now() < end;) step();
  }

  /// Each key has one writer and one QoS, so its order is that of the numbers.
  void publish() {
    const std::uint64_t key = random_.below(kKeys);
    Roamer& writer = writers_[key % writers_.size()];
    for (auto left = random_.between(1, 4);
         left > 0 && writer.is_open() && writer.connection->room() > 0; --left) {
      const std::string topic = "s/" + std::to_string(key) + "/" + std::to_string(random_.below(2));
      writer.connection->publish(topic, static_cast<codec::QoS>(key % 3));
      topics_[shop_.stage.history.last_message()] = topic;
    }
  }

  bool has_moved() { return !shop_.cluster.nodes.back()->ranges(StoreKind::inbox).empty(); }

  std::set<std::uint64_t> acknowledged() const {
    std::set<std::uint64_t> numbers;
    std::istringstream lines(shop_.stage.history.text());
    for (std::string line; std::getline(lines, line);) {
      const bool is_ack = line.contains(" puback ") || line.contains(" pubrec ");
      if (is_ack && std::stoul(line.substr(line.find(" rc=") + 4)) < 0x80)
        numbers.insert(std::stoull(line.substr(line.find(" m=") + 3)));
    }
    return numbers;
  }

  /// `last` has read all that is kept.
  void check_stream(const Reader& last) {
    std::map<std::uint64_t, std::set<std::uint64_t>> kept;  // by key
    std::map<std::uint64_t, stream::Offset> firsts;
    for (const Place& place : last.had) firsts.try_emplace(place.first, place.second);
    const stream::Layout layout{1, stream_.partitions, 2};
    const auto has_erased = [&](std::uint64_t number) {
      const auto first = firsts.find(layout.partition_of(layout.key_of(topics_.at(number))));
      return erases_ && first != firsts.end() && first->second > 0;
    };
    const auto key_of = [this](std::uint64_t number) {
      return std::stoull(topics_.at(number).substr(2));
    };
    for (const Place& place : last.had) {
      const std::uint64_t number = log_.at(place);
      const std::string what = "message " + std::to_string(number);
      std::set<std::uint64_t>& of_key = kept[key_of(number)];
      // A writer sends QoS 1 again after a fault, perhaps when the first copy has been erased.
      const bool may_repeat = has_faults_ && key_of(number) % 3 == 1;
      if (!of_key.insert(number).second) {
        shop_.expect(may_repeat, "I2", what + " is twice in the stream");
      } else if (!may_repeat || !has_erased(number)) {
        shop_.expect(number == *of_key.rbegin(), "I3", what + " is out of order in the stream");
      }
    }
    const std::set<std::uint64_t> acked = acknowledged();
    for (const auto& [number, topic] : topics_) {
      const std::set<std::uint64_t>& of_key = kept[key_of(number)];
      const bool is_old = has_erased(number) && (of_key.empty() || number < *of_key.begin());
      shop_.expect(of_key.contains(number) || is_old || (has_faults_ && !acked.contains(number)),
                   "I1", "message " + std::to_string(number) + " is not in the stream");
    }
  }

  void check_reader(const Reader& reader, const Reader& last) {
    for (const Place& place : last.had) {
      const std::uint64_t number = log_.at(place);
      // QoS 0 may be lost with a connection.
      const bool is_owed =
          topic::matches(reader.topics, topics_.at(number)) &&
          (reader.session.expiry_s == 0 || std::stoull(topics_.at(number).substr(2)) % 3 != 0);
      shop_.expect(!is_owed || reader.had.contains(place), "I9",
                   reader.session.client + " lacks message " + std::to_string(number));
    }
  }

  static constexpr std::uint64_t kKeys = 9;
  static constexpr std::string_view kPrefix = "$replay/past/earliest/";

  const ShopOptions options_;
  Random random_;
  const bool has_faults_ = !random_.one_in(4);
  const bool erases_ = random_.one_in(3);
  Shop shop_;
  const config::StreamOptions stream_{
      .name = "past",
      .filter = "s/#",
      .max_bytes = erases_ ? 40'000U : 1U << 30,
      .partitions = static_cast<std::uint32_t>(random_.between(1, 8))};
  std::vector<Roamer> writers_;
  std::list<Reader> readers_;
  std::map<std::uint64_t, std::string> topics_;  // by the number of the message
  std::map<Place, std::uint64_t> log_;           // what any reader has seen
  Micros fault_until_ = 0;
  Stats stats_;
};

}  // namespace

Outcome run_streams(const ShopOptions& options, bool loud) {
  return StreamsWorld(options).run(loud);
}

}  // namespace skald::sim
