// One client connection. It feeds the client's bytes to the Session, and passes the resulting
// events to the broker.
//
// Owned by the code that does its I/O (client_transport.h), and used only on its loop's thread.
// Input is buffered here when it cannot be processed yet: during the login, under back-pressure, or
// while the node has no lease. When that buffer is full, the socket is no longer read.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "mqtt/access/auth/authority.h"
#include "mqtt/broker/connections/client_transport.h"
#include "mqtt/broker/connections/connection_host.h"
#include "mqtt/broker/connections/pace.h"
#include "mqtt/broker/dispatch/pause.h"
#include "mqtt/broker/loop/loop_client.h"
#include "mqtt/broker/loop/timing_wheel.h"
#include "mqtt/broker/session/answer_watch.h"
#include "mqtt/broker/session/stall_watch.h"
#include "mqtt/state/inbox/types.h"

namespace skald::broker {

/// A connection is its own timer; on_timer() lists its uses.
class Connection : public LoopClient, public TimingWheel::Timer {
 public:
  /// kReadSize limits one read. Up to kCarryMax bytes of an unfinished packet are copied in front
  /// of the newly read bytes.
  static constexpr std::size_t kReadSize = 64 * 1024;
  static constexpr std::size_t kCarryMax = 16 * 1024;

  /// The packet id of the SUBSCRIBE with a listener's automatic subscriptions; clients cannot use
  /// it. In place of a SUBACK, that packet gets a call of release_output().
  static constexpr std::uint16_t kAutomaticSubscribe = 0;

  /// `host` and `transport` must outlive the connection.
  Connection(ConnectionHost& host, ClientTransport& transport, Peer peer);

  /// The connection of a session of this loop.
  static Connection& of(const session::Session& session) {
    return static_cast<Connection&>(LoopClient::of(session));
  }
  static const Calls kCalls;

  // -- called by the transport, after Broker::set_time() and Broker::new_burst()

  struct Space {
    char* at = nullptr;
    std::size_t size = 0;
  };
  /// Returns the buffer for the next read from the client.
  Space space();
  /// Handles `n` bytes, possibly 0, that were read into space(). Call it after each space().
  void received(std::size_t n);
  /// The client has closed its side. The packets that it sent before are still processed.
  void ended();
  /// Ends the connection because the transport is broken. Buffered input is not processed.
  void lost();
  /// Handles a read error. Acts like ended() if a DISCONNECT is buffered, and like lost() if not.
  void failed();
  void writable();

  // -- from the broker

  /// This connection now owns its client id. Sends CONNACK, then handles the packets that have
  /// arrived meanwhile. `state` is null unless the session is persistent.
  void granted(const inbox::SessionState* state);
  /// Sends a CONNACK with an error and closes. If the reason is temporary, retries the CONNECT
  /// instead.
  void refuse(codec::ReasonCode reason, session::End end, const char* why = "");
  /// A newer connection has taken the session before this one got its CONNACK.
  void overtaken();
  /// Writes the session's output to the client. Ends the connection after the last output of a
  /// closed session.
  void flush();
  /// Resumes the client's publishes after they were held.
  void released();
  /// Sends DISCONNECT with `reason` (v5), flushes, and ends the connection.
  void close(codec::ReasonCode reason, session::End end, const char* why = "",
             std::string_view server = {});
  /// The same for a refusal; see Session::close_after_acks().
  void close_after_acks(codec::ReasonCode reason, session::End end, const char* why,
                        std::optional<std::uint32_t> ticket = {});
  /// Closes the connection because the HTTP service has not answered a packet's permission check.
  /// The packet gets no ack, so the client sends it again.
  void close_without_rights();
  /// Ends the connection at once and without a packet, because its socket is needed.
  void displace();
  /// Called when the HTTP permission service has answered. Resumes the work that waited for the
  /// answer: the will's check, the next packet, or deliveries.
  void rights_known();
  /// Nothing is written to the client between these two calls, unless the session ends. They nest.
  void hold_output();
  void release_output();
  /// Sends the last bytes that ConnectionHost::delays_goodbye() has held back.
  void say_goodbye();
  /// Unregisters the connection and tells the transport, which may destroy this object. Called
  /// once, at the end of the round in which Connections::mark_closed() was called.
  void end();
  /// Called each tick while the connection waits for bandwidth, for its rate of publishes, for the
  /// lease, or for room in the admission queue. Returns true when the wait is over.
  bool rested();
  /// Handles the connection's timer. Depending on the state, it times out or retries the CONNECT,
  /// checks the keep alive and the login's expiry, or ends the wait of a closing connection.
  void on_timer();

