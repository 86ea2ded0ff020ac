#include "mqtt/broker/loop/loop_state.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "mqtt/broker/loop/guards.h"

namespace skald::broker {

using session::Session;

namespace {

/// More copies than this could not be stored before their publishes time out.
constexpr std::uint64_t kTransitBytesMax = 400 << 20;
constexpr std::uint64_t kAllowanceBytesMax = 8 << 20;

dispatch::Dispatch::Options dispatch_options(const Node& node, std::uint16_t loop) {
  const config::MqttOptions& mqtt = node.options.mqtt;
  return {.loop = loop,
          .loops = node.loops,
          .epoch = node.epoch,
          .seed = node.seed + loop,
          .alone = node.is_alone() || !SKALD_GUARD(Guard::kKnownAgain),
          .back_pressure = {.slow_receiver_timeout_ms = mqtt.receiver_timeout_ms(),
                            .publisher_credit_bytes = mqtt.publisher_credit,
                            .waits_for_qos0 = mqtt.waits_for_qos0()},
          .fleet_above = node.fleet.above};
}

}  // namespace

LoopState::LoopState(const Node& of, std::uint16_t loop, mqtt::TimeMs now, LoopClient::Calls calls)
    : node(of),
      index(loop),
      now_ms(now),
      dispatch(dispatch_options(node, index), workspace, node.receivers),
      commits(std::uint64_t{1000} * node.options.store.commit_interval_ms,
              node.is_alone() ? route::CommitInterval::Stage::loop_alone
                              : route::CommitInterval::Stage::loop),
      stats(node.shared, node.client_log, workspace.symptoms, now_ms),
      authority({node, index, now_ms, ready, stats}),
      rights({node, index, now_ms, workspace, dispatch, ready, stats, calls}),
      tracer(now_ms),
      calls_(calls) {
  workspace.receive_rights = &rights;
  // The allowance covers the messages that a loop's publishers have under way when they are paused.
  const auto allowance = std::min<std::uint64_t>(
      dispatch::BackPressure::kCreditsOfLoop * node.options.mqtt.publisher_credit,
      kAllowanceBytesMax);
  const std::uint64_t bytes = node.queue_memory_bytes / node.loops;
  workspace.delivery_memory.resize(bytes, allowance);
  unwritten_bytes_max_ = bytes / 8;
  workspace.pool.keep_at_most(unwritten_bytes_max_);  // spare buffers fill up unnoticed
  transit_memory.resize(std::min(bytes / 2, kTransitBytesMax), allowance);
}

std::vector<Session*> LoopState::flush_pressed() {
  std::vector<Session*> pressed = dispatch.take_pressed();
  for (Session* receiver : pressed) calls_.flush(LoopClient::of(*receiver));
  return pressed;
}

void LoopState::flush_large() {
  workspace.pool.large_bytes_taken = 0;
  // By index, because a flush may append to the list.
  for (std::size_t i = 0; i < dispatch.dirty().size(); ++i) {
    Session* receiver = dispatch.dirty()[i];
    // Not by the buffer's size: a publisher's few acks may lie in a large spare one, and should
    // leave only after its messages have gone to the other loops.
    if (receiver != nullptr && receiver->output().size() > session::BufferPool::kLargeFrom / 4)
      calls_.flush(LoopClient::of(*receiver));
  }
}

void LoopState::hold_for_pressed(Session& publisher) {
  const std::vector<Session*> pressed = flush_pressed();
  if (publisher.state() == Session::State::connected) dispatch.settle(publisher, pressed, now_ms);
}

void LoopState::hold_for_pressed(const dispatch::RemotePublisher& publisher) {
  const std::vector<Session*> pressed = flush_pressed();
  if (publisher.session != 0 && SKALD_GUARD(Guard::kHeldAcrossNodes)) {
    dispatch.settle(publisher, pressed, now_ms);
  }
}

void LoopState::send_batches(Session* publisher) {
  auto batches = dispatch.take_batches(publisher);
  if (ready.batches.empty()) {
    ready.batches = std::move(batches);
  } else {
    ready.batches.insert(ready.batches.end(), std::make_move_iterator(batches.begin()),
                         std::make_move_iterator(batches.end()));
  }
}

void LoopState::receive(const dispatch::LoopBatch& batch) {
  for (const dispatch::LoopItem& item : batch.items) {
    dispatch.receive(item, now_ms);
    item.remote.session != 0 ? settle_pressed(item.remote) : limit_unwritten();
  }
  dispatch.return_credit(batch.credit, flush_pressed(), now_ms);
  if (dispatch.has_batches()) send_batches(nullptr);
}

trace::Tracer::Answer LoopState::read_trace(const trace::Subject& subject, std::uint64_t after) {
  trace::Tracer::Answer answer = tracer.read(subject, after);
  workspace.tracer = &tracer;
  return answer;
}

void LoopState::tick_traces() {
  if (workspace.tracer == nullptr) return;
  tracer.tick();
  if (tracer.empty()) workspace.tracer = nullptr;
}

void LoopState::send_credits() {
  for (const dispatch::Credit& credit : dispatch.back_pressure().take_credits()) {
    if (credit.publisher != 0) ready.credits.push_back(credit);
  }
}

void LoopState::request_route(RouteRequest request) {
  constexpr std::size_t kFullBatch = 1000;
  if (request.kind != RouteRequest::Kind::unsubscribe || route_requests_.size() >= kFullBatch) {
    commits.add(request.tenant.size() + request.filter.size());
    are_routes_due_ = true;
  }
  route_requests_.push_back(std::move(request));
}

void LoopState::send_route_requests() {
  if (!std::exchange(are_routes_due_, false)) return;
  ready.route_requests.loop = index;
  ready.route_requests.senders = commits.senders();
  std::ranges::move(route_requests_, std::back_inserter(ready.route_requests.route_requests));
  route_requests_.clear();
}

void LoopState::hear(const dispatch::Credit& credit) {
  if (Session* publisher = dispatch.find(credit.publisher)) {
    dispatch.back_pressure().hear(*publisher, credit);
  }
}

}  // namespace skald::broker
