#include "mqtt/inbox/peer_messages.h"

#include <utility>

#include "config/base/alternative.h"
#include "config/base/finished.h"
#include "mqtt/inbox/pieces.h"
#include "mqtt/queue/codec.h"

namespace skald::inbox {
namespace {

constexpr std::uint8_t kPeerVersion = 1;

// A message's kind is encoded as its index in the PeerMessage variant, so add new kinds only at the
// end.

template <class T, class Each>
void put_all(std::string& out, const std::vector<T>& all, Each each) {
  put_varint(out, all.size());
  for (const T& one : all) each(one);
}

/// Reads a count, and then that many elements. It does not call reserve(), because a small input
/// with a false count could then allocate a lot of memory.
template <class T, class Each>
void read_all(Reader& reader, std::vector<T>& all, Each each) {
  for (std::size_t left = read_count(reader); left > 0 && reader.ok(); --left) {
    each(all.emplace_back());
  }
}

void put_state(std::string& out, const SessionState& state) {
  put_varint(out, state.incarnation);
  put_varint(out, state.birth);
  put_all(out, state.subscriptions, [&](const auto& one) {
    put_bytes(out, one.first);
    put_options(out, one.second.options);
    put_varint(out, one.second.id);
    put_varint(out, one.second.incarnation);
    put_bool(out, one.second.feed_owed);
  });
  put_all(out, state.accepted, [&](const Accepted& one) {
    put_varint(out, one.packet_id);
    put_varint(out, one.sequence);
    put_bool(out, one.handed_out);
  });
  put_all(out, state.received, [&](Seq seq) { put_varint(out, seq); });
  put_varint(out, state.head);
  put_varint(out, state.last);
  put_varint(out, state.sent_up_to);
}

SessionState read_state(Reader& reader) {
  SessionState state;
  state.incarnation = reader.varint();
  state.birth = reader.varint();
  read_all(reader, state.subscriptions, [&](auto& one) {
    one.first = reader.bytes();
    one.second.options = read_options(reader);
    one.second.id = read_u32(reader);
    one.second.incarnation = reader.varint();
    one.second.feed_owed = read_bool(reader);
  });
  read_all(reader, state.accepted, [&](Accepted& one) {
    const std::uint64_t packet_id = reader.varint();
    if (packet_id > 0xFFFF) reader.fail();
    one.packet_id = static_cast<std::uint16_t>(packet_id);
    one.sequence = reader.varint();
    one.handed_out = read_bool(reader);
  });
  read_all(reader, state.received, [&](Seq& seq) { seq = reader.varint(); });
  state.head = reader.varint();
  state.last = reader.varint();
  state.sent_up_to = reader.varint();
  return state;
}

struct PutMessage {
  std::string& out;

  void operator()(const StateQuestion& one) const {
    put_varint(out, one.id);
    put_name(out, one.name);
    put_varint(out, one.incarnation);
  }
  void operator()(const StateAnswer& one) const {
    put_varint(out, one.id);
    put_bool(out, one.state.has_value());
    if (one.state) put_state(out, *one.state);
  }
  void operator()(const FetchQuestion& one) const {
    put_varint(out, one.id);
    put_name(out, one.name);
    put_varint(out, one.from);
    put_varint(out, one.max_messages);
    put_varint(out, one.max_bytes);
  }
  void operator()(const FetchAnswer& one) const {
    put_varint(out, one.id);
    put_all(out, one.messages, [this](const Message& message) {
      put_varint(out, message.seq);
      put_u8(out, static_cast<std::uint8_t>(message.qos));
      put_bool(out, message.retain);
      put_ids(out, message.subscription_ids);
      put_bytes(out, message.shared_group);
      put_bytes(out, message.shared_filter);
      mqtt::put_publication(out, *message.publication);
    });
    put_varint(out, one.next);
    put_bool(out, one.at_tail);
    put_bool(out, one.failed);
  }
  void operator()(const PassOnQos0& one) const {
    put_all(out, one.items, [this](const Unlogged& item) {
      put_target(out, item.target);
      mqtt::put_publication(out, *item.publication);
    });
  }
  void operator()(const CarriedOut& one) const {
    put_varint(out, one.range);
    put_all(out, one.intents, [this](std::uint64_t intent) { put_varint(out, intent); });
  }
  void operator()(const PeerBatch& one) const {
    put_all(out, one.deliveries, [this](const Deliver& deliver) {
      put_owner(out, deliver.owner);
      put_varint(out, deliver.incarnation);
      put_varint(out, deliver.seq);
      put_u8(out, static_cast<std::uint8_t>(deliver.qos));
      put_bool(out, deliver.retain);
      put_ids(out, deliver.subscription_ids);
      put_bool(out, deliver.is_fed);
      mqtt::put_publication(out, *deliver.publication);
      put_varint(out, deliver.leader.range);
      put_varint(out, deliver.leader.term);
      put_varint(out, deliver.leader.boundary_ver);
    });
    put_all(out, one.evictions, [this](const Evict& evict) {
      put_owner(out, evict.owner);
      put_owner(out, evict.to);
      put_varint(out, evict.intent);
      put_varint(out, evict.range);
    });
    put_all(out, one.settled, [this](const Settled& settled) { put_owner(out, settled.owner); });
    put_all(out, one.waiting, [this](const Waiting& waiting) {
      put_owner(out, waiting.owner);
      put_varint(out, waiting.incarnation);
      put_varint(out, waiting.last);
    });
    put_all(out, one.claims, [this](const queue::Claims& claims) { queue::encode(out, claims); });
  }
  void operator()(const ClaimsQuestion& one) const {
    put_name(out, one.name);
    put_owner(out, {one.consumer.epoch, one.consumer.number});
    put_varint(out, one.from);
  }
  void operator()(const PreviousGone& one) const {
    put_owner(out, one.owner);
    put_bytes(out, one.address);
    put_varint(out, one.takeovers);
  }
};

struct ReadMessage {
  Reader& reader;

