// The interface by which a store (store.h) calls the code that knows what its ranges hold.
//
// It may call the store in turn. Every function but make_replica() may be left out.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "kv/host/ready.h"
#include "kv/host/replica.h"

namespace skald::host {

class Application {
 public:
  virtual std::shared_ptr<Replica> make_replica(std::shared_ptr<range::Range> range) = 0;
  /// After the replicas have taken their tick.
  virtual void on_tick() {}
  /// The last chance to add to the Ready of this round.
  virtual void on_round_end() {}
  /// True keeps the store out of idle mode.
  virtual bool is_busy() const { return false; }
  /// A range is new, or has another boundary or other members; it may be on other nodes only.
  virtual void on_range(const range::Descriptor&) {}
  virtual void add_to(Announcement&) {}
  /// Comes with Ready::started.
  virtual void on_started() {}
  /// The data cannot be written. All replicas are gone until it has been reopened.
  virtual void on_failed() {}

  // -- about the application on other nodes

  /// Bytes of its Store::tell(). They come while the store has failed, too.
  virtual void hear(NodeId, std::string_view) {}
  /// The network has refused a frame with this tag. Must not send.
  virtual void not_sent(NodeId, std::uint8_t /*tag*/) {}
  /// The node (0: any node) will not answer what it was asked up to that Store::now_ms().
  virtual void give_up(NodeId, std::uint64_t /*before_ms*/) {}
  /// A connection stands again. Frames of the one before may have been lost.
  virtual void on_connected(NodeId) {}

 protected:
  ~Application() = default;
};

}  // namespace skald::host
