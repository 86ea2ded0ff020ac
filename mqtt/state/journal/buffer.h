// The entries of one node that are not in the journal yet. Nothing waits for them.
//
// One for each process; a pure core. Times are wall time, in ms since 1970.
//
// An *author* is an operator or token, at whichever address. In each minute, it gets
// kEventsPerMinute events of one kind or command, and the rest is one sum. Each kind has kSumsMax
// sums for tenants, and as many for all others. A sum that gives way joins its author's rest.
//
// Events wait in a pool of kWaitingBytes, whose owners are tenant, author and kind. kMinutesMax
// minutes wait. An event marks the gap that dropped entries leave.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "mqtt/access/tenant/fair_pool.h"
#include "mqtt/state/journal/entry.h"

namespace skald::journal {

class Buffer {
 public:
  static constexpr std::size_t kWaitingBytes = 4 << 20;
  static constexpr std::size_t kMinutesMax = 4096;
  static constexpr std::size_t kBatchMax = 256;
  static constexpr std::uint64_t kEventsPerMinute = 100;
  static constexpr std::size_t kSumsMax = 32;
  static constexpr std::size_t kTextBytes = 1024;

  explicit Buffer(std::string node_name) : name_(std::move(node_name)) {}

  void add(Event event, std::uint64_t now_ms);
  enum class Summed : std::uint8_t { first, again, with_others };
  /// Counts an event. Equal ones become one entry when the minute ends.
  Summed sum(Event event, std::uint64_t now_ms);
  /// Takes the node's gauges and counters. Call it once a second.
  void tick(Minute now, std::uint64_t now_ms);
  /// Turns the sums into entries before their minute has ended.
  void end_sums();

  /// Lets an erasure change the events that wait.
  void each(const auto& change) {
    for (const auto& [number, entry] : events_.entries()) change(*events_.find(number));
  }

  /// The next entries to write; none while a batch is under way.
  Batch take();
  /// Ends the batch that is under way, if any. Unless it `is_stored`, it comes again.
  void written(bool is_stored);

  std::size_t waiting() const {
    return events_.entries().size() + minutes_.size() + batch_.events.size() +
           batch_.minutes.size();
  }
  std::uint64_t dropped() const { return dropped_; }

 private:
  using Sums = tenant::FairPool<Event, Event>;
  /// Counts one author's events of one kind or command, in this minute.
  struct Tally {
    std::uint64_t events = 0;
    Event rest{};  // the sum of those that have no entry
  };
  static constexpr std::size_t kTalliesMax = 4096;

  Tally& tally_of(const Event& event);
  void add_to_rest(const Event& event);
  void push(Event event);
  void drop(std::uint64_t at_ms);

  const std::string name_;
  tenant::FairPool<std::uint64_t, Event> events_{tenant::GivesWay::newest, kWaitingBytes,
                                                 4 * kTextBytes};
  std::uint64_t last_number_ = 0;
  std::deque<Minute> minutes_;
  Batch batch_;  // taken, but not yet stored
  bool is_under_way_ = false;
  std::optional<Event> gap_;
  std::uint64_t dropped_ = 0;
  // Of this minute:
  std::uint64_t minute_ = 0;
  Counts counted_;  // at its start
  tenant::FairPool<Event, Tally> tallies_{tenant::GivesWay::oldest, kTalliesMax};
  std::map<std::pair<Kind, bool>, Sums> sums_;  // true for those of tenants
};

}  // namespace skald::journal
