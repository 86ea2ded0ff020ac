// Decodes messages between stores from the bytes of a peer. store_codec.cc encodes them.
#include <optional>
#include <set>
#include <utility>

#include "kv/wire/capnp_bytes_codec.h"
#include "kv/wire/store.capnp.h"
#include "kv/wire/store_codec.h"

namespace skald::wire {

namespace {

/// Remembers the first error, so that readers can continue without a check after each step.
class Reader {
 public:
  void require(bool holds, const char* what) {
    if (!holds && !error_) error_ = Error{std::string("a frame of a peer: ") + what};
  }
  template <class Enum>
  Enum known(std::uint8_t value, Enum last, const char* what) {
    require(value <= static_cast<std::uint8_t>(last), what);
    return static_cast<Enum>(value);
  }
  range::Descriptor descriptor(capnp::Data::Reader bytes) {
    auto decoded = range::decode_descriptor(text(bytes));
    require(decoded.ok(), "a descriptor that cannot be read");
    return decoded ? std::move(*decoded) : range::Descriptor{};
  }
  const std::optional<Error>& error() const { return error_; }

  raft::Append append(schema::Append::Reader from) {
    raft::Append append{.prev_index = from.getPrevIndex(),
                        .prev_term = from.getPrevTerm(),
                        .commit = from.getCommit(),
                        .entries = {}};
    raft::Index index = append.prev_index;
    raft::Term term = append.prev_term;
    const auto entries = from.getEntries();
    append.entries.reserve(entries.size());
    for (const auto one : entries) {
      raft::Entry entry;
      entry.term = one.getTerm();
      entry.index = ++index;
      entry.kind = known(one.getKind(), raft::EntryKind::kConfig, "an entry of an unknown kind");
      if (one.hasData()) entry.data = raft::make_payload(std::string(text(one.getData())));
      require(entry.term >= term && index != 0, "entries out of order");
      term = entry.term;
      if (entry.kind == raft::EntryKind::kConfig) {
        const std::string_view config = entry.data ? std::string_view(*entry.data) : "";
        require(raft::decode_config_entry(config).ok(), "a configuration that cannot be read");
      }
      append.entries.push_back(std::move(entry));
    }
    return append;
  }

  raft::Body raft_body(schema::RaftMessage::Reader from) {
    switch (from.which()) {
      case schema::RaftMessage::VOTE_REQUEST: {
        const auto one = from.getVoteRequest();
        return raft::VoteRequest{one.getPre(), one.getForced(), one.getLastIndex(),
                                 one.getLastTerm()};
      }
      case schema::RaftMessage::VOTE_RESPONSE:
        return raft::VoteResponse{from.getVoteResponse().getPre(),
                                  from.getVoteResponse().getGranted()};
      case schema::RaftMessage::APPEND:
        return append(from.getAppend());
      case schema::RaftMessage::APPEND_RESPONSE: {
        const auto one = from.getAppendResponse();
        return raft::AppendResponse{one.getRejected(),  one.getIndex(),    one.getRejectedIndex(),
                                    one.getHintIndex(), one.getHintTerm(), one.getNeedsSnapshot()};
      }
      case schema::RaftMessage::HEARTBEAT:
        return raft::Heartbeat{from.getHeartbeat().getRound(), from.getHeartbeat().getCommit()};
      case schema::RaftMessage::HEARTBEAT_RESPONSE:
        return raft::HeartbeatResponse{from.getHeartbeatResponse().getRound(),
                                       from.getHeartbeatResponse().getIndex()};
      case schema::RaftMessage::READ_REQUEST:
        return raft::ReadRequest{from.getReadRequest()};
      case schema::RaftMessage::READ_RESPONSE:
        return raft::ReadResponse{from.getReadResponse().getId(),
                                  from.getReadResponse().getIndex()};
      case schema::RaftMessage::TIMEOUT_NOW:
        return raft::TimeoutNow{};
      case schema::RaftMessage::REMOVED:
        return raft::Removed{from.getRemoved()};
    }
    require(false, "a Raft message of an unknown kind");
    return raft::TimeoutNow{};
  }

