#include "mqtt/operations/problems/mutes.h"

#include <algorithm>
#include <string>

#include "config/base/coding.h"
#include "config/problems/kinds.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::problem {
namespace {

constexpr std::string_view kMutePrefix = "mute/";

std::string record_of(const Key& key) {
  return records::key_of(records::Kind::setting, kMutePrefix).append(info_of(key.kind).name) + "/" +
         key.tenant + "/" + key.subject;
}

bool covers(const Key& wide, const Key& key) {
  return wide.kind == key.kind && (wide.tenant.empty() || wide.tenant == key.tenant) &&
         (wide.subject.empty() || wide.subject == key.subject);
}

/// Calls visit(key, until_ms) for each mute.
void each_mute(const records::Table& table, auto visit) {
  table.scan(records::key_of(records::Kind::setting, kMutePrefix), {},
             [&visit](std::string_view name, std::string_view value) {
               name.remove_prefix(kMutePrefix.size());
               bool more = true;
               const KindInfo* const info = find_kind(topic::next_level(name, more));
               const std::string tenant(topic::next_level(name, more));
               if (info != nullptr)
                 visit(Key{info->kind, tenant, std::string(name)}, Reader(value).be64());
               return true;
             });
}

}  // namespace

Result<records::Changes> mute(const records::Table& table, const Key& key, std::uint64_t until_ms,
                              std::uint64_t now_ms) {
  records::Changes changes;
  std::size_t kept = 0, covered = 0;
  each_mute(table, [&](const Key& one, std::uint64_t its_ms) {
    const bool is_covered = covers(key, one);
    covered += is_covered && its_ms > now_ms ? 1 : 0;
    is_covered || its_ms <= now_ms ? changes.push_back({record_of(one)}) : void(++kept);
  });
  if (until_ms == 0) {
    if (covered > 0) return changes;
    return Error{"there is no such mute; `unmute KIND` ends all of a kind"};
  }
  if (kept >= kMutesMax)
    return Error{"there are " + std::to_string(kMutesMax) +
                 " mutes already; mute a whole kind instead"};
  std::erase_if(changes, [&key](const records::Change& one) { return one.key == record_of(key); });
  changes.push_back({record_of(key)});
  put_be64(changes.back().value, until_ms);
  return changes;
}

std::uint64_t muted_until_ms(const records::Table& table, const Key& key) {
  std::uint64_t latest_ms = 0;
  each_mute(table, [&](const Key& one, std::uint64_t until_ms) {
    if (covers(one, key)) latest_ms = std::max(latest_ms, until_ms);
  });
  return latest_ms;
}

}  // namespace skald::problem
