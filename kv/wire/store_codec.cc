#include "kv/wire/store_codec.h"

#include <capnp/message.h>

#include <utility>

#include "config/base/assert.h"
#include "kv/wire/capnp_bytes_codec.h"
#include "kv/wire/store.capnp.h"

namespace skald::wire {

namespace {

template <class... Visitors>
struct Overloaded : Visitors... {
  using Visitors::operator()...;
};

unsigned count(std::size_t size) { return static_cast<unsigned>(size); }

void put(schema::CommandChannel::Builder to, const range::CommandChannelId& channel) {
  to.setNode(channel.epoch.node.value);
  to.setLivenessEpoch(channel.epoch.number.value);
  to.setNumber(channel.number);
}

void put(schema::Append::Builder to, const raft::Append& append) {
  to.setPrevIndex(append.prev_index);
  to.setPrevTerm(append.prev_term);
  to.setCommit(append.commit);
  auto entries = to.initEntries(count(append.entries.size()));
  for (unsigned i = 0; i < entries.size(); ++i) {
    const raft::Entry& entry = append.entries[i];
    SKALD_ASSERT(entry.index == append.prev_index + 1 + i);
    entries[i].setTerm(entry.term);
    entries[i].setKind(static_cast<std::uint8_t>(entry.kind));
    if (entry.data) entries[i].setData(blob(*entry.data));
  }
}

void put(schema::RaftMessage::Builder to, const raft::Body& body) {
  std::visit(Overloaded{
                 [&](const raft::VoteRequest& one) {
                   auto vote = to.initVoteRequest();
                   vote.setPre(one.pre);
                   vote.setForced(one.forced);
                   vote.setLastIndex(one.last_index);
                   vote.setLastTerm(one.last_term);
                 },
                 [&](const raft::VoteResponse& one) {
                   auto vote = to.initVoteResponse();
                   vote.setPre(one.pre);
                   vote.setGranted(one.granted);
                 },
                 [&](const raft::Append& one) { put(to.initAppend(), one); },
                 [&](const raft::AppendResponse& one) {
                   auto response = to.initAppendResponse();
                   response.setRejected(one.rejected);
                   response.setIndex(one.index);
                   response.setRejectedIndex(one.rejected_index);
                   response.setHintIndex(one.hint_index);
                   response.setHintTerm(one.hint_term);
                   response.setNeedsSnapshot(one.needs_snapshot);
                 },
                 [&](const raft::Heartbeat& one) {
                   auto heartbeat = to.initHeartbeat();
                   heartbeat.setRound(one.round);
                   heartbeat.setCommit(one.commit);
                 },
                 [&](const raft::HeartbeatResponse& one) {
                   auto response = to.initHeartbeatResponse();
                   response.setRound(one.round);
                   response.setIndex(one.index);
                 },
                 [&](const raft::InstallSnapshot&) { SKALD_ASSERT(false); },
                 [&](const raft::ReadRequest& one) { to.setReadRequest(one.id); },
                 [&](const raft::ReadResponse& one) {
                   auto response = to.initReadResponse();
                   response.setId(one.id);
                   response.setIndex(one.index);
                 },
                 [&](const raft::TimeoutNow&) { to.setTimeoutNow(); },
                 [&](const raft::Removed& one) { to.setRemoved(one.config_index); },
             },
             body);
}

void put(schema::Body::Builder to, const range::RaftMessage& one) {
  to.setRange(one.range.value);
  auto raft = to.initRaft();
  raft.setConfVer(one.conf_ver);
  raft.setFrom(one.message.from.value);
  raft.setTo(one.message.to.value);
  raft.setTerm(one.message.term);
  put(raft, one.message.body);
}

void put(schema::Body::Builder to, const range::MembershipQuery& one) {
  to.setRange(one.range.value);
  to.setMembershipQuery(one.replica.value);
}

void put(schema::Body::Builder to, const range::MembershipAnswer& one) {
  to.setRange(one.range.value);
  auto answer = to.initMembershipAnswer();
  answer.setReplica(one.replica.value);
  answer.setDescriptor(blob(range::encode(one.descriptor)));
  answer.setTerm(one.term);
  answer.setConfirmed(one.confirmed);
}

void put(schema::Body::Builder to, const range::SnapshotChunk& one) {
  to.setRange(one.range.value);
  auto chunk = to.initSnapshotChunk();
  chunk.setFrom(one.from.value);
  chunk.setTo(one.to.value);
  chunk.setTerm(one.term);
  chunk.setId(one.id);
  chunk.setNumber(one.number);
  chunk.setPart(static_cast<std::uint8_t>(one.part));
  chunk.setLast(one.last);
  chunk.setHead(blob(one.head));
  chunk.setChecksum(one.checksum);
  auto items = chunk.initItems(count(one.items.size()));
  for (unsigned i = 0; i < items.size(); ++i) {
    items[i].setKey(blob(one.items[i].key));
    items[i].setValue(blob(one.items[i].value));
  }
}

void put(schema::Body::Builder to, const range::SnapshotAck& one) {
  to.setRange(one.range.value);
  auto ack = to.initSnapshotAck();
  ack.setFrom(one.from.value);
  ack.setTo(one.to.value);
  ack.setId(one.id);
  ack.setNext(one.next);
  ack.setStatus(static_cast<std::uint8_t>(one.status));
}

void put(schema::Body::Builder to, const range::VisibleReport& one) {
  to.setRange(one.range.value);
  auto report = to.initVisibleReport();
  report.setReplica(one.replica.value);
  report.setTerm(one.term);
  report.setNumber(one.number);
  report.setVisible(one.visible);
}

void put(schema::Body::Builder to, const range::LeaseGrant& one) {
  to.setRange(one.range.value);
  auto grant = to.initLeaseGrant();
  grant.setReplica(one.replica.value);
  grant.setTerm(one.term);
  grant.setNumber(one.number);
  grant.setDurationUs(one.duration_us);
}

void put(schema::Request::Builder to, const range::DataRequest& one) {
  to.setId(one.id);
  auto request = to.initData();
  request.setBoundaryVer(one.boundary_ver);
  put(request.initChannel(), one.channel);
  request.setSeq(one.seq);
  request.setBytes(blob(one.bytes));
  request.setLevel(one.level);
  request.setSenders(one.senders);
}

void put(schema::Request::Builder to, const range::ReadRequest& one) {
  to.setId(one.id);
  auto request = to.initRead();
  request.setBoundaryVer(one.boundary_ver);
  put(request.initChannel(), one.channel);
}

template <class Stores>
void put_stores(const Stores& stores, capnp::List<std::uint64_t>::Builder to) {
  unsigned i = 0;
  for (const range::StoreId store : stores) to.set(i++, store.value);
}

void put(schema::Request::Builder to, const range::ManageRequest& one) {
  to.setId(one.id);
  auto request = to.initManage();
  request.setConfVer(one.epoch.conf_ver);
  request.setBoundaryVer(one.epoch.boundary_ver);
  std::visit(Overloaded{
                 [&](const range::ChangeReplicas& body) {
                   auto change = request.initChangeReplicas();
                   put_stores(body.voters, change.initVoters(count(body.voters.size())));
                   put_stores(body.learners, change.initLearners(count(body.learners.size())));
                 },
                 [&](const range::SplitAt& body) {
                   auto split = request.initSplitAt();
                   split.setHint(blob(body.hint));
                   split.setChild(body.child.value);
                 },
                 [&](const range::TransferTo& body) { request.setTransferTo(body.store.value); },
                 [&](const range::SetLevel& body) { request.setSetLevel(body.level); },
                 [&](const range::EndEpoch& body) {
                   auto end = request.initEndEpoch();
                   end.setNode(body.epoch.node.value);
                   end.setLivenessEpoch(body.epoch.number.value);
                   end.setBytes(blob(body.bytes));
                 },
             },
             one.body);
}

void put(schema::Frame::Builder to, const range::Packet& packet) {
  auto out = to.initPacket();
  out.setFrom(packet.from.value);
  out.setTo(packet.to.value);
  out.setIdle(packet.idle);
  auto bodies = out.initBodies(count(packet.bodies.size()));
  for (unsigned i = 0; i < bodies.size(); ++i) {
    std::visit([&](const auto& one) { put(bodies[i], one); }, packet.bodies[i]);
  }
}

void put(schema::Frame::Builder to, const std::vector<Request>& requests) {
  auto out = to.initRequests(count(requests.size()));
  for (unsigned i = 0; i < out.size(); ++i) {
    out[i].setRange(requests[i].range.value);
    std::visit([&](const auto& one) { put(out[i], one); }, requests[i].body);
  }
}

void put(schema::Frame::Builder to, const std::vector<Reply>& replies) {
  auto out = to.initReplies(count(replies.size()));
  for (unsigned i = 0; i < out.size(); ++i) {
    const range::Reply& reply = replies[i].reply;
    out[i].setId(replies[i].id);
    out[i].setOutcome(static_cast<std::uint8_t>(reply.outcome));
    out[i].setBytes(blob(reply.bytes));
    out[i].setNextSeq(reply.next_seq);
    out[i].setLeader(reply.leader.value);
    auto descriptors = out[i].initDescriptors(count(reply.descriptors.size()));
    for (unsigned d = 0; d < descriptors.size(); ++d) {
      descriptors.set(d, blob(range::encode(reply.descriptors[d])));
    }
  }
}

void put(schema::Frame::Builder to, const Other& other) { to.setOther(blob(other.bytes)); }

// The functions below give an upper bound on the size of a frame, so that it can be built in place.

/// Enough for all structs of one body, request or reply, with the heads of their lists.
constexpr std::size_t kItemWords = 32;

/// Includes a small struct that points to the bytes, such as an Entry.
std::size_t words(std::string_view bytes) { return bytes.size() / sizeof(capnp::word) + 5; }

std::size_t words(const range::Descriptor& descriptor) { return words(range::encode(descriptor)); }

std::size_t words(const range::Body& body) {
  std::size_t sum = 0;
  if (const auto* sent = std::get_if<range::RaftMessage>(&body)) {
    if (const auto* append = std::get_if<raft::Append>(&sent->message.body)) {
      for (const raft::Entry& entry : append->entries)
        sum += words(entry.data ? std::string_view(*entry.data) : "");
    }
  } else if (const auto* answer = std::get_if<range::MembershipAnswer>(&body)) {
    sum = words(answer->descriptor);
  } else if (const auto* chunk = std::get_if<range::SnapshotChunk>(&body)) {
    sum = words(chunk->head);
    for (const store::KeyValue& item : chunk->items) sum += words(item.key) + words(item.value);
  }
  return sum;
}

std::size_t words(const Request& request) {
  if (const auto* data = std::get_if<range::DataRequest>(&request.body)) return words(data->bytes);
  const auto* manage = std::get_if<range::ManageRequest>(&request.body);
  if (manage == nullptr) return 0;
  return std::visit(Overloaded{
                        [](const range::ChangeReplicas& body) {
                          return body.voters.size() + body.learners.size();
                        },
                        [](const range::SplitAt& body) { return words(body.hint); },
                        [](const range::EndEpoch& body) { return words(body.bytes); },
                        [](const range::TransferTo&) { return std::size_t{0}; },
                        [](const range::SetLevel&) { return std::size_t{0}; },
                    },
                    manage->body);
}

std::size_t words(const Reply& one) {
  std::size_t sum = words(one.reply.bytes);
  for (const range::Descriptor& descriptor : one.reply.descriptors) sum += words(descriptor);
  return sum;
}

template <class Item>
std::size_t words(const std::vector<Item>& items) {
  std::size_t sum = 0;
  for (const Item& item : items) sum += kItemWords + words(item);
  return sum;
}

std::size_t words(const range::Packet& packet) { return words(packet.bodies); }

std::size_t words(const Other& other) { return words(other.bytes); }

}  // namespace

std::string encode(const StoreFrame& frame) {
  constexpr std::size_t kFrameWords = 12;  // the root, and a Packet or the head of a list
  return std::visit(
      [](const auto& one) {
        return build_bytes<schema::Frame>(kFrameWords + words(one),
                                          [&one](schema::Frame::Builder to) { put(to, one); });
      },
      frame);
}

}  // namespace skald::wire
