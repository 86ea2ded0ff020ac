// Delivers publishes to queues. The messages of a round are batched into one block per queue, and
// their publishes wait until the queue has committed it. Each partition of a stream counts as a
// queue here.
//
// Each answer from a queue reports how many more bytes it takes before publishers must wait
// (queue::Admission). This loop may use a share of that room. While more than that share is in
// flight, publishers to the queue are paused, for at most `slow_receiver_timeout_ms`.
//
// A part of the loop's broker. Its memory use is bounded by the flow control of publishers. QoS 0
// messages are dropped and counted while their tenant has no room to store them, or none in
// LoopState::transit_memory.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include "mqtt/broker/access/stored_limits.h"
#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"
#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/queue/dead_letter.h"
#include "mqtt/queue/envelope.h"

namespace skald::broker {

class QueueAppends final : public ReceiverKind {
 public:
  static constexpr const char* kTooManyCopies =
      "the copies for its groups exceed the fan-out limit in bytes";

  /// A copy of a publisher's identity, because its session may be gone when the message is handed
  /// out.
  struct Author {
    mqtt::Publisher publisher;
    std::string client_id;
    std::string user;
    bool is_rule = false;  ///< auth::ClientKind::rule
  };

  QueueAppends(LoopState& loop, QueueCalls& calls, OpenPublishes& open, StoredLimits& limits)
      : loop_(loop), calls_(calls), open_(open), limits_(limits) {}

  void set(const config::Options& options) { group_bytes_ = options.mqtt.max_group_bytes; }
  /// Returns an empty Append that carries the current limits.
  queue::Append begin(std::uint64_t route) const;

  /// Announces a publish that will reach its queues only after another commit (held_publishes.h).
  /// It counts against the queues' room from now until forget_expected(). This lets a queue that is
  /// behind pause the publisher early.
  void expect(std::uint64_t number, const mqtt::PublicationView& publication,
              session::Session& publisher);
  void forget_expected(std::uint64_t number);
  /// Records the author of a will or a delayed message, which sinks get with it. `held` is its
  /// number in HeldPublishes, or 0 if it is dispatched now.
  void name_author(Author author, std::uint64_t held) {
    (held == 0 ? author_ : expected_[held].author) = std::move(author);
  }
  /// The marks (queue/dead_letter.h) with which a message enters the queue `id`.
  std::uint8_t marks_for(std::string_view tenant, std::string_view id, std::uint8_t marks) const {
    return calls_.level_of(tenant, id) >= queue::kRetryLevel ? marks : queue::kMarksUnknown;
  }
  /// Appends an undeliverable message to the sink's dead-letter queue. Reads the message from the
  /// payload of the publish that the sink has just sent (mqtt/sink/message.h).
  void add_dead_letter(session::Session& sink);
  /// True if the queue takes no part in a publish of this session, which may be null: the rows of a
  /// sink of type `mqtt` enter no such sink again.
  bool leaves_out(const mqtt::PublicationView& publication, const session::Session* publisher,
                  const dist::QueueReceiver& queue) const;
  /// Tells whether the queue has room for the publication, by its own limit and by its share of the
  /// tenant's `room`. A no is counted as a refusal. Absent: ask() first, and then pass `has_asked`.
  std::optional<bool> has_room(const mqtt::PublicationView& publication,
                               const dist::QueueReceiver& queue, tenant::Amount room,
                               bool has_asked);
  /// The memory that the tenant's copies may take on their way to queues.
  std::uint64_t transit_share(std::string_view tenant) {
    const tenant::Pool::Holder& memory = memory_.of(tenant);
    return memory.held() + memory.room();
  }
  /// Calls `done` when the queue has told how full it is.
  void ask(const mqtt::PublicationView& publication, const dist::QueueReceiver& queue,
           QueueCalls::Done done);
  /// Charges the copies for queues that refuse to the tenant's limits of fan-out. False: the
  /// publish must be refused.
  bool spend_fan_out(const mqtt::PublicationView& publication,
                     std::span<const dispatch::SharedTarget> groups);

  void send(const Outgoing& outgoing) override;
  void send_rest() override;
  void tick();
  /// Asks each queue that has paused publishers whether it has room again. Called by
  /// Broker::tick_throttle().
  void watch();
  /// The number of queues that publishers are waiting for.
  std::size_t behind() const { return behind_.size(); }

