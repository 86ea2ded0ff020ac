// The target of a sink of type `mqtt`: a client of its own node that publishes the rows of one
// batch at a time, and tells which of them the node has taken.
//
// This class does no I/O. Its owner connects it as an auth::ClientKind::rule, and passes
// bytes in both directions. The tenant's limits apply to it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/outcome.h"
#include "mqtt/protocol/client/client.h"

namespace skald::sink {

class Republisher {
 public:
  /// The user property with the row's id, which stays the same in a retry.
  static constexpr std::string_view kIdProperty = "skald-id";

  /// Begins a connection for the sink with this name.
  void connected(std::string_view sink_name);
  /// Call when the node has closed the connection.
  void lost();
  bool is_connected() const { return is_connected_; }
  /// Returns the number of bytes consumed.
  std::size_t received(std::string_view in);
  std::string& output() { return client_.output(); }

  /// Begins a batch of at most kMaxRows, which must last until finish(). Expired rows count as
  /// taken. `now_ms` is of the Sink's clock.
  void begin(Rows rows, std::uint64_t now_ms);
  /// True if no more answers are expected.
  bool is_done() const { return !is_connected_ || (is_accepted_ && open_ == 0); }
  /// Ends the batch. If is_done() is false, it has failed for `why_unfinished`.
  Outcome finish(std::string why_unfinished);

 private:
  void on_event(const client::Event& event);
  void send_more();
  void note_refusal(codec::ReasonCode reason, const std::string& words = {}, bool is_final = false);

  client::Client client_{"the sink"};
  bool is_connected_ = false;
  bool is_accepted_ = false;
  // Of the current batch. Row n has the packet id n + 1.
  Rows rows_;
  std::uint64_t now_ms_ = 0;
  std::size_t sent_ = 0;
  std::size_t open_ = 0;           // acks and pings that are awaited
  std::size_t pinged_ = 0;         // the rows before the last ping
  std::vector<bool> is_hopeless_;  // for each row: the node has refused it for good
  Outcome outcome_;
};

}  // namespace skald::sink
