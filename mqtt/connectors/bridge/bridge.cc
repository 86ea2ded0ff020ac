#include "mqtt/connectors/bridge/bridge.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "config/sinks.h"
#include "mqtt/protocol/codec/reasons.h"

namespace skald::bridge {

using codec::ReasonCode;
using Kind = client::Event::Kind;

namespace {

constexpr std::uint64_t kSecond = 1000;
/// A connection that stays up this long resets the backoff.
constexpr std::uint64_t kStableMs = 30 * kSecond;
/// A repeated failure is logged again at this interval.
constexpr std::uint64_t kRemindMs = 600 * kSecond;
constexpr std::uint64_t kRefusalLineMs = 60 * kSecond;
/// The time limit for Relay::is_releasing().
constexpr std::uint64_t kReleaseMs = 30 * kSecond;

/// If the broker has read a request and not answered it for this long, the bridge reconnects, so
/// that the request is repeated.
constexpr std::uint64_t kRepeatMs = 30 * kSecond;
/// Subscriptions to two-way topics are delayed until retained messages are synchronized
/// (RetainedSync). If the remote session was resumed, the bridge reports that it is up after this
/// long, even if those subscriptions are still waiting.
constexpr std::uint64_t kAnnounceMs = 2 * kSecond;

/// True if the CONNECT was refused for a reason other than its protocol version, so that trying an
/// older version would not help.
bool is_about_the_login(ReasonCode reason) {
  return reason == ReasonCode::bad_user_name_or_password || reason == ReasonCode::not_authorized ||
         reason == ReasonCode::banned || reason == ReasonCode::quota_exceeded ||
         (codec::passes_by_itself(reason) && reason != ReasonCode::unspecified_error);
}

/// True if this DISCONNECT reason concerns the connection as a whole, so that no packet in flight
/// is to blame.
bool is_about_the_connection(ReasonCode reason) {
  return (codec::passes_by_itself(reason) && reason != ReasonCode::unspecified_error) ||
         reason == ReasonCode::quota_exceeded || reason == ReasonCode::message_rate_too_high ||
         reason == ReasonCode::use_another_server || reason == ReasonCode::server_moved;
}

}  // namespace

Bridge::Bridge(Settings settings, std::uint64_t seed)
    : settings_(std::move(settings)),
      dialects_(settings_.options.protocol),
      random_(seed),
      relay_(settings_) {}

void Bridge::start(std::uint64_t now_ms) {
  if (phase_ != Phase::stopped) return;
  relay_.forget();  // another process may have run the bridge and used any packet id
  dialects_.rewind();
  state_told_ = tell_next_ = false;
  why_down_.clear();
  failures_ = 0;
  address_ = 0;
  end_rest(now_ms);
}

void Bridge::end_rest(std::uint64_t now_ms) {
  // The node creates the session. And with outdated settings, the bridge would undo its routes.
  lacks_routes_ = !settings_.has_routes();
  if (lacks_routes_) return rest(now_ms, 0);
  const bool tells = std::exchange(tell_next_, false) || settings_.only_collects();
  enter(tells ? Phase::calling_teller : Phase::calling_remote, now_ms + kAnswerMs);
}

void Bridge::stop() {
  hang_up();
  stuck_ = {};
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
    case Phase::releasing:
    case Phase::up:
      return true;
  }
  return false;
}

bool Bridge::reads(Side side) const {
  if (phase_ == Phase::greeting_remote) return side == Side::remote;
  if (phase_ == Phase::releasing) return side == stale_ids_.awaited();
  if (phase_ != Phase::up) return side == Side::local && wants(side);
  // Stop reading from the other broker while the output buffer to the local node is full. Do not
  // pause the local node in the same way, because that could deadlock. Receive Maximum already
  // limits how much the node sends.
  const bool full =
      side == Side::remote && relay_.client(Side::local).output().size() > Relay::kOutputHigh;
  return !full && !waits_[side] && !relay_.is_releasing(other(side));
}

// -- time

