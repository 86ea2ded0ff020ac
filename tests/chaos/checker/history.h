// Format and reader of the history: what the clients of a chaos run saw, one event per line.
//
// This comment is the definition of the format. A line is
//
//   <time in microseconds> <kind> <key>=<value> ...
//
// with the keys in any order; `#` starts a comment line. All times come from the driver's monotonic
// clock. Lines from several files are sorted by time, and ties keep their order. In strings, bytes
// <= 0x20, 0x7f and `%` are written as %XX. Flags are 0 or 1, and default to 0. An unknown kind or
// key is an error, so that a typo in a driver cannot disable a check.
//
// Record an outgoing packet (connect, sub, unsub, pub, repub, disconnect, ack, rec) just before
// sending it. Record an incoming packet just after it arrives, before acting on it.
//
// Connections. c is a number that no other connection of the history has.
//   connect    c id [tn] [v=5] [clean] [exp] [rm] [will wt [wq] [wr] [wd] [wx]] [n] [pr]
//              tn: tenant. v: protocol (4 = 3.1.1, 5). clean: clean start.
//              exp: session expiry in s (4294967295 = never; default 0).
//              rm: the client's receive maximum.
//              will: the will's message number, which no other message has.
//              wt, wq, wr: the will's topic, QoS and retain flag.
//              wd, wx: the will's delay and message expiry in s.
//              n: the cluster node that the client connects to.
//              pr: every presence watcher must get the events of this connection.
//   connack    c [rc] [sp] [exp]   exp only when the server changed it
//   disconnect c [rc] [exp]        the client sent DISCONNECT; rc=4 asks for the will
//   close      c [srv] [rc]        the socket ended; srv: closed by the server, with reason rc
// Subscriptions. Each filter has its own line. s identifies the operation within its connection.
//   sub        c s f [q] [nl] [rap] [rh]       suback   c s rc
//   unsub      c s f                           unsuback c s [rc]
//   readend    c s    the driver considers all retained messages of that sub received
//   drained    c quiet    for `quiet` ms the broker has sent c nothing, though c read and acked all
// Publishing. m is a number that no other message has; it travels in the payload. The order of the
// pub lines of a client is its publish order. A message of QoS 0 gets no ack.
//   pub        c m t [q] [r] [e] [x] [p]    r retain, e empty payload, x expiry in s, p packet id.
//              A message with an empty payload has a number too, though no delivery can show it.
//   repub      c m [p]      sent again with DUP, perhaps on a later connection
//   puback     c m [rc]     pubrec c m [rc]     pubrel c m (sent)     pubcomp c m [rc]
// Receiving.
//   deliver    c m t [q] [r] [d] [p] [x] [e]   d DUP, x what is left of the expiry; m=0: a payload
//              that no publisher made (unless e)
//   ack        c p [rc]  PUBACK sent       rec  c p [rc]  PUBREC sent
//   rel        c p       PUBREL came       comp c p       PUBCOMP sent
// Presence (default tenant only). These messages have no deliver and no ack lines.
//   presence   c w id k [of] [d]   the watcher w (a session or an ordered group) got an event about
//              the client `id`. k: the connection number in the event. With `of`, the event is the
//              "connected" of the connection whose c equals `of`. Without it, the event is a
//              "disconnected". d: the event may have been delivered before
//   state      c id k [of]         a retained state was read after all activity had ended
//   stateend   c                   all states are read, and all events have come
// The broker.
//   kill [n]   kill -9. Here and in stop and up, n limits the event to one node of a cluster
//   stop [n]   a graceful stop begins
//   up [n]     the broker serves again
//   still n    node n is frozen, so the other nodes may end its sessions
//   awake n    node n runs again
//   apart      from now on, nodes may be unable to reach each other
//   joined     all nodes can reach each other again
//   drop  id m [tn] [why=inbox_full]  the broker reported that it dropped m for the session of
//              client id, or for the group whose members subscribe to id. why: the label of a
//              reason in mqtt/state/drops.h
//   drops n [id] [tn]    it reported n more drops for lack of room (of that session, or of all)
#pragma once

#include <cstdint>
#include <istream>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "config/base/result.h"
#include "mqtt/state/drops.h"

