// Plays one cell of matrix_test.cc on a simulated node: it brings the receiver into its state,
// sends one message, the probe, ends the state, and tells what has become of the probe.
#pragma once

#include <list>
#include <string>

#include "mqtt/broker/room/origin.h"
#include "tests/mqtt/broker/plain_client.h"

namespace skald::broker::matrix {

enum class Receiver {
  transient,
  persistent,
  group,
  queue,
  sink,
  stream,
  retained,
  delayed,
  count_
};

enum class State {
  healthy,
  slow,         ///< its consumer acknowledges nothing
  full,         ///< the same, and earlier messages have reached the receiver's own limit
  tenant_full,  ///< the tenant has only its allowance, and the consumer is absent if it can be
  forbidden,    ///< its consumer has lost the right to the topic
  deleted,      ///< it is removed while the probe is on its way
  count_,
};

enum class Fate : char {
  delivered = 'D',  ///< at once
  later = 'L',      ///< the receiver gets it when the state ends; nobody else waits for that
  waits = 'W',      ///< nobody gets it until the state ends, and then all do
  refused = 'R',    ///< its sender is told, and nobody gets it
  final = 'F',      ///< the same, and the sender is told not to repeat it
  counted = 'C',    ///< the receiver loses it, which is counted; the witness gets it
  gone = 'G',       ///< nobody is there to whom it is owed; the witness gets it
  wrong = '!',      ///< a duplicate, a refusal that somebody got, no answer, or work that stays
};

struct Cell {
  Origin origin;
  QoS qos;
  Receiver receiver;
  State state;

  bool can_happen() const;
};

class MatrixWorld : World {
 public:
  explicit MatrixWorld(const Cell& cell);
  Fate play();

 private:
  PlainClient& client(PlainClient::Options options);
  void allow(bool may_read);
  void connect_consumer();
  void send(const std::string& name);
  void begin_state();
  void delete_receiver();
  void end_state();
  std::size_t received();
  std::uint64_t drops();

  const Cell cell_;
  std::list<PlainClient> clients_;
  PlainClient* witness_ = nullptr;  // null if the origin has only one receiver
  PlainClient* sender_ = nullptr;
  PlainClient* consumer_ = nullptr;
  std::vector<const PlainClient*> consumers_;  // all its connections
  std::size_t acks_owed_ = 0;                  // to the sender
  std::uint64_t reloads_ = 0;
  bool is_call_refused_ = false;  // the last direct message
};

}  // namespace skald::broker::matrix
