// Copies past messages from a stream into the queue of one sink (docs/guides/sinks.md).
//
// A part of the loop's broker. One call moves one page, and answers where the next one begins. That
// text is the only state, so any node can go on. The first call moves nothing: it fixes the range,
// which never reaches into the future. A copy has the id, time and publisher of the live
// message (queue::Stamp).
//
// Live messages come first. A page waits while the queue holds kBacklogBytes, or would get more
// than half full, or while the tenant has no room.
//
// Bound: a loop has one page of each sink in progress, and further ones wait. See also Histories.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "config/options.h"
#include "mqtt/broker/publishing/queue_appends.h"
#include "mqtt/broker/streams/histories.h"

namespace skald::broker {

class Backfills {
 public:
  /// A page ends before it exceeds this size or an eighth of the queue, unless it would be empty.
  static constexpr std::uint64_t kPageBytes = 512 << 10;
  static constexpr std::uint64_t kBacklogBytes = 1 << 20;

  /// The words of an operator; see Histories::Query.
  struct Order {
    std::string stream{};
    std::string since{};
    std::string until{};
    std::string after{};     ///< Page::next of the page before. It overrides both times
    std::uint64_t rate = 0;  ///< messages a second; 0: no limit
    bool dry_run = false;    ///< only counts
  };
  /// Times are wall time.
  struct Page {
    std::string stream{};
    std::uint64_t messages = 0;  ///< the queue has committed them
    std::uint64_t first_ms = 0;  ///< the earliest receipt among them; 0: there is none
    std::uint64_t last_ms = 0;
    std::uint64_t until_ms = 0;
    // The messages that are left out:
    std::uint64_t expired = 0;
    std::uint64_t sparkplug = 0;       ///< the sink would decode them by the wrong births
    std::vector<std::string> notes{};  ///< why the stream may lack messages of the range
    std::string waits_for{};           ///< if set, the same page must be asked for again
    std::uint64_t pause_ms = 0;        ///< from the start of this call to that of the next
    bool more = true;
    std::string next{};
  };
  using Done = std::function<void(Result<Page>)>;

  Backfills(LoopState& loop, QueueCalls& calls, const QueueAppends& appends, Histories& histories)
      : loop_(loop), calls_(calls), appends_(appends), histories_(histories) {}

  /// `done` may be called before this returns.
  void run(const config::SinkOptions& sink, Order order, Done done);

 private:
  struct Job;
  using JobRef = std::shared_ptr<Job>;

  Result<const dist::QueueReceiver*> choose(const Histories::Query& query);
  void begin(const JobRef& job);
  void note_oldest(const JobRef& job, std::uint64_t since_ms, bool has_erased);
  void when_it_fits(const JobRef& job, void (Backfills::*then)(const JobRef&));
  void read(const JobRef& job);
  bool take(Job& job, const stream::Cursor& cursor);
  void add_copy(Job& job, mqtt::PublicationView copy, const queue::Stamp& stamp);
  void append(const JobRef& job);

  LoopState& loop_;
  QueueCalls& calls_;
  const QueueAppends& appends_;
  Histories& histories_;
  std::map<std::string, std::weak_ptr<Job>> in_progress_;  // by the name of the sink
};

}  // namespace skald::broker
