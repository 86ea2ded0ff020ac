@0xf04a2c1be6d3b7a5;
# A node's description of itself (kv/wire/cluster_codec.h). It sends Introduction to each connected
# node, and Store to the whole cluster by gossip.
#
# Fields are only ever added, with defaults that mean what their absence meant before.

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("skald::wire::schema");

struct Introduction {
  node @0 :UInt64;
  name @1 :Data;
  endpoint @2 :Data;
  cluster @3 :UInt64;
  yields @4 :Bool;
  bootstrap @5 :Bool;
  seeds @6 :List(Data);
  removed @7 :List(RemovedNode);
  level @8 :UInt32 = 1;
  supportedLevel @9 :UInt32 = 1;
  isEdge @10 :Bool;
}

struct RemovedNode {
  node @0 :UInt64;
  endpoint @1 :Data;
  name @2 :Data;
}

struct Store {
  replicas @0 :List(Replica);
  empty @1 :List(UInt64);  # ranges whose replicas wait for their first snapshot
  hasSlowDisk @2 :Bool;
  hasCaughtUp @3 :Bool;
  loggedMibPerS @4 :UInt32 = 0xffffffff;
  freeDisk @5 :UInt64 = 0x100000000000000;
  freeMemory @6 :UInt64 = 0x100000000000000;
  condition @7 :UInt8;
  scrubbedMs @8 :UInt64;
  digests @9 :List(RangeDigest);
}

struct RangeDigest {
  range @0 :UInt64;
  scrubMs @1 :UInt64;
  index @2 :UInt64;
  hash @3 :UInt32;
  holders @4 :List(UInt64);
}

struct Replica {
  descriptor @0 :Data;  # kv/range/descriptor.h
  leads @1 :Bool;
  term @2 :UInt64;  # the Raft term; 0: unknown
  disk @3 :UInt64;
  memory @4 :UInt64;
  operationsPerS @5 :UInt64;
}
