#include "mqtt/node/salvage/salvage.h"

#include <map>

#include "mqtt/access/records/command.h"
#include "mqtt/node/salvage/holes.h"
#include "mqtt/node/salvage/salvaged_store.h"
#include "mqtt/node/start_clock.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/stream/journal.h"

namespace skald::salvage {
namespace {

class Salvage {
 public:
  using Write = std::function<Status(std::string_view)>;

  Salvage(const Source& source, store::DataStore& scratch) : source_(source) {
    for (const StoreKind kind : kStoreKinds) stores_.try_emplace(kind, kind, scratch, losses_);
  }

  Result<Losses> run(const Write& write) {
    for (auto& [kind, store] : stores_) {
      store::Remains remains(source_.files, source_.path + "/stores/" + store_name(kind));
      SKALD_RETURN_IF_ERROR(store.copy(remains));
      std::ranges::move(remains.findings(), std::back_inserter(losses_.files));
    }
    SKALD_RETURN_IF_ERROR(check_levels());
    mend(false);
    SKALD_RETURN_IF_ERROR(replay());
    check_sessions();
    mend(true);
    if (losses_.hits_rights)
      of(StoreKind::dist)
          .set(std::string(records::kStoredPrefix) + records::unconfirmed_key(), "yes");
    SKALD_RETURN_IF_ERROR(write_backup(write));
    std::erase_if(losses_.owners,
                  [](const auto& one) { return one.first.tenant == stream::kJournalTenant; });
    return std::move(losses_);
  }

 private:
  Records& of(StoreKind kind) { return stores_.at(kind).records(); }
  std::uint64_t now_ms() const {
    std::uint64_t stamp_us = 0;
    for (const auto& [kind, store] : stores_) {
      for (const range::BackupRange& range : store.ranges())
        stamp_us = std::max(stamp_us, range.stamp_us);
    }
    return node::time_at_start(stamp_us / 1000, {{source_.wall_ms, source_.clock.ahead_ms}});
  }

  /// A range whose descriptor is lost has level 0, and passes.
  Status check_levels() const {
    for (const auto& [kind, store] : stores_) {
      for (const range::BackupRange& range : store.ranges()) {
        if (range.level > kRelease.level)
          return Error{source_.path + ": a later release of Skald has written it"};
        if (range.level == 0 || range.level >= kOldestLevel) continue;
        return Error{source_.path + ": it has data of level " + std::to_string(range.level) +
                     ", but " + kOldLevelAdvice +
                     ". If it is damaged, salvage it with that release first"};
      }
    }
    return {};
  }

  std::uint32_t level() const {
    std::uint32_t highest = 0;
    for (const auto& [kind, store] : stores_) {
      for (const range::BackupRange& range : store.ranges())
        highest = std::max(highest, range.level);
    }
    return highest == 0 ? kRelease.level : highest;
  }

  void mend(bool is_replayed) {
    close_holes({of(StoreKind::inbox), losses_, level(), now_ms(), is_replayed});
  }

  Status replay() {
    SalvagedLog log(source_.files, source_.path + "/log");
    const Status read = log.read([this](const store::ReplicaKey& who) {
      const auto store = stores_.find(static_cast<StoreKind>(who.store));
      return store == stores_.end() ? UINT64_MAX : store->second.applied(who.range);
    });
    if (!read) return read;
    std::ranges::move(log.remains().findings(), std::back_inserter(losses_.files));
    for (auto& [kind, store] : stores_) store.replay(log);
    return {};
  }

  /// Routes still name the lost sessions. A doubted one stays only if a route confirms its user,
  /// because its messages may be those of a later user of that client id.
  void check_sessions() {
    Records& inboxes = of(StoreKind::inbox);
    if (inboxes.holes.empty()) return;
    const auto check = [&](std::string_view route_key, std::string_view route_value) {
      const auto route = dist::decode_route(route_key, route_value);
      const auto* receiver = route ? std::get_if<dist::InboxReceiver>(&route->receiver) : nullptr;
      if (receiver == nullptr) return;
      const inbox::Name name{route->tenant, receiver->inbox};
      const std::string key = inbox::session_key(inbox::inbox_prefix(name));
      const std::optional<std::string> value = inboxes.get(key);
      if (!value) return void(losses_.of(name).more.insert("the session"));
      if (const auto session = inbox::read_session(*value);
          session && session->user == receiver->user)
        inboxes.doubted_sessions.erase(key);
    };
    of(StoreKind::dist).each({prefix_end(dist::tombstone_prefix()), {}}, check);
    for (const std::string& key : inboxes.doubted_sessions) {
      if (inboxes.get(key)) losses_.add_record(StoreKind::inbox, key);
      inboxes.set(key, std::nullopt);
    }
  }

  Status write_backup(const Write& write) {
    constexpr std::size_t kBackupBlockBytes = 256 << 10;
    range::BackupWriter writer;
    Status status;
    const auto add = [&](const range::BackupBlock& block) {
      if (status) status = write(writer.add(block));
    };
    std::vector<std::pair<StoreKind, store::Interval>> ranges;
    for (const auto& [kind, store] : stores_) {
      for (range::BackupRange range : store.ranges()) {
        range.number = ranges.size();
        range.level = level();
        add(range);
        ranges.emplace_back(kind, kind == StoreKind::dist
                                      ? under(records::kStoredPrefix)
                                      : store::Interval{range.boundary.start, range.boundary.end});
      }
    }
    if (source_.clock.ahead_ms > 0)
      add(range::BackupClock{static_cast<std::uint64_t>(source_.clock.ahead_ms)});
    for (std::uint64_t number = 0; number < ranges.size(); ++number) {
      Records& records = of(ranges[number].first);
      std::string bytes;
      records.each(ranges[number].second, [&](std::string_view key, std::string_view value) {
        range::put_record(bytes, {key, value});
        if (bytes.size() >= kBackupBlockBytes)
          add(range::BackupRecords{number, std::exchange(bytes, {})});
      });
      if (!bytes.empty()) add(range::BackupRecords{number, std::move(bytes)});
      if (!records.status()) return records.status();
    }
    return status ? write(writer.end()) : status;
  }

  const Source& source_;
  Losses losses_;
  std::map<StoreKind, SalvagedStore> stores_;
};

}  // namespace

Result<Losses> salvage(const Source& source, store::DataStore& scratch,
                       const std::function<Status(std::string_view)>& write) {
  return Salvage(source, scratch).run(write);
}

}  // namespace skald::salvage
