// Reads and writes the definitions of queues and streams, which their own ranges store.
//
// A part of the first loop's broker. Each change of one gives its route a new incarnation. So what
// was read stays valid while the route is the same, and a write is a compare-and-set.
#pragma once

#include <functional>
#include <map>

#include "mqtt/broker/queues/declared_queues.h"
#include "mqtt/broker/streams/declared_streams.h"
#include "mqtt/setup/stored.h"

namespace skald::broker {

class DeclaredStates {
 public:
  /// Calls `answered` when a read or write has ended.
  DeclaredStates(LoopState& loop, DeclaredQueues& queues, DeclaredStreams& streams,
                 std::function<void()> answered)
      : loop_(loop), queues_(queues), streams_(streams), answered_(std::move(answered)) {}

  /// Null while the range is asked. Requires: the node has its serve lease.
  const setup::State* find(const setup::Id& id);
  /// Has no effect if the definition is no longer what find() has returned. `wanted` has one table.
  void write(
      const setup::Id& id, const config::Options& wanted, std::function<void()> on_success = [] {});
  /// Why the last write has failed; empty if it has not.
  std::string refusal_of(const setup::Id& id) const;
  /// True if one that was read has changed since.
  bool has_news();
  bool exists(const setup::Id& id) { return route_of(id) != 0; }
  /// Forgets all that are not being read or written.
  void forget();

 private:
  static constexpr mqtt::TimeMs kRetryMs = 1000;

  struct Known {
    setup::State state{};
    std::uint64_t route = 0;    // its incarnation when the read began
    std::uint64_t version = 0;  // in its range
    bool is_read = false;
    bool is_busy = false;
    mqtt::TimeMs retry_ms = 0;
  };

  std::uint64_t route_of(const setup::Id& id);

  LoopState& loop_;
  DeclaredQueues& queues_;
  DeclaredStreams& streams_;
  const std::function<void()> answered_;
  std::map<setup::Id, Known> known_;
  std::map<setup::Id, std::string> refusals_;
};

}  // namespace skald::broker
