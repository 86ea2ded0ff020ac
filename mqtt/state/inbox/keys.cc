#include "mqtt/state/inbox/keys.h"

#include <algorithm>

#include "config/base/assert.h"
#include "config/base/coding.h"
#include "mqtt/state/queue/records.h"
#include "mqtt/state/stream/names.h"
#include "mqtt/state/stream/records.h"

namespace skald::inbox {
namespace {

std::uint64_t fnv1a(std::uint64_t hash, std::string_view bytes) {
  for (const char c : bytes) {
    hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3ULL;
  }
  return hash;
}

std::string with_tag(std::string_view prefix, Tag tag, std::size_t more) {
  std::string key;
  key.reserve(prefix.size() + 1 + more);
  key.append(prefix);
  put_u8(key, static_cast<std::uint8_t>(tag));
  return key;
}

void put_key_epoch(std::string& key, LivenessEpoch epoch) {
  put_be64(key, epoch.node.value);
  put_be64(key, epoch.number.value);
}

std::size_t ordered_size(std::string_view name) {
  return name.size() + std::ranges::count(name, '\0') + 2;
}

/// Like Reader::ordered(), but copies only a name with escapes, into `unescaped`.
std::string_view read_ordered(Reader& reader, std::string& unescaped) {
  const std::string_view rest = reader.rest();
  if (const std::size_t end = rest.find('\0');
      end != rest.npos && rest.substr(end + 1).starts_with('\x01'))
    return reader.raw(end + 2).substr(0, end);
  reader.ordered(unescaped);
  return unescaped;
}

std::uint64_t mixed_hash(std::string_view tenant, std::string_view client_id) {
  std::uint64_t hash = fnv1a(0xcbf29ce484222325ULL, tenant);
  // The multiplication acts like hashing a NUL between tenant and client id.
  hash = fnv1a(hash * 0x100000001b3ULL, client_id);
  // FNV's upper bits are poor for short names; the finalizer of SplitMix64 spreads them.
  hash = (hash ^ (hash >> 30)) * 0xbf58476d1ce4e5b9ULL;
  hash = (hash ^ (hash >> 27)) * 0x94d049bb133111ebULL;
  return hash ^ (hash >> 31);
}

}  // namespace

std::uint64_t name_hash(std::string_view tenant, std::string_view client_id) {
  const std::optional<stream::PartitionName> partition = stream::partition_named(client_id);
  if (!partition) [[likely]]
    return mixed_hash(tenant, client_id);
  // With its bits reversed, each index falls into the middle of the largest gap.
  std::uint64_t reversed = 0;
  for (unsigned bit = 0; bit < 8; ++bit)
    reversed |= std::uint64_t{partition->index >> bit & 1} << (63 - bit);
  return mixed_hash(tenant, partition->stream) + reversed;
}

/// The names are written as by put_ordered().
Prefix::Prefix(std::string_view tenant, std::string_view client_id, std::uint64_t hash)
    : bytes_(1 + ordered_size(tenant) + ordered_size(client_id)) {
  char* at = bytes_.data();
  *at++ = static_cast<char>(hash_byte(hash));
  for (const std::string_view name : {tenant, client_id}) {
    for (const char c : name) {
      *at++ = c;
      if (c == '\0') *at++ = '\xff';
    }
    *at++ = '\0';
    *at++ = '\x01';
  }
}

std::string tenant_prefix(std::uint8_t hash, std::string_view tenant) {
  std::string prefix(1, static_cast<char>(hash));
  put_ordered(prefix, tenant);
  return prefix;
}

Name name_of(std::string_view prefix) {
  Reader reader(prefix);
  reader.u8();
  Name name;
  name.tenant = reader.ordered();
  name.client_id = reader.ordered();
  SKALD_ASSERT(reader.done());
  return name;
}

std::string tenant_of(std::string_view prefix) {
  Reader reader(prefix);
  reader.u8();
  return reader.ordered();
}

std::string session_key(std::string_view prefix) { return with_tag(prefix, Tag::session, 0); }

std::string queue_key(std::string_view prefix) { return with_tag(prefix, Tag::queue, 0); }

std::string subscription_key(std::string_view prefix, std::string_view filter) {
  return with_tag(prefix, Tag::subscription, filter.size()).append(filter);
}

std::string position_key(std::string_view prefix, std::string_view filter) {
  return with_tag(prefix, Tag::position, filter.size()).append(filter);
}

std::string receipt_key(std::string_view prefix, std::uint64_t number) {
  std::string key = with_tag(prefix, Tag::receipt, 8);
  put_be64(key, number);
  return key;
}

[[gnu::flatten]] std::string message_key(std::string_view prefix, Seq seq) {
  std::string key = with_tag(prefix, Tag::message, 8);
  put_be64(key, seq);
  return key;
}

std::string accepted_key(std::string_view prefix, std::uint16_t packet_id) {
  std::string key = with_tag(prefix, Tag::accepted, 2);
  put_be16(key, packet_id);
  return key;
}

std::string received_key(std::string_view prefix, Seq seq) {
  std::string key = with_tag(prefix, Tag::received, 8);
  put_be64(key, seq);
  return key;
}

std::string publisher_key(std::string_view prefix, const mqtt::Publisher& publisher) {
  std::string key = with_tag(prefix, Tag::publisher, 24);
  put_key_epoch(key, publisher.epoch);
  put_be64(key, publisher.session);
  return key;
}

std::string intent_key(std::string_view prefix, std::uint64_t intent) {
  std::string key = with_tag(prefix, Tag::intent, 8);
  put_be64(key, intent);
  return key;
}

std::string ended_epoch_key(std::uint8_t hash, LivenessEpoch epoch) {
  std::string key;
  key.reserve(19);
  put_u8(key, hash);
  put_be16(key, 0);
  put_key_epoch(key, epoch);
  return key;
}

std::string payload_key(PayloadId id) {
  std::string key;
  put_u8(key, id.hash);
  put_be16(key, 2);
  put_be32(key, id.number);
  return key;
}

std::string_view payload_prefix(std::string_view key) {
  return key.size() == 7 && key[1] == 0 && key[2] == 2 ? key.substr(0, 3) : std::string_view();
}

std::string message_key(const Name& name, Seq seq) { return message_key(Prefix(name), seq); }

bool ParsedKey::is_of_stream() const {
  return static_cast<stream::Tag>(tag) >= stream::Tag::header;
}

skald::Result<ParsedKey> parse_key(std::string_view key) {
  const auto damaged = [] { return Error{"inbox: a stored key cannot be read"}; };
  Reader reader(key);
  const std::uint8_t first = reader.u8();
  ParsedKey parsed;
  if (!payload_prefix(key).empty()) {
    parsed.tag = Tag::payload;
    return parsed;
  }
  if (reader.rest().substr(0, 2) == std::string_view("\0\0", 2)) {
    reader.be16();
    parsed.is_ended_epoch = true;
    parsed.rest = reader.rest();
    if (parsed.rest.size() != 16) return damaged();
    return parsed;
  }
  std::string unescaped_tenant, unescaped_id;
  const std::string_view tenant = read_ordered(reader, unescaped_tenant);
  const std::string_view client_id = read_ordered(reader, unescaped_id);
  parsed.prefix = key.substr(0, key.size() - reader.rest().size());
  parsed.hash = name_hash(tenant, client_id);
  const std::uint8_t tag = reader.u8();
  parsed.rest = reader.rest();
  const auto is_within = [tag](auto first, auto last) {
    return tag >= static_cast<std::uint8_t>(first) && tag <= static_cast<std::uint8_t>(last);
  };
  const bool known = is_within(Tag::session, Tag::receipt) ||
                     is_within(queue::Tag::header, queue::Tag::state) ||
                     is_within(stream::Tag::header, stream::Tag::block);
  if (!reader.ok() || !known || hash_byte(parsed.hash) != first) return damaged();
  parsed.tag = static_cast<Tag>(tag);
  return parsed;
}

std::vector<range::Boundary> initial_boundaries(std::size_t n) {
  SKALD_ASSERT(n >= 1 && n <= 256);
  std::vector<range::Boundary> boundaries(n);
  for (std::size_t i = 1; i < n; ++i) {
    const std::string key(1, static_cast<char>(i * 256 / n));
    boundaries[i - 1].end = key;
    boundaries[i].start = key;
  }
  return boundaries;
}

std::string middle_of(const range::Boundary& boundary) {
  const auto first = [](const std::string& key) {
    return key.empty() ? 0U : static_cast<unsigned>(static_cast<unsigned char>(key.front()));
  };
  const unsigned end = boundary.end ? first(*boundary.end) : 256U;
  return std::string(1, static_cast<char>((first(boundary.start) + end) / 2));
}

}  // namespace skald::inbox
