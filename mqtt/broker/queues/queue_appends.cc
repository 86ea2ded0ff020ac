#include "mqtt/broker/queues/queue_appends.h"

#include <algorithm>

#include "config/base/random.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/publication_codec.h"
#include "mqtt/queue/block.h"
#include "mqtt/queue/guards.h"
#include "mqtt/sink/envelope.h"
#include "mqtt/topic/topic.h"

namespace skald::broker {

using codec::ReasonCode;
using queue::Answer;

namespace {

/// The minimum interval between polls of a queue's free room. Each poll costs a Raft commit.
constexpr mqtt::TimeMs kAskForRoomMs = 20;
constexpr mqtt::TimeMs kForgetPipelineMs = 5000;
constexpr mqtt::TimeMs kLogRefusalsMs = 10'000;

}  // namespace

queue::Append QueueAppends::begin(std::uint64_t route) const {
  return {
      .route = route,
      .group_bytes = group_bytes_,
      .timeout_ms = static_cast<std::uint32_t>(loop_.node.options.mqtt.slow_receiver_timeout_ms),
      .room = loop_.queues_full ? queue::Append::Room::passing : queue::Append::Room::any};
}

std::uint64_t QueueAppends::own_part(std::uint64_t room) const {
  return room == 0 ? 0
                   : (room - 1) / (std::uint64_t{loop_.node.loops} * loop_.node.shared.nodes()) + 1;
}

QueueAppends::Pipeline& QueueAppends::pipeline_of(std::string_view tenant,
                                                  const dist::QueueReceiver& queue) {
  auto at = pipelines_.find({tenant, queue.queue});
  if (at == pipelines_.end()) {
    auto made = std::make_unique<Pipeline>();
    made->tenant = tenant;
    made->id = queue.queue;
    made->room = own_part(queue.declared ? UINT64_MAX : group_bytes_ / 4);
    at = pipelines_.try_emplace({made->tenant, made->id}, std::move(made)).first;
  }
  Pipeline& pipeline = *at->second;
  if (pipeline.route != queue.incarnation && !pipeline.messages.empty()) submit(pipeline);
  pipeline.route = queue.incarnation;
  return pipeline;
}

bool QueueAppends::admits_copies(const Outgoing& outgoing, std::size_t queues) {
  const mqtt::PublicationView& publication = outgoing.publication;
  const std::size_t bytes =
      calls_.waiting_bytes() + gathered_bytes_ + (queues - 1) * publication.size_bytes();
  if (bytes > kCopiesBytes / 8 && outgoing.publisher != nullptr)
    open_.pause_publisher(outgoing.publish, *outgoing.publisher,
                          dispatch::PauseReason::many_queues);
  if (bytes <= kCopiesBytes) return true;
  const bool is_told = publication.info.qos != codec::QoS::at_most_once && !outgoing.is_will;
  TenantStats& stats = loop_.stats.of(publication.tenant);
  ++(is_told ? stats.refused_by_limits : stats.dropped_fan_out);
  loop_.tell_tracer(is_told ? trace::What::refused : trace::What::dropped, publication.tenant,
                    publication, {}, "the copies for its groups exceed the fan-out limit in bytes");
  if (is_told) {
    open_.await(outgoing.publish);
    open_.answered(outgoing.publish, ReasonCode::quota_exceeded);
  }
  return false;
}

void QueueAppends::send(const Outgoing& outgoing) {
  std::vector<const dist::QueueReceiver*>& queues = loop_.dispatch.queues();
  if (queues.size() > 1 && !admits_copies(outgoing, queues.size())) return queues.clear();
  const mqtt::PublicationView& publication = outgoing.publication;
  std::size_t added = 0;
  for (const dist::QueueReceiver* queue : queues) {
    if (publication.info.qos != codec::QoS::at_most_once ||
        (!loop_.disk_full && calls_.waiting_bytes() <= kUnawaitedBytes)) {
      add(pipeline_of(publication.tenant, *queue), outgoing, added++);
      continue;
    }
    ++loop_.stats.of(publication.tenant).traffic.dropped_qos0_slow;
    loop_.tell_tracer(trace::What::dropped, publication.tenant, publication, {},
                      "QoS 0, and queues cannot store it now");
  }
  queues.clear();
}

/// Adds the message to the queue's next Append. If the tenant's quota is full, the message is sent
/// anyway, marked Room::none. It may be a duplicate of a stored message, which only the queue can
/// tell. The queue refuses or drops any new message with that mark.
void QueueAppends::add(Pipeline& pipeline, const Outgoing& outgoing, std::size_t earlier) {
  const std::optional<std::uint64_t> reserved =
      limits_.room_in_queue(pipeline.tenant, outgoing.publication.size_bytes(), earlier);
  const bool had_room = pipeline.append.room != queue::Append::Room::none;
  if (!pipeline.messages.empty() && had_room != reserved.has_value()) submit(pipeline);
  const mqtt::PublicationInfo& info = outgoing.publication.info;
  if (pipeline.messages.empty()) {
    pipeline.append = begin(pipeline.route);
    if (!reserved) pipeline.append.room = queue::Append::Room::none;
    gathering_.push_back(&pipeline);
  }
  if (outgoing.once) {
    // A will is deduplicated under a publisher id of its own, because later publishes of the
    // session may arrive first.
    mqtt::Publisher publisher = info.publisher;
    if (outgoing.is_will) publisher.session = ~publisher.session;
    pipeline.append.once.push_back({static_cast<std::uint32_t>(pipeline.messages.size()), publisher,
                                    info.sequence, outgoing.done_below});
  }
  if (sink::is_sink_queue(pipeline.id)) {
    queue::add_message(pipeline.append, for_sink(outgoing));
  } else {
    queue::add_message(pipeline.append, outgoing.publication);
  }
  Message& message = pipeline.messages.emplace_back();
  message.reserved = static_cast<std::uint32_t>(reserved.value_or(0));
  message.is_told = info.qos != codec::QoS::at_most_once;
  if (SKALD_GUARD(queue::Guard::kAppendAwaited)) open_.await(message.publish = outgoing.publish);
  if (loop_.is_traced()) [[unlikely]] {
    message.traced = outgoing.publication.share();
    tell_tracer(pipeline, message, trace::What::queued, "");
  }
  const std::size_t bytes = pipeline.append.heads.back().bytes;
  gathered_bytes_ += bytes;
  count_on_way(pipeline, bytes, outgoing.publisher);
  if (queue::is_full(pipeline.append)) submit(pipeline);
}

/// Copies the publication for a sink, adding an envelope with its id, time and publisher. The copy
/// always has QoS 1, so that the sink acknowledges each message.
mqtt::PublicationView QueueAppends::for_sink(const Outgoing& outgoing) {
  if (last_id_ == 0) {
    // Choose a random first message id. It is the sum of two hashes, so that the node's seed cannot
    // be recovered from the ids, which are public. The seed must stay secret, because hash tables
    // use it, too.
    const std::uint64_t seed = loop_.node.seed;
    last_id_ =
        Random(seed + loop_.now_ms).next() + Random(~seed ^ loop_.node.epoch.number.value).next();
  }
  mqtt::PublicationView copy = outgoing.publication;
  const WallTime wall = loop_.node.shared.wall_time();
  const sink::Id id(wall.of(loop_.now_ms), loop_.index, ++last_id_);
  sink::Envelope envelope{id.text(), wall.of(copy.info.stamp_ms),
                          static_cast<std::uint8_t>(copy.info.qos), copy.info.retain};
  if (outgoing.publisher != nullptr) {
    envelope.client_id = outgoing.publisher->client_id();
    envelope.user = Connection::of(*outgoing.publisher).identity()->user;
  } else if (author_.publisher == copy.info.publisher) {
    envelope.client_id = author_.client_id;
    envelope.user = author_.user;
  }
  properties_.clear();
  sink::put_envelope(properties_, envelope);
  copy.properties = properties_.append(copy.properties);
  copy.info.qos = codec::QoS::at_least_once;
  return copy;
}

void QueueAppends::name_will(const inbox::PublishWill& will, std::uint64_t held) {
  Author& author = held == 0 ? author_ : expected_[held].author;
  author = {will.publication->info().publisher, will.name.client_id, will.user};
}

void QueueAppends::add_dead_letter(session::Session& sink) {
  const mqtt::PublicationView& carrier = loop_.workspace.publication;
  const dist::QueueReceiver* queue = loop_.dispatch.declared(sink.tenant(), carrier.topic);
  Reader reader(carrier.payload);
  mqtt::PublicationView letter;
  if (queue == nullptr || !mqtt::read_publication(reader, letter))
    return open_.refuse(sink, ReasonCode::quota_exceeded, "the dead letter cannot be stored");
  letter.info = carrier.info;
  letter.tenant = carrier.tenant;
  // A dead letter needs an envelope, so that it can be requeued.
  sink::Envelope envelope;
  if (auto rest = letter.properties; !sink::take_envelope(rest, envelope))
    letter = for_sink({letter});
  const std::uint64_t publish = open_.open(open_.defer(sink));
  queue::Append append = begin(queue->incarnation);
  // Ignore the node's and the tenant's space limits, because the message only moves between queues.
  // Otherwise a backlog that has used up the space could never drain.
  append.room = queue::Append::Room::any;
  queue::add_message(append, letter);
  calls_.call(
      sink.tenant(), queue->queue, std::move(append), [this, publish](const Answer& answer) {
        const bool is_stored =
            answer.result == Answer::Result::done && (!answer.refuses || answer.left_out.empty());
        open_.answered(publish, is_stored ? ReasonCode::success : ReasonCode::quota_exceeded);
      });
}

void QueueAppends::count_on_way(Pipeline& pipeline, std::size_t bytes,
                                session::Session* publisher) {
  pipeline.on_way += bytes;
  if (pipeline.on_way < pipeline.room || publisher == nullptr) return;
  if (pipeline.held.empty()) behind_.push_back(&pipeline);
  pipeline.held.push_back(
      {loop_.dispatch.back_pressure().pause(*publisher, dispatch::PauseReason::queue_behind),
       loop_.now_ms + loop_.node.options.mqtt.slow_receiver_timeout_ms, bytes});
  loop_.ready.watch_throttle = true;
}

void QueueAppends::expect(std::uint64_t number, const mqtt::PublicationView& publication,
                          session::Session& publisher) {
  for (const dist::QueueReceiver* queue : loop_.dispatch.queues_for(publication)) {
    Expected& expected = expected_[number];
    if (sink::is_sink_queue(queue->queue)) {
      expected.author = {publication.info.publisher, publisher.client_id(),
                         Connection::of(publisher).identity()->user};
    }
    expected.bytes = ClientPublish::credit_for(publication.size_bytes());
    expected.pipelines.push_back(&pipeline_of(publication.tenant, *queue));
    count_on_way(*expected.pipelines.back(), expected.bytes, &publisher);
  }
}

void QueueAppends::forget_expected(std::uint64_t number) {
  const auto expected = expected_.extract(number);
  if (!expected) return;
  author_ = std::move(expected.mapped().author);
  for (Pipeline* pipeline : expected.mapped().pipelines)
    pipeline->on_way -= expected.mapped().bytes;
}

void QueueAppends::send_rest() {
  for (Pipeline* pipeline : gathering_) {
    if (!pipeline->messages.empty()) submit(*pipeline);
  }
  gathering_.clear();
}

void QueueAppends::submit(Pipeline& pipeline) {
  ++pipeline.calls;
  gathered_bytes_ -= pipeline.append.block.size();
  blocks_[++last_block_] = {&pipeline, pipeline.route, pipeline.append.block.size(),
                            loop_.now_ms + kTimeoutMs, std::exchange(pipeline.messages, {})};
  calls_.call(pipeline.tenant, pipeline.id, std::exchange(pipeline.append, {}),
              [this, block = last_block_](const Answer& answer) {
                answered(blocks_.extract(block).mapped(), answer);
              });
}

void QueueAppends::answered(const Block& block, const Answer& answer) {
  Pipeline& pipeline = *block.pipeline;
  --pipeline.calls;
  pipeline.on_way -= block.bytes;
  pipeline.room =
      own_part(answer.result == Answer::Result::done ? answer.amount : group_bytes_ / 4);
  if (answer.refuses && !answer.left_out.empty() && loop_.now_ms >= pipeline.warn_ms) {
    pipeline.warn_ms = loop_.now_ms + kLogRefusalsMs;
    loop_.ready.notices.push_back(
        {Notice::Level::warning,
         "the queue " + std::string(topic::parse_filter(pipeline.id).group) + " of the tenant " +
             pipeline.tenant + " has no room, and refuses publishes"});
  }
  pipeline.heard_ms = loop_.now_ms;
  release(pipeline);
  if (answer.result == Answer::Result::no_queue) {
    ++loop_.stats.totals().stale_routes;
    calls_.change_route(RouteRequest::Kind::remove, pipeline.tenant, pipeline.id, {block.route});
  }
  for (std::uint32_t i = 0; i < block.messages.size(); ++i) {
    const Message& message = block.messages[i];
    limits_.release_in_queues(pipeline.tenant, message.reserved);
    ReasonCode reason = ReasonCode::success;
    const bool is_invalid = answer.result == Answer::Result::invalid;  // too large for a command
    if (answer.result == Answer::Result::fenced) {
      reason = kEpochEnded;
    } else if (answer.result == Answer::Result::no_queue) {
      reason = ReasonCode::no_matching_subscribers;
      tell_tracer(pipeline, message, trace::What::dropped, ", which has ended");
    } else if (is_invalid || std::ranges::binary_search(answer.left_out, i)) {
      const bool refuses = message.is_told && (answer.refuses || is_invalid);
      if (refuses) {
        reason = ReasonCode::quota_exceeded;
      } else {
        ++loop_.stats.of(pipeline.tenant).dropped_group_full;
        loop_.workspace.most_affected.add(pipeline.tenant, pipeline.id);
      }
      tell_tracer(pipeline, message, refuses ? trace::What::refused : trace::What::dropped,
                  ", which has no room");
    }
    if (message.publish != 0) open_.answered(message.publish, reason);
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
    pipeline->append = begin(pipeline->route);
    submit(*pipeline);
  }
  if (!behind_.empty()) loop_.ready.watch_throttle = true;
}

void QueueAppends::tick() {
  for (auto at = blocks_.upper_bound(given_up_);
       at != blocks_.end() && at->second.give_up_ms <= loop_.now_ms; ++at) {
    given_up_ = at->first;
    for (Message& message : at->second.messages) {
      if (message.publish == 0 || !open_.give_up(message.publish)) continue;
      message.publish = 0;
      tell_tracer(*at->second.pipeline, message, trace::What::refused,
                  ", which does not answer: its range may have no leader");
    }
  }
  send_rest();
  std::erase_if(pipelines_, [this](const auto& one) {
    const Pipeline& pipeline = *one.second;
    return pipeline.calls == 0 && pipeline.on_way == 0 && pipeline.held.empty() &&
           pipeline.heard_ms + kForgetPipelineMs <= loop_.now_ms;
  });
}

void QueueAppends::tell_tracer(const Pipeline& pipeline, const Message& message, trace::What what,
                               const char* words) {
  if (!message.traced) return;
  loop_.tell_tracer(what, pipeline.tenant, *message.traced, {},
                    "for the queue " + pipeline.id + words);
}

}  // namespace skald::broker
