// Routes the commands of one channel: chooses the range and sequence number of each, and retries
// until it is answered. Commands on one key are applied in the order of submit(), each once.
//
// Owned by one loop (or a client of the simulator). A pure core: takes replies, descriptors and
// ticks, returns requests and results.
//
// Sequence numbers are assigned per (range, boundary_ver), and a command keeps its number when it
// is retried. After a split, the router does not know which commands in flight were applied, so it
// asks the range for the next sequence number that it expects. Commands below that number were
// applied, and only their replies are requested again. The remaining commands can no longer be
// applied under the old boundary. They are renumbered and sent to the ranges that now own their
// keys.
//
// A command that is too large for its range (Outcome::kTooLarge) would block all later ones. An
// empty command takes its place, and the caller learns that the command was not carried out.
// Callers must keep commands below the limit; this only limits the damage of a mistake.
//
// Bounds: RouterOptions::window commands in flight to each range, with sequence numbers less than
// kChannelWindow apart. Further commands are queued without limit, so the caller must watch
// waiting().
#pragma once

#include <cstdint>
#include <deque>
#include <flat_map>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/base/release.h"
#include "kv/range/reply.h"
#include "kv/range/requests.h"
#include "kv/route/route_table.h"
#include "kv/timing.h"

namespace skald::route {

struct RouterOptions {
  /// Maximum number of commands in flight to one range. Must not exceed range::kChannelWindow.
  std::size_t window = 32;
  std::uint64_t retry_us = timing::kRequestRetryUs;
  std::uint64_t timeout_us = timing::kRequestTimeoutUs;
};

class Router {
 public:
  struct Request {
    range::StoreId to;
    RangeId range;
    std::variant<range::DataRequest, range::ReadRequest> body;
  };
  struct Result {
    std::uint64_t op = 0;
    /// kDone, kTooOld, kEnded or kTooLarge. After any other outcome the router retries.
    range::Outcome outcome = range::Outcome::kDone;
    std::string bytes;
  };
  struct Out {
    std::vector<Request> requests;
    std::vector<Result> results;
  };

  Router(range::CommandChannelId channel, const RouterOptions& options)
      : channel_(channel), options_(options) {}

  void learn(const range::Descriptor& descriptor);
  /// The level (format version) of the key's range, as far as the router knows. The next command
  /// for this key may use the formats of that level, and submit() marks it with that level.
  std::uint32_t level_for(std::string_view key) const;
  /// Queues the command `bytes` for the range that owns `key`. `op` is the caller's id for the
  /// command, and comes back in its Result. For `may_be_lost`, see range::DataRequest.
  void submit(std::uint64_t op, std::string key, std::string bytes, bool may_be_lost = false);
  void on_reply(std::uint64_t request, const range::Reply& reply);
  void tick(std::uint64_t now_us);
  /// The commands carry `senders`.
  Out take(range::Senders senders = 0);

  std::size_t waiting() const;
  const RouteTable& table() const { return table_; }

 private:
  struct Op {
    std::uint64_t op = 0;
    std::string key;
    std::string bytes;
    std::uint32_t level = kOldestLevel;
    bool may_be_lost = false;
    std::uint64_t seq = 0;  ///< sequence number in the command channel; 0: not assigned yet
    std::uint64_t boundary_ver = 0;  ///< the range's boundary version when `seq` was assigned
    std::uint64_t request = 0;       ///< id of the request in flight; 0: must be sent
    std::uint64_t sent_us = 0;
    /// True if the command is known to have been applied. Only its reply is missing, so later
    /// commands on its key need not wait.
    bool applied = false;
    bool given_up = false;  ///< the command was too large, so `bytes` was cleared
  };
  struct Pipeline {
    std::deque<Op> ops;
    /// True if `next`, the sequence number for the next command, is valid. After a boundary change,
    /// the range must be asked for it again.
    bool known = false;
    std::uint64_t boundary_ver = 0;
    std::uint64_t next = 1;
    std::uint64_t query = 0;  ///< id of the request that asks the range for `next`; 0: none
    std::uint64_t query_us = 0;
    std::uint64_t not_before_us = 0;
    range::StoreId leader;
    std::size_t turn = 0;  ///< replica to try next when no leader is known
  };
  struct Home {
    RangeId range;
    std::size_t ops = 0;
  };

  void route(Op op);
  void pump(RangeId range, Pipeline& pipeline, range::Senders senders);
  void ask(RangeId range, Pipeline& pipeline);
  void give_number(Pipeline& pipeline, Op& op);
  void learned_pipeline(RangeId range, Pipeline& pipeline, const range::Reply& reply);
  void on_data_reply(RangeId range, Pipeline& pipeline, std::uint64_t request,
                     const range::Reply& reply);
  void try_again(Pipeline& pipeline, const range::Reply& reply);
  void leave_home(const std::string& key);
  range::StoreId target(RangeId range, Pipeline& pipeline) const;

  const range::CommandChannelId channel_;
  const RouterOptions options_;
  RouteTable table_;
  std::map<RangeId, Pipeline> pipelines_;
  std::deque<Op> homeless_;
  /// For each key with outstanding commands: how many there are, and the range for which they are
  /// queued. New commands on the key join the same queue, which keeps them in order.
  std::map<std::string, Home> homes_;
  /// The range to which each request in flight was sent, by request id.
  std::flat_map<std::uint64_t, RangeId> requests_;
  std::uint64_t next_request_ = 1;
  std::uint64_t now_us_ = 0;
  /// True once tick() has been called. The time is unknown until then, so the timeouts of earlier
  /// requests start at the first tick.
  bool has_ticked_ = false;
  Out out_;
};

}  // namespace skald::route
