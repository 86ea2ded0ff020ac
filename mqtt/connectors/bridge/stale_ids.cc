#include "mqtt/connectors/bridge/stale_ids.h"

#include "mqtt/protocol/codec/reasons.h"

namespace skald::bridge {

StaleIds::Next StaleIds::begin(const LocalSession& session) {
  const client::Link& remote = relay_.client(Side::remote).link;
  has_note_ = session.has_release_note();
  pongs_ = 0;
  awaits_pong_ = false;
  pinged_ms_.reset();
  // Only the node knows its ids for sure, because another process may have run the bridge.
  if (!session.holds_ids) relay_.held(Side::local).reset();
  if (remote.fresh || remote.max_qos != codec::QoS::exactly_once || tries_ == kTries) {
    relay_.held(Side::remote).reset();
    tries_ = 0;
  }
  relay_.held(Side::remote).reset(0);  // not a packet id
  if (session.is_new() && relay_.held(Side::remote).any()) {
    // Without the note, the session would no longer look new once it has a subscription.
    has_note_ = true;
    relay_.client(Side::local).send(codec::Subscribe{2, 0, {{std::string(kReleaseNote), {}}}, {}});
    release(Side::remote);
    return Next::wait;
  }
  if (has_note_) return released();
  if (!session.holds_ids) return Next::forward;
  if (remote.fresh) {
    release(Side::local);
    return Next::wait;
  }
  step_ = Step::listening;
  awaited_ = Side::remote;
  return Next::wait;
}

void StaleIds::release(Side side) {
  step_ = Step::releasing;
  awaited_ = side;
  Relay::Ids& held = relay_.held(side);
  if (side == Side::local) held.set().reset(0);
  if (side == Side::remote) ++tries_;
  for (std::size_t id = 1; id < held.size(); ++id) {
    if (held[id])
      relay_.client(side).send(codec::PacketType::pubrel, static_cast<std::uint16_t>(id));
  }
}

StaleIds::Next StaleIds::released() {
  tries_ = 0;
  if (!has_note_) return Next::reconnect;
  step_ = Step::removing_note;
  awaited_ = Side::local;
  relay_.client(Side::local).send(codec::Unsubscribe{1, {std::string(kReleaseNote)}, {}});
  return Next::wait;
}

StaleIds::Next StaleIds::take(const client::Event& event) {
  const codec::PacketType type = event.frame.type();
  if (step_ == Step::removing_note) {
    const bool is_removed = type == codec::PacketType::unsuback && !codec::is_error(event.reason);
    return is_removed ? Next::reconnect : Next::wait;
  }
  Relay::Ids& held = relay_.held(awaited_);
  if (type == codec::PacketType::pingresp) {
    relay_.pending(Side::remote).ponged(pinged_ms_.value_or(0));
    awaits_pong_ = false;
    if (++pongs_ < kSilentPongs) return Next::wait;
    if (step_ == Step::listening) {
      release(Side::local);
      return Next::lost;
    }
    held.reset();  // some brokers never answer the PUBREL of an unknown id
    return released();
  }
  if (step_ == Step::listening) return Next::forward;
  if (type != codec::PacketType::pubcomp) return Next::wait;
  tries_ = pongs_ = 0;
  return held.reset(event.id).any() ? Next::wait : released();
}

void StaleIds::tick(std::uint64_t now_ms) {
  constexpr std::uint64_t kPingMs = 1000;
  if (!pinged_ms_) pinged_ms_ = now_ms;
  if (awaits_pong_ || now_ms - *pinged_ms_ < kPingMs) return;
  pinged_ms_ = now_ms;
  awaits_pong_ = true;
  relay_.pending(Side::remote).pinged();
  relay_.client(Side::remote).ping();
}

}  // namespace skald::bridge
