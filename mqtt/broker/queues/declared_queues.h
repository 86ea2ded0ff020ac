// Queues that operators declare, in the configuration or by commands, and their other commands.
//
// A part of the loop's broker. The first loop declares the queues of the file at the start and at
// each reload; a file never deletes one. At the start each loop also declares those that it cannot
// find, and holds its clients until it has the answers, so that no publish misses a queue.
//
// Bound: kCommandsMax commands under way; further ones are refused.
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
  /// Then clients are served, although the range of a new queue does not answer.
  static constexpr mqtt::TimeMs kHoldClientsMs = 30'000;

  /// In words for the operator.
  using Told = std::function<void(Result<std::string>)>;

  DeclaredQueues(LoopState& loop, QueueCalls& calls) : loop_(loop), calls_(calls) {}

  /// At the start and after a reload. The next tick acts on it: a loop of a later liveness epoch is
  /// made with the options of the node's start, and gets the present ones right afterwards.
  void set(const config::Options& options);
  void tick();
  bool holds_clients() const;

  /// Makes a queue, or replaces its settings. Without a filter, an existing queue keeps its own.
  void declare(config::QueueOptions wanted, Told told);
  /// Undeclare, Purge or MoveBack. `name`: NAME or `$queue/NAME`, or the id of a group.
  void command(const std::string& tenant, const std::string& name, queue::Operation operation,
               Told told);

 private:
  const dist::QueueReceiver* find(const config::QueueOptions& wanted) const;
  bool admit(Told& told);
  Status check_not_in_file(std::string_view tenant, const std::string& id) const;
  void declare_of_file(const config::QueueOptions& wanted);
  void submit(const config::QueueOptions& wanted, bool may_found, const Told& told);

  LoopState& loop_;
  QueueCalls& calls_;
  std::vector<config::QueueOptions> file_;
  bool is_due_ = false;  // file_ is to be declared
  bool is_starting_ = true;
  std::size_t of_file_ = 0;  // declarations under way
  std::size_t missing_ = 0;  // of those, the new queues that clients wait for
  mqtt::TimeMs held_ms_ = 0;
  std::size_t commands_ = 0;
};

}  // namespace skald::broker
