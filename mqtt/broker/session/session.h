// The protocol state machine of one MQTT connection. It consumes and produces bytes, but does no
// I/O itself.
//
// A Session is used only on the loop of its socket. Its owner, the connection (called the "shell"),
// processes one packet at a time with receive(), acts on the returned event (dispatch, subscribe,
// ...) and replies through the methods under "answers". Everything for the client is appended to
// output(). Acks are written in the order in which the publishes arrived [MQTT-4.6.0-2].
//
// A transient session (expiry 0) keeps its subscriptions and messages here. A *persistent* one has
// its state in an inbox; this object then lasts for one connection and starts from that state
// (`Resume`). Invariant: nothing is written after close().
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/session/delivery.h"
#include "mqtt/broker/session/limits.h"
#include "mqtt/broker/session/output.h"
#include "mqtt/broker/session/packet_id_set.h"
#include "mqtt/broker/session/send_queue.h"
#include "mqtt/broker/session/send_scheduler.h"
#include "mqtt/broker/session/send_window.h"
#include "mqtt/broker/session/stored.h"
#include "mqtt/broker/session/workspace.h"
#include "mqtt/protocol/codec/decoder.h"
#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"

namespace skald::trace {
struct Event;
struct Message;
}  // namespace skald::trace

namespace skald::session {

class Correlations;
struct Persistent;
class SentMark;

/// The reasons for which a connection ends. Each has its own log line and counter.
enum class End : std::uint8_t {
  none,
  by_client,          // the client sent DISCONNECT
  connection_closed,  // the socket ended without DISCONNECT
  keep_alive,
  taken_over,
  malformed,
  protocol_error,
  receive_maximum,
  packet_too_large,
  topic_alias,
  quota,
  not_authorized,
  bad_credentials,
  client_id_invalid,
  server_busy,
  shutting_down,
  administrative,
  connect_timeout,
  internal,
};

class Session {
 public:
  enum class State : std::uint8_t { awaits_connect, connecting, connected, closed };

  /// The result of `receive`. Each comment names where to find the event's contents.
  enum class Event : std::uint8_t {
    need_more,    // not a whole packet: nothing consumed
    handled,      // done within the session
    blocked,      // the packet must wait (see publish_blocked()): nothing consumed
    connect,      // connect_packet(): answer with accept() or refuse()
    publish,      // Workspace::publication: dispatch it, then acknowledge()
    subscribe,    // Workspace::control: answer with subscribed()
    unsubscribe,  // Workspace::control: answer with unsubscribed()
    auth,         // Workspace::control
    closed,       // stop here; once state() is closed, flush output and close the socket
  };
  struct Step {
    Event event = Event::need_more;
    std::size_t consumed = 0;
  };

  explicit Session(Workspace& workspace);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // -- input --------------------------------------------------------------------------------------

  /// Handles the packet at the head of `in`. Views handed out are valid as long as the bytes of
  /// `in`.
  Step receive(std::string_view in, mqtt::TimeMs now_ms);
  /// While a PUBLISH at the head of `buffered` is blocked, handles and removes the acks and pings
  /// behind it. Otherwise a client that publishes to itself could deadlock. `scan` keeps the search
  /// position between calls, and must start at 0. If `only_pings` is set, acks stay in the buffer.
  /// Also removes a DUP of the oldest publish that has no PUBACK yet.
  Event receive_past_block(std::string& buffered, std::size_t& scan, mqtt::TimeMs now_ms,
                           bool only_pings = false);
  /// The result of topics_of(): the topic or filters named by the PUBLISH or SUBSCRIBE at the head
  /// of its input. Filters lose their `$share/...` prefix; `$queue/NAME` stays as it is. It is
  /// empty for any other packet, and for an incomplete or malformed one.
  struct Topics {
    bool published = false;
    std::vector<std::string> names;
  };
  Topics topics_of(std::string_view in) const;
  /// The same for the first `most` filters of a decoded packet.
  static Topics topics_of(const codec::Subscribe& subscribe, std::size_t most);
  /// After need_more, the minimum number of bytes that `receive` needs.
  std::size_t needed() const { return needed_; }

  // -- contents of the last event -----------------------------------------------------------------

  const codec::Connect& connect_packet() const { return *connect_; }
  codec::Connect& connect_packet() { return *connect_; }
  /// Lets the client connect as if its CONNECT had no will.
  void drop_will() { connect_->will.reset(); }
  /// Returns the CONNECT of a refused client, without its password and will. Null if no CONNECT
  /// arrived, or if the client was accepted.
  const codec::Connect* refused() const { return connect_.get(); }
  std::uint16_t packet_id() const { return workspace_->publish.packet_id; }
  // Contents of publish, subscribe, unsubscribe and auth events are in the Workspace until the next
  // receive() of any session of the loop.

  // -- the mount point ----------------------------------------------------------------------------

