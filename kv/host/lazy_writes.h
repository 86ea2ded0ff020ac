// Tracks a store's *lazy* log writes: those that count as logged before they are synced, because
// nobody was promised their commands (range::DataRequest::may_be_lost). They share the next sync of
// the log, so a crash may lose timing::kLazyWriteMs of them.
//
// A part of a store (store.h) of a node without a cluster. A pure value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace skald::host {

class LazyWrites {
 public:
  /// Beyond this many unsynced bytes a write is no longer lazy, so that a slow disk slows
  /// publishers.
  static constexpr std::size_t kBytesMax = 256 << 10;

  /// Reports a write of the log. Returns true if it is lazy.
  bool add(std::uint64_t commit, std::size_t bytes, bool may_be_lost) {
    if (!may_be_lost || bytes_ + bytes > kBytesMax) {
      awaited_ = commit;
      return false;
    }
    unsynced_.push_back({commit, bytes});
    bytes_ += bytes;
    return true;
  }
  void synced(std::uint64_t commit) {
    if (commit == awaited_) awaited_ = 0;
    for (; !unsynced_.empty() && unsynced_.front().commit <= commit; unsynced_.pop_front()) {
      bytes_ -= unsynced_.front().bytes;
      if (taken_ > 0) --taken_;
    }
  }
  /// Returns the commits that count as logged from now on. To Raft, a write stands for all earlier
  /// ones, so none counts while another one awaits its sync.
  std::vector<std::uint64_t> take_logged() {
    std::vector<std::uint64_t> commits;
    if (awaited_ != 0) return commits;
    for (; taken_ < unsynced_.size(); ++taken_) commits.push_back(unsynced_[taken_].commit);
    return commits;
  }

 private:
  struct Write {
    std::uint64_t commit = 0;
    std::size_t bytes = 0;
  };

  std::deque<Write> unsynced_;
  std::size_t taken_ = 0;      // the first ones of unsynced_, which count as logged
  std::size_t bytes_ = 0;      // of unsynced_
  std::uint64_t awaited_ = 0;  // the newest write that is not lazy, until it is synced
};

}  // namespace skald::host
