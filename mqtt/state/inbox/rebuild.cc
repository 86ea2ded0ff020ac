// Rebuilds a machine from its records, and drops sessions outside its boundary after a split.
#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "config/base/assert.h"
#include "config/base/coding.h"
#include "mqtt/access/tenant/cost.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {

void StateMachine::rebuild_start() {
  rebuilding_ = true;
  rebuilt_ = nullptr;
  table_.clear();
  remains_.clear();
  payloads_.clear();
  queues_.clear();
  streams_.clear();
  receipts_ = {};
  usages_ = {};
  ended_.clear();
  outbox_.clear();
  events_.clear();
  evictions_.clear();
  unsettled_.clear();
}

Status StateMachine::rebuild_chunk(std::span<const range::Record> records) {
  SKALD_ASSERT(rebuilding_);
  for (const range::Record& record : records) {
    if (Status status = rebuild_record(record); !status.ok()) return status;
  }
  return {};
}

void StateMachine::rebuild_finish() {
  SKALD_ASSERT(rebuilding_);
  rebuilding_ = false;
  queues_.loaded();
  streams_.loaded();
  find_large();
}

Status StateMachine::rebuild_record(const range::Record& record) {
  const auto damaged = [] {
    return Error{"inbox: a stored record cannot be read, or is of a newer release"};
  };
  if (rebuilt_ != nullptr && record.key.starts_with(rebuilt_->key())) {
    Reader reader(record.key.substr(rebuilt_->key_size));
    if (const auto tag = static_cast<Tag>(reader.u8()); tag < Tag::intent || tag == Tag::position)
      return rebuild_part(tag, reader.rest(), record.value) ? Status() : damaged();
  }
  const skald::Result<ParsedKey> key = parse_key(record.key);
  if (!key.ok()) return key.error();
  if (!boundary_.contains(record.key)) return Error{"inbox: a record is not of this range"};
  if (key->tag == Tag::payload) return {};
  if (key->is_ended_epoch) {
    Reader reader(key->rest);
    const NodeId node{reader.be64()};
    const LivenessEpoch epoch{node, EpochNumber{reader.be64()}};
    const std::optional<std::uint64_t> stamp_us = read_ended_epoch(record.value);
    if (!stamp_us) return damaged();
    ended_[{epoch, static_cast<std::uint8_t>(record.key.front())}] = *stamp_us;
    return {};
  }
  bool is_good = false;
  if (key->is_of_queue() || key->is_of_stream()) {
    const Name name = name_of(key->prefix);
    const queue::Machine::Address address{key->prefix, name.tenant, name.client_id};
    is_good = key->is_of_queue() ? queues_.load(address, record) : streams_.load(address, record);
  } else if (key->tag == Tag::session) {
    is_good = rebuild_session(*key, record.value);
  } else if (key->tag == Tag::message) {
    is_good = rebuild_message(remains_of(key->hash, key->prefix), key->rest, record.value);
  } else if (key->tag == Tag::receipt) {
    Receipt receipt;
    is_good = kReceiptFormat.read(record.value, receipt) &&
              record.key == receipt_key(key->prefix, receipt_number(receipt.id));
    if (is_good)
      receipts_.keep(key->prefix, usage_of(name_of(key->prefix).tenant), std::move(receipt));
  } else if (key->tag == Tag::intent) {
    Reader reader(key->rest);
    const std::uint64_t id = reader.be64();
    std::optional<Effect> effect = read_intent(id, key->prefix, record.value);
    if (const auto* event = effect ? std::get_if<PresenceEvent>(&*effect) : nullptr) {
      if (record.key != event_key(key->prefix, id)) return damaged();
      keep_event(
          id, {std::string(key->prefix), std::string(record.value), usage_of(event->name.tenant)});
      return {};
    }
    is_good = reader.done() && effect;
    if (const auto* evict = is_good ? std::get_if<Evict>(&*effect) : nullptr) {
      evictions_[id] = {std::string(key->prefix), *evict};
    } else if (is_good) {
      keep_intent(id, key->prefix, std::move(*effect));
    }
  }
  if (!is_good) return damaged();
  return {};
}