  /// Puts this text before the will's topic, and before all topics and filters that the client
  /// sends. The client gets only topics within it, and without it. Requires: state connecting; call
  /// it before use_limits(). A second call replaces the first.
  void mount(std::string text);
  /// Empty if the client has none.
  std::string_view mount_point() const {
    return is_mounted_ ? aliases_->mount_point : std::string_view();
  }
  /// True if the client has a mount point, and this topic or plain filter is not within it.
  bool is_outside(std::string_view topic) const { return is_mounted_ && !is_within_mount(topic); }
  /// The topic as the client knows it. One that is outside stays as it is.
  std::string_view unmounted(std::string_view topic) const {
    return is_outside(topic) ? topic : topic.substr(mount_point().size());
  }
  /// Puts the mount point into the filters of a SUBSCRIBE or UNSUBSCRIBE. receive() has done so.
  void mount_filters(codec::ControlPacket& packet) const;

  // -- answers ------------------------------------------------------------------------------------

  /// Sets the client identifier, which the broker assigns if the client sent none [MQTT-3.1.3-6].
  /// Requires: state connecting; call it before accept().
  void set_client_id(std::string client_id) { client_id_ = std::move(client_id); }

  /// Switches to the limits of the client's tenant, which must outlive the session. Returns the
  /// result of checking the CONNECT against them. Requires: state connecting; call it before
  /// accept().
  codec::ReasonCode use_limits(const Limits& limits);
  /// Switches to the result of limits_after() following a reload. `limits` must outlive the
  /// session.
  void renew_limits(const Limits& limits) { limits_ = &limits; }

  /// The identity of the authenticated client.
  struct Identity {
    std::string_view tenant;  // interned: outlives the session
    mqtt::Publisher publisher;
    /// The sequence number of the first publish, unless the session resumes. It is set to the
    /// session's incarnation, which grows with each connect. So a client's later publishes have
    /// higher numbers, even across sessions.
    std::uint64_t first_sequence = 1;
    std::string_view response_information;   // sent to a client that asks for it; empty: none
    std::string_view authentication_data{};  // sent if the client has begun an AUTH exchange
    // If not null, accept() switches to these limits. Unlike use_limits(), it does not check the
    // CONNECT against them.
    const Limits* limits = nullptr;
    codec::UserProperties user_properties{};  // for the CONNACK
  };
  /// Sends a successful CONNACK. Requires: state connecting. Without `resume` the session ends with
  /// its connection, whatever expiry the client requested.
  void accept(const Identity& identity, mqtt::TimeMs now_ms, const Resume* resume = nullptr);
  /// Sends CONNACK with an error and closes. For a temporary reason (codec::passes_by_itself) it
  /// closes without a CONNACK. `why` is for the client and the log.
  void refuse(codec::ReasonCode reason, End end, const char* why = "");
  /// Sends AUTH: either the next step of an exchange (continue_authentication), or the end of a
  /// re-authentication (success).
  void authenticate(codec::ReasonCode reason, std::string_view method, const std::string& data);
  /// Acknowledges the last Event::publish now. `reason` is used for QoS 1 and 2.
  void acknowledge(codec::ReasonCode reason);
  /// Defers the ack of the last Event::publish. Returns a ticket for acknowledge_deferred().
  std::uint32_t defer_acknowledge();
  /// The ticket that defer_acknowledge() would return next. Requires: at least one ack is deferred.
  std::uint32_t next_ticket() const {
    return pending_acks_base_ + static_cast<std::uint32_t>(pending_acks_->size());
  }
  void acknowledge_deferred(std::uint32_t ticket, codec::ReasonCode reason);
  /// Gives the negative ack of this ticket a Reason String, as far as the client allows one
  /// [MQTT-3.1.2-29]. For `is_final`, see mqtt/protocol/final_refusal.h.
  void explain(std::uint32_t ticket, std::string_view why, bool is_final);
  /// The ticket of the oldest deferred ack, for which all later acks wait. Absent if none is
  /// deferred.
  std::optional<std::uint32_t> first_deferred() const;
  /// `why` tells a v5 client the reason for a refusal, unless it is empty.
  void subscribed(std::uint16_t packet_id, std::vector<codec::ReasonCode> reasons,
                  std::string why = {});
  void unsubscribed(std::uint16_t packet_id, std::vector<codec::ReasonCode> reasons);
  /// Closes the session from the server's side. A v5 client first gets a DISCONNECT, with `server`
  /// as its Server Reference unless that is empty.
  void close(codec::ReasonCode reason, End end, const char* why = "", std::string_view server = {});
  /// Closes the session for a refusal, once the publishes before `ticket` have their acks; without
  /// a ticket, all so far. Otherwise the client would repeat them, and each repeat would be stored.
  /// Until then the session takes only acks and pings, and counts as publish_blocked().
  void close_after_acks(codec::ReasonCode reason, End end, const char* why,
                        std::optional<std::uint32_t> ticket = {});
  /// Call when the socket has closed. Closes the session without writing anything.
  void connection_lost(End end = End::connection_closed, const char* why = "");

