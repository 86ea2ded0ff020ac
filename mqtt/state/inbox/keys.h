// The keys of an inbox range. All keys of one session are adjacent.
//
// Key (pieces of config/base/coding.h):
//   u8 hash | ordered tenant | ordered client id | u8 tag | rest
//   tag 1  session      nothing
//   tag 2  queue        nothing
//   tag 3  subscription the filter as subscribed, raw
//   tag 4  message      be64 seq
//   tag 5  accepted     be16 packet id
//   tag 6  received     be64 seq
//   tag 7  publisher    be64 node | be64 epoch | be64 session
//   tag 8  intent       be64 id             a pending intent, which may outlive its session
//                       be64 number | 'p'   a presence event, which may outlive it, too
//   tag 9  position     the filter as subscribed, raw
//   tag 10 receipt      be64 number         of a direct message; it may outlive its session
//   tags from 16 on     records of a shared or declared queue; see mqtt/state/queue/records.h
//   tags from 24 on     records of a stream's partition; see mqtt/state/stream/records.h
// Two kinds of keys belong to no session. They cannot clash with the keys above, because no ordered
// string begins with 00 00 or 00 02:
//   u8 hash | 00 00 | be64 node | be64 epoch   an ended epoch with sessions under this hash byte;
//                                              sorts before those sessions
//   u8 hash | 00 02 | be32 number              a payload shared by queued messages with this hash
//                                              byte; sorts among the sessions
//
// The first key byte, a hash of the name, spreads a tenant's sessions over the ranges. A split
// never separates keys with the same hash byte. So the records of ended epochs and shared payloads
// always stay with their sessions, and the smallest range has 1/256 of all sessions.
#pragma once

#include <absl/container/inlined_vector.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "kv/range/state_machine.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

enum class Tag : std::uint8_t {
  // Not a stored tag: parse_key() reports it for a shared payload, which belongs to no session.
  payload,
  session,
  queue,
  subscription,
  message,
  accepted,
  received,
  publisher,
  intent,
  position,
  receipt,
};

/// This hash must never change, because its top byte is the first byte of the session's stored
/// keys. The partitions of one stream are spread evenly over the values of that byte.
std::uint64_t name_hash(std::string_view tenant, std::string_view client_id);
inline std::uint64_t name_hash(const Name& name) { return name_hash(name.tenant, name.client_id); }
constexpr std::uint8_t hash_byte(std::uint64_t hash) {
  return static_cast<std::uint8_t>(hash >> 56);
}

/// The prefix that all keys of a session share. It also determines the range to which the session's
/// commands go. This form is for lookups: it allocates only for long names.
class Prefix {
 public:
  Prefix() = default;
  /// Requires: `hash` is their name_hash().
  Prefix(std::string_view tenant, std::string_view client_id, std::uint64_t hash);
  Prefix(std::string_view tenant, std::string_view client_id)
      : Prefix(tenant, client_id, name_hash(tenant, client_id)) {}
  explicit Prefix(const Name& name) : Prefix(name.tenant, name.client_id) {}

  /// Valid until this object is moved or destroyed.
  operator std::string_view() const { return {bytes_.data(), bytes_.size()}; }  // NOLINT

 private:
  absl::InlinedVector<char, 96> bytes_;
};

/// A Prefix to keep.
inline std::string inbox_prefix(const Name& name, std::uint64_t hash) {
  return std::string(Prefix(name.tenant, name.client_id, hash));
}
inline std::string inbox_prefix(const Name& name) { return inbox_prefix(name, name_hash(name)); }
/// The beginning of all of a tenant's prefixes with this hash byte.
std::string tenant_prefix(std::uint8_t hash, std::string_view tenant);
/// The inverse of inbox_prefix(). Requires: `prefix` was made by it.
Name name_of(std::string_view prefix);
/// The same, but only the tenant.
std::string tenant_of(std::string_view prefix);

std::string session_key(std::string_view prefix);
std::string queue_key(std::string_view prefix);
std::string subscription_key(std::string_view prefix, std::string_view filter);
std::string position_key(std::string_view prefix, std::string_view filter);
std::string receipt_key(std::string_view prefix, std::uint64_t number);
std::string message_key(std::string_view prefix, Seq seq);
std::string accepted_key(std::string_view prefix, std::uint16_t packet_id);
std::string received_key(std::string_view prefix, Seq seq);
std::string publisher_key(std::string_view prefix, const mqtt::Publisher& publisher);
std::string intent_key(std::string_view prefix, std::uint64_t intent);
inline std::string event_key(std::string_view prefix, std::uint64_t number) {
  return intent_key(prefix, number) + 'p';
}
std::string ended_epoch_key(std::uint8_t hash, LivenessEpoch epoch);

/// Names a shared payload.
struct PayloadId {
  std::uint8_t hash = 0;
  std::uint32_t number = 0;  // starts at 1, and may be reused once the payload is erased

  auto operator<=>(const PayloadId&) const = default;
};
std::string payload_key(PayloadId id);
/// If `key` belongs to a shared payload, returns the prefix of all payload keys with the same first
/// byte. Otherwise returns an empty view.
std::string_view payload_prefix(std::string_view key);

std::string message_key(const Name& name, Seq seq);

struct ParsedKey {
  // The key records an ended liveness epoch. Then `rest` holds the epoch, and no other field is
  // set.
  bool is_ended_epoch = false;
  std::uint64_t hash = 0;
  std::string_view prefix;
  Tag tag = Tag::session;
  std::string_view rest;

  bool is_of_stream() const;
  bool is_of_queue() const { return tag > Tag::receipt && !is_of_stream(); }
};

/// Splits a stored key into its parts. The views in the result point into `key`.
skald::Result<ParsedKey> parse_key(std::string_view key);

/// Splits the key space into `n` initial ranges by the first key byte.
/// Requires: 1 <= n <= 256.
std::vector<range::Boundary> initial_boundaries(std::size_t n);
/// The key that splits this boundary in half.
std::string middle_of(const range::Boundary& boundary);

}  // namespace skald::inbox