void Bridge::tick(std::uint64_t now_ms) {
  if (phase_ == Phase::stopped) return;
  for (const Side side : {Side::local, Side::remote}) {
    relay_.pending(side).tick(now_ms);
    check_stuck(side, now_ms);
  }
  if (phase_ == Phase::up) {
    if (check_holds(now_ms)) return;
    if (now_ms - up_ms_ >= kStableMs) failures_ = 0;
    for (const Side side : {Side::local, Side::remote}) {
      const Request* oldest = relay_.pending(side).oldest();
      if (oldest == nullptr || now_ms - oldest->since_ms < kStuckMs) continue;
      // On a slow link the request may still be in transit. The answer to a later PINGREQ proves
      // that it has arrived.
      if (!relay_.pending(side).has_ping_behind(*oldest)) ping(side);
      if (oldest->overtaken_ms == 0 || now_ms - oldest->overtaken_ms < kRepeatMs) continue;
      return down(std::string(name_of(side)) + " does not answer " + oldest->text(), now_ms);
    }
    check_releasing(now_ms);
    check_former(now_ms);
    check_backlog(now_ms);
    relay_.retained().tick(now_ms);
    relay_.copies().tick(!relay_.subscriber(Side::remote).is_done(), now_ms);
    note_refusals(now_ms);
    go_on(now_ms);
    waits_ = {};
    bool heard = false;
    if (!end(Side::remote).is_ping_due(now_ms, heard)) return;
    if (!heard && reads(Side::remote)) return down("the other broker is silent", now_ms);
    return ping(Side::remote);
  }
  if (phase_ == Phase::releasing) stale_ids_.tick(now_ms);
  if (now_ms < deadline_ms_) return;
  if (phase_ == Phase::resting) return end_rest(now_ms);
  const std::string why =
      std::string(
          name_of(wants(Side::local) && !reads(Side::remote) ? Side::local : Side::remote)) +
      " does not answer";
  phase_ == Phase::greeting_remote ? greeting_failed(false, why, now_ms) : down(why, now_ms);
}

void Bridge::ping(Side side) {
  relay_.pending(side).pinged();
  end(side).ping();
}

/// A broker repeats the messages that the bridge has held back only on a new connection. The hold
/// was the pause, so the bridge reconnects at once. Returns true if it does.
bool Bridge::check_holds(std::uint64_t now_ms) {
  for (const Side side : {Side::local, Side::remote}) {
    const PendingRequests& pending = relay_.pending(side);
    if (!pending.is_hold_over(settings_.options.retry_max_s * kSecond, now_ms)) continue;
    down(name_of(side) + pending.why_held(), now_ms);
    rest(now_ms, 0);
    return true;
  }
  return false;
}

void Bridge::check_releasing(std::uint64_t now_ms) {
  if (now_ms - up_ms_ < kReleaseMs) return;
  for (const Side side : {Side::local, Side::remote}) relay_.give_up_releasing(side);
}

void Bridge::check_former(std::uint64_t now_ms) {
  constexpr std::uint16_t kPacketId = 0x8000;  // far from those of messages and other SUBSCRIBEs
  TopicMap& topics = relay_.topics();
  if (!topics.has_former(Side::remote)) return;
  if (!settings_.options.clean_start && now_ms - relay_.former_ms() < kFormerMs) return;
  topics.forget_former(Side::remote);
  end(Side::local).send(codec::Subscribe{kPacketId, 0, {{drained_note(topics), {}}}, {}});
}

/// Tells RetainedSync when the local node seems to have more messages queued for the bridge. The
/// bridge cannot see that queue, so it assumes a backlog while the in-flight window is at least
/// half full.
void Bridge::check_backlog(std::uint64_t now_ms) {
  if (relay_.retained().is_caught_up()) return;
  const std::size_t window = window_of(settings_, link(Side::remote));
  if (!relay_.subscriber(Side::local).is_done() || !reads(Side::local) ||
      2 * relay_.pending(Side::remote).in_flight() >= window) {
    relay_.retained().backlog_seen(now_ms);
  }
}

