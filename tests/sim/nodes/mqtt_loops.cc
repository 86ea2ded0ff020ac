// The event loops of a simulated node, and their sockets. Stands in for
// actors/broker/loop_actor.cc.
#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "config/listener_changes.h"
#include "mqtt/broker/definitions/file_edits.h"
#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/broker/room/storage_accounts.h"
#include "mqtt/broker/wire/earlier_epoch.h"
#include "mqtt/node/stores/inbox_peers.h"
#include "mqtt/node/stores/record_writer.h"
#include "tests/sim/nodes/mqtt_node.h"
#include "tests/sim/nodes/mqtt_node_parts.h"
#include "tests/sim/nodes/mqtt_socket.h"
#include "tests/sim/nodes/node_admin.h"
#include "tests/sim/nodes/store_shell.h"

namespace skald::sim {
namespace {

/// If a message was dropped because a queue was full, extracts that queue's id from `reason`.
/// Otherwise returns an empty string.
std::string full_queue_in(const std::string& reason) {
  const std::size_t begin = reason.find('$');
  const std::size_t end = reason.find(", which has no room");
  return end == std::string::npos ? "" : reason.substr(begin, end - begin);
}

/// A trace has only the words of a reason. Unknown ones count as lack of room.
mqtt::Drop reason_of(const trace::Record& dropped) {
  using namespace session;
  for (const Loss& loss : {kNotAuthorized, kOutside, kQos0Slow, kTooLarge, kQueueFull, kNoShare}) {
    if (dropped.reason == loss.words) return loss.reason;
  }
  return dropped.client.empty() ? mqtt::Drop::group_full : mqtt::Drop::inbox_full;
}

}  // namespace

// -- loops

void MqttNode::tick_loops() {
  after(broker::TimingWheel::kTickMs * kMillisecond, [this, epochs = epochs_] {
    if (epochs == epochs_) tick_loops();
  });
  for (const auto& loop : loops_) {
    if ((loop->since_tick_ms += broker::TimingWheel::kTickMs) < loop->broker->tick_period_ms())
      continue;
    loop->since_tick_ms = 0;
    tell(loop->index, [this](broker::Broker& broker) { broker.tick(monotonic_us()); });
  }
}

void MqttNode::tell(std::uint16_t loop, std::function<void(broker::Broker&)> what) {
  post(loop, [this, to = loops_[loop].get(), what = std::move(what)] { input(*to, what); });
}

broker::Broker& MqttNode::broker_of(std::uint16_t loop) { return *loops_.at(loop)->broker; }

void MqttNode::send_clients_away() {
  for (const auto& loop : loops_) {
    tell(loop->index,
         [](broker::Broker& broker) { broker.send_away(SIZE_MAX, "a script says so"); });
  }
}

void MqttNode::call_queues(std::function<void(broker::QueueCalls&)> what) {
  tell(0, [what = std::move(what)](broker::Broker& broker) { what(broker.queues()); });
}

void MqttNode::set_users(const auth::DirectoryRef& users) {
  if (admin_) return take_files({file_->options, users});
  users_ = users;
  file_ = std::make_shared<const setup::File>(file_->options, *users_);
  for (const auto& loop : loops_)
    tell(loop->index,
         [users](broker::Broker& broker) { broker.on_rules(users, broker.options()); });
}

void MqttNode::set_file(const config::Options& options) {
  file_ = std::make_shared<const setup::File>(options, *users_);
  if (up_) set_users(users_);
}

void MqttNode::stop_loops() {
  loops_past_wills_ = 0;
  for (const auto& loop : loops_) {
    tell(loop->index, [&loop = *loop](broker::Broker& broker) {
      broker.stop();
      loop.has_stopped = true;
    });
  }
}

bool MqttNode::are_loops_idle() const {
  return std::ranges::all_of(
      loops_, [](const auto& loop) { return loop->has_stopped && loop->broker->is_idle(); });
}

/// Reads the loop's trace, as `skald ctl trace` does.
void MqttNode::read_trace(Loop& loop) {
  for (bool more = !options_.traced.empty(); more;) {
    const trace::Tracer::Answer answer = loop.broker->read_trace(
        {std::string(auth::kDefaultTenant), {}, options_.traced}, loop.traced);
    for (const trace::Record& line : answer.lines) {
      // The checker knows by itself which messages may have expired.
      if (line.what != trace::What::dropped || line.reason == session::kExpired.words) continue;
      const std::string loser = line.client.empty() ? full_queue_in(line.reason) : line.client;
      if (!loser.empty())
        on_drop(auth::kDefaultTenant, loser, line.topic.substr(line.topic.rfind('/') + 1),
                reason_of(line));
    }
    loop.traced = answer.last;
    more = answer.more;
  }
}

void MqttNode::input(Loop& loop, const std::function<void(broker::Broker&)>& what) {
  if (loop.has_ended) return;
  loop.broker->set_time(wall_us() / 1000);
  loop.broker->new_burst();
  loop.broker->set_cannot_commit(state().cannot_commit);
  loop.broker->set_drain(state().drain_rate, state().drain_cause());
  read_trace(loop);
  what(*loop.broker);
  read_trace(loop);
  if (random_.one_in(2)) carry_out(loop);  // otherwise the output waits for end_round()
  if (std::exchange(loop.round_comes, true)) return;
  after(random_.below(options_.message_delay + 1), [this, &loop] { end_round(loop); });
}

void MqttNode::tell_loop_of(std::uint64_t session, std::function<void(broker::Broker&)> what) {
  const std::size_t loop = stores::loop_of(session);
  if (loop < loops_.size()) tell(static_cast<std::uint16_t>(loop), std::move(what));
}

void MqttNode::end_round(Loop& loop) {
  if (loop.has_ended) return;
  loop.round_comes = false;
  loop.broker->set_time(wall_us() / 1000);
  loop.broker->new_burst();
  const Micros now = monotonic_us();
  const Micros wait = loop.broker->end_round(now, wall_us());
  if (wait != 0 && std::exchange(loop.alarm, now + wait) != now + wait) {
    after(wait, [this, &loop] { input(loop, [](broker::Broker&) {}); });
  }
  read_trace(loop);
  carry_out(loop);
  trace_.fold(3, loop.index, loop.broker->dispatch().counters().publications);
}

void MqttNode::carry_out(Loop& loop) {
  if (!loop.broker->has_ready()) return;
  broker::Ready ready = loop.broker->take_ready();
  SKALD_ASSERT(admin_ || ready.logins.empty());
  verify(ready);
  for (auto& [to, batch] : ready.batches) {
    auto shared = std::make_shared<const dispatch::LoopBatch>(std::move(batch));
    tell(to, [shared](broker::Broker& broker) { broker.on_batch(*shared); });
  }
  for (const dispatch::Credit& credit : ready.credits) {
    tell(credit.loop, [credit](broker::Broker& broker) { broker.on_credit(credit); });
  }
  send_to_nodes(ready);
  if (!ready.route_requests.route_requests.empty()) {
    tell_keeper([requests = std::move(ready.route_requests)](broker::RouteKeeper& keeper) {
      keeper.on_route_requests(requests);
    });
  }
  if (!ready.retain.empty()) request(StoreKind::retain, loop.index, std::move(ready.retain));
  for (const broker::RetainedRead& read : ready.retained_reads)
    store(StoreKind::retain).tell([read](stores::Service& service) { service.read(read); });
  for (broker::InboxRequest& inbox_request : ready.inbox)
    ask_inboxes(loop.index, std::move(inbox_request));
  for (const inbox::Evict& evict : ready.evictions) {
    tell_loop_of(evict.owner.session, [evict](broker::Broker& broker) {
      broker::InboxBatch inbox_batch;
      inbox_batch.evictions.push_back(evict);
      broker.on_inbox_batch(inbox_batch);
    });
  }
  for (const broker::Evicted& evicted : ready.gone_for) {
    if (evicted.owner.epoch == epoch_) {
      tell_loop_of(evicted.owner.session,
                   [evicted](broker::Broker& broker) { broker.on_gone(evicted); });
      continue;
    }
    // Go through the inbox store, which can reach other nodes.
    store(StoreKind::inbox).tell([evicted](stores::Service& service) {
      service.sessions()->previous_gone(evicted);
    });
  }
  if (ready.file_outcome) {
    file_outcome = ready.file_outcome;
    const setup::Edits edits = loop.broker->file_edits().take_edits();
    if (admin_) admin_->tell([edits](admin::Dispatcher& to) { to.on_edits(edits); });
  }
  if (!ready.records.empty()) {
    call_store(
        StoreKind::dist, [this, epochs = epochs_, changes = ready.records](stores::Service& dist) {
          dist.record_writer()->write(changes, [this, epochs](const Status& done) {
            if (epochs != epochs_ || loops_.empty()) return;
            tell(0, [done](broker::Broker& broker) { broker.file_edits().on_stored(done.ok()); });
          });
        });
  }
  if (!ready.other_records.empty()) {
    call_store(StoreKind::dist, [changes = ready.other_records](stores::Service& dist) {
      dist.record_writer()->write(changes, [](const Status&) {});
    });
  }
  if (ready.feed) tell(loop.index, &broker::Broker::feed);
  if (ready.watch_throttle && !std::exchange(loop.throttle_watched, true)) {
    after(inbox::InsertThrottle::kTickUs, [this, &loop] {
      loop.throttle_watched = false;
      input(loop, [this](broker::Broker& broker) { broker.tick_throttle(monotonic_us()); });
    });
  }
}

void MqttNode::ask_inboxes(Actor requester, broker::InboxRequest inbox_request) {
  store(StoreKind::inbox)
      .tell([requester = requester + epochs_ * kRequestersOfEpoch,
             inbox_request = std::move(inbox_request)](stores::Service& service) {
        if (const auto* requests = std::get_if<broker::Requests>(&inbox_request)) {
          service.store().request(requester, *requests);
        } else if (const auto* state = std::get_if<broker::SessionStateWanted>(&inbox_request)) {
          service.sessions()->ask(*state);
        } else if (const auto* fetch = std::get_if<broker::FetchMessages>(&inbox_request)) {
          service.sessions()->ask(*fetch);
        } else if (const auto* read = std::get_if<inbox::StreamQuestion>(&inbox_request)) {
          service.sessions()->ask(*read);
        } else if (const auto* pass = std::get_if<broker::PassOn>(&inbox_request)) {
          service.sessions()->pass_on(*pass);
        } else {
          service.sessions()->intents_done(std::get<broker::IntentsDone>(inbox_request));
        }
      });
}

/// Sends a loop's delivery batches and acks to other nodes. Each frame goes to the loop whose index
/// is the channel number, modulo that node's loop count.
void MqttNode::send_to_nodes(broker::Ready& ready) {
  const auto send = [this](NodeId to, std::uint16_t channel, const auto& what) {
    constexpr std::uint16_t kPort = 16;
    std::size_t bytes = cluster_.links.is_thin() ? 100 : 500;
    if constexpr (requires { what.items; })
      bytes += cluster_.links.is_thin() ? what.items.size() : 0;
    cluster_.links.send(
        machine(), static_cast<Machine>(to.value), false, bytes,
        [&node = cluster_.node(to), channel, what] {
          if constexpr (std::is_same_v<std::decay_t<decltype(what)>, wire::DeliveryBatch>) {
            if (!node.state().has_epoch()) return node.answer_for_earlier_epoch(what);
          }
          if (node.loops_.empty()) return;  // the receiving node has no event loops at the moment
          const auto loop = static_cast<std::uint16_t>(channel % node.loops_.size());
          node.tell(loop, [what](broker::Broker& broker) { broker.on_frame(what); });
        },
        kPort + channel);
  };
  for (const wire::DeliveryBatch& batch : ready.delivery_batches)
    send(batch.to.node, batch.channel, batch);
  for (const wire::HeldList& list : ready.held_lists) send(list.from.node, list.channel, list);
  for (const wire::DeliveryAck& ack : ready.delivery_acks) send(ack.from.node, ack.channel, ack);
}

void MqttNode::answer_for_earlier_epoch(const wire::DeliveryBatch& batch) {
  awake([this, ack = wire::epoch_is_over(batch)] {
    broker::Ready ready;
    ready.delivery_acks.push_back(ack);
    send_to_nodes(ready);
  });
}

/// Returns the times at which the node's leases expire. See NodeState::act_until_us.
broker::Leases MqttNode::leases() const {
  if (alone()) return {};
  const bool awaits_verdict = monotonic_us() < time_.unjudged_until_us();
  return {monotonic_us(),
          awaits_verdict ? 0 : std::min(store(StoreKind::dist).serve_until(), epoch_until_),
          epoch_until_, store(StoreKind::retain).serve_until()};
}

// -- sockets

std::uint64_t MqttNode::connect(std::uint16_t loop, MqttClientEnd& client) {
  if (!serves_) return 0;
  const std::uint64_t id = ++last_socket_;
  Loop& of = *loops_[loop % loops_.size()];
  const auto input_of = [this, &of](const std::function<void(broker::Broker&)>& what) {
    awake([this, &of, what] { input(of, what); });
  };
  const auto why_closed = [this](const config::Listener& listener) {
    for (const auto& one : config::listener_changes({listener}, file_->options.listeners)) {
      if (one.why_closed != nullptr) return one.why_closed;
    }
    return static_cast<const char*>(nullptr);
  };
  sockets_[id] = std::make_unique<Socket>(
      Socket::Around{.scheduler = scheduler_,
                     .number = id,
                     .input = input_of,
                     .gone = [this, id] { after(0, [this, id] { sockets_.erase(id); }); },
                     .why_closed = why_closed,
                     .delay = options_.network_delay,
                     .buffer = options_.socket_bytes},
      *of.broker, client, random_.fork());
  return id;
}

void MqttNode::write(std::uint64_t socket, std::string bytes) {
  if (const auto found = sockets_.find(socket); found != sockets_.end()) {
    found->second->client_writes(std::move(bytes));
  }
}

void MqttNode::close(std::uint64_t socket, bool abort) {
  if (const auto found = sockets_.find(socket); found != sockets_.end()) {
    found->second->client_closes(abort);
  }
}

void MqttNode::set_reading(std::uint64_t socket, bool reading) {
  if (const auto found = sockets_.find(socket); found != sockets_.end()) {
    found->second->client_reads(reading);
  }
}

std::string MqttNode::unrest() {
  if (!serves_) return "the node does not serve";
  if (paused_until_ != 0) return "the node stands still";
  for (const auto& loop : loops_) {
    const StatList stats = loop->broker->report().stats;
    const auto of = [&stats](std::string_view name) {
      const auto found =
          std::ranges::find_if(stats, [name](const Stat& one) { return one.name == name; });
      SKALD_ASSERT(found != stats.end());
      return found->value;
    };
    tenant::Amount reserved;
    for (const auto& [name, kept] : names_) reserved += loop->broker->accounts().under_way(name);
    const auto busy = [&](std::uint64_t n, const char* what) {
      return n == 0 ? "" : "loop " + std::to_string(loop->index) + ": " + std::to_string(n) + what;
    };
    for (const std::string& one :
         {busy(of("skald_clients_attaching"), " clients wait for CONNACK"),
          busy(of("skald_acks_waiting"), " SUBACKs or UNSUBACKs wait"),
          busy(of("skald_inbox_operations_waiting"), " operations on inboxes are unanswered"),
          busy(of("skald_inbox_waiting_bytes"), " bytes for inboxes wait"),
          busy(of("skald_retained_held"), " retained publishes are held"),
          busy(of("skald_lease_held_frames") + of("skald_lease_held_wills"),
               " inputs wait for a serve lease"),
          busy(of("skald_delivery_channel_bytes"), " bytes for other nodes are not acknowledged"),
          busy(of("skald_retained_feeds"), " sessions are owed retained messages"),
          busy(of("skald_retained_repeats_waiting"), " retained values may be repeated"),
          busy(of("skald_receivers_behind"), " receivers are behind"),
          busy(of("skald_publishers_held"), " publishers are held"),
          busy(reserved.disk + reserved.memory, " bytes of room are reserved")}) {
      if (!one.empty()) return one;
    }
  }
  std::size_t evictions = 0;
  for (range::Range* range : store(StoreKind::inbox).ranges()) {
    if (stores::inbox_of(*range).open_events() > 0) return "presence events are open";
    evictions += stores::inbox_of(*range).evictions().size();
  }
  return evictions == 0 ? "" : std::to_string(evictions) + " orders to close a connection are open";
}

}  // namespace skald::sim