 private:
  struct Message {
    std::uint64_t publish = 0;  // id in OpenPublishes, or 0 if the publish no longer waits
    bool is_told = false;  // true for QoS 1 and 2, where a refusal is reported to the publisher
    std::uint32_t reserved = 0;  // bytes reserved against the tenant's limit
    mqtt::PublicationRef traced{};
  };
  struct Held {
    dispatch::PausePtr pause;
    mqtt::TimeMs until_ms = 0;
    std::size_t bytes = 0;  // size of the publisher's last message
  };
  /// This loop's pending appends to one queue.
  struct Pipeline {
    std::string tenant;
    std::string id;
    std::uint32_t partition = 0;  // of a stream
    std::uint64_t route = 0;
    queue::Append append;  // The next Append to send. `messages[i]` belongs to `append.heads[i]`.
    std::vector<Message> messages;
    std::size_t calls = 0;      // unanswered calls
    std::uint64_t on_way = 0;   // bytes in unanswered calls, in `append`, and announced by expect()
    std::uint64_t room = 0;     // publishers are paused when on_way reaches this value
    mqtt::TimeMs heard_ms = 0;  // time of the last answer
    mqtt::TimeMs warn_ms = 0;   // earliest time of the next warning about refusals
    std::deque<Held> held;
    tenant::Pool::Holder* memory = nullptr;
    bool is_declared = false;
    std::uint8_t marks = queue::kMarksUnknown;  // of new messages
    queue::Stamps stamps;
    // From the last answer:
    bool refuses = false;
    std::optional<queue::Fill> fill;
    std::uint64_t refused = 0;  // publishes that the queue has not counted yet

    bool is_stream() const { return stream::is_id(id); }
    /// True if the queue takes `bytes` when it has grown by `more`. Requires: `fill`.
    bool takes(std::uint64_t bytes, std::uint64_t more, tenant::Amount tenant_room) const;
  };
  struct Expected {
    Author author;
    std::size_t bytes = 0;
    std::vector<Pipeline*> pipelines;
  };
  struct Block {
    Pipeline* pipeline = nullptr;
    std::uint64_t route = 0;
    std::size_t bytes = 0;
    mqtt::TimeMs give_up_ms = 0;
    std::vector<Message> messages;
  };

  Pipeline& pipeline_of(const mqtt::PublicationView& publication, const dist::QueueReceiver& queue);
  std::uint64_t own_part(std::uint64_t room) const;
  void add(Pipeline& pipeline, const Outgoing& outgoing, std::size_t earlier);
  void add_copy(Pipeline& pipeline, const Outgoing& outgoing);
  mqtt::PublicationView with_envelope(const Outgoing& outgoing, queue::Stamps& stamps);
  void count_on_way(Pipeline& pipeline, std::size_t bytes, session::Session* publisher);
  bool admits_copies(const Outgoing& outgoing, std::size_t queues);
  queue::Append::Room room_for(const Pipeline& pipeline, const Outgoing& outgoing,
                               std::size_t queues);
  void warn_of_refusals(Pipeline& pipeline);
  void submit(Pipeline& pipeline, QueueCalls::Done done = {});
  void answered(const Block& block, const queue::Answer& answer);
  void release(Pipeline& pipeline);
  void tell_tracer(const Pipeline& pipeline, const Message& message, trace::What what,
                   const char* words);

  LoopState& loop_;
  QueueCalls& calls_;
  OpenPublishes& open_;
  StoredLimits& limits_;
  std::uint64_t group_bytes_ = 0;
  // The state for each queue, by partition, tenant and id. Each key points into its Pipeline.
  std::map<std::tuple<std::uint32_t, std::string_view, std::string_view>, std::unique_ptr<Pipeline>>
      pipelines_;
  Pipeline* last_ = nullptr;  // saves a search, because admission and append need the same one
  std::map<std::uint64_t, Expected> expected_;
  std::vector<Pipeline*> gathering_;
  tenant::Pool memory_{loop_.transit_memory};  // the blocks that are gathered or in flight
  std::vector<Pipeline*> behind_;              // queues that publishers are waiting for
  std::map<std::uint64_t, Block> blocks_;      // the Appends in flight, oldest first
  std::uint64_t last_block_ = 0;
  std::uint64_t given_up_ = 0;  // the key in blocks_ of the newest block that has timed out
  Author author_;               // the publisher of the message being handed out
  std::uint64_t last_id_ = 0;   // the counter in the last message id made for a sink (queue::Id)
  std::string properties_;      // holds the properties of the copy that with_envelope() returns
};

}  // namespace skald::broker
