#include "mqtt/broker/publishing/queue_appends.h"

#include <algorithm>

#include "config/base/random.h"
#include "mqtt/access/auth/role.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/dispatch/stored_receivers.h"
#include "mqtt/broker/loop/overdue.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/due_order.h"
#include "mqtt/state/queue/guards.h"

namespace skald::broker {

using codec::ReasonCode;
using queue::Answer;

namespace {

/// The minimum interval between polls of a queue's free room. Each poll costs a Raft commit.
constexpr mqtt::TimeMs kAskForRoomMs = 20;
constexpr mqtt::TimeMs kForgetPipelineMs = 5000;
/// Declared queues are remembered for longer, because the first publish to one waits for its
/// answer.
constexpr mqtt::TimeMs kForgetDeclaredMs = 600'000;
/// For this long after an answer, the loop refuses publishes without asking the queue again.
constexpr mqtt::TimeMs kStaysFullMs = 100;
constexpr mqtt::TimeMs kSweepPipelinesMs = 1000;
/// The copies for further queues of one publish go through AppendLines.
constexpr std::size_t kQueuesAtOnce = 8;
/// There, a message of this size ends its block, so that equal copies can share their bytes.
constexpr std::size_t kLargeCopyBytes = 4 << 10;
constexpr mqtt::TimeMs kLogRefusalsMs = 10'000;

/// Tells from the grant whether the queue may store the message, or only pass it through. With
/// Room::none the loop drops it, because the log has no room either.
queue::Append::Room room_in(const QueueAppends::Pipeline& queue, const Grant& grant) {
  using Room = queue::Append::Room;
  if (grant.kind == Grant::Kind::admitted)
    return queue.is_declared && SKALD_GUARD(budget::Guard::kRefusedFirst) ? Room::admitted
                                                                          : Room::any;
  const queue::Fill fill = queue.fill.value_or(queue::Fill{});
  if (grant.covers(queue.kind, fill.bytes, fill.messages)) return Room::any;
  return grant.drops() || queue.kind == queue::Kind::delayed ? Room::none : Room::passing;
}

mqtt::PublicationView head_of(const mqtt::PublicationView& publication) {
  mqtt::PublicationView head;
  head.info.qos = publication.info.qos;
  return head;
}

RefusalRef refusal_by_limit(const QueueAppends::Pipeline& queue, std::size_t bytes) {
  return refusal_by(queue.is_declared ? "max_bytes" : "max_group_bytes", queue_holder(queue.id),
                    queue.fill && bytes > queue.fill->max_bytes);
}

RefusalRef refusal_by_role(const Author& author) {
  return refusal_by("limit " + std::string(auth::kDelayedMessagesLimit) + " " +
                        std::to_string(author.most_delayed),
                    user_holder(author.user));
}

}  // namespace

std::uint64_t QueueAppends::group_bytes() const {
  if (group_bytes_ != 0) return group_bytes_;
  return allows(loop_.node.shared.level(), Feature::kept_backlogs) ? queue::kNoCap
                                                                   : queue::kUsualGroupBytes;
}

queue::Append QueueAppends::begin(std::uint64_t route) const {
  return {.route = route,
          .group_bytes = group_bytes(),
          .timeout_ms = loop_.node.options.mqtt.receiver_timeout_ms()};
}

std::uint64_t QueueAppends::own_part(std::uint64_t room) const {
  return room == 0 ? 0 : (room - 1) / loop_.node.all_loops() + 1;
}

QueueAppends::Pipeline& QueueAppends::pipeline_of(const mqtt::PublicationView& publication,
                                                  const dist::QueueReceiver& queue) {
  const std::string_view tenant = publication.tenant;
  const stream::Layout& layout = queue.layout;
  const std::uint32_t partition =
      layout.partitions == 1 ? 0 : layout.partition_of(layout.key_of(publication.topic));
  if (last_ != nullptr && last_->route == queue.incarnation && last_->partition == partition &&
      last_->id == queue.queue && last_->tenant == tenant)
    return *last_;
  auto at = pipelines_.find({partition, tenant, queue.queue});
  if (at == pipelines_.end()) {
    auto made = std::make_unique<Pipeline>();
    made->tenant = tenant;
    made->id = queue.queue;
    made->kind = queue::kind_of(queue.queue);
    made->partition = partition;
    made->memory = &memory_.of(tenant);
    made->room = own_part(queue.declared ? UINT64_MAX : first_room());
    at = pipelines_.try_emplace({partition, made->tenant, made->id}, std::move(made)).first;
  }
  Pipeline& pipeline = *(last_ = at->second.get());
  if (pipeline.route == queue.incarnation) return pipeline;
  if (!pipeline.messages.empty()) submit(pipeline);
  pipeline.route = queue.incarnation;
  pipeline.is_declared = queue.declared;
  pipeline.changed_filter = queue.filter;
  pipeline.heard_ms = 0;
  pipeline.fill.reset();
  return pipeline;
}

// -- room

bool QueueAppends::Pipeline::takes(std::uint64_t bytes, std::uint64_t more,
                                   const Grant& grant) const {
  const std::uint64_t size = fill->bytes + more;
  if (size + bytes > fill->max_bytes) return !refuses;  // one that drops grows no further
  return grant.covers(kind, size, fill->messages) ||
         (fill->is_forgotten && grant.kind != Grant::Kind::passes) ||  // it will be cut off
         (fill->has_consumers && kind != queue::Kind::delayed && size < queue::kPassingBytes) ||
         !SKALD_GUARD(budget::Guard::kQueueShare);
}

Verdict QueueAppends::judge(Pipeline& pipeline, const Publish& publish, bool has_asked) {
  if (!SKALD_GUARD(budget::Guard::kRefusedFirst)) return {};
  const Grant& grant = publish.grant;
  const bool has_share = grant.kind != Grant::Kind::passes;
  const bool is_fresh =
      pipeline.heard_ms != 0 && (has_asked || loop_.now_ms < pipeline.heard_ms + kStaysFullMs);
  if (!is_fresh && (!has_share || (pipeline.heard_ms == 0 && pipeline.is_declared)))
    return {Verdict::Step::ask_queues};
  const std::size_t bytes = publish.bytes_in(pipeline.kind);
  if (pipeline.fill ? pipeline.takes(bytes, pipeline.on_way, grant) : has_share) return {};
  if (pipeline.fill) {
    if (!has_asked && (!is_fresh || pipeline.takes(bytes, 0, grant)))
      return {Verdict::Step::ask_queues};
    ++pipeline.refused;
    sweep_ms_ = 0;
    if (bytes <= pipeline.fill->max_bytes) warn_of_refusals(pipeline);
    if (pipeline.fill->bytes + pipeline.on_way + bytes > pipeline.fill->max_bytes)
      return Verdict::refuse(refusal_by_limit(pipeline, bytes));
  }
  return Verdict::refuse(
      refusal_by_share(has_share ? queue_holder(pipeline.id) : tenant_holder(pipeline.tenant)));
}

Verdict QueueAppends::spend_fan_out(const Publish& publish, std::span<Pipeline* const> pipelines) {
  if (limits_.empty() || (publish.retains && publish.publication.payload.empty())) return {};
  // All copies are spent at once. Otherwise the first could use up the rate on each try.
  std::uint64_t bytes = 0;
  for (const Pipeline* one : pipelines) bytes += one->refuses ? publish.bytes_in(one->kind) : 0;
  RefusalRef over =
      bytes == 0 ? nullptr : limits_.spend_on_queue(publish.publication.tenant, bytes, 0);
  return over ? Verdict::refuse(std::move(over)) : Verdict{};
}

void QueueAppends::count_drop(const Pipeline& pipeline, codec::QoS qos, std::string_view why) {
  loop_.stats.dropped(mqtt::Drop::group_full, pipeline.tenant, queue::name_in(pipeline.id), qos,
                      why);
}

void QueueAppends::warn_of_refusals(Pipeline& pipeline) {
  if (loop_.now_ms < pipeline.warn_ms) return;
  pipeline.warn_ms = loop_.now_ms + kLogRefusalsMs;
  loop_.ready.notices.push_back(
      {Notice::Level::warning, queue_holder(pipeline.id) + " of the tenant " + pipeline.tenant +
                                   " has no room, and refuses publishes"});
}

// -- appending

/// Each queue needs its own copy of a publish. Above an eighth of the tenant's share, the publisher
/// is paused. If the extra copies do not fit, a message that cannot be refused is dropped.
bool QueueAppends::admits_copies(const Outgoing& outgoing,
                                 std::span<const dist::QueueReceiver* const> queues) {
  const Publish& publish = outgoing.publish;
  const mqtt::PublicationView& publication = publish.publication;
  const tenant::Pool::Holder& memory = memory_.of(publication.tenant);
  const std::uint64_t share = memory.held() + memory.room();
  std::uint64_t bytes = memory.held();
  for (const dist::QueueReceiver* queue : queues)
    bytes += publish.bytes_in(queue::kind_of(queue->queue));
  bytes -= publication.size_bytes();
  if (bytes > share / 8 && outgoing.publisher != nullptr)
    open_.pause_publisher(outgoing.id, *outgoing.publisher, dispatch::PauseReason::many_queues);
  if (bytes <= share || publish.is_refusable()) return true;
  loop_.drop(mqtt::Drop::fan_out, publication, "fan-out",
             "the copies for its groups exceed the fan-out limit in bytes");
  return false;
}

/// The rows of a sink of type `mqtt` enter no such sink again.
bool QueueAppends::leaves_out(const Publish& publish, const dist::QueueReceiver& queue) const {
  return publish.author.is_rule &&
         loop_.dispatch.is_of_rule(publish.publication.tenant, queue.queue);
}

void QueueAppends::find_pipelines(const Publish& publish, const dispatch::MatchEntry& entry,
                                  std::vector<Pipeline*>& to) {
  for (const dispatch::SharedTarget& target : entry.groups) {
    const dist::QueueReceiver* queue =
        dispatch::storing_queue(target, publish.publication.info.qos);
    if (queue != nullptr && !leaves_out(publish, *queue))
      to.push_back(&pipeline_of(publish.publication, *queue));
  }
}

void QueueAppends::send(const Outgoing& outgoing) {
  std::vector<const dist::QueueReceiver*>& queues = loop_.dispatch.queues();
  if (queues.empty()) return;
  const Publish& publish = outgoing.publish;
  if (publish.author.is_rule)
    std::erase_if(queues, [&](const auto* queue) { return leaves_out(publish, *queue); });
  if (queues.size() > 1 && !admits_copies(outgoing, queues)) return queues.clear();
  const mqtt::PublicationView& publication = publish.publication;
  std::size_t added = 0;
  stamp_.reset();
  for (const dist::QueueReceiver* queue : queues) {
    if (publication.info.qos != codec::QoS::at_most_once ||
        (publish.grant.kind != Grant::Kind::too_fast &&
         memory_.of(publication.tenant).room() > 0)) {
      add(pipeline_of(publication, *queue), outgoing, added++);
      continue;
    }
    loop_.drop(mqtt::Drop::qos0_slow, publication, queue::name_in(queue->queue),
               "QoS 0, and queues cannot store it now");
  }
  queues.clear();
}

/// Adds the message to the queue's next Append. If the tenant's quota is full, the message is sent
/// anyway, marked Room::none. It may be a duplicate of a stored message, which only the queue can
/// tell. The queue refuses or drops any new message with that mark.
void QueueAppends::add(Pipeline& pipeline, const Outgoing& outgoing, std::size_t earlier) {
  using Room = queue::Append::Room;
  Publish& publish = outgoing.publish;
  const mqtt::PublicationInfo& info = publish.publication.info;
  Room room = room_in(pipeline, publish.grant);
  if (room == Room::none) {
    count_drop(pipeline, info.qos, StorageAccounts::kUsedUp);
    return loop_.tell_tracer(trace::What::dropped, pipeline.tenant, publish.publication, {},
                             StorageAccounts::kUsedUp);
  }
  const bool is_admitted = publish.grant.kind == Grant::Kind::admitted;
  // Admission has spent the fan-out of a queue that refuses. A dead letter has none.
  const bool spends = !limits_.empty() && !(is_admitted && pipeline.refuses);
  RefusalRef over;
  if (!is_admitted && !publish.grant.queues_fit) {
    over = refusal_by("total of queued bytes", tenant_holder(pipeline.tenant));
  } else if (spends) {
    over = limits_.spend_on_queue(pipeline.tenant, publish.bytes_in(pipeline.kind), earlier);
  }
  if (over) room = Room::none;
  if (!pipeline.messages.empty() && pipeline.append.room != room) submit(pipeline);
  if (pipeline.messages.empty()) {
    pipeline.append = begin(pipeline.route);
    pipeline.append.room = room;
    pipeline.append.block.reserve(
        std::min(pipeline.last_bytes + publish.publication.size_bytes(), queue::kBlockBytes));
    pipeline.append.heads.reserve(pipeline.last_messages + 1);
    pipeline.messages.reserve(pipeline.last_messages + 1);
    gathering_.push_back(&pipeline);
  }
  if (publish.once) {
    // A will is deduplicated under a publisher id of its own, because later publishes of the
    // session may arrive first.
    mqtt::Publisher publisher = info.publisher;
    if (publish.session == 0) publisher.session = ~publisher.session;
    pipeline.append.once.push_back({static_cast<std::uint32_t>(pipeline.messages.size()), publisher,
                                    info.sequence, publish.done_below});
  }
  // The queue only counts or recognises a message without room, so its content stays out of the
  // log.
  over ? queue::add_message(pipeline.append, head_of(publish.publication))
       : add_copy(pipeline, publish);
  Message& message = pipeline.messages.emplace_back();
  message.bytes = pipeline.append.heads.back().bytes;
  message.qos = info.qos;
  message.over = std::move(over);
  if (pipeline.append.heads.back().most != 0) message.by_role = refusal_by_role(publish.author);
  message.is_told = is_admitted;
  if (SKALD_GUARD(queue::Guard::kAppendAwaited)) open_.await(message.publish = outgoing.id);
  if (loop_.is_traced()) [[unlikely]] {
    message.traced = publish.publication.share();
    tell_tracer(pipeline, message, trace::What::queued, "");
  }
  const std::size_t bytes = message.bytes;
  pipeline.memory->add(bytes);
  count_on_way(pipeline, bytes, outgoing.publisher);
  pipeline.is_in_line |= earlier >= kQueuesAtOnce;
  if (queue::is_full(pipeline.append) || (earlier >= kQueuesAtOnce && bytes >= kLargeCopyBytes))
    submit(pipeline);
}

void QueueAppends::add_copy(Pipeline& pipeline, Publish& publish) {
  if (pipeline.is_stream()) {  // see stream::Block
    const mqtt::PublicationView& all = publish.publication;
    mqtt::PublicationView kept;
    kept.info.stamp_ms = loop_.node.shared.wall_time().of(all.info.stamp_ms);
    kept.info.expiry_ms = all.info.expiry_ms;
    kept.info.qos = all.info.qos;
    kept.info.retain = all.info.retain;
    kept.topic = all.topic;
    kept.properties = all.properties;
    kept.payload = all.payload;
    if (allows(loop_.node.shared.level(), Feature::stream_stamps))
      queue::put_stamp(kept, properties_, stamp_of(publish));
    return queue::add_message(pipeline.append, kept);
  }
  const bool is_delayed = pipeline.kind == queue::Kind::delayed;
  const std::uint8_t marks = pipeline.is_stream() ? queue::kMarksUnknown : queue::kUnmarked;
  if (!queue::has_envelopes(pipeline.kind)) {
    publish.publication.info.marks = marks;
    queue::add_message(pipeline.append, publish.publication);
    publish.publication.info.marks = queue::kMarksUnknown;
    return;
  }
  mqtt::PublicationView copy = publish.publication;
  mqtt::PublicationInfo& info = copy.info;
  properties_.clear();
  queue::put_envelope(properties_, stamp_of(publish), info,
                      is_delayed ? publish.author.generation : 0);
  copy.properties = properties_.append(copy.properties);
  info.marks = marks;
  if (is_delayed) info.retain = info.retains_later;
  if (!is_delayed)
    info.qos = codec::QoS::at_least_once;  // so that the sink acknowledges each message
  queue::add_message(pipeline.append, copy);
  if (!is_delayed) return;
  const std::uint64_t unix_ms = loop_.node.shared.wall_time().of(info.stamp_ms);
  const topic::Delayed delayed = topic::parse_delayed(copy.topic);
  queue::Append::Head& head = pipeline.append.heads.back();
  // Stamps are rounded down, and no message may come early.
  head.expiry_ms = info.stamp_ms + 1 + delayed.delay_ms(unix_ms);
  // Each user has its own lines, so that the messages of a banned one hold up no others.
  const Author& author = publish.author;
  const auto hash_of = [](std::string_view first, std::string_view second) {
    return Random(mqtt::persistent_epoch(first, second).node.value).next();
  };
  head.line =
      queue::DueOrder::line_of(hash_of({}, delayed.topic), hash_of(author.user, delayed.topic));
  // A new user does not inherit the count of a deleted one.
  head.author = queue::author_of(author.user, auth::number_of(author.generation));
  head.most = author.most_delayed;
}

const queue::Stamp& QueueAppends::stamp_of(const Publish& publish) {
  using queue::Stamps;
  if (stamp_) return *stamp_;
  // Ids are public. A sum of two hashes hides the counter, which would tell a reader how much
  // others publish, and the node's seed, which hash tables use, too.
  const auto hide = [](std::uint64_t secret) {
    return Random(secret).next() + Random(~secret).next();
  };
  if (last_id_ == 0) {
    last_id_ = loop_.node.seed;
    for (const std::uint64_t part : {loop_.now_ms, loop_.node.epoch.node.value,
                                     loop_.node.epoch.number.value, std::uint64_t{loop_.index}})
      last_id_ = hide(last_id_ + part);
  }
  Shared& shared = loop_.node.shared;
  const Stamps stamps{shared.rank(), shared.nodes()};
  const mqtt::PublicationView& message = publish.publication;
  const std::uint64_t time_us = shared.advance_time(Stamps::kTopics, [&](std::uint64_t last_us) {
    return stamps.next_us(last_us, message.info.stamp_ms, loop_.now_ms);
  });
  const std::uint64_t time_ms = time_us / 1000;
  std::uint64_t own_ms = time_ms;
  if (allows(shared.level(), Feature::stream_stamps)) {
    own_ms = shared.advance_time(
        mqtt::persistent_epoch(message.tenant, message.topic).node.value % Stamps::kTopics,
        [time_ms](std::uint64_t last_ms) { return Stamps::next_ms(last_ms, time_ms); });
  }
  return stamp_.emplace(hide(++last_id_), shared.wall_time().of(time_ms) * 1000 + time_us % 1000,
                        static_cast<std::uint16_t>(own_ms - time_ms), publish.author.client_id,
                        publish.author.user);
}

void QueueAppends::count_on_way(Pipeline& pipeline, std::size_t bytes,
                                session::Session* publisher) {
  pipeline.on_way += bytes;
  if (pipeline.on_way < pipeline.room || publisher == nullptr) return;
  if (pipeline.held.empty()) behind_.push_back(&pipeline);
  pipeline.held.push_back(
      {loop_.dispatch.back_pressure().pause(*publisher, dispatch::PauseReason::queue_behind),
       loop_.now_ms + loop_.node.options.mqtt.receiver_timeout_ms(), bytes});
  loop_.ready.watch_throttle = true;
}

void QueueAppends::expect(std::uint64_t number, const Publish& publish,
                          const dispatch::MatchEntry& match, session::Session& publisher) {
  const mqtt::PublicationView& publication = publish.publication;
  Expected expected{DeferredAck::credit_for(publication.size_bytes() + publish.author_bytes()), {}};
  find_pipelines(publish, match, expected.pipelines);
  for (Pipeline* pipeline : expected.pipelines) count_on_way(*pipeline, expected.bytes, &publisher);
  if (!expected.pipelines.empty()) expected_.emplace(number, std::move(expected));
}

void QueueAppends::forget_expected(std::uint64_t number) {
  const auto expected = expected_.extract(number);
  if (!expected) return;
  for (Pipeline* pipeline : expected.mapped().pipelines)
    pipeline->on_way -= expected.mapped().bytes;
}

void QueueAppends::send_rest() {
  for (Pipeline* pipeline : gathering_) {
    if (!pipeline->messages.empty()) submit(*pipeline);
  }
  gathering_.clear();
}

/// Without messages, the Append only asks how full the queue is.
void QueueAppends::submit(Pipeline& pipeline, QueueCalls::Done done) {
  if (pipeline.messages.empty()) pipeline.append = begin(pipeline.route);
  pipeline.append.refused = std::exchange(pipeline.refused, 0);
  ++pipeline.calls;
  pipeline.last_messages = pipeline.messages.size();
  pipeline.last_bytes = pipeline.append.block.size();
  blocks_[++last_block_] = {&pipeline,
                            pipeline.route,
                            pipeline.append.block.size(),
                            loop_.now_ms + kTimeoutMs,
                            std::exchange(pipeline.messages, {}),
                            std::move(done)};
  std::string partition;
  if (pipeline.is_stream())
    partition = stream::partition_id(topic::parse_stream(pipeline.id).name, pipeline.partition);
  const std::string& id = pipeline.is_stream() ? partition : pipeline.id;
  QueueCalls::Answered then = [this, block = last_block_](const Answer& answer) {
    // A block that has waited for its turn has its whole time once it is the oldest (P14).
    if (auto at = blocks_.upper_bound(given_up_); at != blocks_.end() && at->first == block &&
                                                  ++at != blocks_.end() &&
                                                  at->second.pipeline->is_in_line)
      at->second.give_up_ms = loop_.now_ms + kTimeoutMs;
    const auto ended = blocks_.extract(block);
    answered(ended.mapped(), answer);
    if (ended.mapped().done) ended.mapped().done();
  };
  if (pipeline.is_in_line)
    return lines_.call(pipeline.tenant, id, std::exchange(pipeline.append, {}), std::move(then));
  calls_.call(pipeline.tenant, id, std::exchange(pipeline.append, {}), std::move(then));
}

void QueueAppends::answered(const Block& block, const Answer& answer) {
  Pipeline& pipeline = *block.pipeline;
  if (--pipeline.calls == 0 && pipeline.messages.empty()) pipeline.is_in_line = false;
  pipeline.on_way -= block.bytes;
  pipeline.memory->remove(block.bytes);
  pipeline.room = own_part(answer.result == Answer::Result::done ? answer.amount : first_room());
  const auto lacks_room = [&block](std::uint32_t i) {
    return i < block.messages.size() && !block.messages[i].by_role;
  };
  if (answer.refuses && std::ranges::any_of(answer.left_out, lacks_room))
    warn_of_refusals(pipeline);
  pipeline.refuses = answer.refuses;
  pipeline.fill = answer.result == Answer::Result::no_queue ? queue::Fill{} : answer.fill;
  pipeline.heard_ms = loop_.now_ms;
  release(pipeline);
  if (answer.result == Answer::Result::no_queue && !pipeline.is_stream()) {
    ++loop_.stats.totals().stale_routes;
    calls_.change_route(RouteRequest::Kind::remove, pipeline.tenant, pipeline.id, {block.route});
  }
  for (std::uint32_t i = 0; i < block.messages.size(); ++i) {
    const Message& message = block.messages[i];
    PublishOutcome outcome;
    const bool is_invalid = answer.result == Answer::Result::invalid;  // too large for a command
    if (answer.result == Answer::Result::fenced) {
      outcome.reason = kEpochEnded;
    } else if (answer.result == Answer::Result::no_queue) {
      outcome.reason = ReasonCode::no_matching_subscribers;
      tell_tracer(pipeline, message, trace::What::dropped, ", which has ended");
    } else if (is_invalid || std::ranges::binary_search(answer.left_out, i)) {
      const bool refuses = message.is_told && (answer.refuses || is_invalid);
      outcome.refusal = message.over ? message.over
                        : is_invalid
                            ? refusal_by("the largest command", queue_holder(pipeline.id), true)
                        : message.by_role ? message.by_role
                                          : refusal_by_limit(pipeline, message.bytes);
      if (refuses) {
        outcome.reason = ReasonCode::quota_exceeded;
      } else {
        outcome.reason = kDropped;
        count_drop(pipeline, message.qos, outcome.refusal->why);
        loop_.workspace.most_affected.add(pipeline.tenant, pipeline.id);
      }
      tell_tracer(pipeline, message, refuses ? trace::What::refused : trace::What::dropped,
                  ", which has no room");
    }
    if (message.publish != 0) open_.answered(message.publish, outcome);
  }
}

/// Resumes paused publishers, oldest first, while the queue has room for one more message from
/// each. A publisher whose wait has timed out is resumed even without room.
void QueueAppends::release(Pipeline& pipeline) {
  if (pipeline.held.empty()) return;
  for (std::uint64_t used = pipeline.on_way; !pipeline.held.empty(); pipeline.held.pop_front()) {
    const Held& held = pipeline.held.front();
    if (used >= pipeline.room && held.until_ms > loop_.now_ms) return;
    used += held.bytes;
  }
  std::erase(behind_, &pipeline);
}

void QueueAppends::watch() {
  for (Pipeline* pipeline : std::vector(behind_)) {
    if (pipeline->held.front().until_ms <= loop_.now_ms) release(*pipeline);
    if (pipeline->calls > 0 || pipeline->on_way > 0 ||
        loop_.now_ms < pipeline->heard_ms + kAskForRoomMs)
      continue;
    submit(*pipeline);
  }
  if (!behind_.empty()) loop_.ready.watch_throttle = true;
}

void QueueAppends::tick() {
  for (auto at = blocks_.upper_bound(given_up_);
       at != blocks_.end() && is_overdue(loop_, at->second.give_up_ms); ++at) {
    given_up_ = at->first;
    for (Message& message : at->second.messages) {
      if (message.publish == 0 ||
          !open_.give_up(message.publish, queue_holder(at->second.pipeline->id)))
        continue;
      message.publish = 0;
      tell_tracer(*at->second.pipeline, message, trace::What::refused,
                  ", which does not answer: its range may have no leader");
    }
  }
  send_rest();
  if (loop_.now_ms < sweep_ms_) return;
  sweep_ms_ = loop_.now_ms + kSweepPipelinesMs;
  for (const auto& [key, pipeline] : pipelines_) {
    if (pipeline->refused > 0 && pipeline->calls == 0) submit(*pipeline);
  }
  last_ = nullptr;
  std::erase_if(pipelines_, [this](const auto& one) {
    const Pipeline& pipeline = *one.second;
    return pipeline.calls == 0 && pipeline.on_way == 0 && pipeline.held.empty() &&
           pipeline.heard_ms + (pipeline.is_declared ? kForgetDeclaredMs : kForgetPipelineMs) <=
               loop_.now_ms;
  });
}

void QueueAppends::tell_tracer(const Pipeline& pipeline, const Message& message, trace::What what,
                               const char* words) {
  if (!message.traced) return;
  loop_.tell_tracer(what, pipeline.tenant, *message.traced, {},
                    (pipeline.is_stream() ? "for the stream " : "for the queue ") +
                        queue::shown_id(pipeline.id, pipeline.changed_filter) + words);
}

}  // namespace skald::broker
