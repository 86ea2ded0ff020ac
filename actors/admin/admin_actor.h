// Answers operators' questions. They arrive from `skald ctl`, `skald console`, the HTTP API and
// other nodes, and are forwarded to the actors that have the data.
//
// There is one admin actor per node, pinned to the control loop. For a status request (ShowStatus),
// it queries the cluster actor and each store, and reports any that do not reply within kTimeoutUs.
// Concurrent status requests share one answer (ClusterStatus).
//
// Other answers are collected in small parts from loops, stores and nodes (gathering.h). The admin
// actor's own contributions are in own_parts.h.
//
// At most kFromPeersMax questions from other nodes may be open at a time. admin::Socket and
// ConsoleGateway have their own limits.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "actors/backup/scheduled_backups.h"
#include "actors/console/console_gateway.h"
#include "actors/loop/pinned.h"
#include "actors/loop/ticker.h"
#include "actors/messages/admin.h"
#include "actors/net/admin_socket.h"
#include "actors/process/background.h"
#include "actors/state/node_state.h"
#include "mqtt/admin/operations/cluster_status.h"
#include "mqtt/admin/operations/gathering.h"
#include "mqtt/admin/operations/message.h"
#include "mqtt/admin/operations/question.h"
#include "mqtt/admin/operations/users.h"
#include "mqtt/admin/own_parts.h"
#include "mqtt/admin/set_up_commands.h"
#include "mqtt/client/operator_client.h"
#include "mqtt/client/publishers.h"
#include "mqtt/journal/entry.h"

namespace skald::actors {

class AdminActor final : public Pinned {
 public:
  static constexpr std::size_t kFromPeersMax = 64;

  /// `fd` is the listening socket from admin::Socket::listen_in(). If it is -1, `skald ctl` cannot
  /// reach this node.
  AdminActor(caf::actor_config& config, NodeState& node, int fd);

  const char* name() const override { return "admin"; }
  Handlers make_handlers() override;
  void on_exit() override { close(); }

 private:
  /// The socket, console or node that has asked a question, and waits for its answer.
  struct Requester {
    std::function<void(admin::Answer)> reply;
    std::uint64_t since_us = 0;
    bool is_peer = false;
    std::optional<journal::Event> audit{};  // see audit_request()
    std::string tenant{};                   // ApiAsked::tenant
    bool by_http = false;
    bool is_local = false;  // it may not reach other nodes; see mqtt/admin/operations/edge.h
  };

  void open();
  void tick();
  void close();
  bool lend(std::uint64_t requester, const Result<admin::Question>& question);
  void asked(const Result<admin::Question>& question, const char* by, bool by_socket,
             std::function<void(std::string)> answer);
  bool is_edge() const { return node_.options.node.role == config::NodeRole::edge; }
  void write_journal();
  void forget_requesters(std::uint64_t before_us);
  void mute(std::uint64_t requester, const admin::SomeProblems& which, std::uint32_t seconds);
  std::uint64_t add(std::function<void(admin::Answer)> reply, bool is_peer = false);
  void carry_out(std::uint64_t requester, Result<admin::Question> question);
  /// Specialised for each question that the admin actor answers itself (admin::Handler::admin).
  template <class Question>
  void handle(std::uint64_t requester, Question& question);
  template <class Command>
  void with_next_clients(std::uint64_t requester, Command command);
  void use_records(std::uint64_t requester, admin::Question question);
  void set_role_unless_it_closes(std::uint64_t requester, admin::SetRole role);
  void commit(std::uint64_t requester, records::Changes changes, admin::Answer done);
  void begin_status();
  void take_cluster(ClusterInfo& info);
  void complete();
  std::vector<std::string> waits() const;
  void add_epochs(const std::vector<LivenessEpoch>& epochs);
  void answer(std::uint64_t requester, admin::Answer answer);
  bool admits_tenant(std::uint64_t requester, const std::string& tenant);
  void publish(
      std::uint64_t requester, const std::string& tenant, std::span<admin::Message> messages,
      std::function<admin::Answer(const std::vector<client::Publisher::Outcome>&)> answer_of);
  void run_internal_client(std::uint64_t requester, const std::string& tenant,
                           client::OperatorTask::Request request);
  void console_opened(admin::Answer answer);

  // Defined in admin_gathering.cc.
  void gather(std::uint64_t requester, const admin::Question& question);
  std::vector<caf::actor> actors_for(const admin::Question& question);
  bool is_peer(std::uint64_t requester) const;
  void carry_out_gatherings();
  void listen();
  void hear(const PeerFrames& frames);
  void hear_question(NodeId from, std::uint64_t number, std::string_view bytes);

  NodeState& node_;
  const std::uint64_t started_us_;
  int fd_;
  std::unique_ptr<admin::Socket> socket_;
  std::optional<Ticker> ticker_;
  std::map<std::uint64_t, Requester> requesters_;
  // Starts at the time, so that a peer's late answer to an earlier admin actor matches no question.
  std::uint64_t last_requester_ = Clock::monotonic_us();
  // The number of the current round. In each round, we ask the cluster actor and the stores for
  // their status.
  std::uint64_t round_ = 0;
  std::uint64_t round_us_ = 0;         // when the round began
  std::size_t awaited_ = 0;            // answers still missing in this round
  std::vector<std::uint64_t> asking_;  // requesters that get this round's ClusterStatus
  // Requesters that arrived during the current round. They wait for the next round, because this
  // one may not show the effect of a command that they have just run.
  std::vector<std::uint64_t> waiting_;
  admin::ClusterStatus status_;
  std::map<RangeId, cluster::RangeState> range_states_;
  std::vector<LivenessEpoch> epochs_;
  std::vector<std::unique_ptr<OperatorClient>> internal_clients_;
  std::optional<Publishers> publishers_;
  std::optional<ScheduledBackups> backups_;
  std::optional<SetUpCommands> set_up_;
  // The gateway for `skald console`. It is opened on demand and closed when idle.
  std::unique_ptr<ConsoleGateway> console_;
  std::optional<admin::Answer> console_open_;
  std::vector<std::uint64_t> console_requesters_;
  /// Hashes passwords that arrive by HTTP. Its queue is bounded, because the monitor forwards at
  /// most Monitor::kQuestionsMax requests at a time.
  std::optional<Background> hasher_;
  std::optional<Background> sink_tester_;
  std::uint64_t sink_test_ = 0;  // the requester of the latest sink test
  // Open questions whose answers are being collected from several actors or nodes.
  admin::Gatherings gatherings_;
  OwnParts own_;
  bool listening_ = false;  // whether we listen for other nodes' frames
  std::set<NodeId> connected_;
};

}  // namespace skald::actors
