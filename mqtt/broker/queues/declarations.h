// Admits the commands of operators, for declared queues and streams alike.
//
// Owned by DeclaredQueues and DeclaredStreams.
//
// Bound: at most kCommandsMax commands are in progress at once. Further ones are refused.
#pragma once

#include <functional>
#include <string>

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/broker/loop/loop_state.h"

namespace skald::broker {

class Declarations {
 public:
  static constexpr std::size_t kCommandsMax = 64;

  /// Receives the result of a command, as text for the operator.
  using Told = std::function<void(Result<std::string>)>;

  /// Receives options with the one table, and its version; 0 if it does not exist.
  using Described = std::function<void(config::Options, std::uint64_t)>;

  /// `noun` is "queue" or "stream".
  Declarations(LoopState& loop, std::string noun) : loop_(loop), noun_(std::move(noun)) {}

  /// Returns false if it has refused the command. Otherwise that counts against kCommandsMax until
  /// `told` is called.
  bool admit(Told& told);

 private:
  LoopState& loop_;
  const std::string noun_;
  std::size_t commands_ = 0;
};

}  // namespace skald::broker