bool StateMachine::rebuild_session(const ParsedKey& key, std::string_view value) {
  std::optional<SessionRecord> record = read_session(value);
  if (!record || !key.rest.empty() || record->user.size() > kMaxNameBytes) return false;
  Session& session = table_.add(key.hash, key.prefix, record->user);
  static_cast<SessionBase&>(session) = std::move(static_cast<SessionBase&>(*record));
  if (!record->owner) session.left_ms = record->left_ms;
  if (record->origin) session.origin = std::make_unique<std::string>(*record->origin);
  const UsageRef usage = usage_of(name_of(key.prefix).tenant);
  ++usage->sessions;
  if (record->owner) ++usage->online;
  if (record->quota) {
    session.inbox = std::make_unique<Inbox>(usage);
    session.inbox->quota = &*quotas_.insert(*record->quota).first;
    session.inbox->routed_after = record->routed_after;
    session.inbox->mount = record->mount;
    session.inbox->mark = record->mark;
    session.inbox->last = session.inbox->floor = record->floor;
    session.inbox->idle = record->idle;
    rebuilt_ = &session;
    ++usage->persistent;
  }
  count_record(session);
  table_.set_owner(session, record->owner);
  table_.set_deadlines(session, record->will_due_us, record->end_due_us);
  return true;
}

/// `holder` is `rebuilt_`, or remains.
bool StateMachine::rebuild_message(Session& holder, std::string_view rest, std::string_view value) {
  Inbox& inbox = *holder.inbox;
  Reader reader(rest);
  const Seq seq = reader.be64();
  std::size_t ids = 0;
  const auto queued = read_queued(value, &ids);
  if (!queued || !reader.done()) return false;
  inbox.last = std::max(inbox.last, seq);
  if (queued->counts) {
    ++inbox.edit_traffic().counted_messages;
    inbox.edit_traffic().counted_bytes += queued->bytes;
  }
  count_message(holder, seq, *queued, ids);
  if (queued->expiry_ms != 0 && &holder == rebuilt_) index_expiry(holder, seq, queued->expiry_ms);
  return inbox.edit_traffic().messages.emplace(seq, *queued).second;
}

bool StateMachine::rebuild_part(Tag tag, std::string_view rest, std::string_view value) {
  Inbox& inbox = *rebuilt_->inbox;
  Reader reader(rest);
  switch (tag) {
    case Tag::queue: {
      const auto queue = read_queue(value);
      if (!queue) return false;
      std::tie(inbox.last, inbox.sent_up_to) = *queue;
      return reader.done();
    }
    case Tag::subscription: {
      const auto subscription = read_subscription(value);
      if (!subscription) return false;
      ++inbox.usage->subscriptions;
      inbox.usage->record_bytes += rest.size();
      inbox.usage->key_bytes += tenant::key_bytes(rebuilt_->key());
      if (topic::is_shared(rest)) ++inbox.usage->shared;
      inbox.subscriptions.put(rest, *subscription);
      return true;
    }
    case Tag::message: {
      const bool is_own = reader.be64() > inbox.floor;
      return rebuild_message(is_own ? *rebuilt_ : remains_of(rebuilt_->hash, rebuilt_->key()), rest,
                             value);
    }
    case Tag::accepted: {
      const std::uint16_t packet_id = reader.be16();
      auto accepted = read_accepted(value);
      if (!accepted || !reader.done()) return false;
      accepted->packet_id = packet_id;
      return inbox.edit_traffic().accepted.emplace(packet_id, *accepted).second;
    }
    case Tag::received: {
      const Seq seq = reader.be64();
      return reader.done() && is_received(value) &&
             inbox.edit_traffic().received.insert(seq).second;
    }
    case Tag::publisher: {
      const NodeId node{reader.be64()};
      const EpochNumber number{reader.be64()};
      const PublisherId id{.epoch = {node, number}, .session = reader.be64()};
      auto seen = read_publisher(value);
      if (!seen || !reader.done()) return false;
      return inbox.edit_traffic().publishers.emplace(id, std::move(*seen)).second;
    }
    case Tag::position: {
      std::optional<stream::Position> position = read_position(value);
      if (position) keep_position(inbox, rest, std::move(*position));
      return position.has_value();
    }
    case Tag::payload:
    case Tag::session:
    case Tag::intent:
    case Tag::receipt:
      break;
  }
  return false;
}

