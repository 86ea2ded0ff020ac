// Does the I/O for one bridge, whose logic is in mqtt/connectors/bridge/bridge.h. It owns two
// connections and a timer, and runs on the loop that all bridges share.
//
// The local connection is a socket pair whose other end the acceptor serves like a client. So the
// node treats the bridge's session like any other.
#pragma once

#include <event2/event.h>

#include <memory>
#include <string>

#include "actors/client/client_stream.h"
#include "actors/loop/pinned.h"
#include "actors/state/node_state.h"
#include "mqtt/connectors/bridge/bridge.h"

namespace skald::actors {

/// Node -> bridge: its new settings; null stops the bridge.
struct BridgeWanted {
  std::shared_ptr<const bridge::Settings> settings;
};

class BridgeActor final : public Pinned {
 public:
  BridgeActor(caf::actor_config& config, NodeState& node, caf::actor acceptor);

  const char* name() const override { return "bridge"; }
  Handlers make_handlers() override;
  void on_exit() override { end(); }

 private:
  using Side = bridge::Side;

  static void on_tick(evutil_socket_t fd, short what, void* self) noexcept;
  void take(const BridgeWanted& wanted);
  void store(const bridge::DeadLetter& letter);
  void tick();
  /// Carries out the core's requests until no immediate work is left.
  void settle();
  bool connect_or_close(Side side);
  bool read(Side side);
  void report();
  void end();

  std::uint64_t now_ms() const { return Clock::monotonic_us() / 1000; }

  NodeState& node_;
  const caf::actor acceptor_;
  std::unique_ptr<bridge::Bridge> core_;  // null while the bridge does not run
  bridge::Both<std::unique_ptr<ClientStream>> streams_;
  bridge::Both<std::string> in_;
  std::uint64_t reported_drops_ = 0;  // of core_
  event* tick_event_ = nullptr;
};

}  // namespace skald::actors
