// What declared queues and streams have in common: declaring those of the configuration file, and
// admitting the commands of operators.
//
// Owned by DeclaredQueues and DeclaredStreams. Below level 3, the first loop declares the tables of
// the file at startup and on each reload. Removing a table deletes nothing. At startup, every loop
// also declares any that it cannot find. Its clients wait meanwhile, so that no publish misses one.
//
// Bound: at most kCommandsMax commands are in progress at once. Further ones are refused.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/broker/loop/loop_state.h"

namespace skald::broker {

class Declarations {
 public:
  static constexpr std::size_t kCommandsMax = 64;
  /// The maximum time for which clients wait at startup.
  static constexpr mqtt::TimeMs kHoldClientsMs = 30'000;
  static constexpr const char* kRaiseLevel =
      " level 2; when all nodes are upgraded, run `skald ctl level 2`";

  /// Receives the result of a command, as text for the operator.
  using Told = std::function<void(Result<std::string>)>;

  /// Receives options with the one table, and its version; 0 if it does not exist.
  using Described = std::function<void(config::Options, std::uint64_t)>;

  struct Table {
    std::string place;  ///< see place_of()
    std::function<bool()> exists;
    std::function<void(Told)> declare;
  };

  /// `noun` is "queue" or "stream".
  Declarations(LoopState& loop, std::string noun) : loop_(loop), noun_(std::move(noun)) {}

  /// Names a table for the log, such as "skald.toml:7: [[queue]]".
  static std::string place_of(const config::Place& place, const std::string& title) {
    return (place.text.empty() ? "environment" : place.text) + ": " + title;
  }

  /// Call this at startup and after a reload. The tables are declared only on the next tick. The
  /// delay matters when a loop is recreated: it first gets the node's original options, which may
  /// be outdated, and then the current ones.
  void set(std::vector<Table> tables);
  void tick();
  bool holds_clients() const;
  /// Returns false if it has refused the command. Otherwise that counts against kCommandsMax until
  /// `told` is called.
  bool admit(Told& told);

 private:
  void declare(const Table& table);

  LoopState& loop_;
  const std::string noun_;
  std::vector<Table> tables_;
  bool is_due_ = false;  // the tables still have to be declared
  bool is_starting_ = true;
  std::size_t of_file_ = 0;  // declarations of tables that are in flight
  std::size_t missing_ = 0;  // those of them that clients must wait for
  mqtt::TimeMs held_ms_ = 0;
  std::size_t commands_ = 0;
};

}  // namespace skald::broker
