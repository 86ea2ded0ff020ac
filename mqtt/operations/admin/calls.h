// The open calls of the Dispatcher to the actors of its node and to other nodes.
//
// A command goes to one Executor. A question goes to all that know a part of its answer
// (operations/gathering.h). A request has only a few calls, so the limits on requests bound them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/ready.h"

namespace skald::admin {

/// After this time, an unanswered request is forgotten, and an unanswered call is refused.
inline constexpr std::uint64_t kForgetUs = 60'000'000;

/// The nodes that a question may reach.
enum class Reach : std::uint8_t {
  cluster,
  node,  ///< only this one; see operations/edge.h
  part,  ///< only this one, because another node has asked, and merges the parts
};

/// A frame between nodes has this tag, the number of the call, and bytes of admin_codec.h.
enum class FrameKind : std::uint8_t { question = 1, answer = 2 };
std::string frame_of(FrameKind kind, std::uint64_t number, const std::string& bytes);

class Calls {
 public:
  /// Gives the part of Handler::own.
  using OwnPart = std::function<Answer(const Question&, Reach)>;

  /// `node` and `ready` must outlive this object.
  Calls(const Node& node, Ready& ready, OwnPart own_part);

  void command(Executor to, Question command, Reply reply);
  /// Replies once the changes are in effect on all nodes.
  void commit(records::Changes changes, Reply reply);
  /// Replies at the next wake().
  void pause(Reply reply);
  void wake();
  /// Those of `members` that are down count as silent, unless ranges have all of the answer.
  void gather(const Question& question, Reply reply, Reach reach = Reach::cluster,
              std::set<NodeId> members = {});
  /// The loops and stores that answer the question.
  std::vector<Executor> executors_of(const Question& question) const;

  /// Late answers are ignored.
  void take(Commanded done);
  void take(PartInfo info);
  void on_answer(NodeId from, std::uint64_t number, std::string_view bytes);
  void on_peer(NodeId node, bool is_connected);
  void not_sent(NodeId to);
  void tick();

 private:
  struct Call {
    Reply reply;
    std::uint64_t until_us = 0;
    Reach reach = Reach::cluster;
  };

  std::uint64_t add(Reply reply, Reach reach = Reach::cluster);
  void go_on_gathering();

  const Node& node_;
  Ready& ready_;
  const OwnPart own_part_;
  std::map<std::uint64_t, Call> open_;
  std::vector<Reply> paused_;
  // Starts at the time, so that a peer's late answer to an earlier Dispatcher matches no call.
  std::uint64_t last_number_ = node_.monotonic_us();
  Gatherings gatherings_{node_.id()};
  std::set<NodeId> connected_;
};

}  // namespace skald::admin
