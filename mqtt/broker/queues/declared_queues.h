// Declares the queues that operators define in the configuration or by commands, and carries out
// their other queue commands.
//
// A part of the loop's broker. The first loop declares the queues of the configuration file at
// startup and on each reload. Removing a queue from the file does not delete it. At startup, every
// loop also declares any queue that it cannot find. The loop's clients wait meanwhile, so that no
// publish misses a queue.
//
// Bound: at most kCommandsMax commands are in progress at once. Further ones are refused.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/broker/queues/queue_calls.h"

namespace skald::broker {

class DeclaredQueues {
 public:
  static constexpr std::size_t kCommandsMax = 64;
  /// The maximum time for which clients wait at startup until new queues are declared.
  static constexpr mqtt::TimeMs kHoldClientsMs = 30'000;

  /// Receives the result of a command, as text for the operator.
  using Told = std::function<void(Result<std::string>)>;

  DeclaredQueues(LoopState& loop, QueueCalls& calls) : loop_(loop), calls_(calls) {}

  /// Call this at startup and after a reload. The queues are declared only on the next tick. The
  /// delay matters when a loop is recreated: it first gets the node's original options, which may
  /// be outdated, and then the current ones.
  void set(const config::Options& options);
  void tick();
  bool holds_clients() const;

  /// Creates a queue, or replaces its settings. If `wanted` has no filter, an existing queue keeps
  /// its filter.
  void declare(config::QueueOptions wanted, Told told);
  /// Runs an Undeclare, Purge, MoveBack or Remove. `name` is a declared queue's name, with or
  /// without `$queue/`, `$delayed`, or the id of a shared group.
  void command(const std::string& tenant, const std::string& name, queue::Operation operation,
               Told told);

 private:
  const dist::QueueReceiver* find(const config::QueueOptions& wanted) const;
  bool admit(Told& told);
  bool lacks_level(const config::QueueOptions& wanted) const;
  Status check_not_in_file(std::string_view tenant, const std::string& id) const;
  void follow_sinks();
  void declare_of_file(const config::QueueOptions& wanted);
  void submit(const config::QueueOptions& wanted, bool may_found, const Told& told);

  LoopState& loop_;
  QueueCalls& calls_;
  std::vector<config::QueueOptions> file_;
  std::string sinks_;    // the sink::list_of() the file
  bool is_due_ = false;  // the queues in file_ still have to be declared
  bool is_starting_ = true;
  std::size_t of_file_ = 0;  // declarations from file_ that are in flight
  std::size_t missing_ = 0;  // declarations of new queues that clients must wait for
  mqtt::TimeMs held_ms_ = 0;
  std::size_t commands_ = 0;
};

}  // namespace skald::broker
