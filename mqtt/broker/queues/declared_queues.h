// Declares the queues that operators define in the configuration or by commands, and carries out
// their other queue commands.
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

class DeclaredQueues {
 public:
  using Told = Declarations::Told;

  DeclaredQueues(LoopState& loop, QueueCalls& calls) : loop_(loop), calls_(calls) {}

  /// See Declarations.
  void set(const config::Options& options);
  void tick();
  bool holds_clients() const { return declarations_.holds_clients(); }

  /// Creates a queue, or replaces its settings. If `wanted` has no filter, an existing queue keeps
  /// its filter.
  void declare(config::QueueOptions wanted, Told told);
  /// Runs an Undeclare, Purge, MoveBack or Remove. `name` is a declared queue's name, with or
  /// without `$queue/`, `$delayed`, or the id of a shared group.
  void command(const std::string& tenant, const std::string& name, queue::Operation operation,
               Told told);

 private:
  const dist::QueueReceiver* find(const config::QueueOptions& wanted) const;
  bool lacks_level(const config::QueueOptions& wanted) const;
  Status check_not_in_file(std::string_view tenant, const std::string& id) const;
  void follow_sinks();
  void declare_of_file(const config::QueueOptions& wanted, const Told& told);
  void submit(const config::QueueOptions& wanted, bool may_found, const Told& told);

  LoopState& loop_;
  QueueCalls& calls_;
  Declarations declarations_{loop_, "queue"};
  std::vector<config::QueueOptions> file_;
  std::string sinks_;  // the sink::list_of() the file
};

}  // namespace skald::broker
