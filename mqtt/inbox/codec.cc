#include "mqtt/inbox/codec.h"

#include <utility>
#include <variant>

#include "config/base/alternative.h"
#include "config/base/coding.h"
#include "config/base/finished.h"
#include "mqtt/inbox/pieces.h"
#include "mqtt/queue/codec.h"

namespace skald::inbox {
namespace {

// Format history:
// * 2: tenant quotas
// * 3: taking over the session of a deleted user; takeovers at the connection limit
// * 4: Attach::yields
// * 5: queues
// * 6: shared payloads; detection of late attaches
// * 7: presence
constexpr std::uint8_t kVersion = 7;

// An operation's kind is encoded as its index in the Operation variant, so add new kinds only at
// the end.

std::uint16_t read_u16(Reader& reader) {
  const std::uint64_t value = reader.varint();
  if (value > 0xFFFF) reader.fail();
  return static_cast<std::uint16_t>(value);
}

struct Put {
  std::string& out;

  template <class T>
  void put_who(const T& operation) const {
    put_name(out, operation.name);
    put_varint(out, operation.incarnation);
  }

  void operator()(const Attach& attach) const {
    put_name(out, attach.name);
    put_owner(out, attach.owner);
    put_bytes(out, attach.user);
    put_bool(out, attach.take_from_others);
    put_bool(out, attach.clean_start);
    put_varint(out, attach.expiry_s);
    put_bool(out, attach.will.has_value());
    if (attach.will) {
      put_varint(out, attach.will->delay_s);
      mqtt::put_publication(out, *attach.will->publication);
    }
    put_quota(out, attach.quota);
    put_bool(out, attach.may_begin);
    put_varint(out, attach.take_from);
    put_bool(out, attach.may_connect);
    put_bool(out, attach.yields);
    put_varint(out, attach.not_after);
    put_bool(out, attach.presence.has_value());
    if (!attach.presence) return;
    put_bytes(out, attach.presence->origin);
    put_bytes(out, attach.presence->details);
    put_bool(out, attach.presence->keeps_state);
  }
  void operator()(const Detach& detach) const {
    put_who(detach);
    put_u8(out, static_cast<std::uint8_t>(detach.why));
    put_bool(out, detach.expiry_s.has_value());
    if (detach.expiry_s) put_varint(out, *detach.expiry_s);
    put_varint(out, detach.sent_up_to);
    put_u8(out, static_cast<std::uint8_t>(detach.reason));
    put_bytes(out, detach.details);
  }
  void operator()(const Subscribe& subscribe) const {
    put_who(subscribe);
    put_bytes(out, subscribe.filter);
    put_options(out, subscribe.options);
    put_varint(out, subscribe.id);
    put_bool(out, subscribe.may_add);
  }
  void operator()(const Unsubscribe& unsubscribe) const {
    put_who(unsubscribe);
    put_bytes(out, unsubscribe.filter);
    put_bool(out, unsubscribe.resigns);
  }
  void operator()(const Accept& accept) const {
    put_who(accept);
    put_varint(out, accept.packet_id);
    put_varint(out, accept.sequence);
  }
  void operator()(const HandedOut& handed_out) const {
    put_who(handed_out);
    put_varint(out, handed_out.packet_id);
    put_varint(out, handed_out.sequence);
  }
  void operator()(const Release& release) const {
    put_who(release);
    put_varint(out, release.packet_id);
  }
  void operator()(const Insert& insert) const {
    put_varint(out, insert.publication);
    put_bool(out, insert.once);
    put_varint(out, insert.done_below);
    put_bool(out, insert.retained_feed);
    put_u8(out, !insert.has_room ? 0 : insert.only_passing ? 2 : 1);
    put_bool(out, insert.shares);
    put_varint(out, insert.targets.size());
    for (const Insert::Target& target : insert.targets) put_target(out, target);
  }
  void operator()(const Finish& finish) const {
    put_who(finish);
    put_varint(out, finish.seqs.size());
    for (const Seq seq : finish.seqs) put_varint(out, seq);
  }
  void operator()(const Received& received) const {
    put_who(received);
    put_varint(out, received.seq);
  }
  void operator()(const Tick& tick) const { put_varint(out, tick.limit); }
  void operator()(const EndEpoch& end) const { put_liveness_epoch(out, end.epoch); }
  void operator()(const OutboxDone& done) const {
    put_varint(out, done.intents.size());
    for (const std::uint64_t intent : done.intents) put_varint(out, intent);
    put_varint(out, done.events.size());
    for (const std::uint64_t event : done.events) put_varint(out, event);
  }
  void operator()(const Fed& fed) const {
    put_who(fed);
    put_bytes(out, fed.filter);
    put_varint(out, fed.route);
  }
  void operator()(const SetQuota& set) const {
    put_who(set);
    put_quota(out, set.quota);
  }
  void operator()(const QueueCall& call) const {
    put_name(out, call.name);
    queue::encode(out, call.operation);
  }
  void operator()(const HandOver& hand_over) const {
    put_name(out, hand_over.name);
    put_bytes(out, hand_over.filter);
    put_varint(out, hand_over.route);
    put_owner(out, {hand_over.consumer.epoch, hand_over.consumer.number});
    put_varint(out, hand_over.claim);
    put_varint(out, hand_over.done_below);
    mqtt::put_publication(out, *hand_over.message);
  }
};

template <class T>
void read_who(Reader& reader, T& operation) {
  operation.name = read_name(reader);
  operation.incarnation = reader.varint();
}

struct Read {
  Reader& reader;
  std::uint8_t version = kVersion;

