// Takes the requests of operators, checks and records them, and passes each on to those that its
// declaration names (operations/operation.h). Requests come from `skald ctl`, `skald console`, the
// HTTP API, the node's own threads, and other nodes.
//
// A core, owned by the admin actor for one liveness epoch. After each input, and after each event
// of an own client, the shell carries out take_ready() until that is empty.
//
// At most kFromPeersMax requests of other nodes are open at a time. The socket, the console and the
// HTTP API have limits of their own.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "mqtt/operations/admin/audit_log.h"
#include "mqtt/operations/admin/context.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/set_up_room.h"

namespace skald::admin {

class Dispatcher {
 public:
  static constexpr std::size_t kFromPeersMax = 64;

  /// Both must outlive this object.
  Dispatcher(const Node& node, Host& host);

  /// An error in place of the question becomes the refusal. `reply` is not called if the answer
  /// takes longer than kForgetUs.
  void ask(Result<Question> question, const Origin& origin, Reply reply);
  /// True if a program on the socket may go on as this MQTT client.
  bool admits(const OpenClient& client) const;

  void take(Commanded done) { calls_.take(std::move(done)); }
  void take(PartInfo info) { calls_.take(std::move(info)); }
  void take(ClusterInfo info) { status_.take(std::move(info)); }
  void take(RangesInfo info) { status_.take(std::move(info)); }
  void on_journal_written(bool is_stored);
  /// Takes those of broker::FileEdits.
  void on_edits(const setup::Edits& edits) { audit_.edits(edits); }
  void on_frame(NodeId from, std::string_view frame);
  void on_peer(NodeId node, bool is_connected) { calls_.on_peer(node, is_connected); }
  void not_sent(NodeId to) { calls_.not_sent(to); }
  void wake() { calls_.wake(); }
  /// Call it once a second.
  void tick();
  /// Gives up all requests, and writes the journal for the last time. While the node hands over its
  /// ranges and clients, the dispatcher still answers other nodes.
  void stop();

  Ready take_ready();

 private:
  struct Request {
    Reply reply;
    std::uint64_t since_us = 0;
    std::optional<journal::Event> audit{};
    bool is_of_peer = false;
  };

  Reply open(Request request);
  void hear_question(NodeId from, std::uint64_t number, std::string_view bytes);
  Status check(Context& context);
  Async<> serve(Context context, bool plans, Reply reply);
  Async<Answer> answer(Context& context, bool plans);
  void forget_requests(std::uint64_t before_us);
  void write_journal();
  bool is_edge() const { return node_.options().node.role == config::NodeRole::edge; }

  const Node& node_;
  Host& host_;
  Ready ready_;
  AuditLog audit_{node_, host_.journal(), ready_.audit_lines};
  std::map<std::uint64_t, Request> requests_;
  std::uint64_t last_request_ = 0;
  SetUpRoom set_up_room_;
  Calls calls_;
  StatusRounds status_{node_, host_, ready_};
  Shared shared_{host_, calls_, status_};
  // Each runs to its end, also if its request is forgotten. Last, because they use the others.
  std::list<Async<>> running_;
};

}  // namespace skald::admin
