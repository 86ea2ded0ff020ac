// Commits changes of operators' records to the dist range, one command at a time.
//
// A part of the dist store's service. It retries a command across leader changes, for up to
// timing::kAwaitCommitsUs. The range answers once every serving node sees the change.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>

#include "kv/host/store.h"
#include "mqtt/access/records/command.h"

namespace skald::stores {

class RecordWriter {
 public:
  static constexpr std::size_t kWaitingMax = 64;
  /// Receives the result of write(). The text of an error is shown to the operator.
  using Done = std::function<void(const Status&)>;

  /// `store` and `clocks` must outlive the writer.
  RecordWriter(host::Store& store, const host::Environment& clocks, NodeId node)
      : store_(store), clocks_(clocks), node_(node) {}

  /// Commits `changes` atomically. Calls `done` exactly once, possibly before returning.
  void write(records::Changes changes, Done done);
  void tick();
  /// Fails all waiting writes. Call this when the store has failed, because tick() is then no
  /// longer called to time them out.
  void give_up();
  bool is_busy() const { return !waiting_.empty(); }

 private:
  struct Waiting {
    records::Command command;  // its number is 0 until it is sent
    Done done;
    std::uint64_t until_us = 0;
  };

  void send();
  void hear(const range::Reply& reply);
  void finish(const Status& status);

  host::Store& store_;
  const host::Environment& clocks_;
  const NodeId node_;
  std::deque<Waiting> waiting_;
  std::uint64_t last_number_ = 0;
  std::uint64_t send_us_ = 0;  // time to send or resend the oldest waiting command
};

}  // namespace skald::stores