  void operator()(Attach& attach) const {
    attach.name = read_name(reader);
    attach.owner = read_owner(reader);
    attach.user = reader.bytes();
    attach.take_from_others = read_bool(reader);
    attach.clean_start = read_bool(reader);
    attach.expiry_s = read_u32(reader);
    if (read_bool(reader)) {
      const std::uint32_t delay_s = read_u32(reader);
      attach.will = Will{.publication = mqtt::read_publication(reader), .delay_s = delay_s};
    }
    attach.quota = read_quota(reader);
    if (version > 1) attach.may_begin = read_bool(reader);
    if (version > 2) attach.take_from = reader.varint();
    if (version > 2) attach.may_connect = read_bool(reader);
    if (version > 3) attach.yields = read_bool(reader);
    if (version > 5) attach.not_after = reader.varint();
    if (version < 7 || !read_bool(reader)) return;
    attach.presence =
        Presence{std::string(reader.bytes()), std::string(reader.bytes()), read_bool(reader)};
  }
  void operator()(Detach& detach) const {
    read_who(reader, detach);
    const std::uint8_t why = reader.u8();
    if (why > static_cast<std::uint8_t>(Detach::Why::drain)) reader.fail();
    detach.why = static_cast<Detach::Why>(why);
    if (read_bool(reader)) detach.expiry_s = read_u32(reader);
    detach.sent_up_to = reader.varint();
    if (version < 7) return;
    detach.reason = read_up_to(reader, EndReason::node_down);
    detach.details = reader.bytes();
  }
  void operator()(Subscribe& subscribe) const {
    read_who(reader, subscribe);
    subscribe.filter = reader.bytes();
    subscribe.options = read_options(reader);
    subscribe.id = read_u32(reader);
    if (version > 1) subscribe.may_add = read_bool(reader);
  }
  void operator()(Unsubscribe& unsubscribe) const {
    read_who(reader, unsubscribe);
    unsubscribe.filter = reader.bytes();
    unsubscribe.resigns = version > 4 && read_bool(reader);
  }
  void operator()(Accept& accept) const {
    read_who(reader, accept);
    accept.packet_id = read_u16(reader);
    accept.sequence = reader.varint();
  }
  void operator()(HandedOut& handed_out) const {
    read_who(reader, handed_out);
    handed_out.packet_id = read_u16(reader);
    handed_out.sequence = reader.varint();
  }
  void operator()(Release& release) const {
    read_who(reader, release);
    release.packet_id = read_u16(reader);
  }
  void operator()(Insert& insert) const {
    insert.publication = read_u32(reader);
    insert.once = read_bool(reader);
    insert.done_below = reader.varint();
    insert.retained_feed = read_bool(reader);
    if (version > 1) {
      const unsigned room = reader.u8();
      if (room > 2) reader.fail();
      insert.has_room = room != 0;
      insert.only_passing = room == 2;
    }
    // In version 4, this flag marks an insert that is only a query and must store nothing.
    const bool changes_nothing = version == 4 && read_bool(reader);
    insert.shares = version > 5 && read_bool(reader);
    // Do not call reserve() with the untrusted count. A small input could claim many targets, and
    // so allocate a lot of memory.
    for (std::size_t left = read_count(reader); left > 0 && reader.ok(); --left) {
      insert.targets.push_back(read_target(reader));
    }
    if (changes_nothing) insert.targets.clear();
  }
  void operator()(Finish& finish) const {
    read_who(reader, finish);
    finish.seqs.resize(read_count(reader));
    for (Seq& seq : finish.seqs) seq = reader.varint();
  }
  void operator()(Received& received) const {
    read_who(reader, received);
    received.seq = reader.varint();
  }
  void operator()(Tick& tick) const { tick.limit = read_u32(reader); }
  void operator()(EndEpoch& end) const { end.epoch = read_liveness_epoch(reader); }
  void operator()(OutboxDone& done) const {
    done.intents.resize(read_count(reader));
    for (std::uint64_t& intent : done.intents) intent = reader.varint();
    if (version > 6) done.events.resize(read_count(reader));
    for (std::uint64_t& event : done.events) event = reader.varint();
  }
  void operator()(Fed& fed) const {
    read_who(reader, fed);
    fed.filter = reader.bytes();
    fed.route = reader.varint();
  }
  void operator()(SetQuota& set) const {
    read_who(reader, set);
    set.quota = read_quota(reader);
  }
  void operator()(QueueCall& call) const {
    call.name = read_name(reader);
    queue::decode(reader, call.operation);
  }
  void operator()(HandOver& hand_over) const {
    hand_over.name = read_name(reader);
    hand_over.filter = reader.bytes();
    hand_over.route = reader.varint();
    hand_over.consumer = {read_liveness_epoch(reader), reader.varint()};
    hand_over.claim = reader.varint();
    hand_over.done_below = reader.varint();
    hand_over.message = mqtt::read_publication(reader);
  }
};

constexpr std::uint8_t kPresent = 0x01;
constexpr std::uint8_t kReplaced = 0x02;
constexpr std::uint8_t kPrevious = 0x04;
constexpr std::uint8_t kUser = 0x08;
constexpr std::uint8_t kUnsettled = 0x10;
constexpr std::uint8_t kAnswer = 0x20;

void put_result(std::string& out, const OperationResult& result) {
  put_varint(out, result.operation);
  put_varint(out, result.target);
  put_u8(out, static_cast<std::uint8_t>(result.result));
  unsigned flags = 0;
  if (result.session_present) flags |= kPresent;
  if (result.replaced) flags |= kReplaced;
  if (result.previous) flags |= kPrevious;
  if (!result.user.empty()) flags |= kUser;
  if (result.unsettled) flags |= kUnsettled;
  if (!result.answer.empty()) flags |= kAnswer;
  put_u8(out, static_cast<std::uint8_t>(flags));
  put_varint(out, result.incarnation);
  put_varint(out, result.birth);
  if (result.previous) put_owner(out, *result.previous);
  if (!result.user.empty()) put_bytes(out, result.user);
  if (!result.answer.empty()) put_bytes(out, result.answer);
}

OperationResult read_result(Reader& reader) {
  OperationResult result;
  result.operation = read_u32(reader);
  result.target = read_u32(reader);
  const std::uint8_t what = reader.u8();
  if (what > static_cast<std::uint8_t>(Result::late)) reader.fail();
  result.result = static_cast<Result>(what);
  const std::uint8_t flags = reader.u8();
  if (flags > (kPresent | kReplaced | kPrevious | kUser | kUnsettled | kAnswer)) reader.fail();
  result.session_present = (flags & kPresent) != 0;
  result.replaced = (flags & kReplaced) != 0;
  result.unsettled = (flags & kUnsettled) != 0;
  result.incarnation = reader.varint();
  result.birth = reader.varint();
  if ((flags & kPrevious) != 0) result.previous = read_owner(reader);
  if ((flags & kUser) != 0) result.user = reader.bytes();
  if ((flags & kAnswer) != 0) result.answer = reader.bytes();
  return result;
}

}  // namespace

std::string encode_command(const Command& command) {
  std::string out;
  put_u8(out, kVersion);
  put_varint(out, command.publications.size());
  for (const mqtt::PublicationRef& publication : command.publications) {
    mqtt::put_publication(out, *publication);
  }
  put_varint(out, command.operations.size());
  for (const Operation& operation : command.operations) {
    put_u8(out, static_cast<std::uint8_t>(operation.index()));
    std::visit(Put{out}, operation);
  }
  return out;
}

skald::Result<Command> decode_command(std::string_view bytes) {
  Reader reader(bytes);
  const std::uint8_t version = reader.version(kVersion);
  Command command;
  for (std::size_t left = read_count(reader); left > 0 && reader.ok(); --left) {
    command.publications.push_back(mqtt::read_publication(reader));
  }
  const std::size_t count = read_count(reader);
  command.operations.reserve(std::min<std::size_t>(count, 1024));  // the count is not checked yet
  for (std::size_t left = count; left > 0 && reader.ok(); --left) {
    command.operations.push_back(alternative<Operation>(reader.u8(), reader));
    std::visit(Read{reader, version}, command.operations.back());
  }
  return finished(reader, std::move(command), "inbox command");
}

std::string encode_reply(const Reply& reply) {
  std::string out;
  put_u8(out, kVersion);
  put_varint(out, reply.results.size());
  for (const OperationResult& result : reply.results) put_result(out, result);
  return out;
}

skald::Result<Reply> decode_reply(std::string_view bytes) {
  Reader reader(bytes);
  reader.version(kVersion);
  Reply reply;
  for (std::size_t left = read_count(reader); left > 0 && reader.ok(); --left) {
    reply.results.push_back(read_result(reader));
  }
  return finished(reader, std::move(reply), "inbox reply");
}

}  // namespace skald::inbox
