// A test fixture with a bridge between two fake brokers. One packet moves at a time, so that a test
// can cut a connection between any two packets.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "config/base/random.h"
#include "mqtt/connectors/bridge/bridge.h"
#include "tests/mqtt/connectors/bridge/fake_broker.h"

namespace skald::bridge {

class World {
 public:
  explicit World(Settings settings, std::uint64_t seed = 1);

  /// Moves one packet, or advances the clock if no packet can move. Returns false once nothing has
  /// moved for 20 s.
  bool step();
  void run(std::size_t steps);
  void pass(std::uint64_t ms);
  /// Runs until nothing has moved for a while.
  void settle();
  /// Breaks the connection to one broker. If `arrives` is set, the packets in flight to that broker
  /// reach it first.
  void cut(Side side, bool arrives = false);
  /// Simulates a restart of the bridge's process.
  void restart_bridge();
  void reload(Settings settings);

  Bridge& bridge() { return *bridge_; }
  bool logged(const std::string& part) const;
  bool link_works = true;  // set to false to make the remote broker unreachable
  std::uint64_t now_ms = 1'000'000;
  Both<FakeBroker> brokers;
  std::vector<LogLine> lines;
  std::vector<std::string> dead_letters;  // as TOPIC=PAYLOAD
  bool takes_dead_letters = true;

 private:
  void connect_or_close(Side side);
  void collect(Side side);
  bool move(Side side);

  Settings settings_;
  Random random_;
  std::unique_ptr<Bridge> bridge_;
  Both<std::deque<std::string>> to_broker_;
  Both<std::string> to_bridge_;
  Both<bool> connected_;
  unsigned idle_ = 0;
};

/// Returns bridge settings with the given entries in `topics`.
Settings settings_of(std::vector<std::string> topics);

}  // namespace skald::bridge
