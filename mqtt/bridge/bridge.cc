#include "mqtt/bridge/bridge.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "config/keys.h"
#include "mqtt/bridge/loose_fields.h"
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

/// A request that the broker has read so long ago, and not answered, is repeated. That takes a new
/// connection.
constexpr std::uint64_t kRepeatMs = 30 * kSecond;
/// A resumed session counts as up after so long, even if two-way filters still wait for
/// RetainedSync.
constexpr std::uint64_t kAnnounceMs = 2 * kSecond;
/// Nodes that start or reload together tell each other of their bridges within this time.
constexpr std::uint64_t kOrphanMs = 3 * kSecond;
/// The other broker may not know the node's limit, or ignore it. The relay drops larger messages.
constexpr std::size_t kLargestPacket = std::size_t{codec::kMaxVarint} + 5;

/// The broker has understood the CONNECT, so an older dialect would be refused as well.
bool is_about_the_login(ReasonCode reason) {
  return reason == ReasonCode::bad_user_name_or_password || reason == ReasonCode::not_authorized ||
         reason == ReasonCode::banned || reason == ReasonCode::quota_exceeded ||
         (codec::passes_by_itself(reason) && reason != ReasonCode::unspecified_error);
}

/// A DISCONNECT with this reason does not speak against the request in flight.
bool is_about_the_connection(ReasonCode reason) {
  return (codec::passes_by_itself(reason) && reason != ReasonCode::unspecified_error) ||
         reason == ReasonCode::quota_exceeded || reason == ReasonCode::message_rate_too_high ||
         reason == ReasonCode::use_another_server || reason == ReasonCode::server_moved;
}

std::string reason_text(ReasonCode reason, const std::optional<std::string>& words) {
  return codec::name(reason) + (words ? " (" + config::escaped(*words) + ")" : "");
}

Link link_of(const codec::Connack& connack, Version version) {
  return {.version = version,
          .max_packet = connack.maximum_packet_size.value_or(codec::kMaxVarint + 5),
          .max_qos = connack.maximum_qos.value_or(codec::QoS::exactly_once),
          .retains = connack.retain_available.value_or(true),
          .takes_subscription_ids = connack.subscription_identifiers_available.value_or(true)};
}

}  // namespace

Bridge::Bridge(Settings settings, std::uint64_t seed)
    : settings_(std::move(settings)),
      dialects_(settings_.options.protocol),
      random_(seed),
      relay_(settings_) {}

void Bridge::start(std::uint64_t now_ms) {
  if (phase_ != Phase::stopped) return;
  relay_.forget();  // another process may have run the bridge
  dialects_.rewind();
  state_told_ = tell_next_ = false;
  why_down_.clear();
  stand_by({}, now_ms);
  failures_ = 0;
  address_ = 0;
  enter(Phase::calling_remote, now_ms + kAnswerMs);
}

void Bridge::stop() {
  for (const Side side : {Side::local, Side::remote}) {
    say_goodbye(side);
    relay_.watch(side).end();
    stuck_[side].clear();
  }
  phase_ = Phase::stopped;
}

void Bridge::stand_by(const std::string& runner, std::uint64_t now_ms) {
  if (runner.empty()) {
    orphan_ms_.reset();
    return orphan_.clear();
  }
  if (!orphan_ms_) orphan_ms_ = now_ms;
  if (now_ms - *orphan_ms_ < kOrphanMs) return;
  const std::string report = "does not run: the node " + config::escaped(runner) +
                             " runs the cluster's bridges, and has no such [[bridge]]; write it "
                             "into the configuration of all nodes";
  if (std::exchange(orphan_, report) != report) log(true, report);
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
  return !full && !waits_[side] && !relay_.is_releasing(other(side));
}

// -- time

