#include "mqtt/broker/queues/queue_appends.h"

#include <algorithm>

#include "config/base/random.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/publication_codec.h"
#include "mqtt/queue/block.h"
#include "mqtt/queue/cost.h"
#include "mqtt/queue/guards.h"
#include "mqtt/tenant/budget_guards.h"
#include "mqtt/topic/topic.h"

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
constexpr mqtt::TimeMs kLogRefusalsMs = 10'000;

bool is_rule(const session::Session& publisher) {
  return Connection::of(publisher).identity()->kind == auth::ClientKind::rule;
}

/// Counts a message of QoS 0 as written, unless its tenant writes too fast. Even one that its queue
/// drops goes through the log.
bool keeps_pace(LoopState& loop, const mqtt::PublicationView& publication) {
  StorageAccounts::Account& account = loop.accounts.of(publication.tenant);
  if (account.writes_too_fast(tenant::Place::inboxes)) return false;
  account.count_written(publication.size_bytes(), tenant::Place::inboxes, loop.all_loops());
  return true;
}

}  // namespace

queue::Append QueueAppends::begin(std::uint64_t route) const {
  return {
      .route = route,
      .group_bytes = group_bytes_,
      .timeout_ms = static_cast<std::uint32_t>(loop_.node.options.mqtt.slow_receiver_timeout_ms)};
}

std::uint64_t QueueAppends::own_part(std::uint64_t room) const {
  return room == 0 ? 0 : (room - 1) / loop_.all_loops() + 1;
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
    made->partition = partition;
    made->memory = &memory_.of(tenant);
    made->room = own_part(queue.declared ? UINT64_MAX : group_bytes_ / 4);
    at = pipelines_.try_emplace({partition, made->tenant, made->id}, std::move(made)).first;
  }
  Pipeline& pipeline = *(last_ = at->second.get());
  if (pipeline.route == queue.incarnation) return pipeline;
  if (!pipeline.messages.empty()) submit(pipeline);
  pipeline.route = queue.incarnation;
  pipeline.is_declared = queue.declared;
  pipeline.heard_ms = 0;
  pipeline.fill.reset();
  return pipeline;
}

// -- room

bool QueueAppends::Pipeline::takes(std::uint64_t bytes, std::uint64_t more,
                                   tenant::Amount tenant_room) const {
  const std::uint64_t size = fill->bytes + more;
  if (size + bytes > fill->max_bytes) return !refuses;  // one that drops grows no further
  return StorageAccounts::share_of(tenant_room, queue::cost_of_message(id))
             .exceeds(size, fill->messages) ||
         (fill->has_consumers && id != queue::kDelayedId && size < queue::kPassingBytes) ||
         !SKALD_GUARD(budget::Guard::kQueueShare);
}

std::optional<bool> QueueAppends::has_room(const mqtt::PublicationView& publication,
                                           const dist::QueueReceiver& queue, tenant::Amount room,
                                           bool has_asked) {
  if (!SKALD_GUARD(budget::Guard::kRefusedFirst)) return true;
  Pipeline& pipeline = pipeline_of(publication, queue);
  const bool has_share = room != tenant::Amount{};
  const bool is_fresh =
      pipeline.heard_ms != 0 && (has_asked || loop_.now_ms < pipeline.heard_ms + kStaysFullMs);
  if (!is_fresh && (!has_share || (pipeline.heard_ms == 0 && queue.declared))) return std::nullopt;
  if (!pipeline.fill) return has_share;
  const std::size_t bytes = publication.size_bytes();
  if (pipeline.takes(bytes, pipeline.on_way, room)) return true;
  if (!has_asked && (!is_fresh || pipeline.takes(bytes, 0, room))) return std::nullopt;
  ++pipeline.refused;
  warn_of_refusals(pipeline);
  return false;
}

void QueueAppends::ask(const mqtt::PublicationView& publication, const dist::QueueReceiver& queue,
                       QueueCalls::Done done) {
  submit(pipeline_of(publication, queue), std::move(done));
}

bool QueueAppends::spend_fan_out(const mqtt::PublicationView& publication,
                                 std::span<const dispatch::SharedTarget> groups) {
  std::size_t earlier = 0;
  return std::ranges::all_of(groups, [&](const dispatch::SharedTarget& target) {
    const auto& queue = target.group->queue;
    return !queue || !pipeline_of(publication, *queue).refuses ||
           limits_.spend_fan_out(publication.tenant, publication.size_bytes(), earlier++);
  });
}

