// Answers the reads of streams whose partitions this node leads, and passes on the others.
//
// Owned by InboxPeers. Reads take their turns at the end of a round (read_turns.h). A read that
// finds nothing at the end of a log may wait there, until a message of its key comes.
//
// Bound: a loop charges each open read to its tenant (mqtt/broker/streams/stream_fetches.h), and
// each read is answered within timing::kPassedOnMs.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/stream/outlines.h"

namespace skald::stores {

class StreamReads {
 public:
  using Send = std::function<void(NodeId, const inbox::PeerMessage&)>;

  StreamReads(Service& service, InboxReplica::Out& out, Send send)
      : service_(service), out_(out), send_(std::move(send)) {}

  /// Takes the question of a loop of this node.
  void ask(inbox::StreamQuestion question);
  // From other nodes:
  void hear(inbox::StreamQuestion question);
  void hear(inbox::StreamAnswer answer);
  /// See InboxPeers::lose().
  void lose(NodeId node, std::uint64_t before_ms);
  void end_round();

 private:
  struct Read {
    inbox::StreamQuestion question;
    std::uint64_t until_ms = 0;  // it waits no longer
  };
  /// The reads that wait at the end of one partition.
  struct Waiting {
    std::uint64_t birth = 0;
    stream::Window::Bound seen;  // the log has nothing for them before this
    std::multimap<std::optional<std::uint32_t>, Read> by_key;  // absent: any key
  };
  struct PassedOn {
    NodeId to;
    std::uint64_t since_ms = 0;
  };

  const stream::Partition* led_here(const std::string& prefix) const;
  void line_up(Read read);
  void line_up(Read read, const Waiting& waiting);
  void run(Read read, std::size_t& cost_bytes);
  void wake(const std::string& prefix);
  void review();
  void answer(inbox::StreamAnswer answer);

  Service& service_;
  InboxReplica::Out& out_;
  const Send send_;
  stream::Outlines outlines_;
  std::uint64_t outlines_until_ms_ = 0;
  std::map<std::string, Waiting> waiting_;      // by the partition's prefix
  std::map<inbox::Owner, PassedOn> passed_on_;  // by requester
  std::uint64_t review_ms_ = 0;
  std::uint64_t swept_s_ = 0;  // see lose()
};

}  // namespace skald::stores
