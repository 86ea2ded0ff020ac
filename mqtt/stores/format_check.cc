#include "mqtt/stores/format_check.h"

#include "config/base/coding.h"
#include "config/base/store_kind.h"
#include "kv/range/command.h"
#include "kv/range/read_stores.h"
#include "mqtt/dist/codec.h"
#include "mqtt/dist/keys.h"
#include "mqtt/inbox/codec.h"
#include "mqtt/inbox/keys.h"
#include "mqtt/inbox/record.h"
#include "mqtt/records/command.h"
#include "mqtt/retain/codec.h"

namespace skald::stores {
namespace {

bool is_too_old(StoreKind kind, const store::LogEntry& entry) {
  if (entry.kind != static_cast<std::uint8_t>(raft::EntryKind::kCommand)) return false;
  const auto command = range::decode_command(entry.data, 1);
  if (!command) return false;  // it has a later level
  std::string_view bytes;
  if (const auto* user = std::get_if<range::UserCommand>(&command->body)) bytes = user->bytes;
  if (const auto* end = std::get_if<range::EndEpochCommand>(&command->body)) bytes = end->bytes;
  if (bytes.empty()) return false;
  if (kind == StoreKind::inbox) return !inbox::decode_command(bytes);
  if (kind == StoreKind::retain) return !retain::decode_command(bytes);
  return !bytes.starts_with(records::kCommandMark) && !dist::decode_command(bytes);
}

bool has_old_route(store::DataCursor& at) {
  dist::Route route;
  // The records of operators and the tombstones sort before all routes.
  for (at.seek(prefix_end(dist::tombstone_prefix())); at.valid(); at.next()) {
    if (!dist::decode_route(at.key(), at.value(), route) || !dist::check_storable(route))
      return true;
  }
  return false;
}

bool has_old_subscription(store::DataCursor& at) {
  while (at.valid()) {
    const auto key = inbox::parse_key(at.key());
    if (!key) return true;
    if (key->tag == inbox::Tag::subscription && !inbox::read_subscription(at.value())) return true;
    // Skip the messages of a session or queue, which may take gigabytes.
    key->tag > inbox::Tag::subscription ? at.seek(prefix_end(std::string(key->prefix))) : at.next();
  }
  return false;
}

}  // namespace

Status check_formats(store::DataDirectory& directory, const std::string& path) {
  const Error too_old{
      path +
      ": holds data in a format from before Skald 1.0.0, and was left as it is. Start Skald 1.0.0 "
      "on it, run `skald ctl backup FILE`, and start this release with `--restore FILE` and an "
      "empty data directory"};
  auto log = directory.open_log({.path = {}, .mode = {.only_looks = true}});
  if (!log) return log.error();
  for (const StoreKind kind : kStoreKinds) {
    auto data = directory.open_store(store_name(kind), {.path = {}, .mode = {.only_looks = true}});
    if (!data) return data.error();
    for (const store::ReplicaRecord& replica : (*data)->replicas()) {
      const auto descriptor = range::decode_descriptor(replica.config);
      if (!descriptor || descriptor->level > 1) return {};  // a release after 1.0.0 has run here
      auto at = (*data)->iterate(replica.extents);
      if (!at) return at.error();
      if (kind == StoreKind::dist && has_old_route(*at)) return too_old;
      if (kind == StoreKind::inbox && has_old_subscription(*at)) return too_old;
      if (Status read = at->status(); !read) return read;
    }
    range::AppliedIndexes applied = range::applied_indexes(**data);
    const auto found = range::read_log(**log, static_cast<store::StoreNumber>(kind), applied);
    if (!found) return found.error();
    for (const range::HostStart::Log& one : found->logs) {
      const raft::Index done = applied[{one.key.range, one.key.replica}];
      for (const store::LogEntry& entry : one.entries) {
        if (entry.index > done && is_too_old(kind, entry)) return too_old;
      }
    }
  }
  return {};
}

}  // namespace skald::stores