/// The room for a message that has passed no admission: one of QoS 0, a will or a presence event.
queue::Append::Room QueueAppends::room_for(const Pipeline& pipeline, const Outgoing& outgoing,
                                           std::size_t queues) {
  using Room = queue::Append::Room;
  constexpr auto kPlace = tenant::Place::inboxes;
  StorageAccounts::Account& account = loop_.accounts.of(pipeline.tenant);
  const std::size_t bytes = outgoing.publication.size_bytes();
  const tenant::Amount each = queue::cost_of_message(pipeline.id);
  // The account does not know the bytes of earlier messages of this kind that are on their way.
  const tenant::Amount cost = tenant::kDiskByte * pipeline.memory->held() - account.under_way +
                              tenant::kDiskByte * bytes + each * queues;
  if (!account.allows_burst(cost, kPlace, loop_.all_loops()))
    return outgoing.is_will && cost.fits(StorageAccounts::kSmall) ? Room::passing : Room::none;
  if (outgoing.is_will) return Room::any;
  // A delayed message costs much, so a loop counts only on its part of the tenant's room.
  const bool is_delayed = pipeline.id == queue::kDelayedId;
  const bool fits = account.has_certain_room(cost, kPlace, is_delayed ? loop_.all_loops() : 1) &&
                    (!pipeline.fill || StorageAccounts::share_of(account.room(kPlace).share, each)
                                           .exceeds(pipeline.fill->bytes, pipeline.fill->messages));
  if (fits) return Room::any;
  return is_delayed ? Room::none : Room::passing;
}

void QueueAppends::warn_of_refusals(Pipeline& pipeline) {
  if (loop_.now_ms < pipeline.warn_ms) return;
  pipeline.warn_ms = loop_.now_ms + kLogRefusalsMs;
  const std::string what = pipeline.is_stream()
                               ? "stream " + std::string(topic::parse_stream(pipeline.id).name)
                               : "queue " + std::string(topic::parse_filter(pipeline.id).group);
  loop_.ready.notices.push_back(
      {Notice::Level::warning, "the " + what + " of the tenant " + pipeline.tenant +
                                   " has no room, and refuses publishes"});
}

// -- appending

/// Each queue needs its own copy of a publish. Above an eighth of the tenant's share, the publisher
/// is paused. If the extra copies do not fit, a message that has passed no admission is dropped.
bool QueueAppends::admits_copies(const Outgoing& outgoing, std::size_t queues) {
  const mqtt::PublicationView& publication = outgoing.publication;
  const tenant::Pool::Holder& memory = memory_.of(publication.tenant);
  const std::uint64_t share = memory.held() + memory.room();
  const std::uint64_t bytes = memory.held() + (queues - 1) * publication.size_bytes();
  if (bytes > share / 8 && outgoing.publisher != nullptr)
    open_.pause_publisher(outgoing.publish, *outgoing.publisher,
                          dispatch::PauseReason::many_queues);
  if (bytes <= share || outgoing.is_admitted()) return true;
  ++loop_.stats.of(publication.tenant).dropped_fan_out;
  loop_.tell_tracer(trace::What::dropped, publication.tenant, publication, {}, kTooManyCopies);
  return false;
}

bool QueueAppends::leaves_out(const mqtt::PublicationView& publication,
                              const session::Session* publisher,
                              const dist::QueueReceiver& queue) const {
  const bool is_row = publisher != nullptr && publisher->shell != nullptr
                          ? is_rule(*publisher)
                          : author_.is_rule && author_.publisher == publication.info.publisher;
  return is_row && loop_.dispatch.is_of_rule(publication.tenant, queue.queue);
}