  // -- delivery -----------------------------------------------------------------------------------

  enum class Outcome : std::uint8_t { sent, queued, dropped };
  /// Delivers one publication to this client. See Delivery.
  Outcome deliver(WireForms& forms, const Delivery& delivery);
  /// Removes the bytes that the socket has taken from the output.
  void written(std::size_t bytes) {
    output_.consume(bytes);
    if (fed_bytes_ > 0)
      fed_bytes_ -= static_cast<std::uint32_t>(std::min<std::size_t>(fed_bytes_, bytes));
    if (scheduler_) scheduler_->drained(bytes);
  }
  /// True if the publishers of such deliveries should wait: for QoS 0 when much waits for the
  /// socket, and otherwise, or during a feed, when half of the queue is used.
  bool behind(bool qos0) const;
  bool behind() const {
    return output_.size() > limits_->output_high_water_bytes ||
           (queue_ && (behind(false) || behind(true)));
  }
  /// While set, the client's permission is checked for each message (Workspace::receive_rights). A
  /// queued message is checked again when it leaves the queue.
  void set_restricted(bool restricted) { restricted_ = restricted; }
  /// Call when a permission lookup has finished. Messages that waited for it proceed with the next
  /// flush.
  void rights_known() { awaits_rights_ = false; }
  /// While the output is held, messages wait at their sources, where their expiry counts down. Each
  /// hold needs its own release.
  void set_output_held(bool is_held) { is_held ? ++output_holds_ : --output_holds_; }
  bool is_output_held() const { return output_holds_ != 0; }
  /// Nobody waits for a slow session. Unless it is slow only for `qos0`, it drops the messages of
  /// QoS 1 and 2 that its queue has no room for.
  void set_slow(bool slow, bool qos0 = false) {
    if (qos0) {
      slow_for_qos0_ = slow;
    } else {
      slow_ = slow;
    }
  }
  bool slow(bool qos0 = true) const { return slow_ || (qos0 && slow_for_qos0_); }
  /// True if a message of QoS 0 would be dropped now, because too much waits, or for too long.
  bool drops_qos0() const;
  /// Call when the socket has accepted data. Sends messages that were queued because the output was
  /// full, since no ack would trigger that. True if there is new output to flush.
  bool drained(mqtt::TimeMs now_ms) {
    if (queued() == 0) return false;
    const std::size_t before = output_.size();
    pump(now_ms);
    return output_.size() != before;
  }
  /// Charges the output that the socket has not taken to the tenant (Workspace::delivery_memory).
  /// Call it after each attempt to write, so that output which leaves at once costs no accounting.
  void count_output() {
    if (!output_.empty() || (queue_ && (queue_->counts_output() || queue_->behind_ms != 0)))
      recount_output();
  }
  /// Drops the queued messages. Call it after the session has closed.
  void drop_queued();
  /// Takes these messages out of the queue in memory. They count as no loss.
  void erase_queued(absl::FunctionRef<bool(const mqtt::PublicationView&)> is_erased);
  /// A progress marker for detecting a stalled client; it changes with each message sent. It is
  /// present only while messages are waiting and the send window is full.
  std::optional<std::uint32_t> stalled_at() const;
  /// Returns the oldest queued message. Requires: stalled_at() has a value, and the session is not
  /// persistent.
  const mqtt::PublicationRef& first_waiting() const;
  /// The number of messages queued in memory, waiting for the socket or the send window. Messages
  /// in an inbox are not included.
  std::size_t queued() const { return queue_ ? queue_->messages() : 0; }
  std::size_t queued_bytes() const { return queue_ ? queue_->bytes() : 0; }
  /// The bytes in the queue and in the output. Payloads that other sessions share count in full.
  std::size_t waiting_bytes() const { return queued_bytes() + output_.size(); }
  /// Calls visit(const mqtt::Publication&, codec::QoS) for the first `max` queued messages.
  template <class Visit>
  void visit_queued(std::size_t max, Visit&& visit) const {
    if (queue_) queue_->visit(max, [&](const auto& one) { visit(*one.publication, one.qos); });
  }
  /// QoS 1 and 2 messages that were sent and that the client has not finished.
  std::size_t in_flight() const;
  /// Frees the tables that an idle session does not need.
  void shrink();

  // -- retained messages for new subscriptions ---------------------------------------------------
  // These may write output, so flush the session after them.

