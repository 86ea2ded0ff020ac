#include "kv/wire/store_codec.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "kv/range/snapshot_sender.h"

namespace skald::store_codec_test {

namespace {

range::Descriptor descriptor() {
  range::Descriptor one;
  one.id = RangeId{7};
  one.boundary = {"a", "m"};
  one.epoch = {3, 2};
  one.replicas = {{range::StoreId{1}, ReplicaId{1}, range::Replica::Role::kVoter},
                  {range::StoreId{2}, ReplicaId{1 << 20}, range::Replica::Role::kLearner}};
  return one;
}

raft::Entry entry(raft::Term term, raft::Index index, raft::EntryKind kind, std::string bytes) {
  return {term, index, kind, bytes.empty() ? nullptr : raft::make_payload(std::move(bytes))};
}

range::Packet all_bodies() {
  const RangeId range{7};
  const auto raft = [&](raft::Body body) {
    return range::RaftMessage{
        range, 3, {.from = ReplicaId{1}, .to = ReplicaId{2}, .term = 9, .body = std::move(body)}};
  };
  raft::ConfigEntry config;
  config.config.voters = {ReplicaId{1}, ReplicaId{2}};
  raft::Append append{.prev_index = 10, .prev_term = 8, .commit = 9, .entries = {}};
  append.entries = {entry(8, 11, raft::EntryKind::kNoop, ""),
                    entry(9, 12, raft::EntryKind::kCommand, std::string("a\0b", 3)),
                    entry(9, 13, raft::EntryKind::kConfig, raft::encode(config))};
  range::SnapshotChunk chunk;
  chunk.range = range;
  chunk.number = 2;
  chunk.part = store::DataSnapshot::Part::kData;
  chunk.last = true;
  chunk.head = "head";
  chunk.items = {{"k", "v"}, {"l", ""}};
  chunk.checksum = range::checksum(chunk);
  range::Packet packet{
      .from = range::StoreId{1}, .to = range::StoreId{2}, .control = false, .bodies = {}};
  packet.bodies = {raft(raft::VoteRequest{true, true, 5, 6}),
                   raft(raft::VoteResponse{true, true}),
                   raft(std::move(append)),
                   raft(raft::AppendResponse{true, 1, 2, 3, 4, true}),
                   raft(raft::Heartbeat{5, 6}),
                   raft(raft::HeartbeatResponse{5, 6}),
                   raft(raft::ReadRequest{5}),
                   raft(raft::ReadResponse{5, 6}),
                   raft(raft::TimeoutNow{}),
                   raft(raft::Removed{6}),
                   range::MembershipQuery{range, ReplicaId{3}},
                   range::MembershipAnswer{range, ReplicaId{3}, descriptor(), 4, true},
                   std::move(chunk),
                   range::SnapshotAck{range, ReplicaId{1}, ReplicaId{2}, 3, 4,
                                      range::SnapshotAck::Status::kLater},
                   range::VisibleReport{range, ReplicaId{1}, 2, 3, 4},
                   range::LeaseGrant{range, ReplicaId{1}, 2, 3, 4}};
  packet.idle = true;
  return packet;
}

template <class T>
T back(const wire::StoreFrame& frame) {
  auto decoded = wire::decode_store_frame(wire::encode(frame));
  BOOST_REQUIRE(decoded.ok());
  BOOST_REQUIRE(std::holds_alternative<T>(*decoded));
  return std::get<T>(std::move(*decoded));
}

}  // namespace

// Equal structs give equal bytes, so the decoded value is compared by encoding it again.
BOOST_AUTO_TEST_CASE(every_body_of_a_packet_comes_back) {
  const range::Packet packet = all_bodies();
  BOOST_TEST(packet.bodies.size() ==
             std::variant_size_v<range::Body> - 1 + std::variant_size_v<raft::Body> - 1);
  const auto read = back<range::Packet>(packet);
  BOOST_TEST(read.from.value == 1U);
  BOOST_TEST(read.to.value == 2U);
  BOOST_TEST(read.idle);
  BOOST_REQUIRE(read.bodies.size() == packet.bodies.size());
  for (std::size_t i = 0; i < packet.bodies.size(); ++i) {
    BOOST_TEST(read.bodies[i].index() == packet.bodies[i].index());
  }
  BOOST_TEST((wire::encode(read) == wire::encode(packet)));
  const auto& append =
      std::get<raft::Append>(std::get<range::RaftMessage>(read.bodies[2]).message.body);
  BOOST_TEST(append.entries[1].index == 12U);
  BOOST_TEST((*append.entries[1].data == std::string("a\0b", 3)));
  const raft::Body& response = std::get<range::RaftMessage>(read.bodies[3]).message.body;
  BOOST_TEST(std::get<raft::AppendResponse>(response).needs_snapshot);
  const auto& chunk = std::get<range::SnapshotChunk>(read.bodies[12]);
  BOOST_TEST(range::checksum(chunk) == chunk.checksum);
}

BOOST_AUTO_TEST_CASE(requests_and_replies_come_back) {
  const range::CommandChannelId channel{{NodeId{1}, EpochNumber{2}}, 3};
  const range::Epoch epoch{4, 5};
  const std::vector<wire::Request> requests = {
      {RangeId{7}, range::DataRequest{1, 2, channel, 3, "bytes", 4}},
      {RangeId{7}, range::ReadRequest{1, 2, channel}},
      {RangeId{7},
       range::ManageRequest{
           1, epoch,
           range::ChangeReplicas{{range::StoreId{1}, range::StoreId{2}}, {range::StoreId{3}}}}},
      {RangeId{7}, range::ManageRequest{1, epoch, range::SplitAt{"hint", RangeId{8}}}},
      {RangeId{7}, range::ManageRequest{1, epoch, range::TransferTo{range::StoreId{2}}}},
      {RangeId{7}, range::ManageRequest{1, epoch, range::SetLevel{2}}},
      {RangeId{7}, range::ManageRequest{1, epoch, range::EndEpoch{channel.epoch, "machine"}}}};
  const auto read = back<std::vector<wire::Request>>(requests);
  BOOST_TEST((wire::encode(read) == wire::encode(requests)));
  const auto& change =
      std::get<range::ChangeReplicas>(std::get<range::ManageRequest>(read.at(2).body).body);
  BOOST_TEST(change.voters.size() == 2U);

  const std::vector<wire::Reply> replies = {
      {5, {range::Outcome::kStaleEpoch, "reply", 6, range::StoreId{2}, {descriptor()}}}};
  const auto answered = back<std::vector<wire::Reply>>(replies);
  BOOST_TEST(answered.at(0).id == 5U);
  BOOST_TEST((answered[0].reply.outcome == range::Outcome::kStaleEpoch));
  BOOST_TEST((answered[0].reply.descriptors.at(0) == descriptor()));
  BOOST_TEST(back<wire::Other>(wire::Other{"question"}).bytes == "question");
}

// A frame is built in a buffer whose size was computed before.
BOOST_AUTO_TEST_CASE(long_lists_and_long_bytes_fit_their_frames) {
  for (const std::size_t size : {0U, 1U, 8U, 9U, 1001U}) {
    const std::string bytes(size, 'x');
    raft::Append append;
    range::SnapshotChunk chunk;
    chunk.head = bytes;
    range::ChangeReplicas change;
    range::Reply reply{range::Outcome::kDone, bytes, 0, {}, {}};
    for (std::uint64_t i = 1; i <= 100; ++i) {
      append.entries.push_back(entry(1, i, raft::EntryKind::kCommand, bytes));
      chunk.items.push_back({bytes, bytes});
      change.voters.insert(range::StoreId{i});
      reply.descriptors.push_back(descriptor());
    }
    range::Packet packet = all_bodies();
    packet.bodies.push_back(range::RaftMessage{RangeId{7}, 1, {{}, {}, 1, append}});
    packet.bodies.push_back(chunk);
    for (const range::Body& body : packet.bodies)
      back<range::Packet>(range::Packet{{}, {}, false, {body}});
    using Requests = std::vector<wire::Request>;
    back<Requests>(Requests{{{}, range::DataRequest{1, 2, {}, 3, bytes}}});
    back<Requests>(Requests{{{}, range::ManageRequest{1, {}, change}}});
    back<Requests>(Requests{{{}, range::ManageRequest{1, {}, range::SplitAt{bytes, {}}}}});
    back<Requests>(Requests{{{}, range::ManageRequest{1, {}, range::EndEpoch{{}, bytes}}}});
    back<std::vector<wire::Reply>>(std::vector<wire::Reply>{{1, reply}});
    BOOST_TEST(back<wire::Other>(wire::Other{bytes}).bytes == bytes);
  }
}

BOOST_AUTO_TEST_CASE(a_slice_that_is_not_aligned_is_read) {
  const std::string bytes = "x" + wire::encode(wire::Other{"question"});
  BOOST_TEST(wire::decode_store_frame(std::string_view(bytes).substr(1)).ok());
}

BOOST_AUTO_TEST_CASE(entries_that_contradict_each_other_are_an_error) {
  range::Packet packet{
      .from = range::StoreId{1}, .to = range::StoreId{2}, .control = false, .bodies = {}};
  raft::Append append{.prev_index = 1, .prev_term = 9, .commit = 1, .entries = {}};
  append.entries = {entry(8, 2, raft::EntryKind::kCommand, "x")};
  packet.bodies = {range::RaftMessage{RangeId{7}, 1, {ReplicaId{1}, ReplicaId{2}, 9, append}}};
  BOOST_TEST(!wire::decode_store_frame(wire::encode(packet)).ok());
  append.entries = {entry(9, 2, raft::EntryKind::kConfig, "no configuration")};
  packet.bodies = {range::RaftMessage{RangeId{7}, 1, {ReplicaId{1}, ReplicaId{2}, 9, append}}};
  BOOST_TEST(!wire::decode_store_frame(wire::encode(packet)).ok());
}

BOOST_AUTO_TEST_CASE(damaged_frames_are_errors_or_other_frames) {
  const std::string whole = wire::encode(all_bodies());
  std::size_t refused = 0;
  for (std::size_t size = 0; size < whole.size(); ++size) {
    refused += !wire::decode_store_frame(std::string_view(whole).substr(0, size)).ok();
  }
  BOOST_TEST(refused > whole.size() * 9 / 10);
  Random random(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = whole;
    for (int flips = 1 + static_cast<int>(random.below(4)); flips > 0; --flips) {
      bytes[random.below(bytes.size())] = static_cast<char>(random.below(256));
    }
    const auto decoded = wire::decode_store_frame(bytes);
    if (decoded) static_cast<void>(wire::encode(*decoded));  // anything that decodes must encode
  }
}

}  // namespace skald::store_codec_test
