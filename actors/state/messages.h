// Messages between the actors of one node. None of them leaves the process: nodes talk Cap'n Proto.
//
// Messages are batched: a loop gathers the output of a round and sends one message per receiver.
#pragma once

#include <sys/socket.h>

#include <caf/actor.hpp>
#include <caf/actor_addr.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/loop/envelope.h"
#include "actors/operations/cluster_status.h"
#include "actors/operations/gathering.h"
#include "actors/operations/question.h"
#include "actors/operations/stats.h"
#include "actors/state/network.h"
#include "balancers/cluster/ready.h"
#include "config/base/cluster_id.h"
#include "config/base/store_kind.h"
#include "config/options.h"
#include "kv/landscape/landscape.h"
#include "kv/range/load.h"
#include "kv/range/reply.h"
#include "kv/range/store_host.h"
#include "kv/route/router.h"
#include "mqtt/auth/directory.h"
#include "mqtt/auth/login_scheduler.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/loop/peer.h"
#include "mqtt/dispatch/dispatch.h"
#include "mqtt/dispatch/node_routes.h"
#include "mqtt/dist/types.h"
#include "mqtt/inbox/types.h"
#include "mqtt/journal/entry.h"
#include "mqtt/publication.h"
#include "mqtt/records/command.h"
#include "mqtt/retain/types.h"

namespace skald::stores {
struct Cleanup;
}
namespace skald::bridge {
struct Settings;
}