void QueueAppends::send(const Outgoing& outgoing) {
  std::vector<const dist::QueueReceiver*>& queues = loop_.dispatch.queues();
  std::erase_if(queues, [&](const dist::QueueReceiver* queue) {
    return leaves_out(outgoing.publication, outgoing.publisher, *queue);
  });
  if (queues.size() > 1 && !admits_copies(outgoing, queues.size())) return queues.clear();
  const mqtt::PublicationView& publication = outgoing.publication;
  std::size_t added = 0;
  for (const dist::QueueReceiver* queue : queues) {
    if (publication.info.qos != codec::QoS::at_most_once ||
        (!loop_.cannot_commit && memory_.of(publication.tenant).room() > 0 &&
         (outgoing.is_will || keeps_pace(loop_, publication)))) {
      add(pipeline_of(publication, *queue), outgoing, added++);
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
  using Room = queue::Append::Room;
  const mqtt::PublicationInfo& info = outgoing.publication.info;
  const std::size_t size = outgoing.publication.size_bytes();
  const bool is_admitted = outgoing.is_admitted();
  Room room =
      is_admitted ? Room::any : room_for(pipeline, outgoing, loop_.dispatch.queues().size());
  if (room == Room::none) {  // not even the log has room
    ++loop_.stats.of(pipeline.tenant).dropped_group_full;
    return loop_.tell_tracer(trace::What::dropped, pipeline.tenant, outgoing.publication, {},
                             StorageAccounts::kUsedUp);
  }
  if (is_admitted && pipeline.is_declared && SKALD_GUARD(budget::Guard::kRefusedFirst))
    room = Room::admitted;
  std::optional<std::uint64_t> reserved;
  if (limits_.empty() || (is_admitted && pipeline.refuses) ||
      limits_.spend_fan_out(pipeline.tenant, size, earlier)) {
    reserved = limits_.room_in_queue(pipeline.tenant, size);
    if (!reserved && !is_admitted) room = Room::none;
  } else {
    room = Room::none;
  }
  if (!pipeline.messages.empty() && pipeline.append.room != room) submit(pipeline);
  if (pipeline.messages.empty()) {
    pipeline.append = begin(pipeline.route);
    pipeline.append.room = room;
    if (pipeline.marks != queue::kUnmarked && !pipeline.is_stream())
      pipeline.marks = marks_for(pipeline.tenant, pipeline.id, queue::kUnmarked);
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
  add_copy(pipeline, outgoing);
  Message& message = pipeline.messages.emplace_back();
  message.reserved = static_cast<std::uint32_t>(reserved.value_or(0));
  message.is_told = info.qos != codec::QoS::at_most_once;
  if (!message.is_told)  // admission has reserved for the others
    loop_.accounts.of(pipeline.tenant).under_way += queue::cost_of_message(pipeline.id);
  if (SKALD_GUARD(queue::Guard::kAppendAwaited)) open_.await(message.publish = outgoing.publish);
  if (loop_.is_traced()) [[unlikely]] {
    message.traced = outgoing.publication.share();
    tell_tracer(pipeline, message, trace::What::queued, "");
  }
  const std::size_t bytes = pipeline.append.heads.back().bytes;
  pipeline.memory->add(bytes);
  count_on_way(pipeline, bytes, outgoing.publisher);
  if (queue::is_full(pipeline.append)) submit(pipeline);
}

void QueueAppends::add_copy(Pipeline& pipeline, const Outgoing& outgoing) {
  if (pipeline.is_stream()) {  // see stream::Block
    const mqtt::PublicationView& all = outgoing.publication;
    mqtt::PublicationView kept;
    kept.info.stamp_ms = loop_.node.shared.wall_time().of(all.info.stamp_ms);
    kept.info.expiry_ms = all.info.expiry_ms;
    kept.info.qos = all.info.qos;
    kept.info.retain = all.info.retain;
    kept.topic = all.topic;
    kept.properties = all.properties;
    kept.payload = all.payload;
    return queue::add_message(pipeline.append, kept);
  }
  const bool is_delayed = pipeline.id == queue::kDelayedId;
  if (!is_delayed && queue::kind_of(pipeline.id) != queue::Kind::sink) {
    outgoing.publication.info.marks = pipeline.marks;
    queue::add_message(pipeline.append, outgoing.publication);
    outgoing.publication.info.marks = queue::kMarksUnknown;
    return;
  }
  mqtt::PublicationView copy = with_envelope(outgoing, pipeline.stamps);
  mqtt::PublicationInfo& info = copy.info;
  info.marks = pipeline.marks;
  if (is_delayed) info.retain = info.retains_later;
  if (!is_delayed)
    info.qos = codec::QoS::at_least_once;  // so that the sink acknowledges each message
  queue::add_message(pipeline.append, copy);
  if (!is_delayed) return;
  const std::uint64_t unix_ms = loop_.node.shared.wall_time().of(info.stamp_ms);
  // Stamps are rounded down, and no message may come early.
  pipeline.append.heads.back().expiry_ms =
      info.stamp_ms + 1 + topic::parse_delayed(copy.topic).delay_ms(unix_ms);
}

/// Copies the publication, adding an envelope with its id, time and publisher.
mqtt::PublicationView QueueAppends::with_envelope(const Outgoing& outgoing, queue::Stamps& stamps) {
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
  const queue::Id id(wall.of(loop_.now_ms), loop_.index, ++last_id_);
  const std::uint64_t time_us = stamps.next_us(copy.info.stamp_ms, Random(last_id_).next());
  queue::Envelope envelope{id.text(), wall.of(time_us / 1000),
                           static_cast<std::uint8_t>(copy.info.qos), copy.info.retain};
  envelope.micros = static_cast<std::uint16_t>(time_us % 1000);
  if (outgoing.publisher != nullptr && outgoing.publisher->shell != nullptr) {
    envelope.client_id = outgoing.publisher->client_id();
    envelope.user = Connection::of(*outgoing.publisher).identity()->user;
  } else if (author_.publisher == copy.info.publisher) {
    envelope.client_id = author_.client_id;
    envelope.user = author_.user;
  }
  properties_.clear();
  queue::put_envelope(properties_, envelope);
  copy.properties = properties_.append(copy.properties);
  return copy;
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
  queue::Envelope envelope;
  queue::Stamps stamps;
  if (auto rest = letter.properties; !queue::take_envelope(rest, envelope))
    letter = with_envelope({letter}, stamps);
  letter.info.marks = marks_for(sink.tenant(), queue->queue, queue::kUnmarked + 1);
  const std::uint64_t publish = open_.open(open_.defer(sink));
  queue::Append append = begin(queue->incarnation);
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
    if (queue::kind_of(queue->queue) == queue::Kind::sink || queue->queue == queue::kDelayedId) {
      expected.author = {publication.info.publisher, publisher.client_id(),
                         Connection::of(publisher).identity()->user, is_rule(publisher)};
    }
    if (leaves_out(publication, &publisher, *queue)) continue;
    expected.bytes = ClientPublish::credit_for(publication.size_bytes());
    expected.pipelines.push_back(&pipeline_of(publication, *queue));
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

/// Without messages, the Append only asks how full the queue is.
void QueueAppends::submit(Pipeline& pipeline, QueueCalls::Done done) {
  if (pipeline.messages.empty()) pipeline.append = begin(pipeline.route);
  pipeline.append.refused = std::exchange(pipeline.refused, 0);
  ++pipeline.calls;
  blocks_[++last_block_] = {&pipeline, pipeline.route, pipeline.append.block.size(),
                            loop_.now_ms + kTimeoutMs, std::exchange(pipeline.messages, {})};
  const std::string id =
      pipeline.is_stream()
          ? stream::partition_id(topic::parse_stream(pipeline.id).name, pipeline.partition)
          : pipeline.id;
  calls_.call(pipeline.tenant, id, std::exchange(pipeline.append, {}),
              [this, block = last_block_, done = std::move(done)](const Answer& answer) {
                answered(blocks_.extract(block).mapped(), answer);
                if (done) done();
              });
}

void QueueAppends::answered(const Block& block, const Answer& answer) {
  Pipeline& pipeline = *block.pipeline;
  --pipeline.calls;
  pipeline.on_way -= block.bytes;
  pipeline.memory->remove(block.bytes);
  if (const auto untold = std::ranges::count(block.messages, false, &Message::is_told)) {
    StorageAccounts::release(
        {&loop_.accounts.of(pipeline.tenant), queue::cost_of_message(pipeline.id) * untold});
  }
  pipeline.room =
      own_part(answer.result == Answer::Result::done ? answer.amount : group_bytes_ / 4);
  if (answer.refuses && !answer.left_out.empty()) warn_of_refusals(pipeline);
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
        reason = kDropped;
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
  loop_.tell_tracer(
      what, pipeline.tenant, *message.traced, {},
      (pipeline.is_stream() ? "for the stream " : "for the queue ") + pipeline.id + words);
}

}  // namespace skald::broker
