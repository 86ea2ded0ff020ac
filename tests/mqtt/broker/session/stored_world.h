// Runs a persistent session against naive models of its inbox, its client and the network.
// Connections break, commits are delayed or lost in node crashes, and notifications from the inbox
// go missing.
//
// The caller chooses each step through `Choose`, which may use a seeded random source or a fuzzer's
// input. These invariants are checked:
// * In both directions, a QoS 2 message arrives exactly once, and a QoS 1 message at least once.
// * Within one connection, each message arrives once and in queue order. Its packet id is derived
//   from its position in the queue ("seq").
// * DUP is set on exactly the messages that an earlier connection may have sent.
// * The client's Receive Maximum is respected, and no two messages in flight share a packet id.
// * A publish that is dispatched again keeps its sequence number, and that number has not been
//   reported as done yet.
// * After the network has healed, no message remains unfinished.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "mqtt/broker/session/session.h"
#include "mqtt/state/inbox/types.h"
#include "tests/mqtt/broker/session/peer.h"

namespace skald::session::testing {

/// A model of the client, with the state that it keeps across connections.
class ClientModel {
 public:
  struct Outgoing {
    std::uint16_t id = 0;
    std::uint64_t number = 0;
    codec::QoS qos = codec::QoS::at_least_once;
    bool released = false;  // PUBREC was received
    bool counted = false;   // the PUBLISH was sent on the current connection
  };

  /// Begins a connection, and resends the unfinished publishes.
  void connected(codec::Version version, std::size_t window, inbox::Seq dup_up_to);
  void publish(codec::QoS qos, std::size_t quota);
  void receive(const Received& packet);
  /// Sends the pending ack at index `which` (modulo their number), so that acks can be reordered.
  void ack(std::size_t which);

  std::string to_broker;
  std::deque<codec::Ack> acks;  // acks still to be sent
  std::vector<Outgoing> outgoing;
  std::map<inbox::Seq, int> got;       // how often each QoS 1 message arrived
  std::map<inbox::Seq, int> got_once;  // how often each QoS 2 message arrived
  std::map<std::uint64_t, codec::QoS> published;
  std::string fault;

 private:
  void on_message(const Message& message);
  void on_ack(const codec::Ack& ack);
  void send(const Outgoing& publish, bool dup);
  void fail(const std::string& what) {
    if (fault.empty()) fault = what;
  }

  codec::Version version_ = codec::Version::v5;
  std::size_t window_ = 1;
  inbox::Seq dup_up_to_ = 0;
  inbox::Seq last_ = 0;           // the last seq received on this connection
  std::set<std::uint16_t> open_;  // ids in flight to the client on this connection
  std::set<std::uint16_t> held_;  // QoS 2 ids that await PUBREL
  std::uint16_t next_id_ = 0;
  std::uint64_t last_number_ = 0;
};

/// The result of one read from the inbox's queue.
struct Reading {
  std::vector<inbox::Seq> seqs;
  inbox::Seq end = 0;
};

class StoredWorld {
 public:
  /// Returns a number in [0, n) for the argument n.
  using Choose = std::function<std::uint32_t(std::uint32_t)>;

  explicit StoredWorld(Choose choose);
  void step();
  /// Delivers everything in flight, and then checks that no message is left unfinished.
  void heal();
  /// The first error found; empty if there is none.
  const std::string& fault() const { return client_.fault.empty() ? fault_ : client_.fault; }
  /// Counts of events, so that a test can check that the events it targets have occurred.
  struct Tally {
    int connections = 0;
    int resumed_receipts = 0;  // PUBRELs resent after a reconnect
    int repeats = 0;           // publishes dispatched a second time
    int fetches = 0;
    int no_room = 0;
    int got = 0;
    int published = 0;
    int dups = 0;
  };
  const Tally& tally() const { return tally_; }

 private:
  struct Operation {
    enum class Kind : std::uint8_t { accept, handed_out, release, received, finish } kind;
    std::uint64_t value = 0;  // packet id or seq
    std::uint64_t sequence = 0;
  };
  struct Job {  // a client's publish that is on its way to the receivers
    std::uint32_t ticket = 0;
    std::uint64_t number = 0;
    std::uint64_t sequence = 0;
    std::uint16_t packet_id = 0;
    codec::QoS qos = codec::QoS::at_least_once;
    bool accepted = false;
    bool handed_out = false;
  };
  struct Queued {
    mqtt::PublicationRef publication;
    codec::QoS qos;
  };

  void connect();
  void disconnect();
  void on_event(Session::Event event);
  void on_publish();
  void insert();
  Stored give(inbox::Seq seq, bool fetched);
  void deliver_effect();
  void drop_unsent();
  void read_queue();
  void collect();
  void apply(const Operation& operation);
  void work(std::size_t job);
  void hand_out(Job& job);
  void fail(const std::string& what) {
    if (fault_.empty()) fault_ = what;
  }

  Choose choose_;
  Workspace workspace_;
  std::unique_ptr<Peer> peer_;
  ClientModel client_;
  // State of the simulated inbox.
  std::map<inbox::Seq, Queued> queue_;
  std::map<std::uint16_t, inbox::Accepted> accepted_;
  std::set<inbox::Seq> received_;
  inbox::Seq last_ = 0;
  inbox::Seq first_ = 0;
  inbox::Seq sent_up_to_ = 0;
  std::uint64_t incarnation_ = 0;
  std::set<inbox::Seq> dropped_;
  std::map<inbox::Seq, codec::QoS> inserted_;
  // Work that has begun but is not finished yet.
  std::deque<Operation> operations_;
  std::deque<inbox::Seq> effects_;
  std::vector<Job> jobs_;
  std::optional<Reading> reading_;
  // The following fields record what has reached the receivers of the client's publishes.
  std::map<std::uint64_t, std::uint64_t> number_of_;  // message number by publish sequence
  // Publish sequence by message number (QoS 2 only).
  std::map<std::uint64_t, std::uint64_t> sequence_of_;
  std::uint64_t done_below_ = 0;
  mqtt::TimeMs now_ms_ = 1'000'000;
  WireForms forms_;
  std::string fault_;
  Tally tally_;
};

}  // namespace skald::session::testing
