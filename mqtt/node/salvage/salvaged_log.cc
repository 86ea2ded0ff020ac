#include "mqtt/node/salvage/salvaged_log.h"

#include "kv/store/files.h"
#include "kv/store/last_synced.h"
#include "kv/store/log_codec.h"

namespace skald::salvage {

namespace log_codec = store::log_codec;

Status SalvagedLog::read(const std::function<raft::Index(const store::ReplicaKey&)>& applied) {
  SKALD_RETURN_IF_ERROR(remains_.open(true));
  std::uint64_t commits = 0;
  const Status all = remains_.each([&](const store::Version& one) {
    using enum log_codec::Tag;
    const auto tag = static_cast<log_codec::Tag>(one.key.front());
    if (!one.value) return Status();
    if (const auto number = log_codec::decode_sequence(*one.value); tag == kSequence && number)
      commits = *number;
    const auto who = log_codec::parse_replica_key(one.key);
    if (!who) return Status();
    Log& log = logs_[*who];
    if (tag == kBase) {
      if (const auto base = log_codec::decode_base(*one.value))
        log.reaches = std::max(log.reaches, base->base.index);
    } else if (tag == kHardState) {
      if (const auto state = log_codec::decode_hard_state(*one.value))
        log.reaches = std::max(log.reaches, state->commit);
      log.sequence = one.sequence;
    } else if (const auto index = log_codec::parse_index(one.key);
               tag == kEntry && index && *index > applied(*who)) {
      log.reaches = std::max(log.reaches, *index);
      if (auto entry = log_codec::decode_entry(*index, *one.value))
        log.entries[*index] = {entry->term, *index, static_cast<raft::EntryKind>(entry->kind),
                               raft::make_payload(std::move(entry->data))};
    }
    return Status();
  });
  if (const auto synced = store::LastSynced(files_, path_ + ".synced").read();
      synced && *synced > commits)
    remains_.add({}, store::damage(path_ + ": its end is lost"));
  return all;
}

bool SalvagedLog::ends_at(const store::ReplicaKey& who, raft::Index index) {
  const Log& log = logs_[who];
  return log.reaches <= index && remains_.doubt_of(log_codec::entry_key(who, index + 1),
                                                   log.sequence) == store::Doubt::none;
}

}  // namespace skald::salvage
