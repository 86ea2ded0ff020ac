#include "mqtt/broker/retained/retained_repeats.h"

#include <algorithm>

#include "mqtt/broker/loop/guards.h"
#include "mqtt/protocol/topic/persistent_map.h"
#include "mqtt/protocol/topic/sorted_filters.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::broker {

using codec::QoS;
using session::Session;

namespace {

/// Up to this many notes are made without a look at the retained message, because a snapshot for
/// each would hinder the retain store in a flood.
constexpr std::size_t kUncheckedNotesMax = 4096;
/// A note waits this long for messages on its topic that are under way.
constexpr mqtt::TimeMs kRepeatAfterMs = 50;
/// The longest wait for a client to finish QoS 2, and the longest pause for one that is behind.
constexpr mqtt::TimeMs kRepeatTimeoutMs = 1000;
/// A read of payloads for repeats ends once it has this much.
constexpr std::size_t kRepeatReadBytes = 256 << 10;

std::uint64_t hash_of(const mqtt::PublicationView& publication) {
  // The seed is fixed, so that a run of the simulator can be repeated.
  return topic::hash_text(publication.topic, topic::hash_text(publication.tenant, 0));
}

/// The flags with which a session gets a live message.
struct LiveFlags {
  bool is_subscribed = false;
  bool retain = false;
  std::vector<std::uint32_t> ids;
};

/// `is_own`: the session's client may have published the message [MQTT-3.8.3-3].
LiveFlags live_flags(const Session& session, std::string_view name, bool is_own) {
  LiveFlags flags;
  const auto add = [&](const auto& entry) {
    const auto& [filter, one] = entry;
    if (topic::is_shared(filter) || (is_own && one.options.no_local)) return;
    flags.is_subscribed = true;
    flags.retain |= one.options.retain_as_published;
    if (one.id != 0) flags.ids.push_back(one.id);
  };
  if (session.persistent()) {
    topic::for_each_matching(LoopClient::of(session).persistent->subscriptions, name, add);
  } else if (session.subscriptions() != nullptr) {
    topic::for_each_matching(*session.subscriptions(), name, add);
  }
  std::ranges::sort(flags.ids);
  return flags;
}

/// The whole message of the entry, or null if `read` has not brought it.
const mqtt::PublicationRef* whole_of(const retain::Entry& entry, const RetainedRead& read) {
  if (!entry.is_on_disk()) return &entry;
  for (std::size_t i = 0; i < read.messages.size(); ++i) {
    if (&*read.entries[i] == &*entry) return &read.messages[i];
  }
  return nullptr;
}

}  // namespace

RetainedRepeats::RetainedRepeats(LoopState& loop, const RetainedOrder& order)
    : loop_(loop), order_(order) {
  loop_.dispatch.report_deliveries(this);
}

// -- noting stale messages

/// True if the range may have given the publish a number without storing it. That happens to an
/// outdated will, and to a QoS 2 publish that its client has resent to another node.
bool RetainedRepeats::may_be_ignored(const mqtt::PublicationInfo& info) const {
  return inbox::may_be_will(info) || (info.qos == QoS::exactly_once && !loop_.node.is_alone());
}

void RetainedRepeats::prefetch(const mqtt::PublicationView& publication) const {
  newest_.prefetch(hash_of(publication));
}

bool RetainedRepeats::begin(const mqtt::PublicationView& publication) {
  const mqtt::PublicationInfo& info = publication.info;
  const std::uint64_t number = info.retain_number;
  // A feed's message may be older than the noted one. The states of presence have one writer.
  if ((info.retain && number == 0) || mqtt::is_presence(info.publisher)) return false;
  current_ = {.hash = hash_of(publication)};
  if (number != 0) {
    const std::uint64_t newest = newest_.add(current_.hash, number);
    if (number < std::max(newest, order_.number()) || may_be_ignored(info)) {
      current_.newest = newest;
      return true;
    }
  }
  const auto note = notes_.lower_bound({current_.hash, 0});
  return note != notes_.end() && note->first.first == current_.hash;
}

