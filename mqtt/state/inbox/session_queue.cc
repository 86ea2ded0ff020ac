// The queues of sessions: inserting messages, acking them in any order, and making room.
//
// Only messages that have expired and were certainly not sent may be dropped to make room
// (message_expiry.cc). Otherwise a full queue drops the new message.
#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "config/base/release.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/access/tenant/cost.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/inbox/guards.h"
#include "mqtt/state/inbox/state_machine.h"
#include "mqtt/state/queue/guards.h"

namespace skald::inbox {
namespace {

bool is_expired(mqtt::TimeMs expiry_ms, const range::ApplyContext& context) {
  return expiry_ms != 0 && expiry_ms <= context.stamp_us / 1000;
}

/// The number of ids that the inserts of one command may allocate. A command has 2^kIncarnationBits
/// ids in all, for incarnations and intents. Three are reserved for each possible Attach, Detach or
/// Subscribe.
constexpr std::uint64_t kNumbersOfInserts =
    (std::uint64_t{1} << kIncarnationBits) - 3 * (kMaxLifecycleOperations + 2);

/// True if the client is connected and keeps up, so that a message will not stay long.
bool passes_through(const Session& session) {
  const Traffic& traffic = session.inbox->traffic();
  return session.online() && traffic.counted_messages < queue::kPassingMessages &&
         traffic.counted_bytes < queue::kPassingBytes;
}

/// True if the session holds less than one `part` of its share.
bool is_within(const queue::Share& share, const Inbox& inbox, std::uint64_t part = 1) {
  return share.exceeds(part * inbox.traffic().counted_bytes,
                       part * inbox.traffic().counted_messages);
}

bool is_half_full(const Inbox& inbox) {
  return inbox.traffic().counted_messages > inbox.quota->max_messages / 2 ||
         inbox.traffic().counted_bytes > inbox.quota->max_bytes / 2;
}

bool nears_share(const Session& session, const queue::Share& share) {
  return session.online() && share != queue::kNoShare && !is_within(share, *session.inbox, 2);
}

}  // namespace

void StateMachine::run(Work& work, const Insert& insert) {
  const auto& publications = work.command.publications;
  const bool is_valid =
      insert.publication < publications.size() && publications[insert.publication];
  if (!is_valid) return refuse(work, Result::invalid);
  Content content{*publications[insert.publication], insert.shares};
  for (std::uint32_t i = 0; i < insert.targets.size(); ++i) {
    const Result result = insert_one(work, insert, insert.targets[i], content);
    if (result != Result::done) refuse(work, result, i);
    if (result == Result::full) {
      work.applied.reply.results.back().session_present = is_online(insert.targets[i].name);
    }
  }
}

bool StateMachine::is_online(const Name& name) {
  const Found found = find(name);
  return found.session != nullptr && found.session->online();
}

Result StateMachine::insert_one(Work& work, const Insert& insert, const Insert::Target& target,
                                Content& content) {
  const mqtt::Publication& publication = content.publication;
  Found found = find(target.name);
  if (found.result != Result::done) return found.result;
  if (publication.tenant() != target.name.tenant) return Result::invalid;
  if (std::max(work.numbers, work.events) < kNumbersOfInserts) catch_up(work, found);
  if (found.session == nullptr || found.session->inbox == nullptr) return Result::no_inbox;
  Session& session = *found.session;
  // The routes of a bridge outlast its session when that is emptied.
  if (target.route != 0 && target.route < session.birth &&
      !(target.name.client_id.starts_with(kOwnClientIds) &&
        allows(work.context.level, Feature::bridge_emptied)))
    return Result::no_inbox;
  Inbox& inbox = *session.inbox;
  const mqtt::PublicationInfo& info = publication.info();
  const mqtt::Publisher publisher = info.publisher;
  if (insert.once && was_seen(inbox, publisher, info.sequence)) {
    ++inbox.usage->repeated;
    return Result::done;
  }
  if (is_expired(info.expiry_ms, work.context)) {
    drops_.add(inbox.usage.tenant(), mqtt::Drop::expired);
    return Result::done;
  }
  const mqtt::PublicationRef& shared = work.command.publications[insert.publication];
  if (target.qos == codec::QoS::at_most_once) {
    return deliver(work, session, 0, shared, target, false);
  }
  const std::uint32_t bytes = message_bytes(publication);
  const bool counts = !insert.retained_feed;
  // Admission has judged the share, and other receivers may have the message by now.
  const bool is_admitted = insert.share != queue::kNoShare &&
                           allows(work.context.level, Feature::kept_backlogs) &&
                           SKALD_GUARD(budget::Guard::kAdmittedIsKept);
  const bool kept_out = !insert.has_room ||
                        !(is_admitted || is_within(insert.share, inbox) || passes_through(session));
  if (counts && (kept_out || !make_room(work, session, insert.cap, bytes))) {
    ++inbox.usage->dropped_full;
    return Result::full;
  }
  const Seq seq = enqueue(work, session, target, content, counts);
  if (insert.once) remember(work, session, publisher, info.sequence, insert.done_below);
  const Result result = deliver(work, session, seq, shared, target, insert.retained_feed);
  return nears_share(session, insert.share) ? Result::pressed : result;
}

void StateMachine::run(Work& work, const Probe& probe) {
  const Found found = find(probe.name);
  if (found.result != Result::done) return refuse(work, found.result);
  const Session* session = found.session;
  if (session == nullptr || session->inbox == nullptr) return;
  if (!probe.share) {
    if (!passes_through(*session)) refuse(work, Result::full);
  } else if ((session->online() && is_half_full(*session->inbox)) ||
             nears_share(*session, *probe.share)) {
    refuse(work, Result::pressed);
  }
}

void StateMachine::run(Work& work, const HandOver& hand_over) {
  Found found = find(hand_over.name);
  if (found.result != Result::done) return refuse(work, found.result);
  const mqtt::Publication& publication = *hand_over.message;
  if (publication.tenant() != hand_over.name.tenant) return refuse(work, Result::invalid);
  if (has_numbers(work)) catch_up(work, found);
  Session* session = found.session;
  if (session == nullptr || session->inbox == nullptr || hand_over.route < session->birth) {
    return refuse(work, Result::no_inbox);
  }
  Inbox& inbox = *session->inbox;
  const mqtt::Publisher consumer{hand_over.consumer.epoch, hand_over.consumer.number};
  if (was_seen(inbox, consumer, hand_over.claim) && SKALD_GUARD(queue::Guard::kHandOverOnce)) {
    ++inbox.usage->repeated;
    return;
  }
  const auto present = inbox.subscriptions.find(hand_over.filter);
  if (!present || present->incarnation != hand_over.route) {
    return refuse(work, Result::absent);
  }
  if (is_hidden(*session, inbox.last + 1, publication.info().expiry_ms)) {
    drops_.add(inbox.usage.tenant(), mqtt::Drop::expired);
    return remember(work, *session, consumer, hand_over.claim, hand_over.done_below);
  }
  const Subscription& subscription = *present;
  const topic::Filter parsed = topic::parse_filter(hand_over.filter);
  Insert::Target target{
      .name = {},
      .qos = codec::QoS::exactly_once,
      .retain = subscription.options.retain_as_published && publication.info().retain,
      .subscription_ids = {},
      .shared_group = std::string(parsed.group),
      .shared_filter = std::string(parsed.filter)};
  if (subscription.id != 0) target.subscription_ids.push_back(subscription.id);
  Content content{publication};
  // Do not count the message against the session's quota. The group's queue already limits how many
  // messages one member may have outstanding.
  const Seq seq = enqueue(work, *session, target, content, false);
  remember(work, *session, consumer, hand_over.claim, hand_over.done_below);
  deliver(work, *session, seq, hand_over.message, target, false);
  work.list(Result::done).incarnation = seq;
}

/// Stores the payload once for the sessions of hash bucket `hash`, unless it is
/// stored already. Returns its number; 0 if the bucket has run out of payload numbers.
std::uint32_t StateMachine::share_payload(Work& work, std::uint8_t hash, Content& content) {
  std::uint32_t& number = content.payloads[hash];
  if (!payloads_.contains({hash, number})) {
    auto last = payloads_.upper_bound({hash, UINT32_MAX});
    number = last != payloads_.begin() && (--last)->first.hash == hash ? last->first.number + 1 : 1;
    if (number == 0) return 0;
    work.put(payload_key({hash, number}), payload_value(content.publication));
  }
  return number;
}

/// In its key, the client id follows the two bytes that end the tenant (put_ordered()).
static bool is_own(const Session& session) {
  return session.key().substr(session.key().find('\0', 1) + 2).starts_with(kOwnClientIds);
}

/// Adds a message to its tenant's usage, and to the references of its payload. It has `ids`
/// subscription identifiers.
void StateMachine::count_message(const Session& session, Seq seq, const Queued& queued,
                                 std::size_t ids) {
  const UsageRef usage = session.inbox->usage;
  if (const std::uint64_t bytes = tenant::id_bytes(ids)) {
    auto& all = session.inbox->edit_traffic().id_bytes;
    if (!all) all = std::make_unique<absl::btree_map<Seq, std::uint64_t>>();
    usage->key_bytes += (*all)[seq] = bytes;
  }
  ++usage->messages;
  if (is_own(session)) ++usage->own_messages;
  usage->key_bytes += tenant::key_bytes(session.key());
  usage->bytes += queued.bytes;
  if (queued.payload != 0) {
    const auto [payload, is_new] = payloads_.try_emplace(
        PayloadId{hash_byte(session.hash), queued.payload}, Payload{0, queued.bytes, usage});
    ++payload->second.references;
    if (!is_new) return;
  }
  usage->content_bytes += queued.bytes;
}

/// The content of a shared payload leaves the usage with the payload's entry.
void StateMachine::uncount_message(const Session& session, Seq seq, const Queued& queued) {
  const UsageRef usage = session.inbox->usage;
  if (const auto& all = session.inbox->traffic().id_bytes) {
    if (const auto found = all->extract(seq)) usage->key_bytes -= found.mapped();
  }
  --usage->messages;
  if (is_own(session)) --usage->own_messages;
  usage->key_bytes -= tenant::key_bytes(session.key());
  usage->bytes -= queued.bytes;
  if (queued.payload == 0) usage->content_bytes -= queued.bytes;
}

/// Erases the message from the store, but not from the queue in memory.
void StateMachine::erase_message(Work& work, const Session& session, Seq seq,
                                 const Queued& queued) {
  work.erase(message_key(session.key(), seq));
  if (queued.payload == 0) return;
  const auto payload = payloads_.find({hash_byte(session.hash), queued.payload});
  SKALD_ASSERT(payload != payloads_.end());
  if (--payload->second.references > 0) return;
  payload->second.usage->content_bytes -= payload->second.bytes;
  work.erase(payload_key(payload->first));
  payloads_.erase(payload);
}

/// Appends a message to the session's queue, and returns its sequence number. `counts` says whether
/// the message counts against the session's quota.
Seq StateMachine::enqueue(Work& work, Session& session, const Insert::Target& target,
                          Content& content, bool counts) {
  Inbox& inbox = *session.inbox;
  Traffic& traffic = inbox.edit_traffic();
  const std::uint32_t bytes = message_bytes(content.publication);
  const Queued queued{content.publication.info().expiry_ms, bytes & INT32_MAX, counts,
                      content.shares ? share_payload(work, hash_byte(session.hash), content) : 0};
  if (traffic.messages.empty() && note_progress(work, inbox)) put_session(work, session);
  const Seq seq = ++inbox.last;
  traffic.messages.emplace_hint(traffic.messages.end(), seq, queued);
  if (queued.expiry_ms != 0) index_expiry(session, seq, queued.expiry_ms);
  if (counts) {
    ++traffic.counted_messages;
    traffic.counted_bytes += bytes;
    if (queue::is_large(traffic.counted_bytes, traffic.counted_messages) &&
        allows(work.context.level, Feature::kept_backlogs))
      note_large(session.key());
  }
  ++inbox.usage->inserted;
  count_message(session, seq, queued, target.subscription_ids.size());
  work.put(message_key(session.key(), seq),
           message_value(target, queued, content.publication, work.context.level),
           /*is_new=*/true);
  return seq;
}

/// Emits a Deliver effect if the client is connected.
Result StateMachine::deliver(Work& work, const Session& session, Seq seq,
                             const mqtt::PublicationRef& publication, const Insert::Target& target,
                             bool is_fed) const {
  const std::optional<Owner> owner = table_.owner_of(session);
  if (!owner) return Result::done;
  const Result result = is_half_full(*session.inbox) ? Result::pressed : Result::done;
  if (!delivers_) return result;
  // Set is_fed for a shared group's message, too. Like a retained message, it is not a live publish
  // that matched an ordinary subscription, and the connection needs to know that.
  is_fed = is_fed || !target.shared_group.empty();
  if (work.applied.effects.empty()) work.applied.effects.reserve(work.command.publications.size());
  work.applied.effects.emplace_back(range::EffectScope::leader_only,
                                    Deliver{.owner = *owner,
                                            .incarnation = session.incarnation,
                                            .seq = seq,
                                            .publication = publication,
                                            .qos = target.qos,
                                            .retain = target.retain,
                                            .subscription_ids = target.subscription_ids,
                                            .is_fed = is_fed});
  return result;
}

/// True if a message of `bytes` fits into the queue. First drops expired unsent messages to make
/// room [MQTT-3.3.2-5].
bool StateMachine::make_room(Work& work, Session& session, queue::Share cap, std::uint32_t bytes) {
  Inbox& inbox = *session.inbox;
  if (!allows(work.context.level, Feature::kept_backlogs))
    cap = {inbox.quota->max_bytes, inbox.quota->max_messages};
  const auto has_room = [&inbox, &cap, bytes] {
    return inbox.traffic().counted_messages < cap.messages &&
           inbox.traffic().counted_bytes + bytes <= cap.bytes;
  };
  if (has_room()) return true;
  if (bytes > cap.bytes || cap.messages == 0) return false;
  if (SKALD_GUARD(Guard::kExpiredMakesRoom)) sweep_session(work, session, has_room);
  return has_room();
}

/// Requires: the message is in the queue.
void StateMachine::drop_message(Work& work, Session& session, Seq seq, Receipt::Outcome outcome) {
  settle_receipt(work, session, seq, outcome);
  Inbox& inbox = *session.inbox;
  const auto found = inbox.traffic().messages.find(seq);
  SKALD_ASSERT(found != inbox.traffic().messages.end());
  const Queued queued = found->second;
  inbox.edit_traffic().messages.erase(found);
  if (queued.expiry_ms != 0) unindex_expiry(session, seq, queued.expiry_ms);
  if (queued.counts) {
    --inbox.edit_traffic().counted_messages;
    inbox.edit_traffic().counted_bytes -= queued.bytes;
  }
  uncount_message(session, seq, queued);
  erase_message(work, session, seq, queued);
  if (seq == inbox.last) {
    work.put(queue_key(session.key()),
             queue_value(inbox.last, inbox.sent_up_to, work.context.level));
  }
}

bool StateMachine::was_seen(const Inbox& inbox, const mqtt::Publisher& publisher,
                            std::uint64_t sequence) {
  const auto found =
      inbox.traffic().publishers.find({.epoch = publisher.epoch, .session = publisher.session});
  if (found == inbox.traffic().publishers.end()) return false;
  const Seen& seen = found->second;
  if (sequence < seen.done_below) return true;
  return std::binary_search(seen.sequences.begin(), seen.sequences.end(), sequence);
}

void StateMachine::remember(Work& work, Session& session, const mqtt::Publisher& publisher,
                            std::uint64_t sequence, std::uint64_t done_below) {
  Inbox& inbox = *session.inbox;
  const PublisherId id{.epoch = publisher.epoch, .session = publisher.session};
  // When the table is full, evict the publisher that was heard from least recently. Publishers of
  // presence events are exempt; they sort last, from `end` on.
  const auto& known = inbox.traffic().publishers;
  const auto end = known.lower_bound({.epoch = mqtt::kPresenceEpoch});
  if (known.size() >= kMaxPublishers && !mqtt::is_presence(publisher) && !known.contains(id) &&
      std::distance(known.begin(), end) >= std::ptrdiff_t{kMaxPublishers}) {
    const auto oldest = std::min_element(known.begin(), end, [](const auto& a, const auto& b) {
      return a.second.last_seq < b.second.last_seq;
    });
    work.erase(publisher_key(session.key(),
                             {.epoch = oldest->first.epoch, .session = oldest->first.session}));
    if (!oldest->second.sequences.empty()) ++inbox.usage->forgotten_repeats;
    inbox.edit_traffic().publishers.erase(oldest);
  }
  Seen& seen = inbox.edit_traffic().publishers[id];
  seen.last_seq = inbox.last;
  auto& all = seen.sequences;
  all.insert(std::lower_bound(all.begin(), all.end(), sequence), sequence);
  seen.done_below = std::max(seen.done_below, std::min(done_below, sequence));
  all.erase(all.begin(), std::lower_bound(all.begin(), all.end(), seen.done_below));
  if (all.size() > kMaxSeenSequences) {
    all.erase(all.begin());
    ++inbox.usage->forgotten_repeats;
  }
  work.put(publisher_key(session.key(), publisher), publisher_value(seen, work.context.level));
}

void StateMachine::run(Work& work, const Finish& finish) {
  const Found found = find_since(finish.name, finish.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  Inbox& inbox = *found.session->inbox;
  if (finish.unacknowledged && SKALD_GUARD(Guard::kUnsentTold)) {
    for (const auto& [seq, outcome] : *finish.unacknowledged)
      settle_receipt(work, *found.session, seq, outcome);
  }
  const auto outcome =
      finish.unacknowledged ? Receipt::Outcome::acknowledged : Receipt::Outcome::in_doubt;
  for (const Seq seq : finish.seqs) {
    if (inbox.traffic().messages.contains(seq)) {
      drop_message(work, *found.session, seq, outcome);
    } else if (inbox.edit_traffic().received.erase(seq) > 0) {
      work.erase(received_key(found.key, seq));
    }
  }
  if (!finish.seqs.empty() && !inbox.traffic().messages.empty() && note_progress(work, inbox))
    put_session(work, *found.session);
  Session& session = *found.session;
  if (finish.reach == 0 || !session.online() || session.incarnation != finish.incarnation) return;
  work.list(Result::done).answer = raise_mark(work, session, finish.reach);
  put_session(work, session);
}

void StateMachine::run(Work& work, const Received& received) {
  const Found found = find_owned(received.name, received.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  Inbox& inbox = *found.session->inbox;
  if (!inbox.traffic().messages.contains(received.seq)) return;
  drop_message(work, *found.session, received.seq, Receipt::Outcome::acknowledged);
  inbox.edit_traffic().received.insert(received.seq);
  work.put(received_key(found.key, received.seq), received_value());
}

}  // namespace skald::inbox