void Bridge::check_stuck(Side to, std::uint64_t now_ms) {
  const Request* oldest = relay_.pending(to).longest_waiting();
  std::string& report = stuck_[to];
  const bool is_under_way = oldest != nullptr && to == Side::remote && phase_ == Phase::up &&
                            oldest->since_ms >= up_ms_ && oldest->overtaken_ms == 0 &&
                            now_ms < moved_ms_ + kStuckMs / 2;
  if (oldest == nullptr || now_ms - oldest->since_ms < kStuckMs || is_under_way) {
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
  if (phase_ == Phase::stopped) return all;
  if (lacks_routes_) {
    all.emplace_back("down: the node has not set the routes of its `topics` yet");
  } else if (phase_ == Phase::releasing) {
    all.emplace_back("down: a session may be lost; the bridge clears its packet ids");
  } else if (!is_up() && !why_down_.empty()) {
    all.push_back("down: " + why_down_);
  }
  for (const Side side : {Side::remote, Side::local}) {
    if (const std::string& why = relay_.pending(side).why_held(); !why.empty())
      all.push_back(std::string("messages wait: ") + name_of(side) + why);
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
  log(true, refusal + ", and further ones are only counted for a minute");
}

void Bridge::stored(const DeadLetter& letter, bool is_stored, std::uint64_t now_ms) {
  const bool is_connected = phase_ == Phase::up && letter.connection_ms == up_ms_;
  if (is_stored) return relay_.stored(letter, is_connected);
  if (!is_connected) return;
  down("the queue " + config::dead_queue_of(settings_.options).name + " takes no more dead letters",
       now_ms);
}

bool Bridge::drop_copies(std::uint64_t unsent, std::uint64_t now_ms) {
  // An erasure's last round begins this long after its first, so younger messages are not of it.
  constexpr std::uint64_t kPromptMs = 200, kPromptBytes = 64 << 10;
  constexpr const char* kWhy = "messages are erased";
  const Request* oldest = relay_.pending(Side::remote).longest_waiting();
  const bool is_behind =
      phase_ == Phase::up &&
      (!troubles().empty() || (oldest && now_ms >= oldest->since_ms + kPromptMs) ||
       unsent > (now_ms >= moved_ms_ + kPromptMs ? 0 : kPromptBytes));
  if (is_behind) down(kWhy, now_ms);
  if (why_down_.contains('"')) why_down_ = kWhy;
  for (const Side side : {Side::local, Side::remote}) relay_.pending(side).forget();
  stuck_ = {};
  remote_text_.clear();
  return is_behind;
}

// -- connections

void Bridge::connected(Side side, std::uint64_t now_ms) {
  if (side == Side::remote && phase_ == Phase::calling_remote) {
    // If the last CONNACK was lost, it may have told of a new session, without subscriptions.
    if (std::exchange(awaits_connack_, true)) relay_.subscriber(side).forget();
    end(side).connect(hello_to_remote(settings_, dialects_.current()));
    enter(Phase::greeting_remote, now_ms + kAnswerMs);
  } else if (side == Side::local && phase_ == Phase::calling_local) {
    end(side).connect(hello_to_node(settings_, window_of(settings_, link(Side::remote))));
    enter(Phase::greeting_local, now_ms + kAnswerMs);
  } else if (side == Side::local && phase_ == Phase::calling_teller) {
    end(side).connect(hello_to_node(settings_, 1));
    enter(Phase::greeting_teller, now_ms + kAnswerMs);
  }
}

void Bridge::closed(Side side, const std::string& why, std::uint64_t now_ms) {
  if (!wants(side)) return;
  const std::string text = std::string(name_of(side)) + ": " + why;
  if (phase_ == Phase::greeting_remote) return greeting_failed(false, text, now_ms);
  hung_up(side, text, now_ms);
}

/// Handles a connection that the broker has closed, or that the network has broken.
void Bridge::hung_up(Side side, const std::string& why, std::uint64_t now_ms) {
  const std::uint64_t strikes = relay_.pending(side).strikes();
  if (const std::optional<Request> aside = relay_.pending(side).closed(now_ms)) {
    log(true, aside->text() + " is set aside: " + name_of(side) +
                  " has refused it by closing the connection");
  }
  // If one request is suspected of having caused the close, reset the backoff. The request should
  // be retried soon, because it blocks all requests behind it.
  if (relay_.pending(side).strikes() != strikes) failures_ = 0;
  down(why, now_ms);
}

/// Ends both connections, but keeps their sessions.
void Bridge::hang_up() {
  for (const Side side : {Side::local, Side::remote}) {
    say_goodbye(side);
    relay_.pending(side).end();
  }
}

void Bridge::down(const std::string& why, std::uint64_t now_ms) {
  const bool was_up = phase_ == Phase::up;
  const bool told = phase_ >= Phase::calling_teller;  // the failure is already reported
  hang_up();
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

/// 1, 2, 4 ... seconds, up to `retry_max_s`.
std::uint64_t Bridge::backoff_ms(unsigned failures) const {
  return std::min(settings_.options.retry_max_s * kSecond, kSecond << std::min(failures, 12U));
}

/// Half of the pause is random jitter, so that many bridges do not reconnect at once.
std::uint64_t Bridge::next_pause_ms() {
  const std::uint64_t pause = backoff_ms(failures_++);
  return random_.between(pause / 2, pause);
}

// -- packets

std::size_t Bridge::received(Side side, std::string_view in, std::uint64_t now_ms) {
  std::size_t taken = 0;
  while (reads(side)) {
    const client::Event event = end(side).read(in.substr(taken));
    if (event.kind == Kind::none) break;
    if (take(side, event, now_ms)) taken += event.frame.bytes.size();
  }
  if (phase_ == Phase::up) go_on(now_ms);
  return taken;
}

bool Bridge::take(Side side, const client::Event& event, std::uint64_t now_ms) {
  if (side == Side::remote && (event.kind == Kind::accepted || event.kind == Kind::refused))
    awaits_connack_ = false;
  if (event.is_end()) {
    on_end(side, event, now_ms);
  } else if (event.kind == Kind::accepted) {
    fresh_[side] |= link(side).fresh;
    if (side == Side::remote) {
      on_remote(now_ms);
      return true;
    }
    session_ = LocalSession::of(event.user_properties);
    fresh_[side] |= session_.is_new();
    if (phase_ == Phase::greeting_teller) {
      tell_state(settings_.local_state_topic(), false, codec::QoS::at_least_once, end(side));
      enter(Phase::telling, now_ms + kAnswerMs);
    } else {
      follow(stale_ids_.begin(session_), now_ms);
    }
  } else if (phase_ == Phase::releasing) {
    // The node's messages are no progress, so they must not extend the deadline.
    if (side == Side::remote || event.kind != Kind::message) follow(stale_ids_.take(event), now_ms);
    return phase_ != Phase::up;
  } else if (phase_ == Phase::telling) {  // ignore messages: they stay queued in the session
    if (event.frame.type() == codec::PacketType::puback) on_told(now_ms);
  } else if (event.kind == Kind::pong) {
    relay_.pending(side).ponged(now_ms);
  } else if (event.kind == Kind::suback) {
    on_suback(side, event, now_ms);
  } else if (event.frame.type() == codec::PacketType::unsuback) {
    relay_.subscriber(side).unsubscribed(event.id);
  } else if (event.kind != Kind::other) {
    // Never let both sides wait for each other. If the opposite side is already waiting for this
    // one, the packet must be handled now.
    const bool may_wait =
        !relay_.is_releasing(side) && (side == Side::local || !waits_[Side::local]);
    const Relay::Outcome outcome = relay_.take(side, event, may_wait, now_ms);
    if (outcome.waits) {
      waits_[Side::remote] = false;
      waits_[side] = true;
      return false;
    }
    check_backlog(now_ms);
    if (!outcome.trouble.empty()) down(outcome.trouble, now_ms);
  }
  if (event.kind != Kind::message) waits_[other(side)] = false;
  return true;
}

void Bridge::on_end(Side side, const client::Event& event, std::uint64_t now_ms) {
  const std::string why = name_of(side) + (side == Side::local ? event.full_text() : event.why);
  if (side == Side::remote && !event.remote_text.empty()) remote_text_ = event.remote_text;
  const bool refused = event.kind == Kind::refused;
  if (event.kind == Kind::closed && !is_about_the_connection(event.reason)) {
    return hung_up(side, why, now_ms);
  }
  if (phase_ != Phase::greeting_remote || (refused && is_about_the_login(event.reason))) {
    return down(why, now_ms);
  }
  const bool ruled_out = event.reason == ReasonCode::unsupported_protocol_version;
  if (refused && !ruled_out && round_why_.empty()) round_why_ = why;
  greeting_failed(ruled_out, why, now_ms);
}

void Bridge::on_told(std::uint64_t now_ms) {
  state_told_ = true;
  say_goodbye(Side::local);
  if (settings_.only_collects()) return enter(Phase::resting, UINT64_MAX);
  rest(now_ms, next_pause_ms());
}

void Bridge::greeting_failed(bool ruled_out, const std::string& why, std::uint64_t now_ms) {
  if (!dialects_.failed(ruled_out)) {
    return down(std::string(round_why_.empty() ? why : round_why_), now_ms);
  }
  say_goodbye(Side::remote);
  rest(now_ms, 0);
}

void Bridge::on_remote(std::uint64_t now_ms) {
  if (!dialects_.accepted()) {
    say_goodbye(Side::remote);
    dialects_.rewind();
    return rest(now_ms, 0);
  }
  const std::uint32_t granted_s =
      link(Side::remote).session_expiry_s.value_or(settings_.options.session_expiry_s);
  if (!settings_.options.clean_start && std::exchange(granted_expiry_s_, granted_s) != granted_s &&
      granted_s < settings_.options.session_expiry_s) {
    log(true, "the other broker keeps the session for " + std::to_string(granted_s) +
                  " s only, less than session_expiry_s");
  }
  link(Side::remote).retains &= settings_.options.outgoing_retain;
  enter(Phase::calling_local, now_ms + kAnswerMs);
}

void Bridge::follow(StaleIds::Next next, std::uint64_t now_ms) {
  if (next == StaleIds::Next::forward) return go_up(now_ms);
  fresh_[Side::remote] |= next == StaleIds::Next::lost;
  if (next != StaleIds::Next::reconnect) return enter(Phase::releasing, now_ms + kAnswerMs);
  hang_up();
  rest(now_ms, 0);
}

void Bridge::go_up(std::uint64_t now_ms) {
  enter(Phase::up, 0);
  up_ms_ = now_ms;
  announced_ = false;
  waits_ = owed_state_ = {};
  for (const Side side : {Side::local, Side::remote}) {
    const bool wanted = side == Side::remote && settings_.options.clean_start;
    if (fresh_[side] && !wanted && (connects_ > 0 || !fresh_[other(side)])) {
      log(true, std::string(name_of(side)) +
                    " has lost the earlier session of the bridge, with any messages in it");
    }
    link(side).fresh = fresh_[side];
    lost_[side] |= fresh_[side];
  }
  fresh_ = {};
  relay_.begin(now_ms);
  TopicMap& topics = relay_.topics();
  if (std::erase(session_.filters, drained_note(topics)) > 0) topics.forget_former(Side::remote);
  for (const Side side : {Side::local, Side::remote}) {
    // With `clean_start`, a new session at the other broker is expected, and does not mean that it
    // has lost its retained messages.
    const bool is_wanted = side == Side::local && settings_.options.clean_start;
    relay_.subscriber(side).found(session_.subscriptions_at(side));
    if (side == Side::remote && !lost_[side])
      relay_.subscriber(side).found(topics.former_filters(side));
    relay_.subscriber(side).begin(relay_.links(), !lost_[other(side)] ? Subscriber::Replay::missed
                                                  : is_wanted         ? Subscriber::Replay::own
                                                                      : Subscriber::Replay::all);
  }
}

/// Handles a SUBACK. It has only one reason code, because the bridge sends one filter per
/// SUBSCRIBE.
void Bridge::on_suback(Side side, const client::Event& suback, std::uint64_t now_ms) {
  const std::uint16_t id = suback.id;
  const ReasonCode reason = suback.reason;
  if (codec::is_error(reason)) {
    relay_.pending(side).refused(Request::Kind::filter, id, now_ms);
  } else {
    relay_.pending(side).answered(Request::Kind::filter, id);
  }
  const std::string filter = relay_.subscriber(side).answered(id, !codec::is_error(reason));
  if (codec::is_error(reason) && !filter.empty()) {
    log(true, std::string(name_of(side)) + " refuses the subscription to " + filter + ": " +
                  codec::name(reason));
  }
  for (const codec::Unsubscribe& packet : relay_.subscriber(side).take_needless()) {
    end(side).send(packet);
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
    if (relay_.pending(side).wants_ping()) ping(side);
  }
}

void Bridge::subscribe(Side side, std::uint64_t now_ms) {
  Subscriber& subscriber = relay_.subscriber(side);
  PendingRequests& pending = relay_.pending(side);
  while (const codec::Subscribe* packet = subscriber.next(relay_.retained().is_caught_up())) {
    const std::uint16_t id = packet->packet_id;
    Request request = Request::of(Request::Kind::filter, id, packet->entries.front().filter);
    const bool aside = pending.is_set_aside(request, now_ms);
    if (!aside) {
      if (!pending.admits(request, now_ms)) return;
      pending.sent(std::move(request), now_ms);
      end(side).send(*packet);
      const auto& [filter, options] = packet->entries.front();
      if (side == Side::remote && options.retain_handling == codec::RetainHandling::send)
        relay_.copies().asked(filter, now_ms);
    }
    subscriber.sent();
    if (aside) subscriber.answered(id, false);
  }
  if (subscriber.is_done()) lost_[other(side)] = false;
  // The local session's note about a filter must outlast the subscription at the other broker.
  const bool keeps_notes = side == Side::local && relay_.subscriber(Side::remote).is_removing();
  for (const codec::Unsubscribe& one : subscriber.take_removed(keeps_notes)) end(side).send(one);
}

void Bridge::announce(std::uint64_t now_ms) {
  if (announced_ || !relay_.subscriber(Side::local).is_done()) return;
  const Subscriber& remote = relay_.subscriber(Side::remote);
  const bool has_session = !link(Side::remote).fresh && remote.only_waits();
  if (!remote.is_done() && !(has_session && now_ms - up_ms_ >= kAnnounceMs)) return;
  announced_ = state_told_ = true;
  owed_state_ = {true, settings_.options.tell_remote};
  ++connects_;
  last_why_.clear();
  log(false, "connected to " + address() + " with MQTT " + codec::name(link(Side::remote).version));
}

void Bridge::tell_up(Side side, std::uint64_t now_ms) {
  const std::string topic =
      side == Side::local ? settings_.local_state_topic() : settings_.remote_state_topic();
  Request request = Request::of(Request::Kind::state, 0, topic);
  PendingRequests& pending = relay_.pending(side);
  if (!pending.is_set_aside(request, now_ms)) {
    if (!pending.admits(request, now_ms)) return;
    pending.sent(std::move(request), now_ms);
    tell_state(topic, true, codec::QoS::at_most_once, end(side));
  }
  owed_state_[side] = false;
}

void Bridge::log(bool warning, const std::string& text) {
  lines_.push_back({warning, "Bridge " + settings_.options.name + ": " + text});
}

}  // namespace skald::bridge