  bool is_open() const { return phase_ == Phase::open; }
  bool awaits_lease() const { return postponed_; }
  /// True if a return of this client can be expected under the same id. If the node sends such a
  /// client away, its will waits for that return (docs/internals/sessions.md#wills).
  bool may_cancel_will() const { return session_.persistent() || has_named_status; }
  /// The reason for the last temporary refusal of this client's CONNECT; empty if there was none.
  const char* why_kept_out() const { return why_kept_out_; }
  /// True if the client has closed the connection, but the broker has not processed that yet.
  bool has_left() const { return is_open() && (ended_early_ || transport_.has_ended()); }
  /// True if the client's DISCONNECT has arrived, and waits behind earlier packets.
  bool disconnects() const;
  /// True if the peer closed before it sent a byte of MQTT, as the health check of a load balancer
  /// does.
  bool was_probe() const { return was_probe_; }
  /// Judges the client by the present certificate authorities, bans, users and keys: before its
  /// login, after it, and after each change of those. Closes the connection and returns true if one
  /// of them refuses it. If its credential has become the user's old one, it ends with that.
  bool close_if_barred();
  /// True if input is buffered: part of a packet, or whole packets that have to wait.
  bool has_input() const { return !input_.empty(); }
  std::optional<ClientCertificate> certificate() const { return transport_.certificate(); }
  std::string psk_identity() const { return transport_.psk_identity(); }
  /// The time of the attach. Requires: the client was accepted.
  mqtt::TimeMs connected_ms() const { return (incarnation >> inbox::kIncarnationBits) / 1000; }
  /// The server's final authentication data, for CONNACK; empty if there was no AUTH exchange.
  std::string_view proof() const {
    return exchange_ ? std::string_view(exchange_->answer) : std::string_view{};
  }

  /// Tracks the acks that the client is waiting for; see OverdueAnswers.
  struct Owed {
    /// Times the wait for PUBACKs and PUBRECs, which the session counts.
    session::AnswerWatch publishes;
    /// Times the wait for SUBACKs, UNSUBACKs, PUBRELs and PUBCOMPs, which `asked` and `answered`
    /// count.
    session::AnswerWatch others;
    std::uint32_t asked = 0;
    std::uint32_t answered = 0;
  };

  // State that the broker's parts keep for this connection.
  session::StallWatch stall;
  Owed owed;
  std::uint32_t position = 0;     // index in the list of connections
  bool closed = false;            // to be destroyed at the end of this round
  bool attached = false;          // attached to its inbox, or to inbox::InMemorySessions
  bool awaits_admission = false;  // its Attach request is still queued in Admission
  bool visits = false;            // its session is in inbox::InMemorySessions
  bool counted = false;           // counts against its tenant's connection limit
  // True while PersistentSessions has it listed to send its reports to the inbox on the next tick.
  bool lazy = false;
  // True while PersistentSessions has it listed to try reading its queue on the next tick.
  bool behind = false;
  std::uint8_t sources = 0;   // a bit for each MessageSource that serves it
  bool refuses_rows = false;  // it serves a rule, and a row was refused for now
  bool read_failed = false;   // the last read of its queue failed; the next tick retries it
  bool resting = false;       // listed to have rested() called on each tick
  bool tried_again = false;   // CONNECT is being retried; its refusal is already logged
  // Its will is retained, and it has chosen its own client id.
  bool has_named_status = false;
  bool has_lost_tenant = false;  // the tenant was deleted, and its name may have a new owner
  // The number of times that this client id was taken over in quick succession
  // (mqtt/state/inbox/takeover_loop.h).
  std::uint16_t takeovers = 0;
  std::uint32_t rivals = 0;       // inbox::Rivals::digests
  std::uint32_t subscribing = 0;  // the number of unanswered SUBSCRIBEs
  inbox::Incarnation incarnation = 0;

