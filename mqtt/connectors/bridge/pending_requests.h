// Tracks the unanswered requests that a bridge has sent to one broker. It reports the oldest one,
// and detects a request that makes the broker close the connection.
//
// In MQTT 3.1.1, a broker can refuse a message only by closing the connection, which looks like a
// network failure. The message is resent after every reconnect, so it would block all later
// messages for ever. PendingRequests finds such a request as follows:
//
// * After a close, the next connection sends the unanswered requests one at a time.
// * If the connection closes with only one request in flight, that request gets a *strike*. An
//   answer to the request clears its strikes.
// * Before a request with several strikes is resent, the link is left idle for eight times as long
//   as the last close took. If it closes even then, the network is at fault, and the strikes are
//   cleared. No new strikes are given for kFlapsMs, or until a connection has lasted 30 s.
// * After `limit` strikes, the request is *set aside* (not sent) for kAsideMs. Then it gets one
//   more try.
// * But a broker that is full closes at every message. So a message of QoS 1 or 2 is set aside only
//   if the broker has accepted another one, a *witness*, between its last two strikes. To find one,
//   every second connection *holds* the message back: it is neither sent nor acknowledged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "mqtt/protocol/publication.h"

namespace skald::bridge {

struct Request {
  enum class Kind : std::uint8_t {
    message,  // PUBLISH
    release,  // PUBREL
    filter,   // SUBSCRIBE
    state,    // PUBLISH of the bridge's own state
  };

  /// `content` distinguishes requests of the same kind and name.
  static Request of(Kind kind, std::uint16_t id, std::string_view name, std::uint64_t content = 0);
  /// Describes the request for the log, such as `the message on "a/b"`.
  std::string text() const;
  bool is_acked_message() const { return kind == Kind::message && id != 0; }

  Kind kind = Kind::message;
  // The packet id, or 0 for a request that gets no ack. A later PINGRESP confirms that such a
  // request has arrived.
  std::uint16_t id = 0;
  // A hash of the kind, name and content, by which a resent request is recognized.
  std::uint64_t digest = 0;
  std::string name;            // the topic or filter, truncated to kNameBytes
  std::size_t name_hash = 0;   // hash of the whole topic or filter
  std::uint64_t since_ms = 0;  // when it was sent
  bool retains = false;
  std::size_t bytes = 0;
  std::uint64_t pings = 0;         // PINGREQs sent before this request
  std::uint64_t overtaken_ms = 0;  // when a later PINGREQ was answered; 0: none was
  mqtt::PublicationRef message{};  // of QoS 1 or 2, in case it becomes a dead letter
};

class PendingRequests {
 public:
  static constexpr std::uint64_t kAsideMs = 600'000;
  static constexpr std::uint64_t kFlapsMs = 300'000;
  /// The maximum number of requests that are remembered as possible causes of a close. The least
  /// recently blamed one is evicted first.
  static constexpr std::size_t kSuspectsMax = 1000;

  /// Once a request has been blamed for `limit` closed connections, it is not sent for kAsideMs. 0
  /// means no limit.
  explicit PendingRequests(unsigned limit) : limit_(limit) {}

  /// Forgets the unanswered request of earlier connections, because another process may have run
  /// the bridge meanwhile.
  void forget() { carried_ = doubted_ = std::nullopt; }
  /// Call this when a new connection is ready for requests.
  void begin(std::uint64_t now_ms);
  /// Call this when the broker or the network has closed the connection, and then call end(). If a
  /// request has now been blamed too often and is set aside, returns that request.
  std::optional<Request> closed(std::uint64_t now_ms);
  /// Call this when the connection has ended, no matter which side ended it.
  void end();
  void tick(std::uint64_t now_ms);

  bool is_set_aside(const Request& request, std::uint64_t now_ms) const;
  /// True if the request may be sent now. If not, all other requests must wait, too. Try again
  /// after the next answer or tick.
  bool admits(const Request& request, std::uint64_t now_ms);
  void sent(Request request, std::uint64_t now_ms);
  /// Records the broker's answer to a request. Returns the request's topic or filter, or an empty
  /// string if no such request is in flight.
  std::string answered(Request::Kind kind, std::uint16_t id);
  /// Like answered(), but the broker has refused the request. RabbitMQ also closes the connection
  /// after it refuses a filter. If such a close follows, the request is set aside at once (not sent
  /// for kAsideMs).
  void refused(Request::Kind kind, std::uint16_t id, std::uint64_t now_ms);

  /// The message with this packet id, if it awaits its ack; otherwise null.
  const Request* find(std::uint16_t id) const;
  /// Call this before answered() if the broker has accepted the message.
  void accepted(const Request& message);
  /// Call this when the broker has denied the message. Returns true if it is at fault, because the
  /// broker accepts another topic.
  bool denied(const Request& message);
  /// Leaves a refused message unanswered until the next connection. With `all`, later messages are
  /// held back, too. `why` follows the name of the broker.
  void hold(std::string why, bool all, std::uint64_t now_ms);
  bool holds_back(const Request& request) const;
  /// Empty unless this connection holds messages back.
  const std::string& why_held() const { return why_held_; }
  /// True when it is time for the next connection. Holds grow with the outage, up to `most_ms`.
  bool is_hold_over(std::uint64_t most_ms, std::uint64_t now_ms) const;

