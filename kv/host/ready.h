// The output of a store (store.h). The shell carries it out in field order, and then clears it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/base/notice.h"
#include "kv/landscape/landscape.h"
#include "kv/range/load.h"
#include "kv/range/store_host.h"
#include "kv/store/data_types.h"
#include "kv/store/log_types.h"
#include "kv/wire/store_codec.h"

namespace skald::host {

/// For the store of the same kind on another node.
struct Frame {
  enum class Channel : std::uint8_t {
    control,
    bulk,
    lazy,  ///< control, but it may wait for the next tick of either end
  };

  NodeId to;
  Channel channel = Channel::bulk;
  wire::StoreFrame body;
  std::uint8_t tag = 0;  ///< the application's own, for Application::not_sent()
};

/// One piece of work that frees disk space: a compaction, or without an interval some garbage.
struct Tidy {
  std::optional<store::Garbage> compact;
  bool verifies = false;  ///< instead: DataStore::verify_next()
};

struct Announcement {
  landscape::StoreAnnouncement says;
  std::map<RangeId, range::LoadReport> loads;  ///< of ranges that it leads, and that may be split
};

/// Clients can be served as far as this store goes.
struct Started {
  EpochNumber ended;  ///< the newest liveness epoch of this node that a range knows to be over
  std::uint64_t stamp_us = 0;  ///< of the newest command in any range
  std::vector<range::Descriptor> ranges;
};

/// The shell's number for a loop or another sender of requests.
using Asker = std::uint32_t;
/// By the ids of the requests.
using Replies = std::vector<std::pair<std::uint64_t, range::Reply>>;

struct Ready {
  /// Until then matches may use what this store has published. By Environment::now_us().
  std::optional<std::uint64_t> serve_until_us;
  /// For each one that the network refuses: Store::not_sent(), which may add to later fields.
  std::vector<Frame> frames;

  /// This write to the log, and all later ones, wait until the data has been flushed. When that
  /// fails they are dropped: Store::fail().
  bool flush_before_log = false;
  /// To be synced; then Store::logged(commit).
  store::WriteSet log;
  std::uint64_t commit = 0;
  /// range::read_entries(), on the thread that writes the log; then Store::fetched().
  std::vector<range::LogFetch> fetches;

  // Slow work, for another thread.
  bool flush = false;        ///< DataStore::flush(), then Store::flushed()
  std::optional<Tidy> tidy;  ///< host::tidy(), then Store::tidied()
  bool trim_memory = false;  ///< much was freed: give it back to the system
  std::vector<std::shared_ptr<void>> to_free;
  /// Unless a write still waits for a flush: Store::reopen(), which tells what follows.
  bool reopen = false;

  std::uint64_t tick_period_ms = 0;  ///< from now on; 0: as before
  std::uint64_t tick_within_ms = 0;  ///< the next tick must come no later; 0: no such need

  std::vector<Notice> notices;
  std::optional<bool> failing;               ///< the data cannot be written, or can again
  std::optional<Announcement> announcement;  ///< for the stores of all nodes
  std::optional<Started> started;            ///< once for each start
  bool handed_over = false;                  ///< the answer to Store::hand_over()
  /// Last of all, also after the application's output.
  std::vector<std::pair<Asker, Replies>> replies;

  void notice(Notice::Level level, const std::string& store, const std::string& text) {
    notices.push_back({level, "store " + store + ": " + text});
  }
  /// Keeps the memory of `frames`, which nearly every round of a cluster needs.
  void clear() {
    std::vector<Frame> kept = std::move(frames);
    kept.clear();
    *this = {};
    frames = std::move(kept);
  }
};

}  // namespace skald::host
