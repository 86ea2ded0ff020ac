// Messages between a loop's broker and the rest of its node: other loops, the route keeper, the
// inbox ranges, the authenticator, the monitor.
//
// Plain values. The shells in actors/ carry them between threads, the simulator between its queues.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "kv/route/router.h"
#include "mqtt/access/auth/authority.h"
#include "mqtt/access/auth/login_scheduler.h"
#include "mqtt/access/auth/service_rights.h"
#include "mqtt/access/auth/token.h"
#include "mqtt/access/records/command.h"
#include "mqtt/broker/dispatch/node_routes.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/dist/types.h"
#include "mqtt/state/inbox/peer_messages.h"
#include "mqtt/state/inbox/session.h"
#include "mqtt/state/inbox/types.h"
#include "mqtt/state/retain/entry.h"

namespace skald::broker {

// -- with the route keeper ------------------------------------------------------------------------

/// Broker -> route keeper, in order.
struct RouteRequest {
  enum class Kind : std::uint8_t {
    subscribe,    // this loop wants the filter
    unsubscribe,  // this loop no longer wants it
    add,          // add a route to `receiver`: an inbox, a queue, or a group member
    remove,
  };
  Kind kind = Kind::subscribe;
  std::string_view tenant;  // interned
  std::string filter;       // without $share/<group>/
  // Identifies the answer in RouteAnswers; 0 if no answer is needed. Unused for unsubscribe.
  std::uint64_t token = 0;
  dist::Receiver receiver;        // for add and remove
  bool leaves_tombstone = false;  // for remove: see dist::RouteChange
  bool qos0 = false;              // for subscribe: see NodeRoutes::subscribe()
};
struct RouteRequests {
  std::uint16_t loop = 0;
  std::vector<RouteRequest> route_requests;
  range::Senders senders = 0;
};
/// Route keeper -> broker: the route change is now visible to publishes on all loops, or was
/// refused.
struct RouteAnswer {
  std::uint64_t token = 0;
  dispatch::SubscribeOutcome outcome = dispatch::SubscribeOutcome::done;
};
struct RouteAnswers {
  std::vector<RouteAnswer> answers;
};

// -- with the inbox ranges ------------------------------------------------------------------------

/// Broker -> inbox store: QoS 0 messages, to be passed on to the loops that have the sessions.
struct PassOn {
  std::vector<inbox::Unlogged> items;
};

/// Inbox store -> broker, at the end of a round: the updates for this loop's sessions, in order.
struct InboxBatch {
  std::vector<range::Descriptor> ranges;  ///< inbox ranges that are new or have changed
  std::vector<inbox::Deliver> deliveries;
  std::vector<inbox::Evict> evictions;
  std::vector<inbox::Settled> settled;
  std::vector<inbox::Waiting> waiting;
  std::vector<std::pair<RangeId, inbox::PublishWill>> wills;
  std::vector<std::pair<RangeId, inbox::PresenceEvent>> events;
  std::vector<queue::Claims> claims;
  // Tasks for queues that involve other ranges. QueueIntents carries them out.
  std::vector<queue::Transfer> transfers;
  std::vector<std::pair<RangeId, queue::Reroute>> reroutes;
  std::vector<std::pair<RangeId, inbox::RemoveRoutes>> resignations;
  std::vector<inbox::Name> swept{};  // for traces: sessions whose expired messages were dropped
  std::vector<std::pair<RangeId, stream::Changed>> streams{};
  std::vector<inbox::StreamAnswer> fetched{};  // one for each inbox::StreamQuestion
  /// Partitions whose stream may exceed its max_bytes; see DeclaredStreams::weigh().
  std::vector<std::pair<inbox::Name, stream::Declaration>> unweighed{};
  std::vector<std::string> recalled{};  ///< see queue::Step::recalled
  records::Changes records{};  ///< for Ready::other_records, because this store cannot write them