  /// Gives a feed a place at the end of the queue. Later messages wait behind it.
  Place place_feed();
  /// The first place that a feed has in the queue; 0: none has one.
  Place first_feed() const { return queue_ ? queue_->first_feed() : 0; }
  /// True if a feed has a place, and no message is before it.
  bool is_feed_next() const { return first_feed() != 0 && queue_->next() == nullptr; }
  /// The feeds below `place` have ended, so the messages behind them may leave.
  void end_feeds_before(Place place);
  /// All feeds give up their places, though they have not ended.
  void step_back_feeds();
  /// Does so if too much waits behind them. deliver() calls this by itself.
  void step_back_if_crowded();
  /// True if the next retained message of the first feed has its turn. Pass it to deliver(), as
  /// `owed`. For QoS 1 and 2 of a persistent session, put a chunk of them into the inbox instead,
  /// and call stored_retained() when that is committed.
  bool takes_retained(codec::QoS qos, std::size_t bytes);
  void stored_retained();
  /// True if the output has retained messages, which an UNSUBACK could overtake.
  bool has_fed_output() const { return fed_bytes_ > 0; }
  /// Whether the session has a feed, and which packets of the client wait for its end. Each value
  /// includes those before it.
  enum class Feeding : std::uint8_t { none, runs, holds_unsubscribe, holds_publish };
  Feeding feeding() const { return feeding_; }
  /// Returns true if a packet waits no longer.
  bool set_feeding(Feeding feeding);
  /// The client has closed its side, so none of its packets waits for a feed any more.
  void input_ended() {
    has_input_ended_ = true;
    waits_for_feed_ = false;
  }
  /// True since such a packet has come. It counts as publish_blocked().
  bool waits_for_feed() const { return waits_for_feed_; }

  // -- messages of other sources ------------------------------------------------------------------

  enum class Offer : std::uint8_t {
    taken,
    later,     // no room, or the client's rights are unknown for now
    expired,   // the message has expired; its queue counts the drop
    unwanted,  // the client may not read the message, or it is too large
  };
  /// Checks a message from a shared group's queue for expiry, permission and size. Does not check
  /// whether there is room to send it.
  Offer judge_claim(const mqtt::PublicationView& publication, const Delivery& delivery,
                    mqtt::TimeMs now_ms);
  /// Like judge_claim(), for a message of a stream, which goes to nobody else instead. It is sent
  /// with `prefix_bytes` before its topic.
  Offer judge_read(const mqtt::PublicationView& publication, std::size_t prefix_bytes,
                   mqtt::TimeMs now_ms);
  /// True if the window or the output is full, whichever source has filled it.
  bool is_full_for(codec::QoS qos) const;
  /// True if the source may send a message now. Otherwise it waits for its turn, and slots of the
  /// window stay free for it until end_wait().
  bool request_turn(Source source, codec::QoS qos);
  /// True if the source waits for a slot, and may take one now.
  bool is_due(Source source) const {
    return scheduler_ && scheduler_->is_waiting(source) && may_take_slot(source);
  }
  void end_wait(Source source) {
    if (scheduler_) scheduler_->set_waiting(source, false);
  }
  /// Requests a turn, and sends the message at once with the QoS `delivery.granted`; or returns why
  /// it cannot. The session never queues such a message. The client's ack goes to
  /// Workspace::claim_acks. Requires: the QoS is not 2 if the session is persistent.
  Offer send_claim(WireForms& forms, const Delivery& delivery, const Claim& claim);
  /// The newest message of the session's inbox that it has heard of; 0: none.
  inbox::Seq last_stored() const;
  /// The maximum number of QoS 1 and 2 messages in flight to the client.
  std::uint16_t window() const;
  /// True if the client has received this stored QoS 2 message, or will never get it.
  bool has_received(inbox::Seq seq) const;
  /// True if a message that is added to the session's inbox now could be sent at once.
  bool keeps_up_with_inbox() const;
  /// The number of claims in flight: of all sources, and of one.
  std::size_t open_claims() const;
  std::size_t open_claims(Source of) const { return scheduler_ ? scheduler_->in_flight(of) : 0; }

  // -- sessions in an inbox: outbound -------------------------------------------------------------