namespace skald::checker {

inline constexpr std::uint32_t kNone = 0xffffffff;
inline constexpr std::uint64_t kForever = ~std::uint64_t{0};

enum class Kind : std::uint8_t {
  kConnect,
  kConnack,
  kDisconnect,
  kClose,
  kSub,
  kSuback,
  kUnsub,
  kUnsuback,
  kReadEnd,
  kDrained,
  kPub,
  kRepub,
  kPuback,
  kPubrec,
  kPubrel,
  kPubcomp,
  kDeliver,
  kAck,
  kRec,
  kRel,
  kComp,
  kKill,
  kStop,
  kUp,
  kStill,
  kAwake,
  kApart,
  kJoined,
  kDrop,
  kDrops,
  kPresence,
  kState,
  kStateEnd,
};

/// One line of the history. Takes 32 bytes, so that 10 million events fit in memory.
struct Event {
  std::uint64_t time_us = 0;
  // Index into History::connections, or kNone for an event of the broker.
  std::uint32_t connection = kNone;
  std::uint32_t message = kNone;  // index into History::nonces
  // Index into History::texts. The text is the topic or filter, or "tenant/client" for a `drop` or
  // `drops` line.
  std::uint32_t text = kNone;
  // Depending on the kind, the value of the key s, exp, x, quiet or n (see the format above), or an
  // index into History::presence.
  std::uint32_t number = kNone;
  std::uint16_t packet_id = 0;
  Kind kind = Kind::kKill;
  std::uint8_t qos_and_handling = 0;  // bits 0-1: QoS; bits 2-3: Retain Handling
  std::uint8_t reason = 0;            // a reason code; for a `drop` line, a mqtt::Drop
  std::uint8_t flags = 0;

  std::uint8_t qos() const { return qos_and_handling & 3; }
  std::uint8_t retain_handling() const { return qos_and_handling >> 2; }
  bool has(std::uint8_t flag) const { return (flags & flag) != 0; }
  bool refused() const { return reason >= 0x80; }
};
static_assert(sizeof(Event) == 32);

inline constexpr std::uint8_t kRetain = 1;
inline constexpr std::uint8_t kDup = 2;
inline constexpr std::uint8_t kEmpty = 4;
inline constexpr std::uint8_t kSessionPresent = 8;
inline constexpr std::uint8_t kByServer = 16;
inline constexpr std::uint8_t kNoLocal = 32;
inline constexpr std::uint8_t kRetainAsPublished = 64;

/// The fields of a `connect` line, stored outside the events.
struct Connection {
  std::uint64_t number = 0;
  std::uint32_t session = kNone;  // index into History::sessions
  std::uint32_t connect = kNone;  // index into History::events
  std::uint8_t version = 5;
  bool clean = false;
  bool is_watched = false;
  std::uint32_t expiry_s = 0;
  std::uint32_t receive_maximum = 65535;
  std::uint32_t node = kNone;
  std::uint32_t will = kNone;  // the will's message: index into History::nonces
  std::uint32_t will_topic = kNone;
  std::uint8_t will_qos = 0;
  bool will_retain = false;
  std::uint32_t will_delay_s = 0;
  std::uint32_t will_expiry_s = kNone;
};

/// The fields of a `presence` or `state` line.
struct Presence {
  std::uint32_t watcher = kNone;  // the watcher's name, as an index into History::texts
  std::uint32_t session = kNone;
  std::uint64_t number = 0;
  // For a "connected" event, an index into History::connections. For "disconnected", kNone.
  std::uint32_t connected = kNone;
};

struct SessionName {
  std::string tenant;
  std::string client;
};

/// Interns strings and numbers them. Not copyable, because it holds pointers to its own strings.
class Strings {
 public:
  Strings() = default;
  Strings(Strings&&) = default;
  Strings& operator=(Strings&&) = default;

  std::uint32_t intern(std::string_view text);
  /// Returns the number of `text`, or kNone if it has not been interned.
  std::uint32_t find(std::string_view text) const;
  const std::string& operator[](std::uint32_t i) const { return *texts_[i]; }
  std::uint32_t size() const { return static_cast<std::uint32_t>(texts_.size()); }

 private:
  std::unordered_map<std::string, std::uint32_t> index_;
  std::vector<const std::string*> texts_;
};

/// The events sorted by time, with the tables that they refer to.
struct History {
  std::vector<Event> events;
  std::vector<Connection> connections;
  std::vector<SessionName> sessions;
  std::vector<std::uint64_t> nonces;
  std::vector<Presence> presence;
  Strings texts;

  std::string line(std::uint32_t event) const;
};

class Fields;

/// Reads one or more history files. finish() sorts the events by time, and runs the checks that
/// span several lines.
class HistoryReader {
 public:
  /// Adds the events of one file. `name` identifies the file in error messages.
  Status read(std::istream& in, const std::string& name);
  Result<History> finish();

 private:
  Status read_line(std::string_view line);
  Status read_connect(Fields& f, std::uint32_t connection);
  Status check_event(const Event& e) const;
  std::uint32_t connection(std::uint64_t number);
  std::uint32_t session(std::string_view tenant, std::string_view client);
  std::uint32_t message(std::uint64_t nonce);

  History history_;
  std::unordered_map<std::uint64_t, std::uint32_t> connection_index_;
  std::unordered_map<std::uint64_t, std::uint32_t> message_index_;
  std::unordered_map<std::string, std::uint32_t> session_index_;
};

/// Parses a history that is given as one string. Tests use this.
Result<History> parse_history(std::string_view text);

const char* kind_name(Kind kind);

/// A sum of times that saturates at kForever.
inline std::uint64_t plus(std::uint64_t time, std::uint64_t more) {
  return time > kForever - more ? kForever : time + more;
}

}  // namespace skald::checker
