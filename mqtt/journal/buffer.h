// The entries of one node that are not in the journal yet. Nothing waits for them.
//
// One for each process; a pure core. Times are wall time, in ms since 1970.
//
// Bounds: kWaitingMax events and as many minutes wait; further ones are dropped, and an event marks
// the gap. In each minute, an operator or a tenant gets kEventsPerMinute events of one kind or
// command, and the rest is one sum. Each kind has kSumsMax sums; further ones become one. Beyond
// half of them, reads keep only operation and author.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "mqtt/journal/entry.h"

namespace skald::journal {

class Buffer {
 public:
  static constexpr std::size_t kWaitingMax = 4096;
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

  /// The next entries to write; none while a batch is under way.
  Batch take();
  /// Ends the batch that is under way, if any. Unless it `is_stored`, it comes again.
  void written(bool is_stored);

  std::size_t waiting() const { return waiting_.events.size() + waiting_.minutes.size(); }
  std::uint64_t dropped() const { return dropped_; }

 private:
  void push(Event event);
  void drop(std::uint64_t at_ms);

  const std::string name_;
  Batch waiting_;
  std::size_t events_under_way_ = 0;
  std::size_t minutes_under_way_ = 0;
  std::optional<Event> gap_;
  std::uint64_t dropped_ = 0;
  // Of this minute:
  std::uint64_t minute_ = 0;
  Counts counted_;                        // at its start
  std::map<Event, std::uint64_t> added_;  // by the sum that takes their rest
  std::map<Event, Event> sums_;
};

}  // namespace skald::journal