  range::SnapshotChunk chunk(RangeId range, schema::SnapshotChunk::Reader from) {
    range::SnapshotChunk chunk;
    chunk.range = range;
    chunk.from = ReplicaId{from.getFrom()};
    chunk.to = ReplicaId{from.getTo()};
    chunk.term = from.getTerm();
    chunk.id = from.getId();
    chunk.number = from.getNumber();
    chunk.part = known(from.getPart(), store::DataSnapshot::Part::kData, "an unknown part");
    chunk.last = from.getLast();
    chunk.head = text(from.getHead());
    chunk.checksum = from.getChecksum();
    chunk.items.reserve(from.getItems().size());
    for (const auto item : from.getItems()) {
      chunk.items.push_back({std::string(text(item.getKey())), std::string(text(item.getValue()))});
    }
    return chunk;
  }

  range::Body body(schema::Body::Reader from) {
    const RangeId range{from.getRange()};
    switch (from.which()) {
      case schema::Body::RAFT: {
        const auto one = from.getRaft();
        return range::RaftMessage{range,
                                  one.getConfVer(),
                                  {.from = ReplicaId{one.getFrom()},
                                   .to = ReplicaId{one.getTo()},
                                   .term = one.getTerm(),
                                   .body = raft_body(one)}};
      }
      case schema::Body::MEMBERSHIP_QUERY:
        return range::MembershipQuery{range, ReplicaId{from.getMembershipQuery()}};
      case schema::Body::MEMBERSHIP_ANSWER: {
        const auto one = from.getMembershipAnswer();
        return range::MembershipAnswer{range, ReplicaId{one.getReplica()},
                                       descriptor(one.getDescriptor()), one.getTerm(),
                                       one.getConfirmed()};
      }
      case schema::Body::SNAPSHOT_CHUNK:
        return chunk(range, from.getSnapshotChunk());
      case schema::Body::SNAPSHOT_ACK: {
        const auto one = from.getSnapshotAck();
        return range::SnapshotAck{range,
                                  ReplicaId{one.getFrom()},
                                  ReplicaId{one.getTo()},
                                  one.getId(),
                                  one.getNext(),
                                  known(one.getStatus(), range::SnapshotAck::Status::kRefuse,
                                        "an unknown answer to a snapshot")};
      }
      case schema::Body::VISIBLE_REPORT: {
        const auto one = from.getVisibleReport();
        return range::VisibleReport{range, ReplicaId{one.getReplica()}, one.getTerm(),
                                    one.getNumber(), one.getVisible()};
      }
      case schema::Body::LEASE_GRANT: {
        const auto one = from.getLeaseGrant();
        return range::LeaseGrant{range, ReplicaId{one.getReplica()}, one.getTerm(), one.getNumber(),
                                 one.getDurationUs()};
      }
    }
    require(false, "a message of an unknown kind");
    return range::MembershipQuery{};
  }

  static range::CommandChannelId channel(schema::CommandChannel::Reader from) {
    return {{NodeId{from.getNode()}, EpochNumber{from.getLivenessEpoch()}}, from.getNumber()};
  }

  static std::set<range::StoreId> stores(capnp::List<std::uint64_t>::Reader from) {
    std::set<range::StoreId> stores;
    for (const std::uint64_t store : from) stores.insert(range::StoreId{store});
    return stores;
  }

