// One loop's way to the inbox ranges: operations are gathered into one command a range, sent on the
// loop's command channel, and their results given back by token.
//
// Owned by a loop actor; a pure core like the Router below it. Operations on one inbox are applied
// in the order of submit(). While kCommandsInFlight commands to a range are unanswered, more
// operations gather in the next ones: the slower the disk, the fuller they are. No command is
// larger than a range takes (raft::Options::entry_bytes_max): each is closed at the limits below,
// which one operation alone may exceed by a message.
//
// When a range is split, some operations come back refused, because another range has their inbox
// now. So what a range had at that time is *moved*: nothing more leaves until all that is in flight
// is answered, and then everything that is left goes to the ranges that have its inboxes, in order.
//
// Messages for a connected session that cannot take them as fast are held back (insert_throttle.h),
// but for retained feeds, which have a flow of their own. QoS 0 keeps its place among them
// (qos_order.h).
//
// Bounds: waiting_bytes() counts unanswered operations; its caller stops reading publishers past a
// limit, and those of whom something is held back.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "kv/route/router.h"
#include "mqtt/inbox/insert_throttle.h"
#include "mqtt/inbox/qos_order.h"
#include "mqtt/inbox/types.h"

namespace skald::inbox {

inline constexpr std::size_t kCommandsInFlight = 3;
/// Of one range, unless a single command has more.
inline constexpr std::size_t kBytesInFlight = 4 << 20;
/// More could run out of incarnations.
inline constexpr std::size_t kOperationsPerCommand = kMaxLifecycleOperations;
inline constexpr std::size_t kBytesPerCommand = 1 << 20;
/// Bytes that its range writes when it applies a command: a copy for each receiver or hash byte.
inline constexpr std::size_t kCopiesPerCommand = 16 << 20;
/// From this size on a payload has a record of its own (Insert::shares), which a start does not
/// read.
inline constexpr std::size_t kSharedFromBytes = 1024;

/// The outcome of an operation. Of an insert: one for all its targets, with those that did not get
/// it.
struct Completion {
  struct Failure {
    Insert::Target target;
    Result result = Result::done;
  };

  std::uint64_t token = 0;
  OperationResult result;
  std::vector<Failure> failures;
};

class Client {
 public:
  struct Out {
    std::vector<Unlogged> unlogged;  // to the leaders of their ranges, before the requests
    std::vector<route::Router::Request> requests;
    std::vector<Completion> completions;
  };
  /// How a publication is inserted; see Insert.
  struct Manner {
    bool once = false;
    std::uint64_t done_below = 0;
    bool retained_feed = false;
    bool has_room = true;
    bool only_passing = false;
    InsertThrottle::Quota queue{};  // what a queue takes
    bool shares = false;            // also if it is small
  };

  explicit Client(range::CommandChannelId channel, const InsertThrottle::Options& throttle = {})
      : router_(channel, {}), throttle_(throttle) {}

  void learn(const range::Descriptor& descriptor) { router_.learn(descriptor); }
  /// As far as it knows; 0: it knows none.
  RangeId range_for(const Name& name) const;
  /// Of all nodes.
  void set_loops(std::uint32_t loops) { throttle_.set_loops(loops); }
  /// `token` comes back in a Completion; 0: nobody waits.
  void submit(const Name& name, Operation operation, std::uint64_t token);
  void insert(const mqtt::PublicationRef& publication, Manner manner,
              std::vector<Insert::Target> targets, std::uint64_t token);
  /// QoS 0, for a connected session. False: dropped, because too much waits for earlier inserts.
  bool pass(const mqtt::PublicationRef& publication, Insert::Target target) {
    const QosOrder::Link link = QosOrder::link_of(target.name, publication->info().publisher);
    return order_.pass(link, {publication, std::move(target)});
  }
  void on_reply(std::uint64_t request, const range::Reply& reply) {
    router_.on_reply(request, reply);
  }
  /// Every InsertThrottle::kTickUs while something is held back.
  void tick(std::uint64_t now_us) {
    router_.tick(now_us);
    throttle_.tick(now_us);
    send_held();  // before what is inserted from now on
  }
  /// To be called after any of them, at the end of a round. `lingers`: no new command leaves.
  Out take(bool lingers = false);
  /// True when the commands that left last have been answered.
  bool is_answered() const { return last_unanswered_ == 0; }

