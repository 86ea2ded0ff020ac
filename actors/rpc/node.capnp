# Messages between nodes on the connections of actors/rpc. A frame's port determines the format of
# its content: see kv/wire/ and mqtt/broker/wire/.
#
# The connecting node gets a Handshake, identifies itself, and opens a link on that connection.
# It opens the control link first, and then the bulk link on a second connection.
@0xd2f5a0c47b1e9683;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("skald::actors::schema");

struct Endpoint {
  host @0 :Text;
  port @1 :UInt16;
}

struct Hello {  # gossip/hello.h
  cluster @0 :UInt64;
  env @1 :Text;
  node @2 :UInt64;
  name @3 :Text;
  process @4 :UInt64;
  oldestProtocol @5 :UInt32;
  protocol @6 :UInt32;
  version @7 :Text;
  clockMs @8 :UInt64;
  accountsDigest @9 :UInt64;
  address @10 :Endpoint;
  members @11 :List(Endpoint);
  hasTime @12 :Bool;
  countAtStart @13 :UInt64;  # gossip/counters.h
  count @14 :UInt64;
  seen @15 :List(SeenCount);
  timeScale @16 :UInt32 = 1;
  unused @17 :Bool;
  wallMs @18 :UInt64;
  storedAheadMs @19 :Int64;
  isClockTrusted @20 :Bool;
}

struct SeenCount {
  node @0 :UInt64;
  count @1 :UInt64;
  process @2 :UInt64;
}

struct Frame {
  port @0 :UInt16;
  rest @1 :UInt64;  # bytes of the same frame that come in the next pieces of its channel and port
  data @2 :Data;
  to @3 :UInt64;  # the node to which the receiver relays the frame; 0: none
  from @4 :UInt64;  # the origin of a relayed frame; 0: the sender itself
  soon @5 :Bool;  # the receiver need not be woken for it (Network::send_soon)
  byCommit @6 :Bool;  # nor for this one, if it gathers requests for a commit anyway
}

interface Handshake @0xbbd7cbe746b9b5a0 {
  hello @0 (hello :Hello) -> (hello :Hello, refused :Text, removed :Bool);
  # `refused` is empty when the nodes may talk. `removed`: an operator has taken the caller out of
  # the cluster.

  open @1 (channel :UInt8, pair :UInt64, link :Link) -> (refused :Text, link :Link);
  # `pair` names the two connections that belong together (gossip/pairing.h).
}

interface Link {
  push @0 (frames :List(Frame), pressing :Bool, delayMs :UInt32) -> ();
  # Returns when the frames have reached their actors and these have room for more. Unless the call
  # is `pressing`, the return may wait for a tick. `delayMs`: the age of the caller's oldest bulk
  # frame that is not confirmed.

  ping @1 () -> ();

  tell @2 (hello :Hello) -> ();
  # The hello of this node has changed.

  farewell @3 () -> ();
  # The caller is stopping, and has pushed all its frames.
}