void Bridge::tick(std::uint64_t now_ms) {
  if (phase_ == Phase::stopped) return;
  for (const Side side : {Side::local, Side::remote}) {
    relay_.watch(side).tick(now_ms);
    check_stuck(side, now_ms);
  }
  if (phase_ == Phase::up) {
    if (now_ms - up_ms_ >= kStableMs) failures_ = 0;
    for (const Side side : {Side::local, Side::remote}) {
      const Request* oldest = relay_.watch(side).oldest();
      if (oldest == nullptr || now_ms - oldest->since_ms < kStuckMs) continue;
      // On a slow link the request may still be on its way. A later PINGRESP shows that it is not.
      if (!relay_.watch(side).has_ping_behind(*oldest)) ping(side);
      if (oldest->overtaken_ms == 0 || now_ms - oldest->overtaken_ms < kRepeatMs) continue;
      return down(std::string(name_of(side)) + " does not answer " + oldest->text(), now_ms);
    }
    check_releasing(now_ms);
    check_backlog(now_ms);
    relay_.retained().tick(now_ms);
    note_refusals(now_ms);
    go_on(now_ms);
    waits_ = {};
    return keep_alive(now_ms);
  }
  if (now_ms < deadline_ms_) return;
  if (phase_ == Phase::resting) {
    const bool tells = std::exchange(tell_next_, false);
    return enter(tells ? Phase::calling_teller : Phase::calling_remote, now_ms + kAnswerMs);
  }
  const std::string why =
      std::string(name_of(wants(Side::local) ? Side::local : Side::remote)) + " does not answer";
  phase_ == Phase::greeting_remote ? greeting_failed(false, why, now_ms) : down(why, now_ms);
}

/// Twice in each interval, however busy the link is: so a link that is dead, but takes what is
/// sent, is noticed as well.
void Bridge::keep_alive(std::uint64_t now_ms) {
  if (keep_alive_s_ == 0 || now_ms - ping_ms_ < keep_alive_s_ * kSecond / 2) return;
  if (!heard_ && reads(Side::remote)) return down("the other broker is silent", now_ms);
  ping_ms_ = now_ms;
  heard_ = false;
  ping(Side::remote);
}

void Bridge::ping(Side side) {
  relay_.watch(side).pinged();
  send(side, codec::Pingreq{});
}

void Bridge::check_releasing(std::uint64_t now_ms) {
  if (now_ms - up_ms_ < kReleaseMs) return;
  for (const Side side : {Side::local, Side::remote}) relay_.give_up_releasing(side);
}

/// While messages wait at the node, it refills its window as soon as half of it is free.
void Bridge::check_backlog(std::uint64_t now_ms) {
  if (relay_.retained().is_caught_up()) return;
  const std::size_t window = std::min(settings_.options.max_inflight, receive_maximum_);
  if (!relay_.subscriber(Side::local).is_done() || !reads(Side::local) ||
      2 * relay_.watch(Side::remote).in_flight() >= window) {
    relay_.retained().backlog_seen(now_ms);
  }
}

void Bridge::check_stuck(Side to, std::uint64_t now_ms) {
  const Request* oldest = relay_.watch(to).longest_waiting();
  std::string& report = stuck_[to];
  if (oldest == nullptr || now_ms - oldest->since_ms < kStuckMs) {
    if (!report.empty()) log(false, std::string("no longer stuck towards ") + name_of(to));
    return report.clear();
  }
  const bool news = report.empty() || now_ms - stuck_line_ms_[to] >= kRemindMs;
  const bool only_here = phase_ == Phase::up && oldest->since_ms >= up_ms_;
  report = "stuck: " + oldest->text() + " has waited for " +
           std::to_string((now_ms - oldest->since_ms) / kSecond) +
           " s: " + (only_here ? std::string(name_of(to)) + " does not answer it" : why_down_);
  if (!news) return;
  stuck_line_ms_[to] = now_ms;
  log(true, report);
}

std::vector<std::string> Bridge::troubles() const {
  std::vector<std::string> all;
  if (!orphan_.empty()) all.push_back(orphan_);
  if (phase_ == Phase::stopped) return all;
  if (!is_up() && !why_down_.empty()) all.push_back("down: " + why_down_);
  for (const Side side : {Side::remote, Side::local}) {
    if (!stuck_[side].empty()) all.push_back(stuck_[side]);
    for (const std::string& filter : relay_.subscriber(side).refused()) {
      all.push_back(std::string(name_of(side)) + " refuses " +
                    Request::of(Request::Kind::filter, 0, filter).text());
    }
  }
  return all;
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
    send(side, hello_to_remote(settings_, dialects_.current()));
    enter(Phase::greeting_remote, now_ms + kAnswerMs);
  } else if (phase_ == Phase::calling_local) {
    send(side, hello_to_node(settings_, receive_maximum_));
    enter(Phase::greeting_local, now_ms + kAnswerMs);
  } else {
    send(side, hello_to_node(settings_, 1));
    enter(Phase::greeting_teller, now_ms + kAnswerMs);
  }
}

void Bridge::closed(Side side, const std::string& why, std::uint64_t now_ms) {
  if (!wants(side)) return;
  const std::string text = std::string(name_of(side)) + ": " + why;
  if (phase_ == Phase::greeting_remote) return greeting_failed(false, text, now_ms);
  hung_up(side, text, now_ms);
}