void StateMachine::uncount_inbox(const Session& session) {
  Inbox& inbox = *session.inbox;
  --inbox.usage->persistent;
  uncount_positions(inbox);
  inbox.usage->key_bytes -= inbox.subscriptions.size() * tenant::key_bytes(session.key());
  inbox.subscriptions.for_each([&inbox](std::string_view filter, const Subscription&) {
    --inbox.usage->subscriptions;
    inbox.usage->record_bytes -= filter.size();
    if (topic::is_shared(filter)) --inbox.usage->shared;
  });
  for (const auto& [seq, queued] : inbox.traffic().messages) uncount_message(session, seq, queued);
}

void StateMachine::free_split_off() {
  table_.free_aside(1000, [this](const Session& session) {
    uncount_session(session);
    if (session.online()) --usage_of(session)->online;
    if (session.inbox != nullptr) uncount_inbox(session);
  });
}

void StateMachine::boundary_changed(const range::Boundary& boundary) {
  boundary_ = boundary;
  rebuilt_ = nullptr;
  queues_.boundary_changed(boundary);
  streams_.boundary_changed(boundary);
  receipts_.boundary_changed(boundary);
  // Checking the first key byte (the hash byte) is enough, because ranges split only on that byte.
  const auto leaves = [&boundary](std::uint64_t hash) {
    const auto byte = static_cast<char>(hash_byte(hash));
    return !boundary.contains({&byte, 1});
  };
  // Sessions are sorted by hash. If the first and the last stay, as after a rebuild, all stay.
  const SessionSet& all = table_.sessions();
  if (!all.empty() && (leaves(all.begin()->hash) || leaves(all.rbegin()->hash)))
    table_.set_aside(leaves);
  free_split_off();
  remains_.set_aside(leaves);
  remains_.free_aside(SIZE_MAX, [](const Session& gone) {
    for (const auto& [seq, queued] : gone.inbox->traffic().messages)
      uncount_message(gone, seq, queued);
  });
  // One session may have millions of payloads, so they are skipped or erased by hash byte.
  for (auto at = payloads_.begin(); at != payloads_.end();) {
    const auto end = payloads_.upper_bound({at->first.hash, UINT32_MAX});
    const auto first = boundary.contains(payload_key(at->first)) ? end : at;
    for (at = first; at != end; ++at) at->second.usage->content_bytes -= at->second.bytes;
    at = payloads_.erase(first, end);
  }
  std::erase_if(ended_, [&boundary](const auto& ended) {
    return !boundary.contains(ended_epoch_key(ended.first.second, ended.first.first));
  });
  absl::erase_if(outbox_, [&boundary](const auto& intent) {
    return !boundary.contains(intent.second.prefix);
  });
  for (auto at = events_.begin(); at != events_.end();) {
    at = boundary.contains(at->second.prefix) ? std::next(at) : forget_event(at);
  }
  std::erase_if(evictions_,
                [&boundary](const auto& one) { return !boundary.contains(one.second.prefix); });
  std::erase_if(unsettled_, [&boundary](const auto& one) { return !boundary.contains(one.first); });
}

}  // namespace skald::inbox
