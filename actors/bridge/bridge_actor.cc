#include "actors/bridge/bridge_actor.h"

#include <utility>

#include "actors/messages/lifecycle.h"
#include "actors/messages/loop.h"
#include "actors/process/entropy.h"
#include "actors/process/log.h"
#include "config/base/assert.h"
#include "config/sinks.h"
#include "kv/host/store_id.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::actors {

namespace {

constexpr timeval kTick{0, 100'000};
/// The maximum number of reads on each connection before other bridges get their turn. If input is
/// left, the socket's event fires again.
constexpr int kTurns = 16;

/// Loop actor -> bridge: the answer to StoreDeadLetter.
struct DeadLetterStored {
  bridge::DeadLetter letter;
  bool is_stored = false;
};

}  // namespace

BridgeActor::BridgeActor(caf::actor_config& config, NodeState& node, caf::actor acceptor)
    : Pinned(config), node_(node), acceptor_(std::move(acceptor)) {}

Handlers BridgeActor::make_handlers() {
  tick_event_ = event_new(loop().base(), -1, EV_PERSIST, &BridgeActor::on_tick, this);
  SKALD_ASSERT(tick_event_ != nullptr && event_add(tick_event_, &kTick) == 0);
  for (const Side side : {Side::local, Side::remote}) {
    streams_[side] = std::make_unique<ClientStream>(loop().base(), [this] {
      enter();
      settle();
    });
  }
  return {[this](const BridgeWanted& wanted) { take(wanted); },
          [this](const DeadLetterStored& one) {
            if (core_) core_->stored(one.letter, one.is_stored, now_ms());
            settle();
          },
          [this](Stop) {
            end();
            return Stopped{"bridge"};
          }};
}

void BridgeActor::take(const BridgeWanted& wanted) {
  if (core_) {
    core_->stop();
    settle();
    report();
    reported_drops_ = 0;
    node_.bridges.drop(core_->settings().options.name);
    actor_stats().say({});
  }
  if (!wanted.settings) return core_.reset();
  core_ = std::make_unique<bridge::Bridge>(*wanted.settings, random_u64());
  tick();
}

void BridgeActor::store(const bridge::DeadLetter& letter) {
  const auto done = [self = caf::actor_cast<caf::actor>(ctrl()), letter](bool is_stored) {
    send_to(self, DeadLetterStored{letter, is_stored});
  };
  send_to(node_.loop_actors.front(),
          StoreDeadLetter{config::dead_queue_of(core_->settings().options).name, letter.message,
                          letter.reason, done});
}

void BridgeActor::end() {
  take({});
  if (tick_event_ != nullptr) event_free(std::exchange(tick_event_, nullptr));
  for (const Side side : {Side::local, Side::remote}) streams_[side].reset();
}

void BridgeActor::on_tick(evutil_socket_t, short, void* self) noexcept {
  auto* bridge = static_cast<BridgeActor*>(self);
  bridge->enter();
  bridge->tick();
}

void BridgeActor::tick() {
  if (!core_) return;
  const bridge::Settings& settings = core_->settings();
  const config::BridgeOptions& options = settings.options;
  const std::string key = inbox::inbox_prefix({settings.tenant(), settings.local_client_id()});
  // mqtt/connectors/bridge/bridge.h explains what happens if two nodes run the same bridge.
  if (node_.runs({setup::Kind::bridge, {}, options.name}, key)) {
    core_->start(now_ms());
    core_->set_acknowledged(streams_[Side::remote]->acknowledged(), now_ms());
    core_->tick(now_ms());
  } else {
    core_->stop();
  }
  settle();
  report();
}

void BridgeActor::settle() {
  if (!core_) return;
  ClientStream& remote = *streams_[Side::remote];
  if (node_.bridges.take_erased(core_->settings().options.name) &&
      core_->drop_copies(remote.taken() - remote.acknowledged(), now_ms()))
    remote.abort();
  bool more = true;
  for (int turns = 0; more && turns < kTurns; ++turns) {
    more = false;
    for (const Side side : {Side::remote, Side::local}) {
      more |= connect_or_close(side);
      more |= read(side);
    }
    for (const Side side : {Side::remote, Side::local}) streams_[side]->write(core_->output(side));
    core_->set_taken(streams_[Side::remote]->taken());
  }
  for (const Side side : {Side::remote, Side::local}) streams_[side]->watch(core_->reads(side));
  for (const bridge::DeadLetter& letter : core_->take_dead_letters()) store(letter);
  for (const bridge::LogLine& line : core_->take_lines()) {
    log_notice({line.warning ? Notice::Level::warning : Notice::Level::info, line.text});
  }
}

/// Opens or closes the local or remote connection, as core_ requests. Returns true if the
/// connection's state has changed.
bool BridgeActor::connect_or_close(Side side) {
  ClientStream& stream = *streams_[side];
  const ClientStream::State before = stream.state();
  if (!core_->wants(side)) {
    if (before == ClientStream::State::closed) return false;
    stream.write(core_->output(side));
    stream.close();
    in_[side].clear();
    return true;
  }
  if (before == ClientStream::State::closed) {
    in_[side].clear();
    if (side == Side::remote) {
      stream.connect(core_->settings().options, core_->address());
    } else {
      const std::string& tenant = core_->settings().options.tenant;
      stream.connect(acceptor_, auth::own_identity(auth::ClientKind::bridge, tenant));
    }
  }
  stream.poll();
  if (stream.state() == ClientStream::State::open) core_->connected(side, now_ms());
  if (stream.state() == ClientStream::State::failed) {
    core_->closed(side, stream.why(), now_ms());
    stream.close();
  }
  return stream.state() != before;
}

/// Reads from one connection and passes the bytes to core_. Returns true if core_ consumed any.
bool BridgeActor::read(Side side) {
  if (!core_->reads(side)) return false;
  ClientStream& stream = *streams_[side];
  std::string& in = in_[side];
  stream.read(in);
  const std::size_t taken = core_->received(side, in, now_ms());
  in.erase(0, taken);
  return taken > 0 || stream.state() == ClientStream::State::failed;
}

void BridgeActor::report() {
  const bridge::DirectionCounters& out = core_->passage(Side::local);
  const bridge::DirectionCounters& in = core_->passage(Side::remote);
  const std::uint64_t drops = out.dropped + in.dropped;
  node_.drops.add(core_->settings().tenant(), mqtt::Drop::by_bridge,
                  drops - std::exchange(reported_drops_, drops));
  node_.bridges.set(core_->settings().options.name,
                    {.up = core_->is_up(),
                     .connects = core_->connects(),
                     .sent = out.passed,
                     .received = in.passed,
                     .sent_dropped = out.dropped,
                     .received_dropped = in.dropped,
                     .dead_letters = out.dead_letters + in.dead_letters,
                     .sent_set_aside = out.set_aside,
                     .received_set_aside = in.set_aside,
                     .sent_stuck = core_->is_stuck(Side::local) ? 1U : 0U,
                     .received_stuck = core_->is_stuck(Side::remote) ? 1U : 0U,
                     .troubles = core_->troubles(),
                     .remote_text = core_->remote_text(),
                     .tenant = core_->settings().tenant()});
  actor_stats().say(core_->settings().options.name +
                    (core_->is_up() ? ": connected" : ": not connected"));
}

}  // namespace skald::actors