/// The broker, or the link, has ended the connection.
void Bridge::hung_up(Side side, const std::string& why, std::uint64_t now_ms) {
  const std::uint64_t strikes = relay_.watch(side).strikes();
  if (const std::optional<Request> aside = relay_.watch(side).closed(now_ms)) {
    log(true, aside->text() + " is set aside: " + name_of(side) +
                  " has refused it by closing the connection");
  }
  if (relay_.watch(side).strikes() != strikes) failures_ = 0;  // all others wait for the next try
  down(why, now_ms);
}

/// Both connections end; the sessions stay.
void Bridge::down(const std::string& why, std::uint64_t now_ms) {
  const bool was_up = phase_ == Phase::up;
  const bool told = phase_ >= Phase::calling_teller;  // why the bridge is down
  for (const Side side : {Side::local, Side::remote}) {
    say_goodbye(side);
    relay_.watch(side).end();
  }
  if (told) return rest(now_ms, next_pause_ms());
  const std::size_t address = was_up ? 0 : (address_ + 1) % settings_.options.addresses.size();
  if (std::exchange(address_, address) != address) dialects_.forget();
  dialects_.rewind();
  round_why_.clear();
  why_down_ = why;
  const bool news = was_up || why != last_why_ || now_ms - last_why_ms_ >= kRemindMs;
  if (news) {
    log(true, "down: " + why);
    last_why_ = why;
    last_why_ms_ = now_ms;
  }
  tell_next_ = !state_told_;
  rest(now_ms, tell_next_ ? 0 : next_pause_ms());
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
    const codec::FrameResult next = codec::next_frame(in.substr(taken), kLargestPacket);
    if (next.status == codec::FrameStatus::need_more) break;
    if (next.status != codec::FrameStatus::complete) {
      const std::string why = std::string(name_of(side)) + " sends bytes that are no MQTT";
      phase_ == Phase::greeting_remote ? greeting_failed(false, why, now_ms) : down(why, now_ms);
      break;
    }
    if (take(side, next.frame, now_ms)) taken += next.frame.bytes.size();
  }
  if (phase_ == Phase::up) go_on(now_ms);
  return taken;
}

bool Bridge::take(Side side, const codec::Frame& frame, std::uint64_t now_ms) {
  const codec::PacketType type = frame.type();
  if (phase_ == Phase::telling) {
    if (type != codec::PacketType::puback) return true;  // messages stay in the session
    state_told_ = true;
    say_goodbye(side);
    rest(now_ms, next_pause_ms());
  } else if (phase_ != Phase::up) {
    on_connack(side, frame, now_ms);
  } else if (type < codec::PacketType::publish || type > codec::PacketType::pubcomp) {
    on_control(side, frame, now_ms);
  } else {
    // A packet must not wait for an answer of a side that is not read because of this side.
    const bool may_wait =
        !relay_.is_releasing(side) && (side == Side::local || !waits_[Side::local]);
    const Relay::Outcome outcome = relay_.take(side, frame, may_wait, now_ms);
    if (outcome.waits) {
      waits_[Side::remote] = false;
      waits_[side] = true;
      return false;
    }
    check_backlog(now_ms);
    if (!outcome.trouble.empty()) down(outcome.trouble, now_ms);
  }
  if (type != codec::PacketType::publish) waits_[other(side)] = false;
  return true;
}

void Bridge::on_connack(Side side, const codec::Frame& frame, std::uint64_t now_ms) {
  const bool remote = side == Side::remote;
  const auto fail = [&](bool ruled_out, const std::string& what) {
    const std::string why = name_of(side) + what;
    remote ? greeting_failed(ruled_out, why, now_ms) : down(why, now_ms);
  };
  if (frame.type() != codec::PacketType::connack) return fail(false, " sends no CONNACK");
  const auto decoded =
      codec::decode_control(frame, remote ? dialects_.current().version : Version::v5);
  const auto* packet = std::get_if<codec::ControlPacket>(&decoded);
  // The refusal of an MQTT 3 broker is no CONNACK of MQTT 5. Its code 3 means "unavailable".
  if (packet == nullptr) return fail(number_at(frame.body, 0) != 3, " sends a malformed CONNACK");
  const auto& connack = std::get<codec::Connack>(*packet);
  if (codec::is_error(connack.reason)) {
    const std::string what =
        " refuses the bridge: " + reason_text(connack.reason, connack.reason_string);
    if (is_about_the_login(connack.reason)) return down(name_of(side) + what, now_ms);
    const bool ruled_out = connack.reason == ReasonCode::unsupported_protocol_version;
    if (!ruled_out && round_why_.empty()) round_why_ = name_of(side) + what;
    return fail(ruled_out, what);
  }
  greeted_[side] = true;
  fresh_[side] |= !connack.session_present;
  if (phase_ == Phase::greeting_teller) return on_teller(now_ms);
  remote ? on_remote(connack, now_ms) : on_local(connack, now_ms);
}

