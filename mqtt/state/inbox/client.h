// One loop's client for the inbox ranges. It batches operations into one command per range, sends
// these on the loop's command channel, and returns the results by token.
//
// Owned by the loop's broker::InboxCalls; a pure core, like the Router that it uses. Operations on
// one inbox are applied in the order of submit(). While kCommandsInFlight commands to a range are
// unanswered, further operations are batched, so a slower disk gets larger commands. The limits
// below keep each command within raft::Options::entry_bytes_max; a single operation may exceed
// those limits by one message.
//
// After a split, a range refuses operations on the inboxes that it has given away. Its pending
// operations are then *moved*: sending pauses until all commands in flight are answered, and the
// remaining operations are routed again, in order.
//
// Messages for a connected session that cannot keep up are held back (insert_throttle.h). Retained
// messages for a new subscription are exempt, because they have their own flow control. QoS 0
// messages stay in order with the inserts (qos_order.h).
//
// Bounds: this class does not limit the size of unanswered operations (waiting_bytes()). The caller
// stops reading a publisher that has too many bytes in flight (dispatch::BackPressure), or whose
// messages are held back.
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
#include "mqtt/state/inbox/insert_throttle.h"
#include "mqtt/state/inbox/qos_order.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

inline constexpr std::size_t kCommandsInFlight = 3;
/// The maximum total size of the commands in flight to one range. A single large command may exceed
/// it.
inline constexpr std::size_t kBytesInFlight = 4 << 20;
/// The maximum number of operations in one command. A command can allocate only 2^kIncarnationBits
/// incarnations and intent ids, and these must suffice for all of its operations.
inline constexpr std::size_t kOperationsPerCommand = kMaxLifecycleOperations;
inline constexpr std::size_t kBytesPerCommand = 1 << 20;
/// Limit on the message bytes that one command writes to the store. Normally each receiver gets its
/// own copy. A shared payload is written once per hash bucket of receivers (keys.h).
inline constexpr std::size_t kCopiesPerCommand = 16 << 20;
/// A payload of at least this size gets a record of its own (Insert::shares), which is not read at
/// startup.
inline constexpr std::size_t kSharedFromBytes = 1024;

