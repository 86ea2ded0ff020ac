// The actor that wraps one loop's broker (mqtt/broker/broker.h). Other actors reach the broker by
// sending messages to it.
//
// It feeds the broker with the time, the newest shared snapshots, actor messages and ticks. It also
// finishes each round of the loop. The broker's output is batched, so that one input causes only
// one message to each receiving actor.
#pragma once

#include <event2/event.h>

#include <caf/actor.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string_view>

#include "actors/broker/connection_log.h"
#include "actors/loop/pinned.h"
#include "actors/loop/ticker.h"
#include "actors/messages/admin.h"
#include "actors/messages/loop.h"
#include "actors/messages/sockets.h"
#include "actors/state/node_view.h"
#include "mqtt/broker/broker.h"
#include "mqtt/broker/connections/handshake_queue.h"
#include "mqtt/operations/admin/stats.h"

namespace skald::actors {

class LoopActor final : public Pinned, private Loop::Client, private broker::Shared {
 public:
  /// `node` outlives the actor.
  LoopActor(caf::actor_config& config, NodeState& node);

  const char* name() const override { return "loop_actor"; }
  Handlers make_handlers() override;
  void on_exit() override;

  // -- called by the connections of this loop

  broker::Broker& broker() { return broker_; }
  /// Updates the broker's time and its snapshots of shared data. Call it before passing any input
  /// to the broker.
  void new_burst();
  /// Sends the broker's messages to other actors. Called after each socket's input, as well as at
  /// the end of the round, so that other loops can start early.
  void carry_out() {
    if (broker_.has_ready()) send_all(broker_.take_ready());
  }
  /// Called when a connection's socket has closed.
  void closed() { node_.connections[loop().index()].fetch_sub(1, std::memory_order_relaxed); }

 private:
  void open();
  void on_round() noexcept override;
  static void on_throttle(evutil_socket_t fd, short what, void* self) noexcept;

  std::string_view intern(std::string_view tenant) override;
  std::shared_ptr<const retain::RetainSnapshot> newer_retained(std::uint64_t& version) override;
  void set_retained_writes(std::uint16_t loop, broker::RetainedWrites writes) override;
  broker::RetainedWrites retained_writes(std::uint16_t loop) const override;
  std::uint16_t add_loops_past_wills(std::uint16_t more) override {
    return node_.loops_past_wills += more;
  }
  records::TableRef newer_records(std::uint64_t& version) override {
    return node_.records.newer(version);
  }
  broker::Leases leases() const override;
  WallTime wall_time() const override { return Clock::wall_time(); }
  session::Stuck stuck_of(const inbox::Name& name, inbox::Incarnation birth) override;
  void ended_behind(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq) override;
  setup::FileRef file() const override { return node_.tenant_rules.newest()->file; }
  bool has_file_outcome() const override { return node_.file_outcome.newest() != nullptr; }
  std::set<NodeId> members() const override { return node_.author().members; }
  std::uint32_t level() const override { return node_.level; }
  std::uint32_t nodes() const override { return node_.nodes; }
  std::uint32_t rank() const override { return node_.rank; }
  std::uint64_t advance_time(std::size_t index, NextTime next) override;
  std::uint64_t delay_us(NodeId node) const override;
  std::uint64_t silent_us(NodeId node) const override;
  EpochNumber ended(NodeId node) const override;

  /// Passes another actor's message to the broker, and sends the output at once instead of at the
  /// end of the round. This ensures that a client gets the retained messages for a new subscription
  /// before any message that it published after subscribing.
  template <class What>
  void input(What&& what) {
    new_burst();
    take_issuer_keys();
    what();
    carry_out();
  }
  void accept(const AcceptedSockets& accepted);
  void begin_handshakes();
  void take_issuer_keys();
  bool end_if_gone(const Accepted& socket);
  void serve(const Accepted& socket);
  void drop(const Accepted& socket);
  broker::LoopReport report();
  void query(const PartWanted& wanted);
  void write_journal(const WriteJournal& write);
  void execute(const OperatorCommand& command);
  void maybe_stopped();

  void send_all(broker::Ready ready);
  void ask_authenticator(broker::Ready& ready);
  void ask_stores(broker::Ready& ready);
  void send_requests(const caf::actor& store, broker::Requests& requests);
  void send_to_loops(broker::Ready& ready);
  void send_to_nodes(const broker::Ready& ready);
  void hear(const PeerFrames& frames);

  NodeState& node_;
  const NodeView view_{node_};
  ConnectionLog log_;
  broker::Broker broker_;
  broker::HandshakeQueue<Accepted> tls_line_{broker::kTlsHandshakesPerRound};
  broker::HandshakeQueue<Accepted> plain_line_{broker::kPlainHandshakesPerRound};

  std::optional<Ticker> ticker_;
  event* throttle_event_ = nullptr;  // pending while inserts into an inbox are throttled
  // Number of accepted sockets that were closed unread, because the client had already gone.
  std::uint64_t abandoned_ = 0;
  caf::strong_actor_ptr stop_asked_by_;
  mutable std::shared_ptr<const std::map<NodeId, EpochNumber>> ended_;
  mutable std::uint64_t ended_version_ = 0;
  std::uint64_t issuer_keys_version_ = 0;
};

}  // namespace skald::actors