void RetainedRepeats::sent(const Session& session, const mqtt::PublicationView& message) {
  if (message.info.retain_number == 0 && notes_.empty()) return;
  std::uint64_t& highest = LoopClient::of(session).persistent->retain_number;
  highest = std::max(highest, message.info.retain_number);
  if (begin(message)) given(session, message);
}

void RetainedRepeats::given(const Session& session, const mqtt::PublicationView& publication) {
  const Notes::key_type key{current_.hash, session.number};
  if (const auto old = notes_.find(key); old != notes_.end()) erase(old);
  if (current_.newest == 0) return;
  Last last{publication.info, publication.payload.empty(), current_.newest};
  // A persistent session with a backlog has not had all that the others have.
  if (session.persistent())
    last.had = std::min(last.had, LoopClient::of(session).persistent->retain_number);
  last.had = std::max(last.had, order_.fed_up_to(session.number, publication.topic));
  if (!needs_note(last, publication) || !SKALD_GUARD(Guard::kKeptValueRepeated)) return;
  tenant::Budget::Account& account = room_.of(session.tenant());
  const std::size_t bytes = sizeof(Notes::value_type) + publication.topic.size();
  if (account.room() < bytes) {
    ++skipped_;
    return;
  }
  account.add(bytes);
  notes_.emplace(key, Note{.last = last,
                           .topic = std::string(publication.topic),
                           .account = &account,
                           .due_ms = loop_.now_ms + kRepeatAfterMs,
                           .behind = session.is_behind_in_queue() ? session.last_stored() : 0});
  sees_all_ |= !session.persistent();
}

bool RetainedRepeats::needs_note(const Last& last, const mqtt::PublicationView& publication) {
  const bool is_overtaken = last.info.retain_number < last.had;
  if (!is_overtaken && !may_be_ignored(last.info)) return false;
  if (is_overtaken && notes_.size() < kUncheckedNotesMax) return true;
  if (!current_.stored) {
    const auto retained = snapshot();
    if (!retained) return true;
    const retain::Entry* found = retained->find(publication.tenant, publication.topic);
    current_.stored = found != nullptr ? *found : retain::Entry();
  }
  return is_stale(last, *current_.stored ? &*current_.stored : nullptr);
}

/// True if the session would stay with another value than `stored`, which is null for a topic
/// without a retained message.
bool RetainedRepeats::is_stale(const Last& last, const retain::Entry* stored) {
  // A message with an expiry may have been kept, and have expired since.
  if (stored == nullptr) return !last.clears && last.info.expiry_ms == 0;
  if (stored->number() > last.had) return false;
  // Identify the message by publisher and sequence, because a rebuild only estimates its number.
  const mqtt::PublicationInfo& kept = (*stored)->info();
  if (kept.publisher != last.info.publisher) return true;
  if (kept.sequence == last.info.sequence) return false;
  // A publisher's later message is still under way, unless it has taken another path: QoS 0 passes
  // the queue of a persistent session, and a will comes from a range.
  return inbox::may_be_will(last.info) ||
         (kept.qos == QoS::at_most_once) != (last.info.qos == QoS::at_most_once);
}

/// Returns a snapshot with every write that any loop has handed out, or null without the lease that
/// ensures this.
std::shared_ptr<const retain::RetainSnapshot> RetainedRepeats::snapshot() const {
  if (!loop_.node.shared.leases().has_retained()) return nullptr;
  std::uint64_t version = 0;
  return loop_.node.shared.newer_retained(version);
}

RetainedRepeats::Notes::iterator RetainedRepeats::erase(Notes::iterator note) {
  note->second.account->remove(sizeof(Notes::value_type) + note->second.topic.size());
  return notes_.erase(note);
}

// -- repeating

void RetainedRepeats::tick() {
  sees_all_ = false;
  for (auto note = notes_.begin(); note != notes_.end();) {
    const Session* session = loop_.dispatch.find(note->first.second);
    sees_all_ |= session != nullptr && !session->persistent();
    note = session == nullptr ? erase(note) : std::next(note);
  }
  if (!is_reading_ && !notes_.empty()) send_due({});
}

void RetainedRepeats::on_read(const RetainedRead& read) {
  is_reading_ = false;
  if (!read.messages.empty()) send_due(read);  // otherwise the next tick asks again
}