 private:
  enum class Phase : std::uint8_t { open, detaching, lingering, ended };
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};

  void watch_over(std::uint64_t heard_ms);
  /// The state of an authentication by AUTH packets [MQTT-4.12].
  struct Exchange {
    std::uint64_t question = 0;  // id of the pending re-authentication at the Authority; 0: none
    bool awaits_client = false;
    std::string answer;
  };

  bool must_wait() const;
  void on_auth();
  void challenge(const std::string& data);
  void authenticate_again(const std::string& data);
  void on_authenticated(const auth::ConnectVerdict& verdict);
  bool may_be_served() const;
  void postpone();
  void process(std::string_view in);
  void process_aside();
  bool carry_out(session::Session::Step step);
  void set_aside(std::string_view rest);
  void on_connect();
  void log_in();
  void on_verdict(const auth::ConnectVerdict& verdict);
  void enter();
  bool take_will();
  std::uint64_t refresh_if_due();
  void on_refreshed(const auth::ConnectVerdict& verdict);
  bool take_mount_point();
  bool subscribe_automatically();
  bool has_rights_for(const session::Session::Topics& topics);
  void forget_question();
  void read_on();
  void give_back_aside();
  void count_output();
  void set_reading(bool reading);
  void watch();
  void rest();
  void serve_waiting();
  ClientTransport::Written write_some(std::uint64_t rate);
  void linger();
  void find_disconnect(std::string_view more);

  LoopState& loop() const { return host_.parts.loop; }
  Connections& connections() const { return host_.parts.connections; }

  ConnectionHost& host_;
  ClientTransport& transport_;
  Phase phase_ = Phase::open;
  bool watched_ = true;  // the transport is being read: reading_, and not over the bandwidth limit
  bool reading_ : 1 = true;
  bool writing_ : 1 = false;  // output waits for room in the transport, or for bandwidth
  bool owed_ : 1 = false;     // the transport may hold unsent bytes, so flush() must call write()
  // True if the bytes of the current read must be appended to input_, instead of being parsed in
  // the shared read buffer.
  bool aside_ : 1 = false;
  // True if the client has used up its InBoundBandWidth. Reading pauses until rested() resumes it.
  bool read_enough_ : 1 = false;
  // True while input waits because the node has no lease or, before CONNECT, the admission queue is
  // full. rested() ends the wait.
  bool postponed_ : 1 = false;
  // True if the client has used up its OutBoundBandWidth. Writing pauses until rested() resumes it.
  bool sent_enough_ : 1 = false;
  // True after the node has sent the client away, while its DISCONNECT may still come.
  bool awaits_disconnect_ : 1 = false;
  bool kept_out_ : 1 = false;       // refused for now: CONNECT is retried when the timer fires
  bool ended_early_ : 1 = false;    // the client has closed while its input still waits
  bool awaits_rights_ : 1 = false;  // CONNECT or the next packet waits for the HTTP service
  bool was_probe_ : 1 = false;      // see was_probe()
  bool processing_ : 1 = false;     // process() is running, so a flush must not end the connection
  bool whole_packets_ : 1 = false;  // each write is one segment, which must end with a packet
  bool subscribes_first_ : 1 = false;  // the listener's automatic subscriptions have yet to begin
  std::uint32_t aside_counted_ = 0;    // this connection's share of LoopState::input_aside
  // Position in input_ up to which Session::receive_past_block() has scanned.
  std::size_t scan_ = 0;
  std::string input_;  // bytes that are not a whole packet yet, or that must wait
  Pace in_;
  Pace out_;
  std::uint64_t question_ = 0;         // id of its login or refresh at the Authority; 0: none
  std::uint64_t expires_ms_ = kNever;  // when the login expires
  std::unique_ptr<Exchange> exchange_;
  dispatch::PausePtr rights_pause_;  // while the next packet waits for the HTTP service
  const char* why_kept_out_ = "";
};

}  // namespace skald::broker