namespace skald::actors {

namespace net {
class Listener;
}

/// An accepted socket and where it comes from.
struct Accepted {
  int fd = -1;
  broker::Peer from;
  bool from_proxy = false;  // the peer is a trusted proxy
  const net::Listener* listener = nullptr;
};

/// Acceptor -> loop actor: hands these sockets over to the loop.
struct AcceptedSockets {
  std::vector<Accepted> sockets;
};

/// Bridge, sink, monitor or admin actor -> acceptor: serve this socket as an internal client of the
/// node.
struct OwnClient {
  int fd = -1;
  auth::IdentityRef identity;  // made by auth::own_identity()
  // If set, all publishes of this client go into this queue, whatever their topics. Used by
  // importers.
  std::shared_ptr<const dist::InboxMatches> queue{};
};

/// Node -> bridge: its new settings; null stops the bridge.
struct BridgeWanted {
  std::shared_ptr<const bridge::Settings> settings;
};

// Messages between a loop's broker and the rest of the node; see mqtt/broker/interface/messages.h.
using broker::ClientLeft;
using broker::CredentialVerdict;
using broker::Evicted;
using broker::FetchMessages;
using broker::InboxBatch;
using broker::IntentsDone;
using broker::LoginVerdict;
using broker::MessagesFetched;
using broker::PassOn;
using broker::RetainedRead;
using broker::RightsResponse;
using broker::RouteAnswer;
using broker::RouteAnswers;
using broker::RouteRequest;
using broker::RouteRequests;
using broker::ServiceQuestion;
using broker::SessionStateFound;
using broker::SessionStateWanted;
using broker::SysUpdate;
using broker::TokenCheck;
using inbox::StreamQuestion;

/// Loop actor -> itself: call Broker::feed() once the messages already in the mailbox have been
/// handled.
struct FeedMore {};

/// Loop actor or route keeper -> store: an ordered batch of requests to ranges. The store answers
/// with RangeReplies, which carry the ids of the requests.
struct RangeRequests {
  std::vector<route::Router::Request> requests;
};
struct RangeReplies {
  StoreKind store = StoreKind::dist;
  std::vector<std::pair<std::uint64_t, range::Reply>> replies;
};

/// Store -> replica: all inputs for its range in this round.
struct StepReplica {
  range::Inputs inputs;
};
/// Disk thread -> store: the store's log writes up to and including `commit` are synced to disk.
struct LogSynced {
  std::uint64_t commit = 0;
};

/// Disk thread -> store actor: the result of host::Ready::rewrite_log.
struct LogRewritten {
  bool is_complete = false;
};
/// Disk thread -> store: the answer to LogWriter::read(), in `found`, or to LogWriter::fetch(), in
/// `key` and `entries`.
struct LogRead {
  std::shared_ptr<Result<range::HostStart>> found;  ///< null in a reply to LogWriter::fetch()
  store::ReplicaKey key{};
  std::vector<raft::Entry> entries{};
  Status fetched{};
};
/// Background thread -> store: a flush of the store's data to disk has finished or failed.
struct DataFlushed {
  Status status;
};
/// Background thread -> store: one step of compaction or garbage collection has finished. If
/// `worth` is set, that key interval is now worth compacting.
struct DataTidied {
  Status status;
  std::optional<store::Garbage> worth;
};
/// Store -> node, once: the store's ranges accept requests, and its in-memory data for topic
/// matching has been rebuilt.
/// * `ended`: this node's newest liveness epoch that the store knows to be over.
/// * `stamp_us`: the time stamp of the newest command in any of its ranges.
struct StoreReady {
  StoreKind store = StoreKind::dist;
  EpochNumber ended;
  std::uint64_t stamp_us = 0;
  std::vector<range::Descriptor> ranges;
};
/// Node -> store: end this epoch and the node's earlier epochs in every range. The store echoes the
/// message once that is applied.
struct EndEpochEverywhere {
  LivenessEpoch epoch;
};

/// Store -> another store: an element of stores::Ready::cleanups.
struct CleanupPassed {
  std::shared_ptr<stores::Cleanup> cleanup;
};

/// Store -> node: the other nodes have ended this node's epoch.
struct EpochEnded {};

/// Cluster -> node: news about the cluster, such as a change of members. If the callback `then` is
/// set, it is called once the news is applied and stored.
struct ClusterChanged {
  cluster::Changes news;
  std::function<void(const Status&)> then;
};
/// Cluster -> RangeBootstrap: asks for a bootstrap plan based on this view. Answered by
/// BootstrapPlanned.
struct BootstrapWanted {
  balancers::BootstrapView view;
};
struct BootstrapPlanned {
  balancers::BootstrapPlan plan;
};
/// Node -> cluster: the cluster id is stored in the data directory and may be announced.
struct ClusterSettled {};
/// Store -> cluster: describes the store and its ranges. Sent once a second, and whenever the
/// ranges change.
struct StoreAnnounced {
  StoreKind store = StoreKind::dist;
  landscape::StoreAnnouncement says;
  std::map<RangeId, range::LoadReport> loads{};  ///< loads of the inbox ranges that the store leads
};
/// Cluster -> store: the latest information about the stores of the same kind on all nodes, and
/// about their ranges.
struct StoresInfo {
  std::shared_ptr<const landscape::Landscape> landscape;
};
/// Cluster -> balancers: a new view, sent once a second and when something has changed.
struct ViewChanged {
  std::shared_ptr<const balancers::View> view;
};
/// Balancer -> store: carry out this command on a range. Answered by RangeManaged.
struct ManageRange {
  balancers::Command command;
};
struct RangeManaged {
  RangeId range;
  range::Outcome outcome = range::Outcome::kDone;
};

/// Admin -> cluster, store: asks for their view of nodes and ranges. Answered by ClusterInfo and
/// RangesInfo.
struct StatusWanted {
  std::uint64_t round = 0;
};
struct ClusterInfo {
  std::uint64_t round = 0;
  ClusterId cluster;
  std::vector<admin::NodeInfo> nodes;  // NodeInfo::epoch is left for the admin actor to fill in
  std::vector<std::string> balancers_off;
  std::vector<admin::SettingInfo> balancer_settings{};
  std::map<RangeId, cluster::RangeState> ranges{};
};
struct RangesInfo {
  std::uint64_t round = 0;
  std::vector<admin::RangeInfo> ranges;
  std::vector<LivenessEpoch> epochs;  // the nodes' epochs, as recorded in the dist range
};

/// Admin -> cluster, store, first loop: a command of an operator. Answered by Commanded.
struct OperatorCommand {
  std::uint64_t requester = 0;
  admin::Question command;
};
/// To the admin actor: the result of an operator's command, from the actor or thread that carried
/// it out.
struct Commanded {
  std::uint64_t requester = 0;
  admin::Answer answer;
};
/// Admin, cluster or first loop -> dist store: commit an operator's changes to the records. Once
/// they are in effect on all nodes, the store sends the answer `done` to `admin`. On failure it
/// sends a refusal.
struct RecordsWanted {
  records::Changes changes;
  caf::actor_addr admin;
  Commanded done;
  std::function<void(const Status&)> then{};  // in place of both, for a thread that is no actor
};
/// Admin -> loop actors, stores, itself: asks for a part of the answer to an operator's question.
/// Answered by PartInfo.
struct PartWanted {
  std::uint64_t question = 0;  // the question's number
  std::size_t actor = 0;       // index of the asked actor in admin::Gatherings
  std::shared_ptr<const admin::Question> what;
  std::string resume;  // where to continue: Part::resume of the previous answer
  /// Set if the command changes a subscription of an offline session. The inbox store then forwards
  /// the request to the first loop actor, which answers instead.
  std::optional<broker::AwaySession> away{};
};
struct PartInfo {
  std::uint64_t question = 0;
  std::size_t actor = 0;
  admin::Part part;
};
/// Console gateway or scheduled backups -> admin: an encoded question. The admin actor passes the
/// encoded answer to `answer`, which may be called on any thread.
struct ConsoleAsked {
  std::string question;
  std::function<void(std::string)> answer;
  const char* by = "";  // for the audit log
};
/// Admin -> first loop actor: store these entries of the journal. Answered by JournalWritten.
struct WriteJournal {
  journal::Batch batch;
};
struct JournalWritten {
  bool is_stored = false;
};
/// Monitor -> first loop actor: publish the start or end of a problem in `admin.tenant`.
struct Announce {
  std::string topic;
  std::string payload;
};
/// Monitor -> admin: a question that came by HTTP. Answered by ApiAnswered.
struct ApiAsked {
  std::uint64_t number = 0;
  admin::Question question;
  std::string by;      // the token's name and the peer's address, for the log
  std::string tenant;  // the tenant to which the token is confined, if any
};
struct ApiAnswered {
  std::uint64_t number = 0;
  admin::Answer answer;
};
/// Console gateway -> admin: the result of opening the console's port.
struct ConsoleOpened {
  admin::Answer answer;
};

/// Node -> store, cluster: the node is about to stop, so other nodes must take over its range
/// leadership and its clients. Answered by HandedOver, after a short timeout at the latest.
struct HandOver {};
struct HandedOver {};

/// Node -> store, cluster: the node has begun to serve in this liveness epoch. Carries the
/// addresses of the loop actors and the route keeper; until it arrives, the store holds back its
/// messages for them. An epoch number of 0 means that the node has stopped serving.
struct NodeServes {
  LivenessEpoch epoch;
  std::vector<caf::actor> loop_actors;
  caf::actor route_keeper;
};

/// Dist store -> loop actors: these nodes have lost their serve lease, so they may no longer route
/// publishes with their copy of the routes. Each node is identified by its liveness epoch.
struct EpochsLapsed {
  std::vector<LivenessEpoch> epochs;
};

/// Inbox store -> route keeper: remove the routes of an ended session. Answered by IntentsDone.
struct EndedRoutes {
  RangeId range;
  inbox::RemoveRoutes remove;
};

/// Loop actor -> loop actor: a batch of publications for the subscribers on the receiving loop.
struct Handover {
  std::shared_ptr<const dispatch::LoopBatch> batch;
};
/// Loop actor -> loop actor: gives flow-control credit back to a loop that has sent Handover
/// batches, so that it can send more.
struct CreditReturn {
  std::vector<dispatch::Credit> credits;
};

/// Loop actor -> authenticator -> hasher: verify a password. The login's id is `loop << 48 |
/// token`, where the token identifies the login within the asking loop.
struct Credentials {
  auth::Login login;
};
struct HashDone {
  auth::Login login;
  auth::PasswordHash::Match match = auth::PasswordHash::Match::failed;
};
/// HTTP client -> authenticator: the service's answer about a login.
struct LoginResponse {
  auth::Login login;
  auth::LoginAnswer answer;
};
/// Authenticator -> token checker: check this token, and send the LoginVerdict to `requester`.
struct TokenPassed {
  TokenCheck check;
  caf::actor_addr requester;
};
/// HTTP client -> token checker: the response to a request for the keys at `auth.token_jwks_url`.
struct KeysFetched {
  long status = 0;
  std::string body;
};
/// Node -> loop actors, authenticator and monitor: the users and options after a reload or a change
/// of limits. Loop actors answer with RulesTaken.
struct NewRules {
  auth::DirectoryRef users;
  std::shared_ptr<const config::Options> options;
};
struct RulesTaken {};

/// Node -> core actors: stop working, then answer with Stopped. For example, the acceptor stops
/// listening; a loop actor closes every session (0x8B) and answers when the last is gone.
struct Stop {};
struct Stopped {
  std::string who;
};
/// Wakes an actor (route keeper, token checker, store) for periodic or pending work.
struct Tick {};
}  // namespace skald::actors