  void operator()(StateQuestion& one) const {
    one.id = reader.varint();
    one.name = read_name(reader);
    one.incarnation = reader.varint();
  }
  void operator()(StateAnswer& one) const {
    one.id = reader.varint();
    if (read_bool(reader)) one.state = read_state(reader);
  }
  void operator()(FetchQuestion& one) const {
    one.id = reader.varint();
    one.name = read_name(reader);
    one.from = reader.varint();
    one.max_messages = read_u32(reader);
    one.max_bytes = reader.varint();
  }
  void operator()(FetchAnswer& one) const {
    one.id = reader.varint();
    read_all(reader, one.messages, [this](Message& message) {
      message.seq = reader.varint();
      message.qos = read_qos(reader);
      message.retain = read_bool(reader);
      message.subscription_ids = read_ids(reader);
      message.shared_group = reader.bytes();
      message.shared_filter = reader.bytes();
      message.publication = mqtt::read_publication(reader);
    });
    one.next = reader.varint();
    one.at_tail = read_bool(reader);
    one.failed = read_bool(reader);
  }
  void operator()(PassOnQos0& one) const {
    read_all(reader, one.items, [this](Unlogged& item) {
      item.target = read_target(reader);
      item.publication = mqtt::read_publication(reader);
    });
  }
  void operator()(CarriedOut& one) const {
    one.range = reader.varint();
    read_all(reader, one.intents, [this](std::uint64_t& intent) { intent = reader.varint(); });
  }
  void operator()(PeerBatch& one) const {
    read_all(reader, one.deliveries, [this](Deliver& deliver) {
      deliver.owner = read_owner(reader);
      deliver.incarnation = reader.varint();
      deliver.seq = reader.varint();
      deliver.qos = read_qos(reader);
      deliver.retain = read_bool(reader);
      deliver.subscription_ids = read_ids(reader);
      deliver.is_fed = read_bool(reader);
      deliver.publication = mqtt::read_publication(reader);
      deliver.leader = {reader.varint(), reader.varint(), reader.varint()};
    });
    read_all(reader, one.evictions, [this](Evict& evict) {
      evict.owner = read_owner(reader);
      evict.to = read_owner(reader);
      evict.intent = reader.varint();
      evict.range = reader.varint();
    });
    read_all(reader, one.settled, [this](Settled& settled) { settled.owner = read_owner(reader); });
    read_all(reader, one.waiting, [this](Waiting& waiting) {
      waiting.owner = read_owner(reader);
      waiting.incarnation = reader.varint();
      waiting.last = reader.varint();
    });
    read_all(reader, one.claims, [this](queue::Claims& claims) { queue::decode(reader, claims); });
  }
  void operator()(ClaimsQuestion& one) const {
    one.name = read_name(reader);
    one.consumer = {read_liveness_epoch(reader), reader.varint()};
    one.from = reader.varint();
  }
  void operator()(PreviousGone& one) const {
    one.owner = read_owner(reader);
    one.address = reader.bytes();
    const std::uint64_t takeovers = reader.varint();
    if (takeovers > 0xFFFF) reader.fail();
    one.takeovers = static_cast<std::uint16_t>(takeovers);
  }
};

}  // namespace

std::string encode_peer_message(const PeerMessage& message) {
  std::string out;
  put_u8(out, kPeerVersion);
  put_u8(out, static_cast<std::uint8_t>(message.index()));
  std::visit(PutMessage{out}, message);
  return out;
}

skald::Result<PeerMessage> decode_peer_message(std::string_view bytes) {
  Reader reader(bytes);
  reader.version(kPeerVersion);
  PeerMessage message = alternative<PeerMessage>(reader.u8(), reader);
  std::visit(ReadMessage{reader}, message);
  return finished(reader, std::move(message), "message of another node's inbox store");
}

}  // namespace skald::inbox
