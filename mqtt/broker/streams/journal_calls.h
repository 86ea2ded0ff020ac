// Writes and reads the journal (mqtt/state/stream/journal.h).
//
// A part of the loop's broker; only the first loop uses it. The caller writes one batch at a time.
// For the bounds of reading, see Histories.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/broker/streams/histories.h"
#include "mqtt/state/journal/entry.h"

namespace skald::broker {

class JournalCalls {
 public:
  /// The bytes of events that one tenant, or all strangers together, may add in 31 days. Events
  /// beyond that go to stream::kJournalSurplus, where they displace only each other.
  static constexpr std::uint64_t kAllowanceBytes = 256 << 10;

  struct Events {
    std::vector<journal::Event> events;
    bool more = false;
    std::string next{};
  };
  /// The sum of the nodes' stats for one minute.
  struct Sum {
    journal::Minute all{};
    std::vector<NodeId> nodes{};
  };
  using Minutes = std::map<std::uint64_t, Sum>;  ///< by Minute::end_ms

  JournalCalls(LoopState& loop, InboxCalls& inbox, QueueCalls& calls, Histories& histories)
      : loop_(loop), inbox_(inbox), calls_(calls), histories_(histories) {}

  /// `done` gets true once the batch is stored, and false if it must be written again.
  void write(const journal::Batch& batch, std::function<void(bool)> done);
  /// Reads one page. Only the times, the order, `after` and `limit` of the query count.
  void read_events(Histories::Query query, std::function<void(Result<Events>)> done);
  /// For `since`, see stream::time_of().
  void read_minutes(std::string since, std::function<void(Result<Minutes>)> done);

  /// True if the loop has open calls to inbox ranges besides these, for which no stop waits.
  bool are_others_waiting() const {
    return inbox_.size() > open_calls_ || inbox_.waiting_bytes() > open_bytes_;
  }

 private:
  std::uint32_t partition_for(const journal::Event& event);
  void read(std::string_view stream, Histories::Query query, Histories::Done done);
  void add_minutes(const Histories::Query& query, const std::shared_ptr<Minutes>& minutes,
                   const std::function<void(Result<Minutes>)>& done);

  LoopState& loop_;
  InboxCalls& inbox_;
  QueueCalls& calls_;
  Histories& histories_;
  std::map<std::string, mqtt::TimeMs> full_ms_;  // by tenant; see partition_for()
  bool has_written_ = false;
  std::size_t open_calls_ = 0;
  std::size_t open_bytes_ = 0;
};

}  // namespace skald::broker
