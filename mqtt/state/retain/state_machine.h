// The retain state machine: the last retained message of each topic, written to the contract of
// kv/range/state_machine.h.
//
// Owned by the replica of one retain range, and used by one thread at a time. Every message is one
// stored record (record.h). The same messages are kept in memory, without their large payloads, in
// a persistent trie by topic (snapshot.h), of which loops take immutable copies when they need one.
//
// Each command carries the limits on a tenant's messages and bytes. This machine does not limit how
// many messages a filter may match.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "kv/range/state_machine.h"
#include "mqtt/access/tenant/cost.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/retain/snapshot.h"
#include "mqtt/state/retain/types.h"
#include "mqtt/state/tombstones.h"

namespace skald::retain {

class StateMachine {
 public:
  using Command = retain::Command;
  using Reply = retain::Reply;
  using Effect = range::NoEffect;
  using Applied = range::Applied<Reply, Effect>;
  using Effects = std::vector<std::pair<range::EffectScope, Effect>>;

  /// `hash_seed` seeds the trie's hash function (topic::FilterTrie). It may differ between
  /// replicas.
  explicit StateMachine(std::uint64_t hash_seed = 0)
      : StateMachine(std::make_shared<Messages>(hash_seed)) {}
  /// `messages` must be empty, and only this machine may change it. For `on_disk_bytes`, see Entry;
  /// it may differ between replicas, too.
  explicit StateMachine(std::shared_ptr<Messages> messages, std::size_t on_disk_bytes = SIZE_MAX)
      : messages_(std::move(messages)), on_disk_bytes_(on_disk_bytes) {}

  /// Requires: not between rebuild_start and rebuild_finish.
  Applied apply(const range::ApplyContext& context, const Command& command);
  RetainSnapshot snapshot() const { return messages_->snapshot(); }
  const std::shared_ptr<Messages>& messages() const { return messages_; }
  /// The earliest expiry time of any message, at which the leader should propose Expire. Returns
  /// nullopt if no message has an expiry.
  std::optional<mqtt::TimeMs> next_expiry_ms() const;

  void boundary_changed(const range::Boundary& boundary);
  Effects leader_started(std::uint64_t term, std::uint64_t stamp_us);
  void leader_stopped() {}
  /// A split may fall anywhere: topics are independent.
  std::optional<std::string> split_key(std::string_view hint) const;
  void rebuild_start();
  Status rebuild_chunk(std::span<const range::Record> records);
  void rebuild_finish() { rebuilding_ = false; }

  struct Usage {
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;

    bool operator==(const Usage&) const = default;
  };
  Usage usage(std::string_view tenant) const;
  /// Returns the usage of each tenant that has retained messages, keyed by tenant name.
  const std::map<std::string, Usage, std::less<>>& usages() const { return usage_; }
  tenant::Ledger& ledger() { return ledger_; }

 private:
  using Name = std::pair<std::string, std::string>;  // tenant, topic

  /// `key`: the key of the publication's record.
  StoreResult store(const mqtt::PublicationRef& publication, std::string_view key,
                    const Store& command);
  bool is_outdated(const mqtt::Publication& publication) const;
  bool is_overtaken(const mqtt::Publication& will, mqtt::TimeMs due_ms, mqtt::TimeMs now_ms) const;
  void leave_tombstones(const mqtt::Publication& publication);
  bool has_room(const Entry& old, const mqtt::Publication& publication, const Store& command) const;
  void count(const Entry& entry);
  void uncount(const Entry& entry);
  bool remove(std::string_view tenant, std::string_view topic);
  Applied apply_store(const range::ApplyContext& context, const Store& command);
  Applied apply_expire(std::uint64_t now_ms, const Expire& command);
  Applied apply_clear(const Clear& command);

  const Messages::Tries& tries() const { return messages_->tries(); }

  std::shared_ptr<Messages> messages_;
  std::size_t on_disk_bytes_;
  std::map<std::string, Usage, std::less<>> usage_;
  std::map<std::string, Usage, std::less<>> presence_;  // the presence states among them
  tenant::Ledger ledger_;
  std::set<std::tuple<mqtt::TimeMs, std::string, std::string>> expiries_;  // when, tenant, topic
  mqtt::Tombstones tombstones_;
  range::Boundary boundary_;
  std::uint64_t number_ = 0;  // the number of the newest publish
  bool rebuilding_ = false;
};

static_assert(range::StateMachine<StateMachine>);

}  // namespace skald::retain
