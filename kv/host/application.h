// The callbacks from a store (store.h) to its application, which is the code that interprets the
// data in the store's ranges.
//
// The application may call back into the store. Only make_replica() must be overridden.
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
  /// Called after the replicas have handled their tick.
  virtual void on_tick() {}
  /// Called at the end of a round of work. It is the last chance to add to that round's output (the
  /// Ready).
  virtual void on_round_end() {}
  /// Returns true to keep the store out of idle mode.
  virtual bool is_busy() const { return false; }
  /// Called when a range is new, or its boundary or members have changed. The range may have no
  /// replica here.
  virtual void on_range(const range::Descriptor&) {}
  virtual void add_to(Announcement&) {}
  /// Called when the store becomes ready to serve clients (Ready::started).
  virtual void on_started() {}
  /// Called when the data cannot be written. All replicas are gone until the data has been
  /// reopened.
  virtual void on_failed() {}

  // -- about the application on other nodes

  /// Receives the bytes that another node sent with Store::tell(). Called even while this store is
  /// in the failed state.
  virtual void hear(NodeId, std::string_view) {}
  /// Called when the network has refused a frame with this tag. Must not send frames.
  virtual void not_sent(NodeId, std::uint8_t /*tag*/) {}
  /// Tells the application to stop waiting for answers to requests that it sent to the node at or
  /// before `before_ms`. The time is on the clock of Store::now_ms(). Node 0 means all nodes.
  virtual void give_up(NodeId, std::uint64_t /*before_ms*/) {}
  /// Called after a reconnect. Frames of the previous connection may have been lost.
  virtual void on_connected(NodeId) {}

 protected:
  ~Application() = default;
};

}  // namespace skald::host
