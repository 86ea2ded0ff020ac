// What the Dispatcher asks its shell to do. Carry it out in the order of the fields.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "config/base/store_kind.h"
#include "mqtt/access/records/command.h"
#include "mqtt/operations/admin/messages.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/state/journal/entry.h"

namespace skald::admin {

/// Gets the answer to a request, at most once. It may be called before the request's function
/// returns.
using Reply = std::function<void(Answer)>;

/// One of those on this node that answer operators.
struct Executor {
  enum Kind : std::uint8_t {
    loop,           ///< LoopQueries
    store,          ///< StoreQueries, and run_command()
    cluster,        ///< cluster_commands.h
    hasher,         ///< a thread for hashes of passwords, and try_login()
    charts,         ///< a thread for drawing charts
    set_up,         ///< a thread for the computations of commands about the set-up
    set_up_reader,  ///< another one for questions, so that no change waits for them
    process,        ///< for ReloadFiles, OpenConsole, and the test of a sink
  };
  static Executor of(StoreKind kind) { return {store, static_cast<std::uint16_t>(kind)}; }

  Kind kind = loop;
  std::uint16_t index = 0;  ///< of the loop, or the StoreKind
};

/// A command for one of the threads: run `work`, and answer Done. The work must not run after the
/// Dispatcher has ended.
struct Offloaded {
  static constexpr OperationInfo kInfo{.name = "offloaded"};

  std::function<void()> work;
};

struct Ready {
  static constexpr std::uint64_t kPauseMs = 50;

  struct Commit {
    records::Changes changes;
    Commanded done;  ///< pass it to Dispatcher::take() once they are in effect, or else a refusal
  };
  struct Frame {
    NodeId to;
    std::string bytes;  ///< for Dispatcher::on_frame() there
  };

  std::vector<std::string> audit_lines;  ///< for the log
  /// For the first loop. Tell the outcome to Dispatcher::on_journal_written().
  std::optional<journal::Batch> journal;
  // Pass the answers to these three to Dispatcher::take().
  std::vector<std::pair<Executor, OperatorCommand>> commands;
  std::vector<std::pair<Executor, PartWanted>> parts;
  std::vector<std::pair<Executor, StatusWanted>> statuses;
  std::vector<Commit> commits;  ///< for the dist store
  std::vector<Frame> frames;    ///< if one cannot be sent, call Dispatcher::not_sent()
  bool pauses = false;          ///< call Dispatcher::wake() within kPauseMs

  bool empty() const {
    return audit_lines.empty() && !journal && commands.empty() && parts.empty() &&
           statuses.empty() && commits.empty() && frames.empty() && !pauses;
  }
};

}  // namespace skald::admin
