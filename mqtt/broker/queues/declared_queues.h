// Declares the queues that operators define, and carries out their other queue commands.
//
// A part of the loop's broker; see Declarations.
#pragma once

#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/broker/queues/declarations.h"
#include "mqtt/broker/queues/queue_calls.h"

namespace skald::broker {

/// True if the filters differ, and neither is that of a queue for dead letters only.
bool may_change_filter(std::string_view from, std::string_view to);

class DeclaredQueues {
 public:
  using Told = Declarations::Told;

  DeclaredQueues(LoopState& loop, QueueCalls& calls) : loop_(loop), calls_(calls) {}

  /// Takes the sinks of the options in force.
  void set(const config::Options& options);
  /// Tells the dispatch which sinks exist. Call it when the records have changed.
  void follow_sinks();

  // With `only_checks`, these two tell only whether this node would refuse them.

  /// Creates a queue, or replaces its settings, if it still has this version. If `wanted` has no
  /// filter, an existing queue keeps its filter.
  void declare(config::QueueOptions wanted, std::uint64_t version, Told told,
               bool only_checks = false);
  /// Runs an Undeclare, Purge, MoveBack or Remove. `name` is a declared queue's name, with or
  /// without `$queue/`, `$delayed`, or the id of a shared group.
  void command(const std::string& tenant, const std::string& name, queue::Operation operation,
               Told told, bool only_checks = false);

  /// Stores a bridge::DeadLetter, and tells whether the queue has taken it. Only the queue's own
  /// limit applies. Otherwise a bridge whose backlog has filled its tenant could not drain.
  void add_dead_letter(std::string_view queue, const mqtt::PublicationRef& message,
                       std::string_view reason, const std::function<void(bool)>& done);

  // For DeclaredStates. These bypass the tenant's limits, as the node's file does.
  void describe(const std::string& tenant, const std::string& name, Declarations::Described done);
  /// Does nothing unless it still has this version.
  void replace(const config::QueueOptions& wanted, std::uint64_t version, const Told& told);

 private:
  const dist::QueueReceiver* find(const config::QueueOptions& wanted) const;
  Status check_not_of_sink(std::string_view tenant, const std::string& id) const;
  Status check_filter(const config::QueueOptions& wanted) const;
  void submit(const config::QueueOptions& wanted, bool may_found, const Told& told,
              std::uint64_t expected);

  LoopState& loop_;
  QueueCalls& calls_;
  Declarations declarations_{loop_, "queue"};
  std::vector<config::QueueOptions> in_force_;  // the queues of the options
  std::string sinks_;                           // the sinks and bridges of the options
  std::string stored_sinks_;                    // those of the records
  std::uint64_t revision_ = 0;                  // of those records
};

}  // namespace skald::broker
