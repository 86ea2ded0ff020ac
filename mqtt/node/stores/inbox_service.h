// The part of the inbox store that is common to all its ranges. At the end of each round, it sends
// the messages that the ranges have produced to the client connections, on this node or another. It
// also reports the load of the ranges to the balancers.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "mqtt/node/stores/inbox_peers.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/node/stores/service.h"

namespace skald::stores {

class InboxService final : public Service {
 public:
  InboxService(const Options& options, store::DataStore& data, Node& node);

  std::uint64_t operations() const override { return out_.operations; }
  InboxPeers* sessions() override { return &sessions_; }

 private:
  std::shared_ptr<host::Replica> make_replica(std::shared_ptr<range::Range> range) override;
  void on_round_end() override;
  /// Tells the loops of a changed range, so that they can route their commands to it.
  void on_range(const range::Descriptor& range) override { out_.tell(range); }
  void add_to(host::Announcement& announcement) override;
  void on_next_epoch() override;
  void on_started() override;
  void hear(NodeId from, std::string_view bytes) override;
  void not_sent(NodeId node, std::uint8_t tag) override;
  void give_up(NodeId node, std::uint64_t before_ms) override { sessions_.lose(node, before_ms); }
  void on_connected(NodeId node) override { lost_batches(node); }

  void lost_batches(NodeId node);

  InboxReplica::Out out_;
  InboxPeers sessions_;
};

}  // namespace skald::stores
