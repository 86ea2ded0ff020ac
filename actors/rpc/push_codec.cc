#include "actors/rpc/push_codec.h"

#include <capnp/message.h>

#include <cstring>

#include "actors/rpc/node.capnp.h"

namespace skald::actors {
namespace {

namespace rpc = capnp::rpc;

constexpr std::size_t kWordBytes = sizeof(capnp::word);
constexpr std::uint16_t kPushMethod = 0;

template <class... Structs>
constexpr std::size_t kWordsOf = (capnp::sizeInWords<Structs>() + ...);

/// Builds a message of one segment in its place. `words`: all that `build` allocates.
template <class Build>
void put_message(std::string& out, std::size_t words, Build build) {
  words += 1 + kWordsOf<rpc::Message>;  // with the pointer to the root
  const std::size_t begin = out.size();
  out.resize(begin + (1 + words) * kWordBytes);
  const std::uint32_t table[] = {0, static_cast<std::uint32_t>(words)};
  std::memcpy(&out[begin], table, sizeof table);
  capnp::FlatMessageBuilder message(
      kj::arrayPtr(reinterpret_cast<capnp::word*>(&out[begin]) + 1, words));
  build(message.initRoot<rpc::Message>());
}

}  // namespace

void put_call(std::string& out, const PushCall& push) {
  // A list of structs begins with a word of its own.
  std::size_t words =
      kWordsOf<rpc::Call, rpc::MessageTarget, rpc::Payload, schema::Link::PushParams> + 1;
  for (const gossip::Piece& piece : push.pieces)
    words += kWordsOf<schema::Frame> + (piece.bytes.size() + kWordBytes - 1) / kWordBytes;
  put_message(out, words, [&push](rpc::Message::Builder message) {
    rpc::Call::Builder call = message.initCall();
    call.setQuestionId(push.question);
    call.initTarget().setImportedCap(push.link);
    call.setInterfaceId(capnp::typeId<schema::Link>());
    call.setMethodId(kPushMethod);
    auto params = call.initParams().getContent().initAs<schema::Link::PushParams>();
    params.setPressing(push.is_pressing);
    params.setDelayMs(push.delay_ms);
    auto frames = params.initFrames(static_cast<unsigned>(push.pieces.size()));
    for (unsigned i = 0; i < frames.size(); ++i) {
      const gossip::Piece& piece = push.pieces[i];
      schema::Frame::Builder frame = frames[i];
      frame.setPort(piece.port);
      frame.setRest(piece.rest);
      frame.setTo(piece.to.value);
      frame.setFrom(piece.from.value);
      frame.setSoon(piece.urgency == gossip::Urgency::tick);
      frame.setByCommit(piece.urgency == gossip::Urgency::commit);
      frame.setData(kj::arrayPtr(piece.bytes.data(), piece.bytes.size()).asBytes());
    }
  });
}

void put_return(std::string& out, gossip::QuestionId question) {
  put_message(out, kWordsOf<rpc::Return, rpc::Payload>, [question](rpc::Message::Builder message) {
    rpc::Return::Builder answer = message.initReturn();
    answer.setAnswerId(question);
    answer.initResults();
  });
}

void put_finish(std::string& out, gossip::QuestionId question) {
  put_message(out, kWordsOf<rpc::Finish>, [question](rpc::Message::Builder message) {
    message.initFinish().setQuestionId(question);
  });
}

bool is_for_link(rpc::Call::Reader call) {
  return call.getInterfaceId() == capnp::typeId<schema::Link>();
}

bool is_push(rpc::Call::Reader call) {
  return is_for_link(call) && call.getMethodId() == kPushMethod;
}

}  // namespace skald::actors
