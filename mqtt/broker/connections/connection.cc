#include "mqtt/broker/connections/connection.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "kv/timing.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/loop/answer_time.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/loop/lease_barrier.h"
#include "mqtt/protocol/codec/reasons.h"

namespace skald::broker {

using session::End;
using session::Session;

namespace {

/// The time that a client gets to read our last packet before we close its socket.
constexpr std::uint64_t kLingerMs = 2000;
/// Limit on the buffered, unprocessed input of one client. Above it, we stop reading its socket.
constexpr std::size_t kAsideMax = 64 * 1024;
constexpr std::size_t kPiecesMax = 64;

/// Trims the pieces to `left` bytes. Returns the number of pieces to send.
std::size_t cut_off(session::Output::Piece* pieces, std::size_t count, std::size_t left) {
  for (std::size_t i = 0; i < count; ++i) {
    if (pieces[i].size < left) {
      left -= pieces[i].size;
      continue;
    }
    pieces[i].size = left;
    return i + 1;
  }
  return count;
}

}  // namespace

Connection::Connection(ConnectionHost& host, ClientTransport& transport, Peer peer)
    : LoopClient(host.parts.loop.workspace, std::move(peer)), host_(host), transport_(transport) {}

const LoopClient::Calls Connection::kCalls = {
    .flush = [](LoopClient& client) { static_cast<Connection&>(client).flush(); },
    .rights_known = [](LoopClient& client) { static_cast<Connection&>(client).rights_known(); }};

// -- bytes from the client

bool Connection::must_wait() const {
  const bool connecting = session_.state() == Session::State::connecting;
  return session_.publish_blocked() || postponed_ ||
         (connecting && !(exchange_ && exchange_->awaits_client));
}

bool Connection::may_be_served() const {
  return host_.parts.lease.serves_clients() &&
         (session_.state() != Session::State::awaits_connect || host_.takes_connect());
}

void Connection::postpone() {
  postponed_ = true;
  rest();
  if (session_.is_traced() && !host_.parts.lease.serves_clients()) {
    session_.tell_tracer(
        {.what = trace::What::held,
         .any_topic = true,
         .reason = "this node has lost contact with its cluster, so the client's packets wait"});
  }
}

Connection::Space Connection::space() {
  if (phase_ != Phase::open) return {connections().read_buffer(), kReadSize};
  const std::size_t size = Pace::at_once(kReadSize, session_.limits().bytes_in_per_second);
  // Append the new bytes to input_ if the packet is too large for the shared buffer, or the client
  // has to wait.
  aside_ =
      must_wait() || input_.size() > kCarryMax || session_.needed() > kCarryMax + kReadSize / 2;
  if (aside_) return {connections().read_buffer(), size};
  // Copy the unfinished packet of the last read in front of the new bytes.
  char* start = connections().read_buffer();
  std::memcpy(start, input_.data(), input_.size());
  return {start + input_.size(), size};
}

void Connection::received(std::size_t n) {
  // Lingering: further input is thrown away, so that closing does not reset the connection before
  // the client has read our last packet.
  if (phase_ != Phase::open) return find_disconnect({connections().read_buffer(), n});
  if (n == 0) return;
  session_.counters().bytes_received += n;
  session_.bytes_arrived(n, loop().now_ms);
  connections().counts(position).received_bytes += n;
  const std::uint64_t rate = session_.limits().bytes_in_per_second;
  if (rate != 0 && in_.passed(n, rate, loop().now_ms)) [[unlikely]] {
    read_enough_ = true;
    rest();
  }
  // Check the serve lease after the read, not before. A valid lease means that this node knows all
  // subscriptions acknowledged so far in the cluster. So the publishes that were just read cannot
  // miss a subscriber.
  if (!postponed_ && !may_be_served()) [[unlikely]]
    postpone();
  if (aside_ || postponed_) {
    input_.append(connections().read_buffer() + (aside_ ? 0 : input_.size()), n);
    process_aside();
  } else {
    const std::size_t carried = input_.size();
    input_.clear();
    process({connections().read_buffer(), carried + n});
  }
}

void Connection::process_aside() {
  if (postponed_ &&
      (session_.state() != Session::State::connected || !SKALD_GUARD(Guard::kUnleasedPinged))) {
    return read_on();
  }
  if (session_.publish_blocked() || postponed_) {
    session_.was_not_read(loop().now_ms);  // waiting packets still count for the keep-alive
    processing_ = true;
    const Session::Event event =
        session_.receive_past_block(input_, scan_, loop().now_ms, postponed_);
    processing_ = false;
    host_.burst_done(*this);
    if (event == Session::Event::closed) linger();
  } else if (session_.state() != Session::State::connecting) {
    if (input_.size() < session_.needed()) return;
    const std::string whole = std::exchange(input_, {});
    process(whole);
    return;
  }
  read_on();
}

/// If earlier packets are still pending, delay the end of the connection until they are processed.
/// This matters most for a DISCONNECT.
void Connection::ended() {
  session_.input_ended();
  bool waits = phase_ == Phase::open && must_wait();
  // Do not finish the login of a client that has gone after sending nothing but CONNECT.
  const bool is_asked_about =
      (question_ != 0 || awaits_rights_) && session_.state() == Session::State::connecting;
  if ((is_asked_about || kept_out_ || awaits_admission) && input_.empty()) waits = false;
  if (!waits) {
    // Process the buffered input before closing. It may have been unblocked earlier in this round.
    if (!input_.empty() && SKALD_GUARD(Guard::kInputBeforeEnd)) released();
    if (phase_ != Phase::open || session_.state() != Session::State::connected || !must_wait())
      return lost();
  }
  if (question_ != 0) loop().authority.postpone(question_);
  ended_early_ = true;
  set_reading(false);
}

bool Connection::disconnects() const {
  return session_.state() == Session::State::connected && scan_ < input_.size() &&
         static_cast<codec::PacketType>(static_cast<std::uint8_t>(input_[scan_]) >> 4) ==
             codec::PacketType::disconnect;
}

/// After a read error, still process a DISCONNECT that is already buffered. Even a client that
/// disconnects properly causes a TCP reset if it closes with unread bytes.
void Connection::failed() { disconnects() ? ended() : lost(); }

void Connection::lost() {
  const char* why = transport_.failure();
  if (phase_ == Phase::open) {
    was_probe_ |=
        session_.state() == Session::State::awaits_connect && input_.empty() && *why == '\0';
    session_.connection_lost(*why == '\0' ? End::connection_closed : End::protocol_error, why);
  }
  connections().mark_closed(*this);
}

// -- packets

void Connection::process(std::string_view in) {
  processing_ = true;
  while ((!subscribes_first_ || subscribe_automatically()) && !in.empty()) {
    if (access_.service && session_.state() == Session::State::connected &&
        !has_rights_for(session_.topics_of(in))) [[unlikely]]
      break;
    const Session::Step step = session_.receive(in, loop().now_ms);
    in.remove_prefix(step.consumed);
    if (!carry_out(step)) break;
  }
  processing_ = false;
  if (session_.state() != Session::State::closed) set_aside(in);
  host_.burst_done(*this);
  if (session_.state() == Session::State::closed) linger();
}

/// Acts on one packet. Returns false if no further packet can be processed now.
bool Connection::carry_out(Session::Step step) {
  switch (step.event) {
    case Session::Event::handled:
      return true;
    case Session::Event::publish:
      host_.publish(*this, loop().workspace.publication);
      return true;
    case Session::Event::subscribe:
    case Session::Event::unsubscribe:
      host_.subscribe(*this);
      return true;
    case Session::Event::connect:
      on_connect();
      return session_.state() == Session::State::connected;
    case Session::Event::auth:
      on_auth();
      return session_.state() == Session::State::connected;
    case Session::Event::need_more:
    case Session::Event::blocked:
    case Session::Event::closed:
      return false;
  }
  return false;
}

void Connection::set_aside(std::string_view rest) {
  input_.assign(rest);
  scan_ = 0;
  if (input_.empty() && input_.capacity() > 256) input_ = {};
  if (!session_.publish_blocked()) return;
  if (session_.is_too_fast()) this->rest();
  session_.receive_past_block(input_, scan_, loop().now_ms);
  read_on();
}

// -- the answer to CONNECT

/// A temporary refusal is not sent. The CONNECT is retried while the client waits.
void Connection::refuse(codec::ReasonCode reason, End end, const char* why) {
  if (session_.state() != Session::State::connecting) return;
  // The last packet received is the CONNECT, so the time limit counts from its arrival.
  const std::uint64_t last_try = session_.last_received_ms() + kKeptOutMs;
  // An AUTH exchange cannot be retried without the client.
  if (codec::passes_by_itself(reason) && loop().now_ms < last_try && !exchange_) {
    kept_out_ = true;
    why_kept_out_ = why;
    connections().wheel().add(*this, std::min(loop().now_ms + kTryAgainMs, last_try));
    return;
  }
  session_.refuse(reason, end, why);
  if (!processing_) linger();  // otherwise process() does this when it finishes
}

/// Closes without a CONNACK. A refusal would be misleading, because the CONNECT may already have
/// changed the stored session, and the client's will may be published.
void Connection::overtaken() {
  if (session_.state() != Session::State::connecting) return;
  session_.connection_lost(End::taken_over);
  if (!processing_) linger();
}

void Connection::granted(const inbox::SessionState* state) {
  if (session_.state() != Session::State::connecting) return;
  host_.accept_session(*this, state);
  // CONNACK waits for the automatic subscriptions, so that it promises them as a SUBACK would.
  subscribes_first_ = peer_.listener != nullptr && !peer_.listener->auto_subscribe.empty();
  if (subscribes_first_) hold_output();
  if (session_.keep_alive_s() == 0) transport_.probe();
  // The client of lwIP, which speaks only MQTT 3, disconnects when a segment ends within a topic.
  // Begin at once, because the kernel also merges small writes while the client's window is full.
  whole_packets_ = !session_.is_v5() && transport_.separate_segments();
  watch_over(loop().now_ms);
  loop().dispatch.mark_dirty(session_);
  if (!processing_) serve_waiting();  // otherwise process() continues after the CONNECT
}

// -- input that had to wait

void Connection::released() {
  if (phase_ != Phase::open || session_.state() != Session::State::connected) return;
  scan_ = 0;
  serve_waiting();
}

/// Processes the buffered input. Then resumes reading or, if the client has closed meanwhile, ends
/// the connection.
void Connection::serve_waiting() {
  if (postponed_) return;
  give_back_aside();
  const std::string waiting = std::exchange(input_, {});
  process(waiting);
  if (phase_ != Phase::open) return;
  if (!must_wait()) ended_early_ ? lost() : set_reading(true);
}

/// Continues or stops reading, depending on how much input is pending. A paused publisher may
/// exceed kAsideMax if it owes us acks, because we must read past its publishes to find them.
/// Otherwise a client that subscribes to its own messages could end up waiting for itself.
void Connection::read_on() {
  give_back_aside();
  if (input_.size() <= kAsideMax) return set_reading(true);
  if (!session_.awaits_acks()) return set_reading(false);
  tenant::Pool::Holder& aside = loop().input_aside.of(session_.tenant());
  aside.add(aside_counted_ = static_cast<std::uint32_t>(input_.size()));
  set_reading(aside.room() > 0 && input_.size() < loop().node.options.mqtt.publisher_credit);
}

void Connection::give_back_aside() {
  if (aside_counted_ > 0)
    loop().input_aside.of(session_.tenant()).remove(std::exchange(aside_counted_, 0));
}

void Connection::set_reading(bool reading) {
  reading_ = reading;
  watch();
}

void Connection::watch() {
  const bool watched = reading_ && !read_enough_;
  if (std::exchange(watched_, watched) == watched) return;
  transport_.watch(watched);
  // Keep-alive is suspended while we do not read the client's socket.
  if (watched && session_.state() == Session::State::connected) {
    session_.was_not_read(loop().now_ms);
  }
}

/// Pauses the connection. The broker then polls rested() with each tick.
void Connection::rest() {
  watch();
  connections().rest(*this);
}

bool Connection::rested() {
  const std::uint64_t now = loop().now_ms;
  if (postponed_ && may_be_served()) {
    postponed_ = false;
    host_.new_burst();
    if (session_.state() != Session::State::connecting || !must_wait()) serve_waiting();
  }
  const bool is_new = session_.state() != Session::State::connected;
  if (postponed_ && is_new && host_.parts.lease.refuses_clients()) {
    close(codec::ReasonCode::server_busy, End::server_busy,
          "this node has lost contact with its cluster");
  }
  if (read_enough_ && in_.is_due(now)) {
    read_enough_ = false;
    watch();
  }
  if (sent_enough_ && out_.is_due(now)) {
    sent_enough_ = false;
    writing_ = false;
    loop().dispatch.mark_dirty(session_);
  }
  if (session_.is_too_fast()) {
    const mqtt::TimeMs since_ms = session_.blocked_ms();  // operators see it as one wait
    session_.end_rate_pause();
    host_.new_burst();
    released();
    session_.set_blocked_ms(since_ms);
  }
  return !read_enough_ && !sent_enough_ && !postponed_ && !session_.is_too_fast();
}

// -- bytes to the client

void Connection::writable() {
  writing_ = false;
  owed_ = true;  // the transport may have bytes of its own to send
  flush();
}

void Connection::hold_output() {
  session_.set_output_held(true);
  ++owed.asked;
}

void Connection::release_output() {
  session_.set_output_held(false);
  ++owed.answered;
  loop().dispatch.mark_dirty(session_);
}

inline void Connection::count_output() {
  if (SKALD_GUARD(budget::Guard::kOutputCounted)) session_.count_output();
}

void Connection::flush() {
  if (phase_ == Phase::ended || phase_ == Phase::detaching) return;
  // A paused publisher may come to owe acks after read_on() has stopped reading it.
  if (!reading_ && !ended_early_ && phase_ == Phase::open && session_.publish_blocked())
      [[unlikely]]
    read_on();
  // The session may have closed by itself, while its client does not read.
  if (writing_ && phase_ == Phase::open && session_.state() == Session::State::closed &&
      !processing_) [[unlikely]]
    return linger();
  if (writing_ || (session_.is_output_held() && session_.state() == Session::State::connected))
    return count_output();
  const std::uint64_t rate = phase_ == Phase::open ? session_.limits().bytes_out_per_second : 0;
  while (owed_ || !session_.output().empty()) {
    const ClientTransport::Written written = write_some(rate);
    if (written.broken) {
      // Keep reading, because packets that the client sent before it left still count, above all a
      // DISCONNECT. The connection ends when a read finds no more.
      if (phase_ != Phase::open) return lost();
      writing_ = true;
      return;
    }
    if (written.size > 0 && rate != 0 && out_.passed(written.size, rate, loop().now_ms))
        [[unlikely]] {
      sent_enough_ = true;
      writing_ = true;
      rest();
      break;
    }
    if (written.full) {
      writing_ = true;
      transport_.await_room();
      break;
    }
  }
  if (session_.drained(loop().now_ms)) loop().dispatch.mark_dirty(session_);
  count_output();
  host_.progressed(*this);
  if (session_.state() == Session::State::closed && !processing_) linger();
}

ClientTransport::Written Connection::write_some(std::uint64_t rate) {
  session::Output& output = session_.output();
  session::Output::Piece pieces[kPiecesMax];
  std::size_t count = output.pieces(pieces, kPiecesMax);
  if ((rate != 0 || whole_packets_) && count > 0) [[unlikely]] {
    std::size_t most = Pace::at_once(kReadSize, rate);
    if (whole_packets_) most = output.whole_packets(std::min(most, transport_.segment_bytes()));
    count = cut_off(pieces, count, most);
  }
  const ClientTransport::Written written = transport_.write(pieces, count);
  owed_ = written.full;
  if (written.size > 0) {
    session_.counters().bytes_sent += written.size;
    ClientCounts& counts = connections().counts(position);
    counts.sent += session_.take_sent();
    counts.sent_bytes += written.size;
    session_.written(written.size);
  }
  return written;
}

// -- the end

void Connection::close(codec::ReasonCode reason, End end, const char* why,
                       std::string_view server) {
  session_.close(reason, end, why, server);
  if (!processing_) linger();
}

void Connection::close_after_acks(codec::ReasonCode reason, End end, const char* why,
                                  std::optional<std::uint32_t> ticket) {
  session_.close_after_acks(reason, end, why, ticket);
  if (session_.state() == Session::State::closed && !processing_) linger();
}

void Connection::displace() {
  if (phase_ == Phase::open)
    session_.connection_lost(End::server_busy, "too many sockets are not logged in");
  connections().mark_closed(*this);
}

/// After the end of the session, sends the last bytes, and gives the client time to read the
/// reason, if one was sent.
void Connection::linger() {
  if (phase_ == Phase::open) {
    const bool waits = host_.delays_goodbye(*this);
    phase_ = waits ? Phase::detaching : Phase::lingering;
    if (waits) host_.await_detach(*this);
    forget_question();
    host_.session_over(*this);
    awaits_disconnect_ = waits && may_cancel_will();
    find_disconnect({});
    const std::uint64_t commit_ms =
        timing::kAwaitCommitsUs / 1000 * loop().node.options.cluster.time_scale;
    connections().wheel().add(*this, loop().now_ms + (waits ? commit_ms : kLingerMs));
    read_enough_ = postponed_ = false;
    if (sent_enough_) sent_enough_ = writing_ = false;
    set_reading(true);
    if (owed_ || !session_.output().empty()) {
      flush();  // calls linger() again
      return;
    }
  }
  if (phase_ != Phase::lingering || owed_ || !session_.output().empty()) return;
  if (session_.end() == End::by_client) {
    connections().mark_closed(*this);
  } else {
    transport_.end_output();
  }
}

/// The will of a client that is sent away waits for its return. But the client may have sent a
/// DISCONNECT before it heard of that, to cancel the will or to ask for it [MQTT-3.1.2-10].
void Connection::find_disconnect(std::string_view more) {
  if (!awaits_disconnect_) return;
  std::string_view rest = input_.append(more);
  codec::FrameResult found;
  while ((found = codec::next_frame(rest, kAsideMax)).status == codec::FrameStatus::complete &&
         found.frame.type() != codec::PacketType::disconnect)
    rest.remove_prefix(found.frame.bytes.size());
  if (found.status == codec::FrameStatus::complete) {
    const auto decoded = codec::decode_control(found.frame, session_.version());
    if (const auto* packet = std::get_if<codec::ControlPacket>(&decoded)) {
      host_.disconnected_late(
          *this, std::get<codec::Disconnect>(*packet).reason == codec::ReasonCode::success);
    }
  }
  awaits_disconnect_ = found.status == codec::FrameStatus::need_more;
  input_.erase(0, input_.size() - rest.size());
}

void Connection::say_goodbye() {
  if (phase_ != Phase::detaching) return;
  phase_ = Phase::lingering;
  connections().wheel().add(*this, loop().now_ms + kLingerMs);
  flush();
}

void Connection::on_timer() {
  if (phase_ == Phase::detaching) return say_goodbye();
  if (phase_ == Phase::lingering) {
    connections().mark_closed(*this);
    return;
  }
  if (session_.state() == Session::State::connecting) {
    if (!kept_out_) {
      close(codec::ReasonCode::server_busy, End::server_busy, "timed out waiting for admission");
      return;
    }
    kept_out_ = false;
    connections().wheel().add(*this, session_.last_received_ms() +
                                         answer_time_ms(loop().node.options.mqtt) + kTryAgainMs);
    tried_again = true;
    log_in();
    return;
  }
  if (session_.state() != Session::State::connected) {
    close(codec::ReasonCode::unspecified_error, End::connect_timeout, "no CONNECT in time");
    return;
  }
  session_.shrink();
  // A client that is not being read cannot show that it is alive, so treat it as heard just now.
  watch_over(watched_ ? session_.last_received_ms() : loop().now_ms);
}

/// Closes the connection if its keep-alive or its login has expired. Otherwise sets the timer for
/// the next check. `heard_ms` is the time of the client's last sign of life.
void Connection::watch_over(std::uint64_t heard_ms) {
  const std::uint64_t now = loop().now_ms;
  if (now >= expires_ms_) {
    close(codec::ReasonCode::maximum_connect_time, End::not_authorized, "the login has expired");
    return;
  }
  heard_ms = std::max(heard_ms, loop().stepped_ms);  // a step of node time is no silence
  std::uint64_t next = std::min(expires_ms_, refresh_if_due());
  if (session_.keep_alive_s() > 0) {
    const std::uint64_t timeout = session_.keep_alive_s() * 1500ULL;  // [MQTT-3.1.2-22]
    if (now >= heard_ms + timeout) {
      close(codec::ReasonCode::keep_alive_timeout, End::keep_alive);
      return;
    }
    next = std::min(next, heard_ms + timeout);
  }
  if (next == kNever) {
    TimingWheel::remove(*this);
  } else {
    connections().wheel().add(*this, next);
  }
}

void Connection::end() {
  if (phase_ == Phase::open) host_.session_over(*this);
  give_back_aside();
  forget_question();
  host_.forget_detach(*this);
  phase_ = Phase::ended;
  TimingWheel::remove(*this);
  session_.output().clear();
  transport_.end();  // may destroy this object
}

}  // namespace skald::broker
