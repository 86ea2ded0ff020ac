// The stored records of dist: one for each route.
//
// Key, order-preserving and self-delimiting (pieces of config/base/coding.h):
//   ordered tenant | ordered filter | u8 kind | receiver
//   kind 1  node     be64 node | be64 epoch
//   kind 2  inbox    ordered client id
//   kind 3  member   ordered group | u8 1 | be64 node | be64 epoch | be64 session
//                    ordered group | u8 2 | ordered client id    see OldMember
//   kind 4  queue    ordered id
// Value: u8 version (1), then
//   node             nothing
//   inbox            varint incarnation | u8 options | varint subscription id
//   session member   varint incarnation | u8 qos | be16 loop
//   queue            varint incarnation | u8 declared
//   old member       as inbox | varint attached | u8 online | be64 node | be64 epoch (when online)
// Options: qos | retain as published << 2 | no local << 3.
// All receivers of a filter, and all members of a group, are neighbours.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/dist/types.h"

namespace skald::dist {

/// The identity of a route. It does not include the fields of the value.
std::string route_key(const Route& route);

std::string route_value(const Route& route);

/// The reverse of route_key; the parts that the value holds are zero.
Result<Route> decode_route_key(std::string_view key);

/// The reverse of route_key and route_value.
Result<Route> decode_route(std::string_view key, std::string_view value);

/// Before there were queues, each persistent member of a group had a route. Such records and log
/// entries are read as routes of this tenant and filter, to an inbox whose name is their key. Loops
/// find them there and make members of queues out of them (mqtt/broker/queues/old_members.h).
struct OldMember {
  static constexpr std::string_view kTenant = "\xff";
  static constexpr std::string_view kFilter = "members";

  std::string tenant;
  std::string filter;
  std::string group;
  std::string client_id;
};
/// Absent: the key is that of another kind of route.
std::optional<OldMember> decode_old_member(std::string_view key);

/// In front of the key of a route, it makes that of its tombstone (mqtt/tombstones.h): an empty
/// tenant and an empty filter, which no route has.
const std::string& tombstone_prefix();

/// The common prefix of all members of a group, if `key` (a whole key or the beginning of one) is
/// inside the group, after that prefix; absent otherwise.
std::optional<std::string> group_prefix(std::string_view key);

}  // namespace skald::dist