  std::size_t waiting_bytes() const {
    return waiting_bytes_ + throttle_.waiting_bytes() + order_.waiting_bytes();
  }
  /// Something of this insert is held back.
  bool is_held(std::uint64_t token) const { return throttle_.holds(token); }
  const InsertThrottle& throttle() const { return throttle_; }

 private:
  struct Weight {
    std::size_t bytes = 0;   // of the command
    std::size_t copies = 0;  // of messages, that applying it writes
  };
  struct Batch {
    Command command;
    std::vector<std::uint64_t> tokens;  // for the operations
    Weight weight;
  };
  /// An operation that its range has refused, because it has not had the inbox since a split.
  struct Returned {
    Operation operation;
    mqtt::PublicationRef publication;  // of an insert
    std::uint64_t token = 0;
  };
  /// The operations for one range. Those on one inbox that are not finished are all in one line.
  struct Line {
    std::deque<Batch> waiting;  // none is empty; only the last takes more
    std::size_t in_flight = 0;
    std::size_t bytes_in_flight = 0;
    /// Commands are routed by it. The first key of a range stays with it when it is split, so that
    /// no command overtakes another on its way to an inbox.
    std::string key{};
    range::Boundary boundary{};  // when it was last without work
    std::uint64_t boundary_ver = 0;
    bool is_moved = false;
    std::map<std::pair<std::uint64_t, std::uint32_t>, Returned> returned{};  // by command, place

    bool is_idle() const { return waiting.empty() && in_flight == 0; }
  };
  struct Sent {
    RangeId range;
    Batch batch;
    std::uint64_t op = 0;
  };
  /// An insert whose parts go to several ranges.
  struct Spread {
    std::size_t parts = 0;
    std::vector<Completion::Failure> failures;
  };

  RangeId range_of(const std::string& key);
  void notice_boundaries();
  void settle_moved();
  void submit_again(Returned one);
  void send_held();
  void route(const mqtt::PublicationRef& publication, const Insert& manner,
             std::vector<Insert::Target> targets, std::uint64_t token);
  void keep_order(const mqtt::PublicationRef& publication, const InsertThrottle::Quota& queue,
                  const std::vector<Insert::Target>& targets);
  void tell_throttle(const Insert& insert, const mqtt::Publication& publication,
                     std::span<const OperationResult> results);
  Batch& batch_for(RangeId range, const Weight& weight);
  static std::size_t fit_in_operation(std::size_t message, bool shares,
                                      std::span<const Insert::Target> targets, Weight& weight);
  std::size_t insert_part(RangeId range, const mqtt::PublicationRef& publication,
                          const Insert& manner, std::vector<Insert::Target> targets,
                          std::uint64_t token);
  void pump(RangeId range, Line& line);
  void on_result(const route::Router::Result& result);
  void finish(Sent& sent, std::uint32_t operation, std::span<const OperationResult> results);
  void finish_insert(Sent& sent, std::uint32_t operation, std::span<const OperationResult> results);
  void keep_returned(const Sent& sent, std::uint32_t operation, Returned one);

  route::Router router_;
  InsertThrottle throttle_;
  QosOrder order_;
  std::map<RangeId, Line> lines_;
  std::uint64_t boundaries_ = 0;                   // RouteTable::version() at the last look
  std::size_t moved_ = 0;                          // lines
  absl::flat_hash_map<std::uint64_t, Sent> sent_;  // by the router's op
  absl::flat_hash_map<std::uint64_t, Spread> spread_;
  std::uint64_t last_op_ = 0;
  std::uint64_t before_last_ = 0;  // the op before those commands
  std::uint64_t last_unanswered_ = 0;
  std::size_t waiting_bytes_ = 0;
  std::vector<Completion> completions_;
};

/// The inbox that an operation is on; the range's own operations have none.
const Name* name_of(const Operation& operation);
/// One of the inboxes that the command is for, whichever `number` leads to; null: it is for the
/// range itself.
const Name* some_name_of(const Command& command, std::uint64_t number);

}  // namespace skald::inbox