  range::ManageRequest manage(std::uint64_t id, schema::ManageRequest::Reader from) {
    range::ManageRequest request;
    request.id = id;
    request.epoch = {from.getConfVer(), from.getBoundaryVer()};
    switch (from.which()) {
      case schema::ManageRequest::CHANGE_REPLICAS:
        request.body = range::ChangeReplicas{stores(from.getChangeReplicas().getVoters()),
                                             stores(from.getChangeReplicas().getLearners())};
        return request;
      case schema::ManageRequest::SPLIT_AT:
        request.body = range::SplitAt{std::string(text(from.getSplitAt().getHint())),
                                      RangeId{from.getSplitAt().getChild()}};
        return request;
      case schema::ManageRequest::TRANSFER_TO:
        request.body = range::TransferTo{range::StoreId{from.getTransferTo()}};
        return request;
      case schema::ManageRequest::SET_LEVEL:
        request.body = range::SetLevel{from.getSetLevel()};
        return request;
      case schema::ManageRequest::END_EPOCH: {
        const auto end = from.getEndEpoch();
        request.body = range::EndEpoch{{NodeId{end.getNode()}, EpochNumber{end.getLivenessEpoch()}},
                                       std::string(text(end.getBytes()))};
        return request;
      }
      case schema::ManageRequest::UNUSED:
        break;
    }
    require(false, "a management command of an unknown kind");
    return request;
  }

  Request request(schema::Request::Reader from) {
    const RangeId range{from.getRange()};
    switch (from.which()) {
      case schema::Request::DATA: {
        const auto one = from.getData();
        return {range, range::DataRequest{.id = from.getId(),
                                          .boundary_ver = one.getBoundaryVer(),
                                          .channel = channel(one.getChannel()),
                                          .seq = one.getSeq(),
                                          .bytes = std::string(text(one.getBytes())),
                                          .level = one.getLevel(),
                                          .senders = one.getSenders()}};
      }
      case schema::Request::READ:
        return {range, range::ReadRequest{.id = from.getId(),
                                          .boundary_ver = from.getRead().getBoundaryVer(),
                                          .channel = channel(from.getRead().getChannel())}};
      case schema::Request::MANAGE:
        return {range, manage(from.getId(), from.getManage())};
    }
    require(false, "a request of an unknown kind");
    return {};
  }

  Reply reply(schema::Reply::Reader from) {
    Reply reply;
    reply.id = from.getId();
    // Treat an outcome that only a newer release knows as kUnknown.
    reply.reply.outcome = from.getOutcome() <= static_cast<std::uint8_t>(range::Outcome::kTooLarge)
                              ? static_cast<range::Outcome>(from.getOutcome())
                              : range::Outcome::kUnknown;
    reply.reply.bytes = text(from.getBytes());
    reply.reply.next_seq = from.getNextSeq();
    reply.reply.leader = range::StoreId{from.getLeader()};
    for (const auto one : from.getDescriptors()) {
      reply.reply.descriptors.push_back(descriptor(one));
    }
    return reply;
  }

  StoreFrame frame(schema::Frame::Reader from) {
    switch (from.which()) {
      case schema::Frame::PACKET: {
        range::Packet packet;
        const auto head = from.getPacket();
        packet.from = range::StoreId{head.getFrom()};
        packet.to = range::StoreId{head.getTo()};
        packet.control = false;
        packet.idle = head.getIdle();
        const auto bodies = head.getBodies();
        packet.bodies.reserve(bodies.size());
        for (const auto one : bodies) packet.bodies.push_back(body(one));
        return packet;
      }
      case schema::Frame::REQUESTS: {
        std::vector<Request> requests;
        const auto all = from.getRequests();
        requests.reserve(all.size());
        for (const auto one : all) requests.push_back(request(one));
        return requests;
      }
      case schema::Frame::REPLIES: {
        std::vector<Reply> replies;
        const auto all = from.getReplies();
        replies.reserve(all.size());
        for (const auto one : all) replies.push_back(reply(one));
        return replies;
      }
      case schema::Frame::OTHER:
        return Other{std::string(text(from.getOther()))};
    }
    require(false, "of an unknown kind");
    return Other{};
  }

 private:
  std::optional<Error> error_;
};

}  // namespace

Result<StoreFrame> decode_store_frame(std::string_view bytes) {
  return read_message<schema::Frame>(bytes, [](schema::Frame::Reader from) -> Result<StoreFrame> {
    Reader reader;
    StoreFrame frame = reader.frame(from);
    if (reader.error()) return *reader.error();
    return frame;
  });
}

}  // namespace skald::wire