/// `read` has the payloads that an earlier call has asked for.
void RetainedRepeats::send_due(const RetainedRead& read) {
  const auto retained = snapshot();
  if (!retained) return;
  std::vector<retain::Entry> wanted;
  std::size_t wanted_bytes = 0;
  Queues queues;
  for (auto at = notes_.begin(); at != notes_.end() && wanted_bytes < kRepeatReadBytes;) {
    Note& note = at->second;
    Session* session = loop_.dispatch.find(at->first.second);
    bool is_done = false;
    if (session != nullptr && !must_wait(*session, note, queues)) {
      const retain::Entry* stored = retained->find(session->tenant(), note.topic);
      if (!is_stale(note.last, stored)) {
        is_done = true;
      } else if (stored == nullptr) {
        is_done = repeat(*session, note, {});
      } else if (const mqtt::PublicationRef* whole = whole_of(*stored, read)) {
        is_done = !*whole || repeat(*session, note, *whole);  // null: replaced, or damaged
      } else if (wanted.empty() || &*wanted.back() != &**stored) {
        wanted.push_back(*stored);
        wanted_bytes += stored->whole_bytes();
      }
    }
    at = is_done ? erase(at) : std::next(at);
  }
  is_reading_ = !wanted.empty();
  if (is_reading_) loop_.ready.retained_reads.push_back({loop_.index, kReader, std::move(wanted)});
}

/// `queues` has those that were searched for earlier notes.
bool RetainedRepeats::must_wait(const Session& session, Note& note, Queues& queues) const {
  if (loop_.now_ms < note.due_ms) return true;
  // QoS 0 would pass the noted message while that waits for the send window.
  if (session.queued() > 0) {
    const auto [queue, is_new] = queues.try_emplace(session.number);
    auto& numbers = queue->second;
    session.visit_queued(is_new ? SIZE_MAX : 0, [&numbers](const mqtt::Publication& one, QoS qos) {
      if (qos != QoS::at_most_once) numbers.insert(one.info().retain_number);
    });
    if (numbers.contains(note.last.info.retain_number)) {
      // The longer the queue, the more rarely it is searched.
      note.due_ms = loop_.now_ms + std::min<mqtt::TimeMs>(session.queued(), kRepeatTimeoutMs);
      return true;
    }
  }
  // A repeat does not go through the inbox, so it waits for the messages that were queued there.
  if (note.behind != 0 && session.is_behind_in_queue() && !session.has_received(note.behind))
    return true;
  // Many clients pass a QoS 2 message to their application only when its PUBREL arrives.
  return note.last.info.qos == QoS::exactly_once && session.awaits_acks() &&
         loop_.now_ms < note.due_ms + kRepeatTimeoutMs;
}

/// Sends `stored`, or an empty message if that is null. Returns false if the note must stay.
bool RetainedRepeats::repeat(Session& session, Note& note, const mqtt::PublicationRef& stored) {
  mqtt::PublicationView publication = mqtt::PublicationView::of(
      stored ? stored
             : mqtt::Publication::make({.publisher = {}, .stamp_ms = loop_.now_ms, .retain = true},
                                       session.tenant(), note.topic, {}, {}));
  const mqtt::PublicationInfo& info = publication.info;
  // The range does not remember the client that has cleared a topic.
  const bool is_own =
      stored ? info.publisher.epoch == session.publisher().epoch : session.has_published();
  const LiveFlags flags = live_flags(session, note.topic, is_own);
  const bool has_expired = info.expiry_ms != 0 && info.expiry_ms <= loop_.now_ms;
  if (!flags.is_subscribed || has_expired || !session.may_receive(note.topic)) return true;
  forms_.reset(publication, loop_.now_ms);
  const Session::Outcome outcome =
      session.deliver(forms_, {.retain = flags.retain, .subscription_ids = flags.ids});
  loop_.dispatch.mark_dirty(session);
  if (outcome != Session::Outcome::dropped) {
    ++repeated_;
    return true;
  }
  note.due_ms = loop_.now_ms + kRepeatTimeoutMs;
  return !session.behind();
}

}  // namespace skald::broker
