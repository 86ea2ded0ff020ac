// The output of a store (store.h). The shell, which does the store's I/O, carries out the fields in
// their order and then clears them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/base/notice.h"
#include "config/base/reuse.h"
#include "config/base/standing.h"
#include "kv/landscape/landscape.h"
#include "kv/range/load.h"
#include "kv/range/store_host.h"
#include "kv/store/data_types.h"
#include "kv/store/log_types.h"
#include "kv/wire/store_codec.h"

namespace skald::host {

/// A frame for the store of the same kind on another node.
struct Frame {
  enum class Channel : std::uint8_t {
    control,
    bulk,
    lazy,  ///< like control, but may wait for the next tick on either node
  };

  NodeId to;
  Channel channel = Channel::bulk;
  wire::StoreFrame body;
  std::uint8_t tag = 0;  ///< chosen by the application, and passed to Application::not_sent()

  bool has_requests() const { return std::holds_alternative<std::vector<wire::Request>>(body); }
};

/// One background maintenance job on the data store. By default, it collects garbage. If `compact`
/// is set, it compacts that key interval instead.
struct Tidy {
  std::optional<store::Garbage> compact;
  /// If set, the compaction goes on to the end of this interval. Otherwise it may leave a rest.
  std::optional<store::Garbage> through{};
  /// If not `no`, the job is a piece of DataStore::rewrite().
  enum class Rewrites : std::uint8_t { no, first, further } rewrites = Rewrites::no;
};

struct Announcement {
  landscape::StoreAnnouncement says;
  /// The load of each range that this store leads and that may be split.
  std::map<RangeId, range::LoadReport> loads;
  std::uint64_t stamp_us = 0;  ///< time stamp of the newest command that a local replica applied
};

/// Reports that this store is ready to serve clients.
struct Started {
  /// The latest liveness epoch of this node that a local replica has recorded as ended.
  EpochNumber ended;
  std::uint64_t stamp_us = 0;  ///< time stamp of the newest command that a local replica applied
  std::vector<range::Descriptor> ranges;
};

/// A store's report to node::StartClock, while its node has no time (Environment::has_time()).
struct Untimed {
  std::uint64_t stamp_us = 0;  ///< as in Started
  /// The voters of its first range, if it leads that and has applied its log. Otherwise empty.
  std::vector<NodeId> voters;

  bool operator==(const Untimed&) const = default;
};

/// Identifies a local sender of requests, such as an event loop. The store's owner assigns the
/// numbers.
using Requester = std::uint32_t;
/// Pairs of request id and reply.
using Replies = std::vector<std::pair<std::uint64_t, range::Reply>>;

struct Ready {
  /// The time at which the serve lease expires, on the clock of Environment::now_us(). Until then,
  /// the node may match topics against this store's local state.
  std::optional<std::uint64_t> serve_until_us;
  /// Frames to send. Call Store::not_sent() for each frame that the network refuses. That call may
  /// add work to the fields below.
  std::vector<Frame> frames;

  /// If true, flush the data store before writing `log` or any later log write. If the flush fails,
  /// drop those writes and call Store::fail().
  bool flush_before_log = false;
  /// Write and sync this, then call Store::logged(commit).
  store::WriteSet log;
  std::uint64_t commit = 0;
  /// If true, `log` waits for the next sync of any store's write, up to timing::kLazyWriteMs.
  bool is_log_lazy = false;
  /// Run range::read_entries() for each on the log's thread, then call Store::fetched().
  std::vector<range::LogFetch> fetches;

  // Slow work, for other threads. A flush must not wait for `tidy`.
  bool flush = false;        ///< call DataStore::flush(), then Store::flushed()
  std::optional<Tidy> tidy;  ///< call host::tidy(), then Store::tidied()
  /// Delete the log's truncated entries and compact it, then call Store::log_rewritten().
  bool rewrite_log = false;
  bool trim_memory = false;  ///< return freed memory to the system
  std::vector<std::shared_ptr<void>> to_free;
  /// If true, call Store::reopen() and continue as its comment describes. Skip this while a log
  /// write is still waiting for a flush.
  bool reopen = false;

  std::uint64_t tick_period_ms = 0;   ///< the new interval between ticks; 0 if unchanged
  std::uint64_t tick_within_ms = 0;   ///< if not 0, the next tick must come within this time
  std::uint64_t round_within_us = 0;  ///< if not 0, the next round must come within this time

  std::vector<Notice> notices;
  Status soundness;               ///< for DiskHealth::note()
  std::vector<Finding> findings;  ///< likewise
  std::optional<bool> failing;    ///< true: writes have begun to fail; false: they work again
  std::optional<Announcement> announcement;  ///< to be sent to the stores of all nodes
  std::optional<Untimed> untimed;            ///< set when it has changed
  /// Set once when the store becomes ready to serve, and once more after each Store::start_again().
  std::optional<Started> started;
  /// If not empty, the store cannot start without an operator, for this reason.
  std::string waits_for;
  bool handed_over = false;  ///< Store::hand_over() has finished
  /// The replies for each local sender of requests. Send them last, even after the application's
  /// output.
  std::vector<std::pair<Requester, Replies>> replies;

  void notice(Notice::Level level, const std::string& store, const std::string& text) {
    notices.push_back({level, "store " + store + ": " + text});
  }
  void clear() {
    reuse(serve_until_us, frames, flush_before_log, log.replicas, log.records, commit, is_log_lazy,
          fetches, flush, tidy, rewrite_log, trim_memory, to_free, reopen, tick_period_ms,
          tick_within_ms, round_within_us, notices, findings, failing, announcement, untimed,
          started, waits_for, handed_over, replies);
    if (!soundness) soundness = {};
  }
};

}  // namespace skald::host