  /// True if the session's state is in an inbox. Its QoS 1 and 2 messages then come by
  /// deliver_stored(), never by deliver(), and its QoS 2 publishes are committed before they are
  /// dispatched.
  bool persistent() const { return persistent_ != nullptr; }
  /// Delivers a message that was committed to the session's inbox, with the QoS `delivery.granted`.
  /// While the session is connecting, it only notes the seq.
  Stored deliver_stored(WireForms& forms, const Delivery& delivery, inbox::Seq seq);
  /// Reports that the queue has messages up to `last`. Called when a delivery may have been lost,
  /// for example after the inbox's leader has changed.
  void heard_of(inbox::Seq last);
  /// Returns a request to read from the session's inbox queue, if the session needs more messages.
  /// No further request is returned until fetch_done(). Poll this after accept(), input, output and
  /// deliveries.
  std::optional<Fetch> take_fetch(mqtt::TimeMs now_ms);
  /// True if the inbox has messages that have not been handed to the session yet.
  bool is_behind_in_queue() const;
  /// Delivers the next fetched message. If it returns no_room, the caller may skip the rest of the
  /// fetch.
  Stored deliver_fetched(WireForms& forms, const Delivery& delivery, inbox::Seq seq);
  /// Call when a fetch is complete. `end` is the seq at which the read stopped (exclusive), or 0 if
  /// the read failed. All messages below `end` must have been passed to deliver_fetched(), unless
  /// it returned no_room. `at_tail` is true if the read reached the end of the queue.
  void fetch_done(inbox::Seq end, bool at_tail = true);
  /// Returns the seqs of finished messages. Committing them is seldom urgent. After the session has
  /// closed, call this once more, along with take_received() and take_releases().
  std::vector<inbox::Seq> take_finished();
  /// See inbox::Finish::unacknowledged. Call it along with take_finished().
  std::vector<inbox::Unacknowledged> take_unacknowledged();
  /// Seqs for which PUBREC has arrived. Commit them at once, then call received_committed() for
  /// each.
  std::vector<inbox::Seq> take_received();
  /// Sends PUBREL.
  void received_committed(inbox::Seq seq);
  bool has_finished() const;
  /// True if take_finished() has a message that was dropped as expired or superseded. Commit that
  /// at once: if the node fails first, the next connection resends it after newer messages. Also
  /// true for a direct message, whose sender waits.
  bool has_urgent_finish() const;
  /// True if take_received() or take_releases() would return anything.
  bool has_uncommitted() const;
  /// The oldest message that was sent on this connection and has had no ack; 0: none. Still valid
  /// after the session has closed.
  inbox::Seq first_unacknowledged() const;
  /// Skips the next message of the queue, as if the client had finished it.
  void pass_over(inbox::Seq seq);
  /// No message above this seq has been sent on any connection.
  inbox::Seq sent_up_to() const;
  /// Null if the session obeys no mark.
  SentMark* mark();
  /// The send window that accept() will set. Requires: the session is connecting.
  std::uint16_t window_to_come() const;

  // -- sessions in an inbox: inbound QoS 2 --------------------------------------------------------

  /// True if the last Event::publish, of QoS 2, was already accepted by the inbox on an earlier
  /// connection. It then keeps its original sequence, and is dispatched without another commit.
  /// Otherwise it must be committed first (inbox::Accept).
  bool accepted_before() const;
  /// The reason to refuse such a publish, or `success`. The session refuses any other publish by
  /// itself, but this one's packet id must first be released in the inbox.
  codec::ReasonCode validate_resent() const { return judge(workspace_->publish); }
  /// Returns the reason to refuse a well-formed publish, or `success` if it is acceptable.
  codec::ReasonCode judge(const codec::PublishView& publish) const;
  /// Returns the packet ids for which PUBREL has arrived. Commit them at once, then call released()
  /// for each. If the broker refuses a publish that the inbox has already recorded (inbox::Accept),
  /// release its id in the inbox before sending the ack.
  std::vector<std::uint16_t> take_releases();
  /// Sends PUBCOMP.
  void released(std::uint16_t packet_id);
  /// No publish of this client with a lower sequence number will be dispatched again.
  std::uint64_t lowest_open_sequence() const;

  // -- back-pressure on this client as a publisher ------------------------------------------------

  void set_publish_blocked(bool blocked) {
    if (blocked && !publish_blocked()) blocked_ms_ = workspace_->now_ms;
    publish_blocked_ = blocked;
  }
  /// Set while subscriptions wait for their routes. Later publishes wait, too, so that a client
  /// that subscribes and at once publishes a request gets the response.
  void set_subscribing(bool subscribing) {
    if (subscribing && !publish_blocked()) blocked_ms_ = workspace_->now_ms;
    subscribing_ = subscribing;
  }
  bool subscribing() const { return subscribing_; }
  /// True if a publish waits, because it would exceed Limits::publishes_per_second.
  bool is_too_fast() const { return is_too_fast_; }
  /// Lets receive() judge the rate again.
  void end_rate_pause() { is_too_fast_ = false; }
  bool publish_blocked() const {
    return publish_blocked_ || subscribing_ || waits_for_feed_ || is_too_fast_ || is_closing_;
  }
  /// The time at which publish_blocked() became true.
  mqtt::TimeMs blocked_ms() const { return blocked_ms_; }
  void set_blocked_ms(mqtt::TimeMs since_ms) { blocked_ms_ = since_ms; }

  // -- state --------------------------------------------------------------------------------------

