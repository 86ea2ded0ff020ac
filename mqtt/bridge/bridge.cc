#include "mqtt/bridge/bridge.h"

#include <algorithm>
#include <utility>

#include "mqtt/codec/encoder.h"
#include "mqtt/codec/reasons.h"

namespace skald::bridge {

using codec::ReasonCode;
using codec::Version;

namespace {

constexpr std::uint64_t kSecond = 1000;
/// After being up for so long, the next failure begins with a short pause again.
constexpr std::uint64_t kStableMs = 30 * kSecond;
/// The same failure is logged again after so long.
constexpr std::uint64_t kRemindMs = 600 * kSecond;
constexpr std::uint64_t kRefusalLineMs = 60 * kSecond;
/// A broker that does not answer for unknown packet ids is not waited for any longer.
constexpr std::uint64_t kReleaseMs = 30 * kSecond;

/// Of the packets that this node takes itself. An MQTT 3 broker cannot be told a limit.
std::size_t largest_from(Side side, Version version, const Settings& settings) {
  const bool told = side == Side::remote && version == Version::v5;
  return told ? settings.max_packet_size : std::size_t{codec::kMaxVarint} + 5;
}

}  // namespace

Bridge::Bridge(Settings settings, std::uint64_t seed)
    : settings_(std::move(settings)),
      dialects_(dialects_of(settings_.options.protocol)),
      random_(seed),
      relay_(TopicMap(settings_.topics)) {}

void Bridge::start(std::uint64_t now_ms) {
  if (phase_ != Phase::stopped) return;
  relay_.forget();  // another process may have run the bridge
  state_told_ = subscribed_ = tell_next_ = false;
  failures_ = 0;
  address_ = 0;
  enter(Phase::calling_remote, now_ms + kAnswerMs);
}

void Bridge::stop() {
  for (const Side side : {Side::local, Side::remote}) say_goodbye(side);
  phase_ = Phase::stopped;
}

void Bridge::enter(Phase phase, std::uint64_t deadline_ms) {
  phase_ = phase;
  deadline_ms_ = deadline_ms;
}

bool Bridge::wants(Side side) const {
  switch (phase_) {
    case Phase::stopped:
    case Phase::resting:
      return false;
    case Phase::calling_remote:
    case Phase::greeting_remote:
      return side == Side::remote;
    case Phase::calling_teller:
    case Phase::greeting_teller:
    case Phase::telling:
      return side == Side::local;
    case Phase::calling_local:
    case Phase::greeting_local:
    case Phase::up:
      return true;
  }
  return false;
}

bool Bridge::reads(Side side) const {
  if (phase_ == Phase::greeting_remote) return side == Side::remote;
  if (phase_ != Phase::up) return side == Side::local && wants(side);
  // The node is never made to wait: it holds at most receive_maximum_ messages for the bridge, and
  // two ends that both wait for the other one would wait for ever.
  const bool full = side == Side::remote && relay_.output(Side::local).size() > Relay::kOutputHigh;
  return !full && !relay_.is_releasing(other(side));
}

// -- time

void Bridge::tick(std::uint64_t now_ms) {
  if (phase_ == Phase::up) {
    if (now_ms - up_ms_ >= kStableMs) failures_ = 0;
    if (awaited_subacks_ > 0 && now_ms - up_ms_ >= kAnswerMs) {
      return down("no answer to SUBSCRIBE", now_ms);
    }
    check_releasing(now_ms);
    note_refusals(now_ms);
    return keep_alive(now_ms);
  }
  if (phase_ == Phase::stopped || now_ms < deadline_ms_) return;
  if (phase_ == Phase::resting) {
    const bool tells = std::exchange(tell_next_, false);
    return enter(tells ? Phase::calling_teller : Phase::calling_remote, now_ms + kAnswerMs);
  }
  down(std::string(name_of(wants(Side::local) ? Side::local : Side::remote)) + " does not answer",
       now_ms);
}

/// Twice in each interval, however busy the link is: so a link that is dead, but takes what is
/// sent, is noticed as well.
void Bridge::keep_alive(std::uint64_t now_ms) {
  if (keep_alive_s_ == 0 || now_ms - ping_ms_ < keep_alive_s_ * kSecond / 2) return;
  if (!heard_) return down("the other broker is silent", now_ms);
  ping_ms_ = now_ms;
  heard_ = false;
  send(Side::remote, codec::Pingreq{});
}

void Bridge::check_releasing(std::uint64_t now_ms) {
  if (now_ms - up_ms_ < kReleaseMs) return;
  for (const Side side : {Side::local, Side::remote}) relay_.give_up_releasing(side);
}

void Bridge::note_refusals(std::uint64_t now_ms) {
  const bool soon = last_refusal_ms_ != 0 && now_ms - last_refusal_ms_ < kRefusalLineMs;
  if (soon) return;
  const std::string refusal = relay_.take_refusal();
  if (refusal.empty()) return;
  last_refusal_ms_ = now_ms;
  log(true, refusal + "; it is dropped, and further ones are only counted for a minute");
}

// -- connections

void Bridge::connected(Side side, std::uint64_t now_ms) {
  const bool expected = side == Side::remote
                            ? phase_ == Phase::calling_remote
                            : phase_ == Phase::calling_local || phase_ == Phase::calling_teller;
  if (!expected) return;
  relay_.output(side).clear();  // left over from an earlier connection
  if (phase_ == Phase::calling_remote) {
    send(side, hello_to_remote(settings_, dialects_[dialect_]));
    enter(Phase::greeting_remote, now_ms + kAnswerMs);
  } else if (phase_ == Phase::calling_local) {
    send(side, hello_to_node(settings_, receive_maximum_));
    enter(Phase::greeting_local, now_ms + kAnswerMs);
  } else {
    send(side, hello_of_teller(settings_));
    enter(Phase::greeting_teller, now_ms + kAnswerMs);
  }
}

void Bridge::closed(Side side, const std::string& why, std::uint64_t now_ms) {
  if (!wants(side)) return;
  // A broker that does not know this version of MQTT may simply end the connection.
  if (phase_ == Phase::greeting_remote && !dialect_proven_) {
    dialect_ = (dialect_ + 1) % dialects_.size();
  }
  down(std::string(name_of(side)) + ": " + why, now_ms);
}

/// Both connections end; the sessions stay.
void Bridge::down(const std::string& why, std::uint64_t now_ms) {
  const bool was_up = phase_ == Phase::up;
  const bool told = phase_ >= Phase::calling_teller;  // why the bridge is down
  for (const Side side : {Side::local, Side::remote}) say_goodbye(side);
  if (told) return rest(now_ms, 0);
  address_ = was_up ? 0 : (address_ + 1) % settings_.options.addresses.size();
  const bool news = was_up || why != last_why_ || now_ms - last_why_ms_ >= kRemindMs;
  if (news) {
    log(true, "down: " + why);
    last_why_ = why;
    last_why_ms_ = now_ms;
  }
  tell_next_ = !state_told_;
  rest(now_ms, next_pause_ms());
}

void Bridge::rest(std::uint64_t now_ms, std::uint64_t pause_ms) {
  enter(Phase::resting, now_ms + pause_ms);
}

/// About 1, 2, 4 ... seconds; half of it is chance, so that many bridges do not come at once.
std::uint64_t Bridge::next_pause_ms() {
  const std::uint64_t most = settings_.options.retry_max_s * kSecond;
  const std::uint64_t pause = std::min(most, kSecond << std::min(failures_++, 12U));
  return random_.between(pause / 2, pause);
}

/// The will of the bridge tells that it is down, so it is wanted.
void Bridge::say_goodbye(Side side) {
  if (!std::exchange(greeted_[side], false)) {
    relay_.output(side).clear();
  } else if (links_[side].version == Version::v5) {
    codec::Disconnect end;
    end.reason = ReasonCode::disconnect_with_will;
    send(side, end);
  }
}

// -- packets

std::size_t Bridge::received(Side side, std::string_view in, std::uint64_t now_ms) {
  std::size_t taken = 0;
  if (side == Side::remote && !in.empty()) heard_ = true;
  while (reads(side)) {
    const codec::FrameResult next =
        codec::next_frame(in.substr(taken), largest_from(side, links_[side].version, settings_));
    if (next.status == codec::FrameStatus::need_more) break;
    if (next.status != codec::FrameStatus::complete) {
      const bool large = next.status == codec::FrameStatus::too_large;
      down(std::string(name_of(side)) +
               (large ? " sends a packet above [mqtt] max_packet_size" : " sends what is no MQTT"),
           now_ms);
      break;
    }
    taken += next.frame.bytes.size();
    take(side, next.frame, now_ms);
  }
  return taken;
}

void Bridge::take(Side side, const codec::Frame& frame, std::uint64_t now_ms) {
  if (phase_ == Phase::telling) {
    state_told_ = frame.type() == codec::PacketType::puback;
    say_goodbye(side);
    return rest(now_ms, 0);
  }
  if (phase_ != Phase::up) return on_connack(side, frame, now_ms);
  const codec::PacketType type = frame.type();
  if (type < codec::PacketType::publish || type > codec::PacketType::pubcomp) {
    return on_control(side, frame, now_ms);
  }
  const std::string trouble = relay_.take(side, frame);
  if (!trouble.empty()) down(trouble, now_ms);
}

void Bridge::on_connack(Side side, const codec::Frame& frame, std::uint64_t now_ms) {
  if (frame.type() != codec::PacketType::connack) {
    return down(std::string(name_of(side)) + " answers CONNECT with something else", now_ms);
  }
  // A broker that does not know MQTT 5 answers in the form of 3.1.1, which has two bytes.
  const Version version = frame.body.size() == 2 ? Version::v311 : Version::v5;
  const auto decoded = codec::decode_control(frame, version);
  const auto* packet = std::get_if<codec::ControlPacket>(&decoded);
  const auto* connack = packet == nullptr ? nullptr : std::get_if<codec::Connack>(packet);
  if (connack == nullptr) {
    return down(std::string(name_of(side)) + " sends a malformed CONNACK", now_ms);
  }
  if (connack->reason == ReasonCode::unsupported_protocol_version && side == Side::remote &&
      dialect_ + 1 < dialects_.size()) {
    ++dialect_;
    dialect_proven_ = false;
    return rest(now_ms, 0);
  }
  if (codec::is_error(connack->reason)) {
    return down(std::string(name_of(side)) +
                    " refuses the bridge: " + codec::name(connack->reason) +
                    (connack->reason_string ? " (" + *connack->reason_string + ")" : ""),
                now_ms);
  }
  greeted_[side] = true;
  if (phase_ == Phase::greeting_remote) return on_remote(*connack, now_ms);
  if (phase_ == Phase::greeting_local) return on_local(*connack, now_ms);
  tell_state(settings_.local_state_topic(), false, codec::QoS::at_least_once, Version::v5,
             relay_.output(side));
  enter(Phase::telling, now_ms + kAnswerMs);
}

void Bridge::on_remote(const codec::Connack& connack, std::uint64_t now_ms) {
  dialect_proven_ = true;
  links_[Side::remote] = {
      .version = dialects_[dialect_].version,
      .fresh = !connack.session_present,
      .max_packet = connack.maximum_packet_size.value_or(codec::kMaxVarint + 5),
      .max_qos = connack.maximum_qos.value_or(codec::QoS::exactly_once),
      .retains = settings_.options.outgoing_retain && connack.retain_available.value_or(true)};
  receive_maximum_ = connack.receive_maximum.value_or(65535);
  keep_alive_s_ = connack.server_keep_alive_s.value_or(settings_.options.keep_alive_s);
  enter(Phase::calling_local, now_ms + kAnswerMs);
}

void Bridge::on_local(const codec::Connack& connack, std::uint64_t now_ms) {
  links_[Side::local] = {.version = Version::v5,
                         .fresh = !connack.session_present,
                         .max_packet = settings_.max_packet_size};
  enter(Phase::up, 0);
  awaited_subacks_ = 0;
  up_ms_ = ping_ms_ = now_ms;
  heard_ = true;
  relay_.begin(links_);
  subscribe(Side::local);
  // An MQTT 3 broker sends all retained messages again for each SUBSCRIBE.
  const Link& remote = links_[Side::remote];
  if (remote.version == Version::v5 || remote.fresh || !subscribed_) subscribe(Side::remote);
  if (awaited_subacks_ == 0) tell_up();
}

void Bridge::tell_up() {
  subscribed_ = true;
  state_told_ = true;
  const Link& remote = links_[Side::remote];
  tell_state(settings_.local_state_topic(), true, codec::QoS::at_most_once, Version::v5,
             relay_.output(Side::local));
  if (settings_.options.tell_remote) {
    tell_state(settings_.remote_state_topic(), true, codec::QoS::at_most_once, remote.version,
               relay_.output(Side::remote));
  }
  ++connects_;
  last_why_.clear();
  log(false, "connected to " + address() + " with MQTT " + codec::name(remote.version));
}

void Bridge::subscribe(Side side) {
  for (const codec::Subscribe& packet : subscriptions_of(relay_.topics().subscriptions(side))) {
    send(side, packet);
    ++awaited_subacks_;
  }
}

void Bridge::on_control(Side side, const codec::Frame& frame, std::uint64_t now_ms) {
  const auto decoded = codec::decode_control(frame, links_[side].version);
  const auto* packet = std::get_if<codec::ControlPacket>(&decoded);
  if (packet != nullptr && std::holds_alternative<codec::Pingresp>(*packet)) return;
  if (const auto* suback = packet == nullptr ? nullptr : std::get_if<codec::Suback>(packet)) {
    return on_suback(side, *suback);
  }
  const auto* end = packet == nullptr ? nullptr : std::get_if<codec::Disconnect>(packet);
  if (end == nullptr) {
    return down(std::string(name_of(side)) + " sends a packet that does not belong here", now_ms);
  }
  down(std::string(name_of(side)) + " ends the connection: " + codec::name(end->reason) +
           (end->reason_string ? " (" + *end->reason_string + ")" : ""),
       now_ms);
}

void Bridge::on_suback(Side side, const codec::Suback& suback) {
  for (const codec::Subscribe& packet : subscriptions_of(relay_.topics().subscriptions(side))) {
    if (packet.packet_id != suback.packet_id) continue;
    for (std::size_t i = 0; i < std::min(packet.entries.size(), suback.reasons.size()); ++i) {
      if (!codec::is_error(suback.reasons[i])) continue;
      log(true, std::string(name_of(side)) + " refuses the subscription to " +
                    packet.entries[i].filter + ": " + codec::name(suback.reasons[i]));
    }
  }
  if (awaited_subacks_ > 0 && --awaited_subacks_ == 0) tell_up();
}

void Bridge::send(Side side, const codec::ControlPacket& packet) {
  const Version version = side == Side::local ? Version::v5 : dialects_[dialect_].version;
  codec::encode(packet, version, relay_.output(side));
}

void Bridge::log(bool warning, const std::string& text) {
  lines_.push_back({warning, "Bridge " + settings_.options.name + ": " + text});
}

}  // namespace skald::bridge