/// The PUBACK of the state comes after all SUBACKs.
void Bridge::on_teller(std::uint64_t now_ms) {
  Both<Link> links;
  links[Side::remote].retains = settings_.options.outgoing_retain;
  Subscriber subscriber(Side::local, TopicMap(settings_.topics).subscriptions(Side::local));
  // Of a new session, the first connection that passes messages asks for the retained ones.
  subscriber.begin(links,
                   fresh_[Side::local] ? Subscriber::Replay::none : Subscriber::Replay::missed);
  for (; subscriber.next(true) != nullptr; subscriber.sent())
    send(Side::local, *subscriber.next(true));
  tell_state(settings_.local_state_topic(), false, codec::QoS::at_least_once, Link{},
             relay_.output(Side::local));
  enter(Phase::telling, now_ms + kAnswerMs);
}

void Bridge::greeting_failed(bool ruled_out, const std::string& why, std::uint64_t now_ms) {
  if (!dialects_.failed(ruled_out)) {
    return down(std::string(round_why_.empty() ? why : round_why_), now_ms);
  }
  say_goodbye(Side::remote);
  rest(now_ms, 0);
}

void Bridge::on_remote(const codec::Connack& connack, std::uint64_t now_ms) {
  Link& link = links_[Side::remote] = link_of(connack, dialects_.current().version);
  if (!dialects_.accepted()) {
    say_goodbye(Side::remote);
    dialects_.rewind();
    return rest(now_ms, 0);
  }
  const std::uint32_t granted_s =
      connack.session_expiry_s.value_or(settings_.options.session_expiry_s);
  if (!settings_.options.clean_start && std::exchange(granted_expiry_s_, granted_s) != granted_s &&
      granted_s < settings_.options.session_expiry_s) {
    log(true, "the other broker keeps the session for " + std::to_string(granted_s) +
                  " s only, less than session_expiry_s");
  }
  link.retains &= settings_.options.outgoing_retain;
  receive_maximum_ = connack.receive_maximum.value_or(65535);
  keep_alive_s_ = connack.server_keep_alive_s.value_or(settings_.options.keep_alive_s);
  enter(Phase::calling_local, now_ms + kAnswerMs);
}

void Bridge::on_local(const codec::Connack& connack, std::uint64_t now_ms) {
  links_[Side::local] = link_of(connack, Version::v5);
  enter(Phase::up, 0);
  up_ms_ = ping_ms_ = now_ms;
  heard_ = true;
  announced_ = false;
  waits_ = owed_state_ = {};
  for (const Side side : {Side::local, Side::remote}) {
    const bool wanted = side == Side::remote && settings_.options.clean_start;
    if (fresh_[side] && !wanted && (connects_ > 0 || !fresh_[other(side)])) {
      log(true, std::string(name_of(side)) +
                    " has no session of the bridge any more: messages that waited there are lost");
    }
    links_[side].fresh = fresh_[side];
    lost_[side] |= fresh_[side];
  }
  fresh_ = {};
  relay_.begin(links_, now_ms);
  for (const Side side : {Side::local, Side::remote}) {
    // With `clean_start` the other broker has lost nothing but the session.
    const bool is_wanted = side == Side::local && settings_.options.clean_start;
    relay_.subscriber(side).begin(links_, !lost_[other(side)] ? Subscriber::Replay::missed
                                          : is_wanted         ? Subscriber::Replay::own
                                                              : Subscriber::Replay::all);
  }
}

void Bridge::on_control(Side side, const codec::Frame& frame, std::uint64_t now_ms) {
  switch (frame.type()) {
    case codec::PacketType::pingresp:
      return relay_.watch(side).ponged(now_ms);
    case codec::PacketType::suback:
      return on_suback(side, frame, now_ms);
    case codec::PacketType::unsuback:
      return;
    case codec::PacketType::disconnect:
      return on_disconnect(side, frame, now_ms);
    default:
      return down(std::string(name_of(side)) + " sends a packet that does not belong here", now_ms);
  }
}

