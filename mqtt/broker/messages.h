// Messages between a loop's broker and the rest of its node: other loops, the route keeper, the
// inbox ranges, the authenticator, the monitor.
//
// Plain values. The shells in actors/ carry them between threads, the simulator between its queues.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "kv/route/router.h"
#include "mqtt/auth/authority.h"
#include "mqtt/auth/login_scheduler.h"
#include "mqtt/auth/service_rights.h"
#include "mqtt/auth/token.h"
#include "mqtt/dispatch/node_routes.h"
#include "mqtt/dist/types.h"
#include "mqtt/inbox/session.h"
#include "mqtt/inbox/types.h"
#include "mqtt/publication.h"

namespace skald::broker {

// -- with the route keeper ------------------------------------------------------------------------

/// Broker -> route keeper, in order.
struct RouteRequest {
  enum class Kind : std::uint8_t {
    subscribe,    // this loop wants the filter
    unsubscribe,  // it no longer does
    add,          // `receiver`: an inbox, a queue, or a member of a group
    remove,
  };
  Kind kind = Kind::subscribe;
  std::string_view tenant;  // interned
  std::string filter;       // without $share/<group>/
  std::uint64_t token = 0;  // of all but unsubscribe: comes back in RouteAnswers; 0: nobody waits
  dist::Receiver receiver;  // of add and remove
  bool leaves_tombstone = false;  // of remove: see dist::RouteChange
};
struct RouteRequests {
  std::uint16_t loop = 0;
  std::vector<RouteRequest> route_requests;
};
/// Route keeper -> broker: visible (or refused) from now on, whichever loop publishes.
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

/// Inbox store -> broker, at the end of a round: for its sessions, in order.
struct InboxBatch {
  std::vector<range::Descriptor> ranges;  ///< those of the inbox that are new or have changed
  std::vector<inbox::Deliver> deliveries;
  std::vector<inbox::Evict> evictions;
  std::vector<inbox::Settled> settled;
  std::vector<inbox::Waiting> waiting;
  std::vector<std::pair<RangeId, inbox::PublishWill>> wills;
  std::vector<std::pair<RangeId, inbox::PresenceEvent>> events;
  std::vector<queue::Claims> claims;
  // For QueueIntents.
  std::vector<queue::Transfer> transfers;
  std::vector<std::pair<RangeId, queue::Reroute>> reroutes;
  std::vector<std::pair<RangeId, inbox::RemoveRoutes>> resignations;

  bool empty() const {
    return deliveries.empty() && evictions.empty() && settled.empty() && waiting.empty() &&
           wills.empty() && ranges.empty() && claims.empty() && transfers.empty() &&
           reroutes.empty() && resignations.empty() && events.empty();
  }
};
/// Broker or route keeper -> inbox store: intents that have been carried out.
struct IntentsDone {
  RangeId range;
  std::vector<std::uint64_t> intents;
  std::vector<std::uint64_t> events{};  ///< of presence
};

/// Broker -> inbox store: asks for the state of a session. Answered by SessionStateFound; absent:
/// not here, not led here, or not of this incarnation.
struct SessionStateWanted {
  inbox::Name name;
  std::uint64_t session = 0;
  inbox::Incarnation incarnation = 0;
};
struct SessionStateFound {
  std::uint64_t session = 0;
  std::optional<inbox::SessionState> state;
};
/// Broker -> inbox store: messages of the session's queue from `from` on. Answered by
/// MessagesFetched. With the name of a queue: claims of the consumer with the number `session`,
/// which come in an InboxBatch, or not at all.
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
  inbox::Seq next = 0;   // where to go on
  bool at_tail = false;  // what is queued from now on is delivered
  bool failed = false;   // not here now: ask again
};

/// Commands for ranges, each on the loop's command channel to its range.
using Requests = std::vector<route::Router::Request>;
/// The answers, by the ids of the requests.
using Replies = std::vector<std::pair<std::uint64_t, range::Reply>>;
/// All that a broker asks of the inbox store. An earlier question is answered from no newer state
/// than a later one.
using InboxRequest = std::variant<Requests, SessionStateWanted, FetchMessages, PassOn, IntentsDone>;

/// Inbox store -> broker: a persistent session without a connection, whose subscription to one
/// filter an operator changes.
struct AwaySession {
  inbox::Name name;
  std::string user;
  inbox::Incarnation incarnation = 0;
  std::optional<inbox::Subscription> subscription;  ///< that it has to the filter
};

// -- with other loops -----------------------------------------------------------------------------

/// To the loop of `owner`: the connection that had to go for it is closed.
struct Evicted {
  inbox::Owner owner;
  std::string address;          // it came from there; empty: not known any more
  std::uint16_t takeovers = 0;  // in a row, with this one: see mqtt/inbox/duel.h
};

// -- with the authenticator
// --------------------------------------------------------------------------

/// The id of a loop's question to the authenticator. Answers go to that loop, and name the token.
constexpr std::uint64_t question_id(std::uint16_t loop, std::uint64_t token) {
  return (std::uint64_t{loop} << 48) | token;
}
constexpr std::size_t asking_loop(std::uint64_t question) { return question >> 48; }
constexpr std::uint64_t token_of(std::uint64_t question) {
  return question & ((std::uint64_t{1} << 48) - 1);
}
/// Broker -> authenticator: the client has closed its side; `ended`: nobody waits for the answer.
struct ClientLeft {
  std::uint64_t id = 0;
  bool ended = false;
};
/// Authenticator -> broker.
struct CredentialVerdict {
  std::uint64_t token = 0;
  auth::LoginResult result = auth::LoginResult::no;
};
/// Broker -> token checker: a JSON Web Token that a client sent as its password.
struct TokenCheck {
  std::uint64_t id = 0;  // like auth::Login::id
  std::string token;
  auth::TokenRulesRef rules;
  mqtt::TimeMs until_ms = 0;  // the client waits no longer
};
/// Broker -> authenticator: to be asked of the HTTP service about rights.
struct ServiceQuestion {
  std::uint64_t id = 0;  // like auth::Login::id
  std::string body;
  auth::TopicUse use;
};
/// Token checker or authenticator -> broker: what a token or the HTTP service says about a login.
struct Vouched {
  std::uint64_t token = 0;
  auth::LoginAnswer answer;
};
/// HTTP service -> broker.
struct RightsTold {
  std::uint64_t token = 0;
  auth::TopicUse use;
  auth::ServiceResult result = auth::ServiceResult::failed;
  std::uint64_t lasts_ms = 0;  // the rest of `http_remember_s`
};

// -- with the monitor -----------------------------------------------------------------------------

/// Monitor -> brokers: values of $SYS that have changed. For connections of their tenants, past
/// routes and log.
struct SysUpdate {
  using Values = std::vector<mqtt::PublicationRef>;
  std::shared_ptr<const Values> values;
};

}  // namespace skald::broker