  /// Makes a new session the publisher of messages that the broker sends for a client, so that
  /// back-pressure can pause them. It counts as connected, but has no shell, input or output.
  void stand_in() { state_ = State::connected; }
  Workspace& workspace() { return *workspace_; }
  /// Switches the session's statistics to `counters`, which must outlive the session.
  void use_counters(Counters& counters) { counters_ = &counters; }
  Counters& counters() { return *counters_; }
  const Limits& limits() const { return *limits_; }
  std::uint32_t maximum_packet_size() const { return maximum_packet_size_; }
  Output& output() { return output_; }
  const Output& output() const { return output_; }
  State state() const { return state_; }
  End end() const { return end_; }
  const char* end_message() const { return end_message_ ? end_message_->c_str() : ""; }
  codec::Version version() const { return version_; }
  bool is_v5() const { return version_ == codec::Version::v5; }
  bool bridge() const { return bridge_; }
  const std::string& client_id() const { return client_id_; }
  std::string_view tenant() const { return tenant_; }
  const mqtt::Publisher& publisher() const { return publisher_; }
  /// False if a message of this topic would be dropped for lack of rights, or is outside.
  bool may_receive(std::string_view topic) const {
    if (is_outside(topic)) return false;
    return !restricted_ ||
           workspace_->receive_rights->decide_delivery(*this, topic) != auth::Decision::denied;
  }
  /// Lowers `qos` to the highest with which the client may subscribe to this topic now, and to
  /// `group`, a shared subscription or a stream. Its rights may have changed since its SUBSCRIBE.
  codec::QoS allowed_qos(std::string_view topic, codec::QoS qos,
                         std::string_view group = {}) const {
    if (!restricted_ || qos == codec::QoS::at_most_once) [[likely]]
      return qos;
    return workspace_->receive_rights->limit_qos(*this, topic, group, qos);
  }
  /// True while a client or topic is traced on this loop; then report events with tell_tracer().
  bool is_traced() const { return workspace_->tracer != nullptr; }
  /// Fills in the event's tenant and client, and passes it to the tracer. Requires: is_traced().
  void tell_tracer(trace::Event event) const;
  /// The number of messages sent since the last call.
  std::uint32_t take_sent() { return std::exchange(sent_, 0); }
  /// Null until the client is sent a Response Topic or Correlation Data.
  const Correlations* correlations() const { return correlations_.get(); }
  bool has_published() const { return has_published_; }
  /// True if the client owes acks, which may be stuck in its input behind blocked publishes.
  bool awaits_acks() const;
  std::uint16_t keep_alive_s() const { return keep_alive_s_; }
  mqtt::TimeMs last_received_ms() const { return last_received_ms_; }
  /// Bytes count for the keep-alive before their packet is whole (P14). Each buys 10 ms, so that a
  /// trickle cannot hold the packet's memory for ever.
  void bytes_arrived(std::size_t bytes, mqtt::TimeMs now_ms) {
    if (state_ == State::connected)
      last_received_ms_ = std::min(now_ms, last_received_ms_ + 10 * bytes);
  }
  /// Call when the broker has left input from the client unread. That input counts as activity for
  /// the keep-alive.
  void was_not_read(mqtt::TimeMs now_ms) { last_received_ms_ = now_ms; }
  /// The session expiry to attach with: the client's request, adjusted to its tenant's `limits`.
  /// Requires: state connecting.
  std::uint32_t requested_expiry_s(const Limits& limits) const;
  /// The expiry granted by accept, or changed by DISCONNECT.
  std::uint32_t session_expiry_s() const { return expiry_s_; }
  /// Returns the new expiry if the client's DISCONNECT has changed that of a persistent session.
  std::optional<std::uint32_t> changed_expiry_s() const;
  /// True if the client sent DISCONNECT 0x00, so its will must not be published [MQTT-3.14.4-3].
  bool ended_clean() const { return ended_clean_; }
  /// The will of the CONNECT, for the inbox to keep. Its stamp is 0 and its expiry is relative; the
  /// time of publishing is added to both later [MQTT-3.1.3.2.4]. Requires: state connecting.
  std::optional<inbox::Will> will(std::string_view tenant) const;
  bool clean_start() const { return clean_start_; }

  struct Subscription {
    codec::SubscriptionOptions options;
    std::uint32_t id = 0;
  };
  // With one filter, a B-tree takes half the memory of a hash map.
  using Subscriptions = absl::btree_map<std::string, Subscription>;
  /// Returns the subscriptions, keyed by the full filter including any `$share/...` prefix. Null if
  /// there are none.
  const Subscriptions* subscriptions() const { return subscriptions_.get(); }
  /// Returns false if the limit is reached. Sets `replaced` if the filter was already subscribed.
  bool add_subscription(const std::string& filter, const Subscription& subscription,
                        bool& replaced);
  bool remove_subscription(const std::string& filter);

  // Fields that the shell and the dispatch core maintain.
  void* shell = nullptr;       // the connection this session belongs to; null for a stand-in
  std::uint64_t number = 0;    // identifies the session in its loop's dispatch core
  mqtt::TimeMs rested_ms = 0;  // when this publisher has earned back its waits for QoS 0
  bool dirty = false;          // on the list of sessions whose output is to be flushed
  bool pressed = false;        // on the list of sessions with a lot of output in this burst
  bool pressed_by[2] = {};     // by deliveries of QoS 1 or 2; by those of QoS 0