  /// Returns the value that pongs() must reach to prove that the last QoS 0 message has arrived.
  /// Such a message gets no ack, so only the answer to a later PINGREQ confirms it. If `soon` is
  /// set, a PINGREQ is requested now instead of at the next keep-alive.
  std::uint64_t confirm(bool soon);
  /// True if a PINGREQ should be sent now. Pings are also inserted into long runs of QoS 0
  /// messages, so that a slow link keeps producing answers and is not taken for dead.
  bool wants_ping() const {
    constexpr std::size_t kBetweenPings = 64 << 10;
    return (urgent_ && pings_ == pongs_ && pings_ < confirming_pong_) ||
           unpinged_bytes_ >= kBetweenPings;
  }
  void pinged() {
    ++pings_;
    unpinged_bytes_ = 0;
  }
  bool has_ping_behind(const Request& request) const { return pings_ > request.pings; }
  void ponged(std::uint64_t now_ms);
  /// The number of answered PINGREQs, over all connections.
  std::uint64_t pongs() const { return pongs_; }

  /// The total number of closed connections that were blamed on a request. Never decreases.
  std::uint64_t strikes() const { return strikes_; }
  /// True if a retained message on this topic awaits its ack.
  bool retains(std::string_view topic) const;
  std::size_t in_flight() const { return open_.size(); }
  /// The oldest request that awaits an ack; null if there is none.
  const Request* oldest() const;
  /// Like oldest(), but also considers a request that an earlier connection left unanswered. Its
  /// since_ms is the time when it was first sent.
  const Request* longest_waiting() const { return carried_ ? &*carried_ : oldest(); }

 private:
  struct Suspect {
    unsigned strikes = 0;
    std::uint64_t struck_ms = 0;  // when a close was last blamed on this request
    std::uint64_t lasted_ms = 0;  // time from sending the request to that close
    std::uint64_t accepted = 0;   // accepted_ at that time
    bool lacks_witness = false;
  };
  struct Turn {
    std::uint64_t digest = 0;
    std::uint64_t asked_ms = 0;  // time of the last admits()
    std::optional<std::uint64_t> idle_since_ms{};
  };

  bool goes_alone(const Request& request) const;
  bool is_idle() const { return open_.empty() && unconfirmed_ == 0; }
  void settle_unconfirmed(std::uint64_t now_ms);
  void clear(const Request& request);
  bool strike(const Request& request, std::uint64_t now_ms);

  const unsigned limit_;
  // The requests that were blamed for a closed connection, keyed by Request::digest.
  std::unordered_map<std::uint64_t, Suspect> suspects_;
  std::optional<Request> carried_;  // the oldest request that an earlier connection left unanswered
  /// The number of messages still to be sent one at a time, to find out which one made the broker
  /// close the previous connection.
  std::size_t careful_messages_ = 0;
  bool careful_otherwise_ = false;  // also send SUBSCRIBEs and state messages one at a time
  std::uint64_t flaps_until_ms_ = 0;
  std::uint64_t strikes_ = 0;
  // True if the last connection that the broker or the network closed had lasted less than
  // kSoundMs.
  bool ended_young_ = false;
  std::uint64_t pings_ = 0;
  std::uint64_t pongs_ = 0;

  std::uint64_t accepted_ = 0;                 // messages, over all connections
  std::optional<std::size_t> accepted_topic_;  // of the last one, unless it was denied since
  std::optional<Request> doubted_;             // this or the next connection seeks a witness for it
  // The size of the last witness that was tried, by the hash of its topic.
  std::map<std::size_t, std::size_t> tried_;
  std::uint64_t tried_since_ms_ = 0;

  // State of the present connection.
  std::string why_held_;
  std::uint64_t held_ms_ = 0;
  bool holds_all_ = false;
  bool has_witness_ = false;
  std::optional<std::uint64_t> began_ms_;
  std::map<std::pair<Request::Kind, std::uint16_t>, Request> open_;
  bool alone_ = false;              // send nothing until the request in flight is answered
  std::optional<Turn> next_;        // the request to send alone, once nothing else is in flight
  std::size_t without_ack_ = 0;     // QoS 0 messages sent
  std::size_t unconfirmed_ = 0;     // QoS 0 publishes not yet confirmed by a PINGRESP
  std::size_t unpinged_bytes_ = 0;  // QoS 0 bytes sent since the last PINGREQ
  Request last_without_ack_;
  // The last refused request; its since_ms is the time of the refusal.
  std::optional<Request> last_refused_;
  bool told_state_ = false;
  std::uint64_t confirming_pong_ = 0;
  bool urgent_ = false;  // send a PINGREQ now instead of at the next keep-alive
};

}  // namespace skald::bridge
