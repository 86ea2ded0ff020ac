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
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "mqtt/broker/publishing/append_lines.h"
#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"
#include "mqtt/broker/publishing/stored_limits.h"
#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/queue/envelope.h"

namespace skald::broker {

class QueueAppends final : public ReceiverKind {
 public:
  struct Message {
    std::uint64_t publish = 0;  // id in OpenPublishes, or 0 if the publish no longer waits
    bool is_told = false;       // a refusal reaches a publisher that can repeat the message
    codec::QoS qos = codec::QoS::at_most_once;
    std::uint32_t bytes = 0;
    mqtt::PublicationRef traced{};
    RefusalRef over{};     // the limit of its tenant for which it is sent without room
    RefusalRef by_role{};  // the limit of its author, which only the queue can judge
  };
  struct Held {
    dispatch::PausePtr pause;
    mqtt::TimeMs until_ms = 0;
    std::size_t bytes = 0;  // size of the publisher's last message
  };
  /// This loop's pending appends to one queue. Other parts only read it, and keep no pointer.
  struct Pipeline {
    std::string tenant;
    std::string id;
    std::string changed_filter;  // see queue::Route::filter
    queue::Kind kind = queue::Kind::group;
    std::uint32_t partition = 0;  // of a stream
    std::uint64_t route = 0;
    queue::Append append;  // The next Append to send. `messages[i]` belongs to `append.heads[i]`.
    std::vector<Message> messages;
    // The size of the last Append, for which the next one reserves memory.
    std::size_t last_messages = 0;
    std::size_t last_bytes = 0;
    std::size_t calls = 0;      // unanswered calls
    std::uint64_t on_way = 0;   // bytes in unanswered calls, in `append`, and announced by expect()
    std::uint64_t room = 0;     // publishers are paused when on_way reaches this value
    mqtt::TimeMs heard_ms = 0;  // time of the last answer
    mqtt::TimeMs warn_ms = 0;   // earliest time of the next warning about refusals
    std::deque<Held> held;
    tenant::Pool::Holder* memory = nullptr;
    bool is_in_line = false;  // its calls go through AppendLines, until all are answered
    bool is_declared = false;
    // From the last answer:
    bool refuses = false;
    std::optional<queue::Fill> fill;
    std::uint64_t refused = 0;  // publishes that the queue has not counted yet

    bool is_stream() const { return kind == queue::Kind::stream; }
    /// True if the queue takes `bytes` when it has grown by `more`. Requires: `fill`.
    bool takes(std::uint64_t bytes, std::uint64_t more, const Grant& grant) const;
  };

  QueueAppends(LoopState& loop, QueueCalls& calls, OpenPublishes& open, StoredLimits& limits)
      : loop_(loop), calls_(calls), open_(open), limits_(limits) {}

  void set(const config::Options& options) { group_bytes_ = options.mqtt.max_group_bytes; }
  /// The limit of a shared group.
  std::uint64_t group_bytes() const;
  /// Returns an empty Append that carries the current limits.
  queue::Append begin(std::uint64_t route) const;

  /// Announces a publish that will reach its queues only after another commit (held_publishes.h).
  /// It counts against the queues' room from now until forget_expected(). This lets a queue that is
  /// behind pause the publisher early.
  void expect(std::uint64_t number, const Publish& publish, const dispatch::MatchEntry& match,
              session::Session& publisher);
  void forget_expected(std::uint64_t number);

  // -- for PublishAdmission

  Pipeline& pipeline_of(const mqtt::PublicationView& publication, const dist::QueueReceiver& queue);
  /// Adds the queues of the match that would store the publish.
  void find_pipelines(const Publish& publish, const dispatch::MatchEntry& entry,
                      std::vector<Pipeline*>& to);
  /// Judges the queue's own limit, and its share of the publish's grant. A refusal is counted.
  /// After Step::ask_queues, ask() and then pass `has_asked`.
  Verdict judge(Pipeline& pipeline, const Publish& publish, bool has_asked);
  /// The memory that the tenant's copies may take on their way to queues.
  std::uint64_t transit_share(std::string_view tenant) {
    const tenant::Pool::Holder& memory = memory_.of(tenant);
    return memory.held() + memory.room();
  }
  /// Calls `done` when the queue has told how full it is.
  void ask(Pipeline& pipeline, QueueCalls::Done done) { submit(pipeline, std::move(done)); }
  /// Charges the copies for queues that refuse to the tenant's limits of fan-out.
  Verdict spend_fan_out(const Publish& publish, std::span<Pipeline* const> pipelines);

  void send(const Outgoing& outgoing) override;
  void send_rest() override;
  void tick();
  /// Asks each queue that has paused publishers whether it has room again. Called by
  /// Broker::tick_throttle().
  void watch();
  /// The queues that publishers are waiting for.
  const std::vector<Pipeline*>& behind() const { return behind_; }

 private:
  struct Expected {
    std::size_t bytes = 0;
    std::vector<Pipeline*> pipelines;
  };
  struct Block {
    Pipeline* pipeline = nullptr;
    std::uint64_t route = 0;
    std::size_t bytes = 0;
    mqtt::TimeMs give_up_ms = 0;
    std::vector<Message> messages;
    QueueCalls::Done done;
  };

  bool leaves_out(const Publish& publish, const dist::QueueReceiver& queue) const;
  std::uint64_t first_room() const { return queue::paced_bytes(group_bytes()) / 4; }
  std::uint64_t own_part(std::uint64_t room) const;
  void add(Pipeline& pipeline, const Outgoing& outgoing, std::size_t earlier);
  void add_copy(Pipeline& pipeline, Publish& publish);
  const queue::Stamp& stamp_of(const Publish& publish);
  void count_on_way(Pipeline& pipeline, std::size_t bytes, session::Session* publisher);
  bool admits_copies(const Outgoing& outgoing, std::span<const dist::QueueReceiver* const> queues);
  void count_drop(const Pipeline& pipeline, codec::QoS qos, std::string_view why);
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
  AppendLines lines_{calls_};
  std::uint64_t group_bytes_ = 0;  // 0: not set
  mqtt::TimeMs sweep_ms_ = 0;      // when tick() next looks at all pipelines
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
  std::uint64_t given_up_ = 0;         // the key in blocks_ of the newest block that has timed out
  std::uint64_t last_id_ = 0;          // a secret counter, of which the ids of messages are hashes
  std::optional<queue::Stamp> stamp_;  // of the publish in send(), once a copy has needed it
  std::string properties_;             // holds the properties of a copy with its stamp or envelope
};

}  // namespace skald::broker
