// The interface through which a Connection uses the broker of its loop.
//
// The broker's SessionHost implements it, and outlives its connections.
#pragma once

#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/inbox/session.h"

namespace skald::broker {

class Connection;
class Connections;
class Drain;
class LeaseBarrier;
class LoopState;

class ConnectionHost {
 public:
  struct Parts {
    LoopState& loop;
    Connections& connections;
    const LeaseBarrier& lease;
    const Drain& drain;
  };
  const Parts parts;

  /// Makes the next publishes see the node's latest subscriptions and operators' records. Call this
  /// after each socket read, and before handling each actor message.
  virtual void new_burst() = 0;

  /// False while so many CONNECTs are queued that a further one must wait unread.
  virtual bool takes_connect() const = 0;
  /// Gives a client that has logged in the limits of its tenant. An error refuses the client.
  virtual codec::ReasonCode enter_tenant(Connection& connection) = 0;
  /// Applies the changed rules of a connected client to its subscriptions.
  virtual void review(Connection& connection) = 0;
  /// Leads to Connection::granted(), or to a refusal.
  virtual void attach_session(Connection& connection) = 0;
  /// Sends CONNACK, once the connection has become the owner of its client id.
  virtual void accept_session(Connection& connection, const inbox::SessionState* state) = 0;

  /// Dispatches and acknowledges the publish that the session has just received.
  virtual void publish(Connection& from, mqtt::PublicationView& publication) = 0;
  /// Handles the SUBSCRIBE or UNSUBSCRIBE that was just received.
  virtual void subscribe(Connection& from) = 0;
  /// Call this after all packets from one read of the connection have been handled.
  virtual void burst_done(Connection& from) = 0;
  /// Call this when the client has read bytes or sent acks. Resumes the publishers and deliveries
  /// that were waiting for it.
  virtual void progressed(Connection& connection) = 0;

  /// True if closing the connection must wait until the inbox has dealt with its will. Otherwise a
  /// quick reconnect could trigger the will, or overtake it.
  virtual bool delays_goodbye(const Connection& connection) const = 0;
  /// Calls Connection::say_goodbye() after that, unless forget_detach() comes first.
  virtual void await_detach(Connection& connection) = 0;
  virtual void forget_detach(const Connection& connection) = 0;
  /// See Departures::disconnected_late().
  virtual void disconnected_late(const Connection& connection, bool is_clean) = 0;
  /// Unregisters an ended session and its subscriptions, and logs the end. The socket may linger.
  virtual void session_over(Connection& connection) = 0;

 protected:
  explicit ConnectionHost(const Parts& of_broker) : parts(of_broker) {}
  ~ConnectionHost() = default;
};

}  // namespace skald::broker
