// An in-memory LogStore for simulation and tests. It behaves like the one on disk.
//
// An append is durable as soon as it returns. To simulate a slow commit, delay the call to
// `append`. To simulate a crash during a commit, either make the call or skip it, because real
// commits are atomic. Use `fail_next` to inject failures.
#pragma once

#include <map>

#include "kv/store/log_store.h"

namespace skald::store {

class MemoryLogStore final : public LogStore {
 public:
  /// The next append fails with `reason` and poisons the store. `written` decides whether its
  /// changes are there after `reopen`.
  void fail_next(Error reason, bool written);
  /// Makes `reopen` fail from now on, as on a full or dead disk; nullopt makes it work again.
  void refuse_reopen(std::optional<Error> reason);

  Status append(const WriteSet& set) override;
  Result<LogContents> recover() override;
  Result<std::vector<LogEntry>> entries(const ReplicaKey& who, std::uint64_t from, std::uint64_t to,
                                        std::uint64_t max_bytes) override;
  Status collect_garbage(std::uint64_t max_entries) override;
  Status compact() override { return status_; }
  Status note_idle() override;
  Status status() const override;
  Status reopen() override;
  LogCounters counters() const override;
  Size size() override;

 private:
  struct Log {
    ReplicaLog log;
    std::map<std::uint64_t, LogEntry> entries;
    std::uint64_t bytes = 0;  // of their data
  };

  void apply(const WriteSet& set);

  std::map<ReplicaKey, Log> logs_;
  std::map<std::pair<StoreNumber, std::string>, std::string> records_;
  LogCounters counters_;
  Status status_;
  std::optional<std::pair<Error, bool>> fail_next_;
  std::optional<Error> refuse_reopen_;
};

}  // namespace skald::store
