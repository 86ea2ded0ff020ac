// Does the work for sessions that needs no range command: answers questions about their state,
// reads their queues, and hands messages to their connections.
//
// A session and its range may be on different nodes. The stores of the two nodes then exchange
// messages (mqtt/state/inbox/peer_messages.h); this class implements both sides.
//
// InboxService owns this object. Answers are written to the service's Ready, and messages for
// connections to the service's InboxReplica::Out.
//
// The number of pending queries is bounded, because a loop has at most one for each session.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "config/problems/symptoms.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/node/stores/erasure_search.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/node/stores/stream_reads.h"
#include "mqtt/state/inbox/peer_messages.h"

namespace skald::stores {

class InboxPeers {
 public:
  /// `first_question` is where the ids of queries to other nodes start. It must exceed all ids used
  /// before a restart, because their answers may still arrive.
  InboxPeers(Service& service, InboxReplica::Out& out, std::uint64_t first_question)
      : service_(service),
        store_(service.store()),
        placement_(store_.placement()),
        ready_(service.ready()),
        out_(out),
        streams_(service, out, [this](NodeId to, const auto& message) { send(to, message); }),
        last_question_(first_question) {}

  // -- from the loops of this node

  void ask(const broker::SessionStateWanted& wanted);
  void ask(const broker::FetchMessages& wanted);
  void ask(inbox::StreamQuestion question) { streams_.ask(std::move(question)); }
  /// Forwards QoS 0 messages to the connections of their sessions, bypassing the Raft log.
  void pass_on(const broker::PassOn& pass);
  void intents_done(const broker::IntentsDone& done);
  void previous_gone(broker::Evicted evicted);

  /// Has the range's leader take a step of an erasure.
  void search(inbox::SearchQuestion question, Searched done);

  // -- from other nodes

  void hear(NodeId from, inbox::PeerMessage& message);
  /// Fails the unanswered queries that were sent to `node` (0: any node) before `before_ms`.
  void lose(NodeId node, std::uint64_t before_ms);

  /// Shortens a batch for a node whose link is far behind. It drops QoS 0, and only announces
  /// stored messages, which their sessions then fetch at the pace of the link.
  void thin_out(NodeId to, inbox::PeerBatch& batch);
  /// The messages of QoS 0 that were dropped for such links: all, and those since the last call.
  std::uint64_t shed() const { return shed_; }
  std::vector<problem::Symptom> take_symptoms() { return symptoms_.take(); }

  void end_round() { streams_.end_round(); }

 private:
  /// A question that was forwarded to node `at` and is not answered yet.
  struct Question {
    std::uint64_t session = 0;
    std::optional<inbox::Seq> from;  // first seq to fetch; absent in a query for the session state
    NodeId at{};
    std::uint64_t since_ms = 0;
    Searched searched{};  // set for a search, which has no session
  };

  void put(const Question& question, const inbox::PeerMessage& message);
  std::optional<Question> take(std::uint64_t id, NodeId from);
  void send(NodeId to, const inbox::PeerMessage& message);
  bool is_far_behind(NodeId node) const;
  void count_shed(const mqtt::Publication& publication);
  void search_at_leader(const inbox::SearchQuestion& question, Searched done);
  void pass_on_here(const inbox::Unlogged& item);

  void hear_one(NodeId from, const inbox::StateQuestion& question);
  void hear_one(NodeId from, inbox::StateAnswer& answer);
  void hear_one(NodeId from, const inbox::FetchQuestion& question);
  void hear_one(NodeId from, inbox::FetchAnswer& answer);
  void hear_one(NodeId from, const inbox::PassOnQos0& pass);
  void hear_one(NodeId from, const inbox::CarriedOut& done);
  void hear_one(NodeId from, inbox::PeerBatch& batch);
  void hear_one(NodeId from, inbox::PreviousGone& gone);
  void hear_one(NodeId from, const inbox::ClaimsQuestion& question);
  void hear_one(NodeId from, const inbox::SearchQuestion& question);
  void hear_one(NodeId from, inbox::SearchAnswer& answer);
  void hear_one(NodeId, inbox::StreamQuestion& question) { streams_.hear(std::move(question)); }
  void hear_one(NodeId, inbox::StreamAnswer& answer) { streams_.hear(std::move(answer)); }

  Service& service_;
  host::Store& store_;
  const host::Placement& placement_;
  Ready& ready_;
  InboxReplica::Out& out_;
  StreamReads streams_;
  problem::Symptoms symptoms_;
  std::uint64_t shed_ = 0;
  std::map<std::uint64_t, Question> questions_;
  std::uint64_t last_question_;
};

}  // namespace skald::stores
