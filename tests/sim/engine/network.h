// A simulated network between numbered machines. A message is a callback that runs at the receiver,
// so any protocol can use this network.
//
// There are two modes:
// * Streams keep messages in order for each (from, to, channel). A reset drops the messages in
//   flight from a random point on, and notifies each end after a separate random delay.
// * Datagrams may be lost, duplicated and reordered.
// A link can be cut in one direction. Messages sent over a cut link are lost, and the stream that
// lost them is reset after a while.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "config/base/random.h"
#include "tests/sim/engine/scheduler.h"

namespace skald::sim {

using Machine = std::uint32_t;

struct NetworkOptions {
  bool streams = true;
  Micros delay_min = 500;
  Micros delay_spread = 1500;        ///< maximum random delay on top of delay_min
  std::uint32_t slow_per_mille = 0;  ///< share of messages with an extra delay of up to `slow`
  Micros slow = 200 * kMillisecond;
  std::uint32_t loss_per_mille = 0;       ///< share of datagrams that are lost
  std::uint32_t duplicate_per_mille = 0;  ///< share of datagrams that arrive twice
  std::uint32_t reset_per_mille = 0;      ///< share of stream messages that trigger a reset
  /// One in this many connection resets goes unnoticed by a machine for up to 3 s. 0 disables this.
  std::uint32_t half_open_one_in = 8;
  std::uint64_t bytes_per_s = 0;  ///< for the bulk frames of MqttLinks; 0: no limit
};

class Network {
 public:
  using Deliver = std::function<void()>;
  /// Notifies `machine` that its connections with `peer` broke.
  using Disconnected = std::function<void(Machine machine, Machine peer)>;

  struct Counters {
    std::uint64_t sent = 0;
    std::uint64_t delivered = 0;
    std::uint64_t lost = 0;
    std::uint64_t duplicated = 0;
    std::uint64_t resets = 0;
  };

  Network(Scheduler& scheduler, Random random, const NetworkOptions& options,
          Disconnected disconnected)
      : scheduler_(scheduler),
        random_(random),
        options_(options),
        disconnected_(std::move(disconnected)) {}

  /// Sends a message, which runs `deliver` when it arrives. `extra` is the additional delay due to
  /// the message's size.
  void send(Machine from, Machine to, std::uint32_t channel, Micros extra, Deliver deliver);
  void cut(Machine from, Machine to) {
    if (!calm_) cut_.insert({from, to});
  }
  void heal(Machine from, Machine to);
  void heal_all();
  bool is_cut(Machine from, Machine to) const { return cut_.contains({from, to}); }
  void reset(Machine a, Machine b);
  /// Ends all network faults and partitions, so that the run can check that the system recovers.
  void calm();
  const Counters& counters() const { return counters_; }

 private:
  struct Stream {
    std::uint64_t epoch = 0;
    Micros cut_time = 0;  ///< messages sent before the last reset still arrive until this time
    Micros last_delivery = 0;
    bool broken = false;  ///< a message was lost, and a reset is scheduled
  };

  void send_stream(Machine from, Machine to, std::uint32_t channel, Micros delay, Deliver deliver);
  void tell(Machine machine, Machine peer);

  Scheduler& scheduler_;
  Random random_;
  NetworkOptions options_;
  Disconnected disconnected_;
  std::map<std::tuple<Machine, Machine, std::uint32_t>, Stream> streams_;
  std::set<std::pair<Machine, Machine>> cut_;
  bool calm_ = false;
  Counters counters_;
};

}  // namespace skald::sim
