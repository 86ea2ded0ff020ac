// The lifecycle of a bridge: it connects to the other broker, then to the local node, forwards
// messages (relay.h), and starts over when either connection ends.
//
// A Bridge does no I/O. Its owner (the shell) handles the sockets and passes the time. After each
// call, the shell must:
// * open or close each connection, as wants() says,
// * send the bytes in output(), and
// * read from a side only while reads() is true.
//
// The two connections are opened and closed together. While the link is down, both brokers keep the
// messages in the bridge's sessions. The remote connection is always made first. So if a second
// process runs the same bridge, it takes over the remote connection, and the earlier process then
// closes its local one. The two connections never end up in different processes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/random.h"
#include "mqtt/connectors/bridge/dialects.h"
#include "mqtt/connectors/bridge/hello.h"
#include "mqtt/connectors/bridge/local_session.h"
#include "mqtt/connectors/bridge/relay.h"
#include "mqtt/connectors/bridge/settings.h"
#include "mqtt/connectors/bridge/side.h"
#include "mqtt/connectors/bridge/stale_ids.h"

namespace skald::bridge {

/// A line for the log.
struct LogLine {
  bool warning = false;
  std::string text;

  bool operator==(const LogLine&) const = default;
};

class Bridge {
 public:
  /// The time limit for connecting to a broker, and for receiving its CONNACK.
  static constexpr std::uint64_t kAnswerMs = 20'000;
  /// A request that has waited this long is reported as stuck.
  static constexpr std::uint64_t kStuckMs = 30'000;
  /// Once the other broker has sent no message of an earlier version of `topics` for this long on
  /// one connection, the bridge refuses those. Otherwise a removed line would let it publish here
  /// for ever.
  static constexpr std::uint64_t kFormerMs = 3'600'000;

  Bridge(Settings settings, std::uint64_t seed);

  /// Starts running the bridge in this process, until stop() is called.
  void start(std::uint64_t now_ms);
  void stop();
  /// Call this several times a second.
  void tick(std::uint64_t now_ms);

  /// Call this when the connection to `side` has been opened.
  void connected(Side side, std::uint64_t now_ms);
  /// Call this when `side` could not be reached, or its connection has ended.
  void closed(Side side, const std::string& why, std::uint64_t now_ms);
  /// After an erasure: forgets quotes. A bridge that is behind also starts over, so that its node
  /// sends again what is left. It then returns true, and the caller must discard the bytes for the
  /// other broker, of which TCP has not acknowledged `unsent`.
  bool drop_copies(std::uint64_t unsent, std::uint64_t now_ms);
  /// Processes complete packets from the start of `in` while reads(side) is true. Returns the
  /// number of bytes consumed.
  std::size_t received(Side side, std::string_view in, std::uint64_t now_ms);

  /// True if the caller should have a connection to `side` open. False during the pause before a
  /// reconnect.
  bool wants(Side side) const;
  bool reads(Side side) const;
  std::string& output(Side side) { return end(side).output(); }
  /// The caller must store each of these in the bridge's queue of dead letters, and then call
  /// stored(). Until then, the sender of the message gets no ack.
  std::vector<DeadLetter> take_dead_letters() { return relay_.take_dead_letters(); }
  void stored(const DeadLetter& letter, bool is_stored, std::uint64_t now_ms);
  /// The other broker's address for the next connection.
  const std::string& address() const { return settings_.options.addresses[address_]; }

  const Settings& settings() const { return settings_; }
  /// True while messages pass in both directions.
  bool is_up() const { return phase_ == Phase::up && announced_; }
  std::uint64_t connects() const { return connects_; }
  const DirectionCounters& passage(Side from) const { return relay_.passage(from); }
  /// True if forwarding from side `from` is stuck: the receiving broker has left a request
  /// unanswered for kStuckMs.
  bool is_stuck(Side from) const { return !stuck_[other(from)].empty(); }
  /// Lines for operators: why the bridge is down or stuck, and which filters were refused.
  std::vector<std::string> troubles() const;
  /// The last Reason String with which the other broker has ended a connection. It may quote a
  /// payload, so neither troubles() nor the log has it.
  const std::string& remote_text() const { return remote_text_; }
  std::vector<LogLine> take_lines() { return std::exchange(lines_, {}); }
  /// The progress of the output to the other broker; see client::Client.
  void set_taken(std::uint64_t bytes) { end(Side::remote).set_taken(bytes); }
  void set_acknowledged(std::uint64_t bytes, std::uint64_t now_ms) {
    if (end(Side::remote).set_acknowledged(bytes)) moved_ms_ = now_ms;
  }

