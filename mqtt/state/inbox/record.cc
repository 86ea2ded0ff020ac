#include "mqtt/state/inbox/record.h"

#include <utility>
#include <variant>

#include "config/base/fields.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::inbox {
namespace {

constexpr Format kRecord{1, "inbox record"};
constexpr Format kSubscription{2, "subscription"};

// Bytes counted for each message in addition to its content.
constexpr std::size_t kMessageOverhead = 64;

template <class T>
std::optional<T> read_record(std::string_view value, const Format& format = kRecord) {
  std::optional<T> record(std::in_place);
  if (!format.read(value, *record)) record.reset();
  return record;
}

/// The record of a queued message. `content` is left out if the message has a shared payload.
void message_fields(auto& f, auto& message, Queued& queued, auto&& content) {
  bool outside_quota = !queued.counts;
  bool shares = queued.payload != 0;
  Message::stored_fields(f, message, outside_quota, shares);
  if (f.reads()) queued.counts = !outside_quota;
  if (!shares) return f(content);
  std::uint32_t bytes = queued.bytes;
  f(queued.payload, bytes, queued.expiry_ms);
  f.check(queued.payload != 0 && bytes <= INT32_MAX);
  if (f.reads()) queued.bytes = bytes & INT32_MAX;
}

Status read_message(std::string_view value, Message& message, Queued& queued) {
  return kRecord.read(value,
                      [&](auto& f) { message_fields(f, message, queued, message.publication); });
}

/// An intent's id and session are in its key. Add new kinds only at the end.
auto intent_fields(auto& intent) {
  return [&intent](auto& f) {
    f.template one_of<PublishWill, RemoveRoutes, Evict, queue::Reroute, PresenceEvent,
                      stream::Changed>(intent, 1);
  };
}

}  // namespace

std::string session_value(const Session& session, const std::optional<Owner>& owner,
                          std::uint32_t level) {
  SessionRecord record{session, session.user(), owner, owner ? 0 : session.left_ms,
                       session.will_due_us};
  if (session.inbox != nullptr) {
    record.quota = *session.inbox->quota;
    record.routed_after = session.inbox->routed_after;
    record.mount = session.inbox->mount;
    record.mark = session.inbox->mark;
    record.floor = session.inbox->floor;
    record.idle = session.inbox->idle;
    record.end_due_us = session.inbox->end_due_us;
  }
  if (session.origin) record.origin = *session.origin;
  return kRecord.encode(level, record);
}
std::optional<SessionRecord> read_session(std::string_view value) {
  return read_record<SessionRecord>(value);
}

std::string queue_value(Seq last, Seq sent_up_to, std::uint32_t level) {
  return kRecord.encode(level, last, sent_up_to);
}
std::optional<std::pair<Seq, Seq>> read_queue(std::string_view value) {
  return read_record<std::pair<Seq, Seq>>(value);
}

std::string subscription_value(const Subscription& subscription, std::uint32_t level) {
  return kSubscription.encode(level, subscription);
}
std::optional<Subscription> read_subscription(std::string_view value) {
  return read_record<Subscription>(value, kSubscription);
}

std::string position_value(const stream::Position& position) {
  return kRecord.encode(kNoLevel, position);
}
std::optional<stream::Position> read_position(std::string_view value) {
  return read_record<stream::Position>(value);
}

[[gnu::flatten]] std::string message_value(const Insert::Target& target, Queued queued,
                                           const mqtt::Publication& publication,
                                           std::uint32_t level) {
  std::string value;
  value.reserve(9 + 5 * target.subscription_ids.size() + target.shared_group.size() +
                target.shared_filter.size() + (queued.payload == 0 ? publication.size_bytes() : 0));
  const auto content = [&](FieldWriter& f) { mqtt::put_publication(f.stream(), publication); };
  kRecord.append(value, level, [&](auto& f) { message_fields(f, target, queued, content); });
  return value;
}

std::string payload_value(const mqtt::Publication& publication) {
  std::string value;
  value.reserve(publication.size_bytes());
  kRecord.append(value, kNoLevel,
                 [&](FieldWriter& f) { mqtt::put_publication(f.stream(), publication); });
  return value;
}

std::uint32_t message_bytes(const mqtt::Publication& publication) {
  return static_cast<std::uint32_t>(kMessageOverhead + publication.tenant().size() +
                                    publication.topic().size() + publication.properties().size() +
                                    publication.payload().size());
}

std::optional<Queued> read_queued(std::string_view value, std::size_t* ids) {
  Message message;
  Queued queued;
  if (!read_message(value, message, queued)) return std::nullopt;
  if (ids != nullptr) *ids = message.subscription_ids.size();
  if (queued.payload != 0) return queued;
  return Queued{message.publication->info().expiry_ms,
                message_bytes(*message.publication) & INT32_MAX, queued.counts};
}

skald::Result<Message> decode_message(const range::Record& record, ReadValue read) {
  const skald::Result<ParsedKey> key = parse_key(record.key);
  if (!key.ok()) return key.error();
  Reader seq(key->rest);
  Message message;
  message.seq = seq.be64();
  Queued queued;
  bool is_good = !key->is_ended_epoch && key->tag == Tag::message && seq.done() &&
                 read_message(record.value, message, queued);
  if (is_good && queued.payload != 0) {
    const auto payload = read(payload_key({hash_byte(key->hash), queued.payload}));
    is_good = payload && kRecord.read(*payload, message.publication);
  }
  if (!is_good) return Error{"inbox: a queued message cannot be read"};
  return message;
}

std::string accepted_value(const Accepted& accepted, std::uint32_t level) {
  return kRecord.encode(level, accepted);
}
std::optional<Accepted> read_accepted(std::string_view value) {
  return read_record<Accepted>(value);
}

std::string received_value() { return kRecord.encode(kNoLevel); }
bool is_received(std::string_view value) { return kRecord.read(value).ok(); }

std::string publisher_value(const Seen& seen, std::uint32_t level) {
  return kRecord.encode(level, seen);
}
std::optional<Seen> read_publisher(std::string_view value) { return read_record<Seen>(value); }

std::string ended_epoch_value(std::uint64_t stamp_us) { return kRecord.encode(kNoLevel, stamp_us); }
std::optional<std::uint64_t> read_ended_epoch(std::string_view value) {
  return read_record<std::uint64_t>(value);
}

std::string intent_value(const Effect& intent, std::uint32_t level) {
  return kRecord.encode(level, intent_fields(intent));
}

std::optional<Effect> read_intent(std::uint64_t id, std::string_view prefix,
                                  std::string_view value) {
  Effect intent;
  if (!kRecord.read(value, intent_fields(intent))) return std::nullopt;
  const auto take_key = [&](auto& one) {
    if constexpr (requires { one.intent; }) one.intent = id;
    if constexpr (requires { one.number; }) one.number = id;
    if constexpr (requires { one.name; }) one.name = name_of(prefix);
    if constexpr (requires { one.prefix; }) one.prefix = prefix;
  };
  std::visit(take_key, intent);
  return intent;
}

}  // namespace skald::inbox
