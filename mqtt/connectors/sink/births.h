// The last Sparkplug birth of each edge node and device, at the sink's place in its queue
// (docs/internals/design.md, "Sinks"). It gets the messages in the order of that queue.
//
// A dead letter may come back after later births, and a retained certificate may be ahead of a sink
// that lags. So each birth has the time from which it holds, and explains no earlier message.
//
// Bound: at its limit, or at its share of the tenant's memory, it forgets the birth that was used
// longest ago. The same limit applies to certificates, and further ones are ignored.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <string>
#include <vector>

#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/metric_names.h"
#include "mqtt/connectors/sink/sparkplug_topic.h"
#include "mqtt/state/queue/types.h"

namespace skald::sink {

class Births {
 public:
  static constexpr std::uint64_t kMaxBytes = 64 << 20;
  /// The least share, so that a full tenant does not cost an ordinary plant its births.
  static constexpr std::uint64_t kLeastShare = 1 << 20;

  using Changes = std::vector<queue::PutState>;

  /// Its limit is the lower of `max_bytes` and kMaxBytes.
  explicit Births(std::uint64_t max_bytes) : max_bytes_(std::min(max_bytes, kMaxBytes)) {}

  // Call these first, in this order.
  /// Takes the retained copy of a birth, with the birth's own topic.
  void add_certificate(const Row& birth);
  /// Takes an entry of the stored state. It ignores one that it cannot read.
  void load(const queue::PutState& entry);

  /// Takes the next birth or data, and adds the `changes` that it makes to the stored state.
  /// Returns the names that explain data, which last until the next call; or null.
  const MetricNames* take(const SparkplugTopic& topic, const Row& message, Changes& changes);
  /// Tells how much memory the tenant may still add (mqtt/access/tenant/share.h).
  void set_room(std::uint64_t bytes) { room_ = bytes; }
  std::size_t bytes() const { return bytes_ + certificate_bytes_; }

 private:
  /// The time of a message by two clocks. That of receipt gives the order.
  struct Moment {
    std::uint64_t received_us = 0;
    std::uint64_t sent_ms = 0;  // 0: unknown

    bool is_before(const Moment& other) const { return received_us < other.received_us; }
    void fields(auto& f) { f(received_us, sent_ms); }
  };
  struct Birth {
    MetricNames names;
    Moment first;  // of the births in a row that had these names
    Moment last;
    std::list<const std::string*>::iterator use{};

    void fields(auto& f) { f(names, first, last); }
  };
  using ByKey = std::map<std::string, Birth>;  // by SparkplugTopic::key()

  static Birth read_birth(const Row& message);
  static std::size_t size_of(const ByKey::value_type& entry);
  void adopt_certificate(const std::string& key, const Row& data, Changes& changes);
  void drop_stale_certificate(const std::string& key, const Birth& birth);
  void replace(const std::string& key, Birth birth, Changes& changes);
  void insert(const std::string& key, Birth birth);
  void forget(ByKey::iterator at);

  const std::uint64_t max_bytes_;
  std::uint64_t room_ = UINT64_MAX;
  ByKey births_;
  std::list<const std::string*> by_use_;  // the keys of births_; the last was used last
  std::size_t bytes_ = 0;
  ByKey certificates_;  // those that are later than births_
  std::size_t certificate_bytes_ = 0;
};

}  // namespace skald::sink