  bool empty() const {
    return deliveries.empty() && evictions.empty() && settled.empty() && waiting.empty() &&
           wills.empty() && ranges.empty() && claims.empty() && transfers.empty() &&
           reroutes.empty() && resignations.empty() && events.empty() && swept.empty() &&
           streams.empty() && fetched.empty() && unweighed.empty() && recalled.empty() &&
           records.empty();
  }
};
/// Broker or route keeper -> inbox store: reports finished intents, so that they are not repeated.
/// An intent is a task that a range has recorded, such as publishing a will.
struct IntentsDone {
  RangeId range;
  std::vector<std::uint64_t> intents;
  std::vector<std::uint64_t> events{};  ///< the numbers of the finished presence events
  bool is_postponed = false;            ///< the intents are wills that must be tried again
};

/// Broker -> inbox store: asks for the state of a session. Answered by SessionStateFound. The
/// answer has a state only if this store leads the session's range and finds the session with this
/// incarnation.
struct SessionStateWanted {
  inbox::Name name;
  std::uint64_t session = 0;
  inbox::Incarnation incarnation = 0;
};
struct SessionStateFound {
  std::uint64_t session = 0;
  std::optional<inbox::SessionState> state;
};
/// Broker -> inbox store: asks for the messages in a session's queue, starting at `from`. Answered
/// by MessagesFetched.
///
/// It can also ask a shared queue for the messages assigned to one consumer. Then `name` is the
/// queue, `session` is the consumer's number, and any messages arrive in an InboxBatch.
struct FetchMessages {
  inbox::Name name;
  std::uint64_t session = 0;
  inbox::Seq from = 0;
  std::uint32_t max_messages = 0;
  std::size_t max_bytes = 0;
};
struct MessagesFetched {
  std::uint64_t session = 0;
  std::vector<inbox::Message> messages;
  inbox::Seq next = 0;   // where the next fetch begins
  bool at_tail = false;  // end of the queue reached; new messages arrive without a fetch
  bool failed = false;   // the inbox is unavailable now: retry
};

/// Commands for ranges, each on the loop's command channel to its range.
using Requests = std::vector<route::Router::Request>;
/// The answers, by the ids of the requests.
using Replies = std::vector<std::pair<std::uint64_t, range::Reply>>;
/// Any request from a broker to the inbox store. Each request sees a state at least as new as the
/// previous request saw.
using InboxRequest = std::variant<Requests, SessionStateWanted, FetchMessages, PassOn, IntentsDone,
                                  inbox::StreamQuestion>;

/// Inbox store -> broker: describes a disconnected persistent session, so that an operator can
/// change its subscription to one filter.
struct AwaySession {
  inbox::Name name;
  std::string user;
  inbox::Incarnation incarnation = 0;
  /// The current subscription to that filter, if any.
  std::optional<inbox::Subscription> subscription;
};

// -- with the retain store ------------------------------------------------------------------------

/// Broker -> retain store of its node: asks for payloads that are on disk. It always comes back,
/// with `messages`.
struct RetainedRead {
  std::uint16_t loop = 0;
  std::uint64_t session = 0;
  std::vector<retain::Entry> entries;
  /// The whole message for each entry; null if it has been replaced. The list ends at one that
  /// cannot be read now.
  std::vector<mqtt::PublicationRef> messages{};
};

// -- with other loops -----------------------------------------------------------------------------

/// Tells the loop of `owner`, a session's new connection, that the previous connection has closed.
struct Evicted {
  inbox::Owner owner;
  std::string address;  // peer address of the closed connection; empty: unknown
  // The number of times that the session was taken over in quick succession, including this time
  // (mqtt/state/inbox/takeover_loop.h).
  std::uint16_t takeovers = 0;
  std::uint32_t rivals = 0;  // inbox::Rivals::digests of the closed connection
};

// -- with the authenticator -----------------------------------------------------------------------

/// The id of a loop's request to the authenticator. The upper 16 bits route the answer back to the
/// loop; the rest is the loop's own number for the request (`token`).
constexpr std::uint64_t question_id(std::uint16_t loop, std::uint64_t token) {
  return (std::uint64_t{loop} << 48) | token;
}
constexpr std::size_t asking_loop(std::uint64_t question) { return question >> 48; }
constexpr std::uint64_t token_of(std::uint64_t question) {
  return question & ((std::uint64_t{1} << 48) - 1);
}
/// Broker -> authenticator: a client has hung up during its login. The password check is cancelled
/// if `ended` is set, and postponed if it is not.
struct ClientLeft {
  std::uint64_t id = 0;
  bool ended = false;
};
/// Authenticator -> broker: the result of a password check.
struct CredentialVerdict {
  std::uint64_t token = 0;
  auth::LoginResult result = auth::LoginResult::no;
  auth::LookupResultRef found{};  // set if the database was asked
};
/// Broker -> token checker: a JSON Web Token that a client sent as its password.
struct TokenCheck {
  std::uint64_t id = 0;  // made by question_id()
  std::string token;
  auth::TokenRulesRef rules;
  mqtt::TimeMs until_ms = 0;  // the client's deadline
  std::string tenant{};       // selects the queue to wait in; empty for unknown tenants
  std::string source{};       // likewise, within the tenant: the client's network
};
/// Broker -> authenticator: asks the HTTP service whether a client may use a topic.
struct ServiceQuestion {
  std::uint64_t id = 0;  // made by question_id()
  std::string body;
  auth::TopicUse use;
  std::string tenant{};
  std::string source{};  // the user and its network, which take turns within the tenant
};
/// Token checker or authenticator -> broker: what a token or the HTTP service says about a login.
struct LoginVerdict {
  std::uint64_t token = 0;
  auth::LoginAnswer answer;
};
/// Authenticator -> broker: the HTTP service's answer to a ServiceQuestion.
struct RightsResponse {
  std::uint64_t token = 0;
  auth::TopicUse use;
  auth::ServiceResult result = auth::ServiceResult::failed;
  std::uint64_t lasts_ms = 0;  // time for which the answer stays valid; see `http_remember_s`
};

// -- with the monitor -----------------------------------------------------------------------------

/// Monitor -> brokers: values of $SYS that have changed, for the tenants that read them.
/// They go straight to the connections of
/// their tenants, bypassing routes and the Raft log.
struct SysUpdate {
  using Values = std::vector<mqtt::PublicationRef>;
  std::shared_ptr<const Values> values;
  /// All present values of any tenant. Thread-safe.
  std::function<Values(std::string_view tenant)> values_of;
};

}  // namespace skald::broker
