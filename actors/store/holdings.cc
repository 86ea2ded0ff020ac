#include "actors/store/holdings.h"

#include <algorithm>

#include "actors/store/log_writer.h"
#include "config/base/store_kind.h"
#include "kv/range/command.h"
#include "mqtt/access/records/command.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/records.h"
#include "mqtt/state/stream/journal.h"
#include "mqtt/state/stream/records.h"

namespace skald::actors {

namespace {

bool is_kept(StoreKind kind, std::string_view key, std::string_view value) {
  if (kind == StoreKind::retain) return true;
  if (kind == StoreKind::dist) return key.starts_with(records::kStoredPrefix);
  const auto parsed = inbox::parse_key(key);
  if (!parsed.ok() || parsed->is_ended_epoch) return false;
  if (inbox::name_of(parsed->prefix).tenant == stream::kJournalTenant) return false;
  if (queue::Header header; static_cast<queue::Tag>(parsed->tag) == queue::Tag::header) {
    return !queue::decode(value, header) || header.route.declared;
  }
  if (stream::Header header; static_cast<stream::Tag>(parsed->tag) == stream::Tag::header) {
    return !stream::kFormat.read(value, header) || header.declaration.is_alive();
  }
  if (parsed->tag != inbox::Tag::session) return false;
  const auto session = inbox::read_session(value);
  return !session || session->quota.has_value();
}

Result<bool> has_records(StoreKind kind, store::DataStore& data) {
  for (const store::ReplicaRecord& record : data.replicas()) {
    auto at = data.iterate(record.extents);
    SKALD_RETURN_IF_ERROR(at);
    for (; at->valid(); at->next()) {
      if (is_kept(kind, at->key(), at->value())) return true;
    }
    SKALD_RETURN_IF_ERROR(at->status());
  }
  return false;
}

bool is_of_journal(std::string_view bytes) {
  const auto command = inbox::decode_command(bytes);
  return command && std::ranges::all_of(command->operations, [](const inbox::Operation& one) {
           const auto* call = std::get_if<inbox::QueueCall>(&one);
           return call != nullptr && call->name.tenant == stream::kJournalTenant;
         });
}

/// True if the log entry may hold data worth keeping. In the dist store, only operators' commands
/// count. In the other stores, only clients' commands count; their `channel` field names the node
/// that sent them.
bool may_keep(StoreKind kind, const store::LogEntry& entry) {
  if (entry.kind != static_cast<std::uint8_t>(raft::EntryKind::kCommand)) return false;
  const auto command = range::decode_command(entry.data);
  if (!command) return true;
  const auto* user = std::get_if<range::UserCommand>(&command->body);
  if (kind == StoreKind::dist)
    return user != nullptr && user->bytes.starts_with(records::kCommandMark);
  return user != nullptr && user->channel.epoch.node &&
         !(kind == StoreKind::inbox && is_of_journal(user->bytes));
}

}  // namespace

Result<bool> keeps_something(store::DataDirectory& directory) {
  auto log = directory.open_log({});
  SKALD_RETURN_IF_ERROR(log);
  for (const StoreKind kind : kStoreKinds) {
    auto data = directory.open_store(store_name(kind), {});
    SKALD_RETURN_IF_ERROR(data);
    const Result<bool> records = has_records(kind, **data);
    if (!records || *records) return records;
    const auto found = range::read_log(**log, static_cast<store::StoreNumber>(kind));
    SKALD_RETURN_IF_ERROR(found);
    for (const range::HostStart::Log& one : found->logs) {
      const auto applied = (*data)->applied(one.key.range);
      const std::uint64_t behind = applied ? applied->index : 0;
      const bool any = std::any_of(one.entries.begin(), one.entries.end(), [&](const auto& entry) {
        return entry.index > behind && may_keep(kind, entry);
      });
      if (any) return true;
    }
  }
  return false;
}

}  // namespace skald::actors