 private:
  enum class Phase : std::uint8_t {
    stopped,
    resting,          // waiting until deadline_ms_ before the next attempt
    calling_remote,   // opening the connection to the other broker
    greeting_remote,  // waiting for the other broker's CONNACK
    calling_local,
    greeting_local,
    releasing,  // see stale_ids.h
    up,
    // The next three phases are used if the first connection attempt fails, or if the bridge may
    // not connect. It then talks only to the local node, and publishes there that it is down.
    calling_teller,
    greeting_teller,
    telling,
  };

  client::Client& end(Side side) { return relay_.client(side); }
  Link& link(Side side) { return end(side).link; }
  void enter(Phase phase, std::uint64_t deadline_ms);
  /// Handles one packet. Returns false if the packet has to wait.
  bool take(Side side, const client::Event& event, std::uint64_t now_ms);
  void on_end(Side side, const client::Event& event, std::uint64_t now_ms);
  void greeting_failed(bool ruled_out, const std::string& why, std::uint64_t now_ms);
  void on_remote(std::uint64_t now_ms);
  void follow(StaleIds::Next next, std::uint64_t now_ms);
  void end_rest(std::uint64_t now_ms);
  void go_up(std::uint64_t now_ms);
  void on_told(std::uint64_t now_ms);
  void on_suback(Side side, const client::Event& suback, std::uint64_t now_ms);
  void hung_up(Side side, const std::string& why, std::uint64_t now_ms);
  /// Sends the bridge's own packets that may go now: subscriptions, state messages and pings.
  void go_on(std::uint64_t now_ms);
  void subscribe(Side side, std::uint64_t now_ms);
  void announce(std::uint64_t now_ms);
  void tell_up(Side side, std::uint64_t now_ms);
  void ping(Side side);
  bool check_holds(std::uint64_t now_ms);
  void check_releasing(std::uint64_t now_ms);
  void check_former(std::uint64_t now_ms);
  void check_backlog(std::uint64_t now_ms);
  void check_stuck(Side to, std::uint64_t now_ms);
  void note_refusals(std::uint64_t now_ms);
  /// Disconnects so that the broker publishes the will, which announces that the bridge is down.
  void say_goodbye(Side side) { end(side).disconnect(codec::ReasonCode::disconnect_with_will); }
  void hang_up();
  void down(const std::string& why, std::uint64_t now_ms);
  void rest(std::uint64_t now_ms, std::uint64_t pause_ms);
  std::uint64_t backoff_ms(unsigned failures) const;
  std::uint64_t next_pause_ms();
  void log(bool warning, const std::string& text);

  const Settings settings_;
  Dialects dialects_;
  Random random_;
  Relay relay_;
  StaleIds stale_ids_{relay_};
  LocalSession session_;  // as the node's last CONNACK describes it
  Phase phase_ = Phase::stopped;
  std::uint64_t deadline_ms_ = 0;  // when the current phase times out
  std::size_t address_ = 0;
  // This side has reported a new session (Session Present = 0) since the bridge was last up.
  Both<bool> fresh_;
  // True if this side has lost its session, and so perhaps its retained messages. Cleared once the
  // bridge has requested them again from the opposite side.
  Both<bool> lost_;
  // True while reading from this side is paused, because its next packet may not be forwarded yet
  // (Relay::Outcome::waits).
  Both<bool> waits_;
  Both<bool> owed_state_;              // this side has not been told yet that the bridge is up
  Both<std::string> stuck_;            // describes the stuck request to this side, if any
  Both<std::uint64_t> stuck_line_ms_;  // when stuck_ was last logged
  // The first refusal, other than "unsupported protocol version", in the current run through the
  // protocol versions. It is reported if all versions fail.
  std::string round_why_;
  std::string remote_text_;
  // The session expiry that the other broker granted.
  std::optional<std::uint32_t> granted_expiry_s_;
  std::uint64_t moved_ms_ = 0;   // when TCP last acknowledged output to the other broker
  std::uint64_t up_ms_ = 0;      // when Phase::up began
  bool awaits_connack_ = false;  // the other broker has not answered the last CONNECT
  bool lacks_routes_ = false;    // the bridge rests until Settings::has_routes()
  bool announced_ = false;       // this connection has been announced as up
  bool tell_next_ = false;       // publish that the bridge is down before the next attempt
  bool state_told_ = false;  // the bridge has published its state at the local node since start()
  unsigned failures_ = 0;    // failures since the last stable connection
  std::uint64_t connects_ = 0;
  std::string why_down_;  // the reason for the last failure; not cleared by a reconnect
  // The failure reason that was last logged, kept to avoid repeating the line.
  std::string last_why_;
  std::uint64_t last_why_ms_ = 0;
  std::uint64_t last_refusal_ms_ = 0;
  std::vector<LogLine> lines_;
};

}  // namespace skald::bridge
