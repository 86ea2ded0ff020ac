#include "mqtt/broker/wire/loop_codec.h"

#include <utility>

#include "kv/wire/capnp_bytes_codec.h"
#include "mqtt/broker/wire/loop.capnp.h"

namespace skald::wire {

namespace {

void put_id(schema::DeliveryChannelId::Builder to, LivenessEpoch from, LivenessEpoch epoch,
            std::uint16_t channel) {
  to.setFromNode(from.node.value);
  to.setFromEpoch(from.number.value);
  to.setToNode(epoch.node.value);
  to.setToEpoch(epoch.number.value);
  to.setChannel(channel);
}

template <class Message>
void read_id(schema::DeliveryChannelId::Reader id, Message& to) {
  to.from = {NodeId{id.getFromNode()}, EpochNumber{id.getFromEpoch()}};
  to.to = {NodeId{id.getToNode()}, EpochNumber{id.getToEpoch()}};
  to.channel = id.getChannel();
}

Result<LoopFrame> read_ack(schema::DeliveryAck::Reader from) {
  DeliveryAck ack;
  read_id(from.getId(), ack);
  ack.through = from.getThrough();
  ack.gap = from.getGap();
  return LoopFrame(ack);
}

Result<LoopFrame> read_held(schema::HeldList::Reader from) {
  HeldList list;
  read_id(from.getId(), list);
  list.loop = from.getLoop();
  for (const std::uint64_t session : from.getSessions()) list.sessions.push_back(session);
  for (const std::uint64_t session : from.getForQos0()) list.for_qos0.push_back(session);
  return LoopFrame(std::move(list));
}

Result<LoopFrame> read_batch(schema::DeliveryBatch::Reader from) {
  DeliveryBatch batch;
  read_id(from.getId(), batch);
  batch.first = from.getFirst();
  batch.count = from.getCount();
  batch.items = text(from.getItems());
  if (batch.count == 0 || batch.first == 0) return Error{"an empty batch of publications"};
  return LoopFrame(std::move(batch));
}

}  // namespace

std::string encode(const DeliveryBatch& batch) {
  constexpr std::size_t kWords = 1 + capnp::sizeInWords<schema::LoopFrame>() +
                                 capnp::sizeInWords<schema::DeliveryBatch>() +
                                 capnp::sizeInWords<schema::DeliveryChannelId>();
  const auto build = [&batch](schema::LoopFrame::Builder frame) {
    auto to = frame.initBatch();
    put_id(to.initId(), batch.from, batch.to, batch.channel);
    to.setFirst(batch.first);
    to.setCount(batch.count);
    to.initItems(static_cast<unsigned>(batch.items.size()));
  };
  return build_bytes<schema::LoopFrame>(kWords, build, batch.items);
}

std::string encode(const DeliveryAck& ack) {
  return build_bytes<schema::LoopFrame>(32, [&ack](schema::LoopFrame::Builder frame) {
    auto to = frame.initAck();
    put_id(to.initId(), ack.from, ack.to, ack.channel);
    to.setThrough(ack.through);
    to.setGap(ack.gap);
    to.setReadsShortItems(true);
  });
}

std::string encode(const HeldList& list) {
  capnp::MallocMessageBuilder message(static_cast<unsigned>(list.sessions.size() + 32));
  auto to = message.initRoot<schema::LoopFrame>().initHeld();
  put_id(to.initId(), list.from, list.to, list.channel);
  to.setLoop(list.loop);
  auto sessions = to.initSessions(static_cast<unsigned>(list.sessions.size()));
  for (unsigned i = 0; i < sessions.size(); ++i) sessions.set(i, list.sessions[i]);
  if (!list.for_qos0.empty())
    to.setForQos0(kj::arrayPtr(list.for_qos0.data(), list.for_qos0.size()));
  return to_bytes(message);
}

Result<LoopFrame> decode_loop_frame(std::string_view bytes) {
  const auto read = [](schema::LoopFrame::Reader from) -> Result<LoopFrame> {
    if (from.isBatch()) return read_batch(from.getBatch());
    if (from.isAck()) return read_ack(from.getAck());
    if (from.isHeld()) return read_held(from.getHeld());
    return Error{"a frame of a loop of an unknown kind"};
  };
  return read_message<schema::LoopFrame>(bytes, read);
}

}  // namespace skald::wire
