// The messages that the inbox stores of two nodes exchange, apart from commands. They carry queries
// to the node that leads a session's range, and deliveries to the node where its client is
// connected.
//
// Encoded like commands (codec.h): a version, then the fields. They are never stored. After a lost
// connection, queries are retried, and deliveries are fetched from the queue.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/result.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

/// Asks the leader for the state of a session. The answer echoes `id`.
struct StateQuestion {
  std::uint64_t id = 0;
  Name name;
  Incarnation incarnation = 0;

  void fields(auto& f) { f(id, name, incarnation); }
};
struct StateAnswer {
  std::uint64_t id = 0;
  // Absent if this node does not lead the session's range, or the session has another incarnation.
  std::optional<SessionState> state;

  void fields(auto& f) { f(id, state); }
};

/// Asks for the messages of a queue, starting at `from`.
struct FetchQuestion {
  std::uint64_t id = 0;
  Name name;
  Seq from = 0;
  std::uint32_t max_messages = 0;
  std::uint64_t max_bytes = 0;

  void fields(auto& f) { f(id, name, from, max_messages, max_bytes); }
};
struct FetchAnswer {
  std::uint64_t id = 0;
  std::vector<Message> messages;
  Seq next = 0;
  bool at_tail = false;
  bool failed = false;

  void fields(auto& f) { f(id, messages, next, at_tail, failed); }
};

/// QoS 0 messages to forward to the sessions' connections.
struct PassOnQos0 {
  std::vector<Unlogged> items;

  void fields(auto& f) { f(items); }
};

/// Tells a range's leader that the sender has carried out intents of that range.
struct CarriedOut {
  std::uint64_t range = 0;
  std::vector<std::uint64_t> intents;
  bool is_postponed = false;  ///< they are wills that it cannot publish now

  void fields(auto& f) {
    f(range, intents);
    if (f.since(5)) f(is_postponed);
  }
};

/// Deliveries and notifications for sessions that are connected to the receiving node.
struct PeerBatch {
  std::vector<Deliver> deliveries;
  std::vector<Evict> evictions;
  std::vector<Settled> settled;
  std::vector<Waiting> waiting;
  std::vector<queue::Claims> claims{};
  /// Wills of users that are in the files of the receiving node, each with its range.
  std::vector<std::pair<std::uint64_t, PublishWill>> wills{};

  void fields(auto& f) {
    f(deliveries);
    f.list(evictions, [&f](Evict& one) { one.fields_between_nodes(f); });
    f(settled, waiting);
    f.list(claims, [&f](queue::Claims& one) {
      f.constant(queue::kFormatVersion);
      f(one);
    });
    if (!f.since(5)) return;
    f.list(wills,
           [&f](auto& one) { f(one.first, one.second.intent, one.second.name, one.second); });
  }
};

/// Tells a new connection (`owner`) on another node that the session's previous connection has
/// closed.
struct PreviousGone {
  Owner owner;
  std::string address;  // the peer address of the closed connection; empty if unknown
  std::uint16_t takeovers = 0;
  std::uint32_t rivals = 0;  // Rivals::digests of the closed connection

  void fields(auto& f) {
    f(owner, address, takeovers);
    if (f.since(4)) f(rivals);
  }
};

/// Asks for the claims that a consumer has missed, starting at `from`. They arrive in a PeerBatch;
/// if not, the consumer asks again.
struct ClaimsQuestion {
  Name name;  // the queue's name
  queue::ConsumerId consumer;
  std::uint64_t from = 0;

  void fields(auto& f) {
    f(name);
    consumer.epoch.fields_with_fixed_node(f);
    f(consumer.number, from);
  }
};

/// Asks the leader of a stream's partition for messages. `requester` has the liveness epoch of the
/// loop, and its number for the question, whose low 8 bits are the index of the loop.
struct StreamQuestion {
  Owner requester;
  Name name;
  stream::Fetch fetch;

  void fields(auto& f) { f(requester, name, fetch); }
};
struct StreamAnswer {
  Owner requester;
  stream::Fetched fetched;

  void fields(auto& f) { f(requester, fetched); }
};

/// The variant index is sent, so add new messages only at the end.
using PeerMessage = std::variant<StateQuestion, StateAnswer, FetchQuestion, FetchAnswer, PassOnQos0,
                                 CarriedOut, PeerBatch, PreviousGone, ClaimsQuestion,
                                 StreamQuestion, StreamAnswer, SearchQuestion, SearchAnswer>;

/// Requires: no publication is null.
std::string encode_peer_message(const PeerMessage& message, std::uint32_t level);
skald::Result<PeerMessage> decode_peer_message(std::string_view bytes);

}  // namespace skald::inbox