 private:
  struct PendingAck {
    std::uint16_t packet_id;
    codec::QoS qos;
    bool done;
    codec::ReasonCode reason;
    std::uint32_t size;  // of its PUBLISH
  };
  struct Closing {
    std::uint32_t ticket;  // the first one that needs no ack
    codec::ReasonCode reason;
    End end;
    std::string why;
  };
  struct PendingAcks : std::deque<PendingAck> {
    std::map<std::uint16_t, codec::Ack> explained;  // the properties of some, by packet id
    Closing closing{};                              // if is_closing_
  };
  struct Aliases {
    std::vector<std::string> in;                          // [alias - 1], empty: unset
    absl::flat_hash_map<std::string, std::uint16_t> out;  // topic -> alias
    std::string mount_point;  // kept here, so that a session without one is no larger
  };

  Step on_packet(const codec::Frame& frame, mqtt::TimeMs now_ms);
  Step on_publish(const codec::Frame& frame, mqtt::TimeMs now_ms);
  Step on_repeated_publish(const codec::PublishView& publish, mqtt::TimeMs now_ms);
  void hand_out(const codec::PublishView& publish, std::uint64_t sequence, mqtt::TimeMs now_ms);
  bool count_publish();
  bool resolve_topic(codec::PublishView& publish);
  bool mount_publish(codec::PublishView& publish);
  bool is_within_mount(std::string_view topic) const;
  bool awaits_ack(std::uint16_t packet_id) const;
  bool repeats_oldest(const codec::PublishView& publish) const;
  bool repeats_while_blocked(const codec::Frame& frame, std::string_view waiting,
                             std::size_t& oldest) const;
  codec::ReasonCode judge_topic(std::string_view topic) const;
  void on_ack(codec::PacketType type, std::uint16_t packet_id, codec::ReasonCode reason,
              mqtt::TimeMs now_ms);
  void on_puback(std::uint16_t packet_id, codec::ReasonCode reason, mqtt::TimeMs now_ms);
  void on_pubrec(std::uint16_t packet_id, codec::ReasonCode reason, mqtt::TimeMs now_ms);
  void on_pubrel(std::uint16_t packet_id);
  void on_pubcomp(std::uint16_t packet_id, mqtt::TimeMs now_ms);
  Step on_control(const codec::Frame& frame, mqtt::TimeMs now_ms);
  Step on_connect(codec::Connect connect);
  auth::Decision right_to(std::string_view topic) {
    return restricted_ || is_mounted_ ? judge_delivery(topic) : auth::Decision::allowed;
  }
  auth::Decision judge_delivery(std::string_view topic);
  Step refuse_publish(const codec::PublishView& publish, codec::ReasonCode refusal);
  void close_if_acked();
  codec::ReasonCode judge_connect();
  codec::ReasonCode judge_will(const codec::Will& will) const;
  void tell_limits(codec::Connack& connack);
  bool begins_rate_pause(mqtt::TimeMs now_ms);
  Step on_disconnect(const codec::Disconnect& disconnect);
  void set_end_message(const char* why);
  void learn_version(const codec::Frame& frame);
  Step fail(codec::ReasonCode reason, const char* message);

  void trace_connect() const;
  void trace_control(bool received, std::string_view packets) const;
  void trace_publish(const codec::PublishView& publish) const;
  void trace_delivery(const mqtt::PublicationView& publication, const Delivery& delivery,
                      codec::QoS qos, std::uint16_t packet_id) const;

  template <class Packet>
  void write_control(Packet packet);
  void write(std::string_view packets);
  void write_ack(codec::PacketType type, std::uint16_t packet_id, codec::ReasonCode reason);
  void write_long_ack(codec::PacketType type, std::uint16_t packet_id, codec::ReasonCode reason);
  void finish_publish(std::uint16_t packet_id, codec::QoS qos, codec::ReasonCode reason);

  void change_expiry(std::uint32_t requested_s);
  void resume(const Resume& resume);
  void note_accepted(std::uint16_t packet_id, std::uint64_t sequence);
  Stored send_stored(WireForms& forms, const Delivery& delivery, inbox::Seq seq);
  void on_stored_ack(codec::PacketType type, std::uint16_t packet_id, codec::ReasonCode reason);
  void on_stored_pubrec(std::uint16_t packet_id, codec::ReasonCode reason);
  void on_stored_pubrel(std::uint16_t packet_id);
  void finish_stored(inbox::Seq seq, inbox::Receipt::Outcome outcome);
  Stored finish_unsent(inbox::Seq seq, inbox::Receipt::Outcome outcome);

