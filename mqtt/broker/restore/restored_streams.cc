#include "mqtt/broker/restore/restored_streams.h"

#include <algorithm>

#include "config/streams.h"
#include "mqtt/broker/streams/declared_streams.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/stream/journal.h"
#include "mqtt/state/stream/scan.h"

namespace skald::broker {

Status RestoredStreams::take(const inbox::ParsedKey& key, const range::Record& record,
                             RestoredRecords& out) {
  const Error unreadable{"a stream of the backup cannot be read, or is of a newer release"};
  if (key.tag == inbox::Tag::position) {
    std::optional<stream::Position> position = inbox::read_position(record.value);
    if (!position || !topic::is_stream(key.rest)) return unreadable;
    positions_.emplace_back(record.key, std::move(*position));
    return {};
  }
  const auto tag = static_cast<stream::Tag>(key.tag);
  if (tag == stream::Tag::header || tag == stream::Tag::tail) {
    const inbox::Name name = inbox::name_of(key.prefix);
    const auto partition = stream::partition_named(name.client_id);
    if (!partition) return unreadable;
    Found& found = streams_[{name.tenant, std::string(partition->stream)}];
    Part& part = found.partitions[partition->index];
    if (tag == stream::Tag::header) {
      if (!stream::kFormat.read(record.value, part.header)) return unreadable;
      if (part.header.declaration.version > found.newest.version)
        found.newest = part.header.declaration;
      return {};
    }
    stream::Tail tail;
    if (!stream::kFormat.read(record.value, tail)) return unreadable;
    part.end = tail.open.end();
  }
  queue::put(out.inbox, std::string(record.key), std::string(record.value));
  return {};
}

void RestoredStreams::obey(const config::Options& file) {
  for (const config::StreamOptions& one : file.streams)
    tables_[{std::string(config::tenant_of(one)), one.name}] = one;
}

void RestoredStreams::finish(std::uint64_t now_ms, std::uint64_t clock_us, std::uint32_t level,
                             RestoredRecords& out) const {
  constexpr stream::Offset kLeastGap = 1ULL << 32;  // for a clock that is far behind
  for (const auto& [name, found] : streams_) {
    const auto& [tenant, stream] = name;
    stream::Declaration newest = found.newest;
    if (const auto table = tables_.find(name); table != tables_.end()) {
      const config::StreamOptions& wanted = table->second;
      newest.settings.limits = {wanted.max_bytes, wanted.max_age_s, wanted.replay_rate};
      newest.set_filter(wanted.filter);
      if (newest.settings != found.newest.settings)
        out.replaced.push_back("stream " + tenant + "/" + stream);
    }
    std::map<std::uint32_t, Part> partitions = found.partitions;
    for (std::uint32_t i = 0; i < newest.settings.partitions; ++i) partitions[i];
    for (auto& [index, part] : partitions) {
      stream::Declaration next = newest;
      next.is_deleted |= index >= newest.settings.partitions && tenant != stream::kJournalTenant;
      part.header.follow(next, part.end, now_ms);
      part.header.gap_from = part.end;
      part.header.gap_to = clock_us > part.end ? clock_us : part.end + kLeastGap;
      const std::string prefix =
          inbox::inbox_prefix({tenant, queue::inbox_of(stream::partition_id(stream, index))});
      queue::put(out.inbox, stream::record_key(prefix, stream::Tag::header),
                 stream::kFormat.encode(level, part.header));
    }
    if (!newest.is_alive() || tenant == stream::kJournalTenant) continue;
    const dist::QueueReceiver receiver = receiver_of(stream, newest);
    for (const std::string& filter : {newest.settings.filter, stream::alias_of(stream)}) {
      const dist::Route route{tenant, filter, receiver};
      queue::put(out.dist, dist::route_key(route), dist::route_value(route, level));
    }
  }
  add_positions(out);
}

void RestoredStreams::add_positions(RestoredRecords& out) const {
  for (auto [key, position] : positions_) {
    const inbox::ParsedKey parsed = *inbox::parse_key(key);
    const topic::StreamFilter read = topic::parse_stream(parsed.rest);
    const auto found =
        streams_.find({inbox::name_of(parsed.prefix).tenant, std::string(read.name)});
    if (found != streams_.end() &&
        stream::fits(position, found->second.newest.layout(), read.filter)) {
      auto offset = position.offsets.begin();
      for (const std::uint32_t index : found->second.newest.layout().partitions_of(read.filter)) {
        const auto part = found->second.partitions.find(index);
        *offset = part == found->second.partitions.end() ? 0 : std::min(*offset, part->second.end);
        ++offset;
      }
    }
    queue::put(out.inbox, key, inbox::position_value(position));
  }
}

}  // namespace skald::broker
