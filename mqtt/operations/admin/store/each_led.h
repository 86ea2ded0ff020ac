// Walks over the queues or the streams of the inbox ranges that this node leads, in pieces.
#pragma once

#include <string>

#include "config/base/hex.h"
#include "kv/host/store.h"
#include "mqtt/node/stores/inbox_replica.h"

namespace skald::admin {

inline constexpr std::size_t kLedAtOnce = 200;

/// Calls visit(replica, tenant, one) for up to `left` of what the machine `part_of` has, starting
/// after `resume`. Returns where to resume (a range id and a key prefix), or empty at the end.
std::string each_led(host::Store& store, auto part_of, const std::string& resume, std::size_t left,
                     auto visit) {
  for (const auto& entry : store.replicas()) {
    host::Replica& replica = *entry.second;
    const std::string number = hex_id(entry.first.value);
    const bool goes_on = resume.starts_with(number);
    if (!goes_on && number < resume) continue;
    if (!replica.has_machine() || !replica.range().leads_up_to_date()) continue;
    std::string_view last = goes_on ? std::string_view(resume).substr(number.size()) : "";
    (stores::inbox_of(replica.range()).*part_of)().visit(
        last, [&](const std::string& tenant, const auto& one) {
          visit(replica, tenant, one);
          last = one.prefix();
          return --left > 0;
        });
    if (left == 0) return number + std::string(last);
  }
  return {};
}

}  // namespace skald::admin
