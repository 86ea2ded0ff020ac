// An in-memory Engine, with crashes and failures on demand.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "kv/store/engine.h"

namespace skald::store {

/// Not thread-safe.
class MemoryEngine final : public Engine {
 public:
  /// If `may_fail` is set, the engine keeps the undo log that crash() and injected failures need.
  /// That log can take as much memory as the data.
  explicit MemoryEngine(bool may_fail = true) : may_fail_(may_fail) {}

  /// Simulates a crash. Of the apply() calls since the last flush, only the first `kept` survive,
  /// as if LevelDB had flushed them by itself. Open cursors and snapshots are not affected.
  void crash(std::uint64_t kept);
  std::uint64_t unflushed() const { return undo_.size(); }
  /// The next apply or flush fails with `reason` and poisons the engine. `reopen` then rolls back
  /// to the last flush, as crash(0) does.
  void fail_next(Error reason);
  /// Makes `reopen` fail with `reason` from now on; nullopt makes it work again.
  void refuse_reopen(std::optional<Error> reason);

  /// Simulates a bad block: from now on, reads of the records in [begin, end] fail as damage.
  void rot(std::string begin, std::string end) { rotten_ = {std::move(begin), std::move(end)}; }

  Status apply(const std::vector<WriteView>& writes) override;
  Result<std::optional<std::string>> get(std::string_view key) override;
  std::shared_ptr<EngineSnapshot> snapshot() override;
  Result<std::unique_ptr<EngineCursor>> cursor(const EngineSnapshot* snapshot) override;
  Status flush() override;
  Status compact(std::string_view begin, std::string_view end) override;
  std::uint64_t approximate_bytes(std::string_view begin, std::string_view end) override;
  std::uint64_t memory_bytes() override;
  Status status() const override;
  Status soundness() const override { return soundness_; }
  Status reopen() override;

 private:
  using Map = std::map<std::string, std::string, std::less<>>;
  using Sizes = std::map<std::string, std::uint64_t, std::less<>>;
  class Cursor;
  class Snapshot;

  Map& writable();
  std::optional<std::string> put(Map& map, const std::string& key,
                                 const std::optional<std::string>& value);
  Sizes::iterator boundary_at(std::string_view key);
  bool fails();
  Status check(std::string_view key);

  const bool may_fail_;
  // The keys and values. A write copies the map first if a cursor or snapshot shares it.
  std::shared_ptr<Map> map_ = std::make_shared<Map>();
  // The size of the keys and values from each boundary to the next. The boundaries are the keys
  // that approximate_bytes() was asked about, because it gets the same questions every second.
  Sizes bytes_from_ = {{"", 0}};
  // For each apply() since the last flush, the writes that undo it.
  std::vector<std::vector<EngineWrite>> undo_;
  Status status_;
  Status soundness_;
  std::optional<std::pair<std::string, std::string>> rotten_;
  std::optional<Error> fail_next_;
  std::optional<Error> refuse_reopen_;
};

}  // namespace skald::store
