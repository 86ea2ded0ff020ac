// State that the parts of one loop's broker share: the time, the dispatch core, rights, stats,
// and messages for others.
//
// Owned by the broker. Each of the broker's parts has a reference to it.
#pragma once

#include <cstdint>

#include "kv/route/commit_interval.h"
#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/broker/interface/node.h"
#include "mqtt/broker/interface/ready.h"
#include "mqtt/broker/loop/loop_authority.h"
#include "mqtt/broker/loop/loop_client.h"
#include "mqtt/broker/loop/loop_owners.h"
#include "mqtt/broker/loop/loop_rights.h"
#include "mqtt/broker/loop/loop_stats.h"
#include "mqtt/broker/room/storage_accounts.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/trace/tracer.h"

namespace skald::broker {

class LoopState {
 public:
  LoopState(const Node& node, std::uint16_t index, mqtt::TimeMs now_ms, LoopClient::Calls calls);
  LoopState(const LoopState&) = delete;
  LoopState& operator=(const LoopState&) = delete;

  /// Flushes the subscribers that have a lot of pending output. If any of them still cannot keep
  /// up, the publisher is paused.
  void settle_pressed(session::Session& publisher) {
    limit_unwritten();
    if (dispatch.has_pressed()) hold_for_pressed(publisher);
  }
  void settle_pressed(const dispatch::RemotePublisher& publisher) {
    limit_unwritten();
    if (dispatch.has_pressed()) hold_for_pressed(publisher);
  }
  /// Call it between the messages of a burst. An output counts for its tenant only after an attempt
  /// to write it, so this flushes the large ones once they take an eighth of the delivery memory.
  void limit_unwritten() {
    if (workspace.pool.large_bytes_taken > unwritten_bytes_max_) [[unlikely]]
      flush_large();
  }
  /// Sends the gathered publications to the other loops. Flow control may pause `publisher` until
  /// those loops catch up.
  void send_batches(session::Session* publisher);
  /// Delivers a batch of publications from another loop, and gives the sender its flow-control
  /// credit back.
  void receive(const dispatch::LoopBatch& batch);
  void send_credits();
  void hear(const dispatch::Credit& credit);
  /// Route requests leave with the other commands, so that all share frames and syncs. Nobody
  /// waits for an `unsubscribe`, so it leaves only with the next other request, or after a tick.
  void request_route(RouteRequest request);
  void tick_route_requests() { are_routes_due_ = has_route_requests(); }
  void send_route_requests();
  bool has_route_requests() const { return !route_requests_.empty(); }

  /// Starts or continues a trace; see Tracer::read.
  trace::Tracer::Answer read_trace(const trace::Subject& subject, std::uint64_t after);
  /// Ends traces that nobody reads any more.
  void tick_traces();
  bool is_traced() const { return workspace.tracer != nullptr; }
  /// Records a trace event that none of this loop's sessions reports itself. For `client`, see
  /// trace::Event.
  void tell_tracer(trace::What what, std::string_view tenant, const trace::Message& message,
                   std::string_view client, std::string_view reason) {
    if (!is_traced()) return;
    tracer.tell(
        {.what = what, .message = message, .reason = reason, .tenant = tenant, .client = client});
  }
  /// Counts that so many receivers will not get the message, and tells the tracer and the list of
  /// problems.
  void drop(mqtt::Drop reason, const mqtt::PublicationView& publication, std::string_view subject,
            std::string_view why, std::uint64_t receivers = 1) {
    stats.dropped(reason, publication.tenant, subject, publication.info.qos, why, receivers);
    tell_tracer(trace::What::dropped, publication.tenant, publication, {}, why);
  }

  const Node node;
  const std::uint16_t index;
  mqtt::TimeMs now_ms;          // the time of the current input
  mqtt::TimeMs stepped_ms = 0;  // when node time last leapt ahead of the monotonic clock
  bool cannot_commit = false;   // the disk is failing, or a stopping node has given up on commits
  StorageAccounts accounts{node, now_ms, cannot_commit};
  tenant::Budget transit_memory;  // bytes of copies on their way to ranges and other nodes
  tenant::Pool input_aside{transit_memory};  // input of paused clients that owe acks
  session::Workspace workspace;
  dispatch::Dispatch dispatch;
  Ready ready;                    // output since the last take_ready()
  route::CommitInterval commits;  // for the commands to all three stores
  LoopStats stats;
  LoopAuthority authority;
  LoopOwners owners{{node, index, now_ms, ready, authority}};
  LoopRights rights;
  trace::Tracer tracer;  // the workspace points to it while a trace runs

 private:
  std::vector<session::Session*> flush_pressed();
  void flush_large();
  void hold_for_pressed(session::Session& publisher);
  void hold_for_pressed(const dispatch::RemotePublisher& publisher);

  const LoopClient::Calls calls_;
  std::uint64_t unwritten_bytes_max_ = 0;
  std::vector<RouteRequest> route_requests_;  // those that wait
  bool are_routes_due_ = false;
};

}  // namespace skald::broker
