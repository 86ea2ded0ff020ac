// Messages between the inbox stores of two nodes, beside commands: questions about sessions that
// the other one leads, and deliveries to its clients.
//
// Encoded as commands are (codec.h): a version, then pieces. None of it is stored. A message that
// is lost with a connection is asked again, or fetched from the queue.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/result.h"
#include "mqtt/inbox/types.h"

namespace skald::inbox {

/// Asks for the state of a session that is led here. `id` is the asker's and comes back.
struct StateQuestion {
  std::uint64_t id = 0;
  Name name;
  Incarnation incarnation = 0;
};
struct StateAnswer {
  std::uint64_t id = 0;
  std::optional<SessionState> state;  // absent: not led here, or not of this incarnation
};

/// Messages of a queue from `from` on.
struct FetchQuestion {
  std::uint64_t id = 0;
  Name name;
  Seq from = 0;
  std::uint32_t max_messages = 0;
  std::uint64_t max_bytes = 0;
};
struct FetchAnswer {
  std::uint64_t id = 0;
  std::vector<Message> messages;
  Seq next = 0;
  bool at_tail = false;
  bool failed = false;
};

/// QoS 0 messages for the connections of the sessions.
struct PassOnQos0 {
  std::vector<Unlogged> items;
};

/// Intents of a range that is led there have been carried out here.
struct CarriedOut {
  std::uint64_t range = 0;
  std::vector<std::uint64_t> intents;
};

/// For sessions that are connected to the receiving node.
struct PeerBatch {
  std::vector<Deliver> deliveries;
  std::vector<Evict> evictions;
  std::vector<Settled> settled;
  std::vector<Waiting> waiting;
  std::vector<queue::Claims> claims{};
};

/// The connection that had to go for `owner`, which is of the receiving node, is closed.
struct PreviousGone {
  Owner owner;
  std::string address;  // see broker::Evicted
  std::uint16_t takeovers = 0;
};

/// A consumer has missed claims from `from` on. They come in a PeerBatch; otherwise it asks again.
struct ClaimsQuestion {
  Name name;  // of the queue
  queue::ConsumerId consumer;
  std::uint64_t from = 0;
};

using PeerMessage = std::variant<StateQuestion, StateAnswer, FetchQuestion, FetchAnswer, PassOnQos0,
                                 CarriedOut, PeerBatch, PreviousGone, ClaimsQuestion>;

/// Requires: no publication is null.
std::string encode_peer_message(const PeerMessage& message);
skald::Result<PeerMessage> decode_peer_message(std::string_view bytes);

}  // namespace skald::inbox
