// The format of the dist range's stored records. Each route has one record.
//
// Key, order-preserving and self-delimiting (pieces of config/base/coding.h):
//   ordered tenant | ordered filter | u8 kind | receiver
//   kind 1  node     be64 node | be64 epoch
//   kind 2  inbox    ordered client id
//   kind 3  member   ordered group | u8 1 | be64 node | be64 epoch | be64 session
//   kind 4  queue    ordered id
// Value: the field list of the receiver (types.h).
// All receivers of a filter, and all members of a group, are neighbours.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/state/dist/types.h"

namespace skald::dist {

/// Encodes the fields that identify a route. route_value() encodes the remaining fields.
std::string route_key(const Route& route);

std::string route_value(const Route& route, std::uint32_t level);

/// The inverse of route_key(). Fields that are stored in the record's value are left at zero.
Result<Route> decode_route_key(std::string_view key);

/// The reverse of route_key and route_value.
Result<Route> decode_route(std::string_view key, std::string_view value);
/// The same into `route`, whose memory is reused.
Status decode_route(std::string_view key, std::string_view value, Route& route);

/// Fails for a route to an inbox that has no user, or whose filter begins with `$queue/`. A removal
/// may name one.
Status check_storable(const Route& route);

/// The prefix that turns a route's key into that of its tombstone (mqtt/state/tombstones.h). It
/// encodes an empty tenant and an empty filter, which no route has.
const std::string& tombstone_prefix();

/// The keys of a shared group's members share a prefix: tenant, filter, kind and group. Returns
/// that prefix of `key`, or nullopt if `key` has none or ends right after it. `key` may be
/// incomplete.
std::optional<std::string> group_prefix(std::string_view key);

}  // namespace skald::dist
