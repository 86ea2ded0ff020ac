#include "mqtt/node/salvage/holes.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/stream/read.h"

namespace skald::salvage {
namespace {

/// Every partition has the declaration of its stream.
std::optional<stream::Header> find_header(Records& records, const inbox::Name& name,
                                          const stream::PartitionName& own) {
  for (std::uint32_t i = 0; i < config::kMaxPartitions; ++i) {
    const std::string id =
        stream::partition_id(own.stream, (own.index + i) % config::kMaxPartitions);
    const auto value = records.get(stream::record_key(
        inbox::inbox_prefix({name.tenant, queue::inbox_of(id)}), stream::Tag::header));
    if (stream::Header header; value && stream::kFormat.read(*value, header))
      return i == 0 ? header : stream::Header{header.declaration};
  }
  return std::nullopt;
}

/// Appends a surviving block to `log`. A gap in the offsets begins a new chunk.
void append_again(const Mending& mending, const stream::Header& header, stream::Block block,
                  stream::Log& log) {
  std::string buffer;
  if (block.first < std::max(log.end(), header.kept_from) || !stream::uncompress(block, buffer))
    return;
  std::vector<std::uint32_t> keys;
  mqtt::PublicationView message;
  const stream::Layout layout = header.declaration.layout();
  for (Reader in(block.messages); keys.size() < block.count && mqtt::read_publication(in, message);)
    keys.push_back(layout.key_of(message.topic).indexed());
  if (keys.empty()) return;
  queue::Writes writes;
  const auto no_number = [] { return std::uint64_t{0}; };
  queue::Step step{block.stamp_ms, writes, no_number, mending.level};
  if (block.first > log.end()) log.skip_to(step, block.first);
  if (stream::is_over(log.open(), header, block.messages.size(), block.stamp_ms)) log.close(step);
  log.append(step, block.messages, keys);
  mending.records.write(std::move(writes));
}

}  // namespace

void close_holes_of_partition(const Mending& mending, const std::string& prefix) {
  using stream::Tag;
  Records& records = mending.records;
  const inbox::Name name = inbox::name_of(prefix);
  const auto own = stream::partition_named(name.client_id);
  if (!own ||
      (!mending.is_replayed && !records.is_hit({prefix, stream::record_key(prefix, Tag::index)})))
    return;
  std::optional<stream::Header> header = find_header(records, name, *own);
  stream::Partition old(prefix, *own);
  stream::Log log(prefix);
  // Blocks come last, and their new numbers are never higher, so nothing new is erased.
  records.each(under(prefix), [&](std::string_view key, std::string_view value) {
    const auto tag = static_cast<Tag>(key[prefix.size()]);
    if (tag == Tag::recent) return;
    if (mending.is_replayed) old.load(tag, value);
    records.set(key, std::nullopt);
    if (stream::Block block; header && tag == Tag::block && stream::kFormat.read(value, block))
      append_again(mending, *header, block, log);
  });
  if (!header) return void(mending.losses.of(name).more.insert("the stream"));
  if (!mending.is_replayed) mending.losses.of(name).more.insert("perhaps messages");
  if (old.messages() > log.messages_from(0))
    mending.losses.of(name).messages += old.messages() - log.messages_from(0);
  header->cut = {};
  header->kept_from = 0;
  records.set(stream::record_key(prefix, Tag::header),
              stream::kFormat.encode(mending.level, *header));
}

}  // namespace skald::salvage