void Bridge::on_disconnect(Side side, const codec::Frame& frame, std::uint64_t now_ms) {
  const ReasonCode reason = frame.body.empty() ? ReasonCode::success : reason_of(frame.body[0]);
  const auto decoded = codec::decode_control(frame, links_[side].version);
  std::optional<std::string> words;
  if (const auto* packet = std::get_if<codec::ControlPacket>(&decoded)) {
    words = std::get<codec::Disconnect>(*packet).reason_string;
  }
  const std::string why =
      std::string(name_of(side)) + " ends the connection: " + reason_text(reason, words);
  is_about_the_connection(reason) ? down(why, now_ms) : hung_up(side, why, now_ms);
}

/// Each SUBSCRIBE has one filter, so its code is the last byte.
void Bridge::on_suback(Side side, const codec::Frame& frame, std::uint64_t now_ms) {
  if (frame.body.size() < 3) return;
  const std::uint16_t id = number_at(frame.body, 0);
  const ReasonCode reason = reason_of(frame.body.back());
  if (codec::is_error(reason)) {
    relay_.watch(side).refused(Request::Kind::filter, id, now_ms);
  } else {
    relay_.watch(side).answered(Request::Kind::filter, id);
  }
  const std::string filter = relay_.subscriber(side).answered(id, !codec::is_error(reason));
  if (codec::is_error(reason) && !filter.empty()) {
    log(true, std::string(name_of(side)) + " refuses the subscription to " + filter + ": " +
                  codec::name(reason));
  }
  for (const codec::Unsubscribe& packet : relay_.subscriber(side).take_needless()) {
    send(side, packet);
  }
}

// -- the bridge's own requests

void Bridge::go_on(std::uint64_t now_ms) {
  if (relay_.retained().is_caught_up() && relay_.retained().take_conflict()) {
    relay_.subscriber(Side::remote).replay_two_way();
  }
  for (const Side side : {Side::local, Side::remote}) subscribe(side, now_ms);
  announce(now_ms);
  for (const Side side : {Side::local, Side::remote}) {
    if (owed_state_[side]) tell_up(side, now_ms);
    if (relay_.watch(side).wants_ping()) ping(side);
  }
}

void Bridge::subscribe(Side side, std::uint64_t now_ms) {
  Subscriber& subscriber = relay_.subscriber(side);
  Watch& watch = relay_.watch(side);
  while (const codec::Subscribe* packet = subscriber.next(relay_.retained().is_caught_up())) {
    const std::uint16_t id = packet->packet_id;
    Request request = Request::of(Request::Kind::filter, id, packet->entries.front().filter);
    const bool aside = watch.is_set_aside(request, now_ms);
    if (!aside) {
      if (!watch.admits(request, now_ms)) return;
      watch.sent(std::move(request), now_ms);
      send(side, *packet);
    }
    subscriber.sent();
    if (aside) subscriber.answered(id, false);
  }
  if (subscriber.is_done()) lost_[other(side)] = false;
}

void Bridge::announce(std::uint64_t now_ms) {
  if (announced_ || !relay_.subscriber(Side::local).is_done()) return;
  const Subscriber& remote = relay_.subscriber(Side::remote);
  const bool has_session = !links_[Side::remote].fresh && remote.only_waits();
  if (!remote.is_done() && !(has_session && now_ms - up_ms_ >= kAnnounceMs)) return;
  announced_ = state_told_ = true;
  owed_state_ = {true, settings_.options.tell_remote};
  ++connects_;
  last_why_.clear();
  log(false,
      "connected to " + address() + " with MQTT " + codec::name(links_[Side::remote].version));
}

void Bridge::tell_up(Side side, std::uint64_t now_ms) {
  const std::string topic =
      side == Side::local ? settings_.local_state_topic() : settings_.remote_state_topic();
  Request request = Request::of(Request::Kind::state, 0, topic);
  Watch& watch = relay_.watch(side);
  if (!watch.is_set_aside(request, now_ms)) {
    if (!watch.admits(request, now_ms)) return;
    watch.sent(std::move(request), now_ms);
    tell_state(topic, true, codec::QoS::at_most_once, links_[side], relay_.output(side));
  }
  owed_state_[side] = false;
}

void Bridge::send(Side side, const codec::ControlPacket& packet) {
  const Version version = side == Side::local ? Version::v5 : dialects_.current().version;
  codec::encode(packet, version, relay_.output(side));
}

void Bridge::log(bool warning, const std::string& text) {
  lines_.push_back({warning, "Bridge " + settings_.options.name + ": " + text});
}

}  // namespace skald::bridge