  bool send(WireForms& forms, const Delivery& delivery, codec::QoS qos, std::uint16_t packet_id);
  bool send_special(WireForms& forms, const Delivery& delivery, codec::QoS qos,
                    std::uint16_t packet_id);
  bool is_correlated(std::string_view properties);
  void use_alias(codec::PublishHead& head, std::size_t payload);
  void count_delivery(const mqtt::PublicationView& publication, const Delivery& delivery,
                      codec::QoS qos, std::uint16_t packet_id);
  void lose(const Loss& why, const trace::Message& message);
  /// A session may hold this much, however full its tenant is.
  static constexpr std::size_t kAlwaysBytes = 16 * 1024;
  SendQueue& own_queue() {
    if (!queue_) {
      queue_ = std::make_unique<SendQueue>(workspace_->delivery_memory.of(tenant_),
                                           workspace_->payloads);
    }
    return *queue_;
  }
  std::size_t qos0_bytes() const { return queue_ ? queue_->size(true).bytes : 0; }
  void shed_qos0();
  bool must_queue(codec::QoS qos) const;
  bool keeps_output_small() const;
  bool is_output_full() const;
  bool begins_to_wait_for_feed(codec::PacketType type);
  bool nears_share() const;
  bool is_within_share(const mqtt::PublicationView& publication, const Delivery& delivery,
                       codec::QoS qos);
  Outcome drop_for_room(const mqtt::PublicationView& publication, codec::QoS qos);
  Outcome overflow(const Loss& why, const mqtt::PublicationView& publication, bool is_asked_for);
  void recount_output();
  Outcome enqueue(WireForms& forms, const Delivery& delivery, codec::QoS qos);
  void report_ack(const Claim& claim, codec::ReasonCode reason);

  /// Messages that can wait at their source fill the output only to half of the threshold of
  /// back-pressure.
  std::size_t stored_output_bytes() const { return limits_->output_high_water_bytes / 2; }
  std::size_t quantum_bytes() const { return limits_->output_high_water_bytes / 8 + 1; }
  SendScheduler& scheduler();
  bool may_take_slot(Source source) const;
  bool may_write(Source source, std::size_t full_bytes);
  std::uint16_t take_own_slot(codec::QoS qos);
  void release_slot(std::uint16_t packet_id, mqtt::TimeMs now_ms);
  void pump(mqtt::TimeMs now_ms);

  // The field order matters for speed. A QoS 0 fan-out touches the fields from here to the start of
  // `output_` in each session. For a hundred clients, these should all fit into the L1 cache.
  State state_ = State::awaits_connect;
  codec::Version version_ = codec::Version::v311;
  bool publish_blocked_ = false;
  bool subscribing_ = false;
  bool waits_for_feed_ = false;
  Feeding feeding_ = Feeding::none;
  bool is_too_fast_ : 1 = false;
  bool is_closing_ : 1 = false;  // see close_after_acks()
  bool slow_ : 1 = false;
  bool slow_for_qos0_ : 1 = false;
  std::uint8_t output_holds_ = 0;
  bool restricted_ = false;
  bool awaits_rights_ = false;  // a message waits for a permission lookup
  bool has_sent_claim_ = false;
  bool bridge_ : 1 = false;
  bool is_mounted_ : 1 = false;
  bool clean_start_ : 1 = true;
  bool expiry_was_zero_ : 1 = true;  // the CONNECT requested a session expiry of 0
  bool request_problem_information_ : 1 = true;
  bool ended_clean_ : 1 = false;
  bool has_published_ : 1 = false;
  bool has_input_ended_ : 1 = false;
  End end_ = End::none;
  std::uint16_t keep_alive_s_ = 0;
  std::uint16_t open_in_ = 0;  // QoS 1 and 2 publishes of the client not yet finished
  std::uint16_t alias_maximum_out_ = 0;
  std::uint32_t maximum_packet_size_ = codec::kMaxVarint + 5;
  std::uint32_t sent_ = 0;
  std::uint32_t needed_ = 2;
  std::uint32_t fed_bytes_ = 0;  // of the output, up to the end of its last retained message
  Workspace* workspace_;
  Counters* counters_;
  const Limits* limits_;  // the loop's limits until use_limits(), then the tenant's
  std::unique_ptr<SendQueue> queue_;
  Output output_;
  SendWindow window_;
  std::unique_ptr<SendScheduler> scheduler_;
  std::unique_ptr<Persistent> persistent_;
  mqtt::TimeMs last_received_ms_ = 0;
  mqtt::Publisher publisher_;
  std::uint64_t sequence_ = 0;
  std::uint64_t rate_due_us_ = 0;  // state of the publish rate limiter; see begins_rate_pause()
  std::string_view tenant_;
  std::unique_ptr<PendingAcks> pending_acks_;
  std::uint32_t pending_acks_base_ = 0;  // ticket of the first pending ack
  std::uint32_t expiry_s_ = 0;           // 0: ends with the connection
  PacketIdSet received_;  // ids of incoming QoS 2 publishes that await PUBREL [MQTT-4.3.3-10]
  std::unique_ptr<Aliases> aliases_;
  std::unique_ptr<Correlations> correlations_;
  std::unique_ptr<codec::Connect> connect_;
  std::unique_ptr<Subscriptions> subscriptions_;
  std::string client_id_;
  std::unique_ptr<std::string> end_message_;
  mqtt::TimeMs blocked_ms_ = 0;
};

}  // namespace skald::session