/// The outcome of an operation. An insert has a single Completion, which lists the targets that
/// failed.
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
    // QoS 0 messages, to be sent to their ranges' leaders before `requests`.
    std::vector<Unlogged> unlogged;
    std::vector<route::Router::Request> requests;
    std::vector<Completion> completions;
  };
  /// Options for inserting a publication; see Insert.
  struct Options {
    bool once = false;
    std::uint64_t done_below = 0;
    bool retained_feed = false;
    bool has_room = true;
    queue::Share share{};
    queue::Share cap{};
    InsertThrottle::Quota queue{};  // the limits of a target's queue
    bool shares = false;            // store the payload in a shared record even if it is small
    bool owns_token = false;        // no other insert has its token
  };

  /// Messages that are held back count in `memory`, which must outlive this object.
  Client(range::CommandChannelId channel, tenant::Budget& memory,
         const InsertThrottle::Options& throttle = {})
      : router_(channel, {}), throttle_(memory, throttle), order_(memory) {}

  void learn(const range::Descriptor& descriptor) { router_.learn(descriptor); }
  /// Returns the range that holds this inbox according to the router's table, or 0 if that is
  /// unknown.
  RangeId range_for(const Name& name) const;
  /// Sets the number of loops in the whole cluster.
  void set_loops(std::uint32_t loops) { throttle_.set_loops(loops); }
  /// Queues an operation for the inbox `name`. The result comes back in a Completion with this
  /// `token`. Pass 0 if no result is needed. `name` may be a part of `operation`.
  void submit(const Name& name, Operation&& operation, std::uint64_t token);
  /// Inserts with the same `token` get one Completion.
  void insert(const mqtt::PublicationRef& publication, Options options,
              std::vector<Insert::Target> targets, std::uint64_t token);
  /// Sends a QoS 0 message to a connected session. Returns false if it is dropped, because too many
  /// bytes wait behind earlier inserts.
  bool pass(const mqtt::PublicationRef& publication, Insert::Target target) {
    const QosOrder::Link link =
        QosOrder::link_of(InsertThrottle::key_of(target.name), publication->info().publisher);
    return order_.pass(link, {publication, std::move(target)});
  }
  void on_reply(std::uint64_t request, const range::Reply& reply) {
    router_.on_reply(request, reply);
  }
  /// Call every InsertThrottle::kTickUs while inserts are held back.
  void tick(std::uint64_t now_us) {
    router_.tick(now_us);
    throttle_.tick(now_us);
    spare_.clear();
    send_held();  // send released inserts at once, so that new ones cannot overtake them
  }
  /// Returns the pending output. Call it at the end of each event loop round. If `holds` is set,
  /// new commands are held back for now. The others carry `senders`.
  Out take(bool holds = false, range::Senders senders = 0);
  /// The estimated size of the operations that were added to commands since the last call.
  std::size_t take_gathered() { return std::exchange(gathered_bytes_, 0); }

  std::size_t waiting_bytes() const {
    return waiting_bytes_ + throttle_.waiting_bytes() + order_.waiting_bytes();
  }
  /// True if part of this insert is held back.
  bool is_held(std::uint64_t token) const { return throttle_.holds(token); }
  const InsertThrottle& throttle() const { return throttle_; }

 private:
  struct Weight {
    std::size_t bytes = 0;   // size in the command
    std::size_t copies = 0;  // message bytes that applying the command writes
  };
  struct Batch {
    Command command;
    std::vector<std::uint64_t> tokens;  // one for each operation
    Weight weight;
  };
  /// An operation that its range has refused, because a split has moved the inbox.
  struct Returned {
    Operation operation;
    mqtt::PublicationRef publication;  // set for an insert
    std::uint64_t token = 0;
  };
  /// The operations for one range. All unfinished operations on an inbox are in the same Pipeline.
  struct Pipeline {
    std::deque<Batch> waiting;  // unsent commands; none is empty, and only the last one grows
    std::size_t in_flight = 0;
    std::size_t bytes_in_flight = 0;
    /// The key by which the commands are routed. It is the range's first key, which stays in this
    /// range after a split. So all commands reach the same range, and none overtakes another.
    std::string key{};
    range::Boundary boundary{};  // the range's boundary when the pipeline was last idle
    std::uint64_t boundary_ver = 0;
    bool is_moved = false;
    // The operations that the range has refused after a split. The key (command id, index in the
    // command) keeps them in their original order.
    std::map<std::pair<std::uint64_t, std::uint32_t>, Returned> returned{};

    bool is_idle() const { return waiting.empty() && in_flight == 0; }
  };
  struct Sent {
    RangeId range;
    Batch batch;
    std::uint64_t op = 0;
  };
  /// The progress of an insert, which may be split into several operations. It completes when all
  /// of these parts are answered. One that owns its token and has a single part is not listed.
  struct Spread {
    std::size_t parts = 1;
    std::vector<Completion::Failure> failures;
  };

  RangeId range_of(std::string_view key);
  void notice_boundaries();
  void settle_moved();
  void submit_again(Returned one);
  void send_held();
  std::size_t route(const mqtt::PublicationRef& publication, const Insert& options,
                    std::span<Insert::Target> targets, std::uint64_t token);
  void keep_order(QosOrder::Link link, const InsertThrottle::Quota& queue);
  void tell_throttle(const Insert& insert, const mqtt::Publication& publication,
                     std::span<const OperationResult> results);
  Batch& batch_for(RangeId range, const Weight& weight);
  static std::size_t fit_in_operation(std::size_t message, bool shares,
                                      std::span<const Insert::Target> targets, Weight& weight);
  std::size_t insert_part(RangeId range, const mqtt::PublicationRef& publication,
                          const Insert& options, std::span<Insert::Target> targets,
                          std::uint64_t token);
  void pump(RangeId range, Pipeline& pipeline);
  void on_result(const route::Router::Result& result);
  void finish(Sent& sent, std::uint32_t operation, std::span<OperationResult> results);
  void finish_insert(Sent& sent, std::uint32_t operation, std::span<const OperationResult> results);
  void keep_returned(const Sent& sent, std::uint32_t operation, Returned one);

  route::Router router_;
  InsertThrottle throttle_;
  QosOrder order_;
  std::map<RangeId, Pipeline> pipelines_;
  std::uint64_t boundaries_ = 0;                   // the RouteTable::version() last seen
  std::size_t moved_ = 0;                          // number of pipelines with is_moved
  absl::flat_hash_map<std::uint64_t, Sent> sent_;  // commands in flight, by operation id
  absl::flat_hash_map<std::uint64_t, Spread> spread_;
  std::vector<Batch> spare_;  // emptied batches, whose memory is reused until the next tick
  std::uint64_t last_op_ = 0;
  std::size_t gathered_bytes_ = 0;
  std::size_t waiting_bytes_ = 0;
  std::vector<Completion> completions_;
};

/// The inbox that an operation addresses; null for operations on the range itself.
const Name* name_of(const Operation& operation);
/// Returns one of the inboxes that the command addresses. Any `number` is valid: it selects an
/// operation, and an insert's target, modulo their counts. Returns null if the selected operation
/// addresses no inbox.
const Name* some_name_of(const Command& command, std::uint64_t number);

}  // namespace skald::inbox
