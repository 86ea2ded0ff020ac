# Messages between the stores of two nodes: packets of their ranges, requests, replies.
#
# store_codec.h converts them to the plain structs of kv/range. Fields are only ever added,
# with defaults that mean what their absence meant before: the last release and this one work in
# one cluster.
@0xd2a9f6c7b15e8034;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("skald::wire::schema");

struct Frame {
  union {
    packet @0 :Packet;
    requests @1 :List(Request);
    replies @2 :List(Reply);
    other @3 :Data;  # a message between the stores' services, in their own encoding
  }
}

struct Packet {
  from @0 :UInt64;  # store ids
  to @1 :UInt64;
  bodies @2 :List(Body);
  idle @3 :Bool;  # nobody waits for the answers
}

struct Body {
  range @0 :UInt64;
  union {
    raft @1 :RaftMessage;
    membershipQuery @2 :UInt64;  # the replica asked about
    membershipAnswer @3 :MembershipAnswer;
    snapshotChunk @4 :SnapshotChunk;
    snapshotAck @5 :SnapshotAck;
    visibleReport @6 :VisibleReport;
    leaseGrant @7 :LeaseGrant;
  }
}

struct RaftMessage {
  confVer @0 :UInt64;
  from @1 :UInt64;  # replica ids
  to @2 :UInt64;
  term @3 :UInt64;
  union {
    voteRequest @4 :VoteRequest;
    voteResponse @5 :VoteResponse;
    append @6 :Append;
    appendResponse @7 :AppendResponse;
    heartbeat @8 :Heartbeat;
    heartbeatResponse @9 :HeartbeatResponse;
    readRequest @10 :UInt64;
    readResponse @11 :ReadResponse;
    timeoutNow @12 :Void;
    removed @13 :UInt64;  # index of the last committed configuration
  }
}

struct VoteRequest {
  pre @0 :Bool;
  forced @1 :Bool;
  lastIndex @2 :UInt64;
  lastTerm @3 :UInt64;
}

struct VoteResponse {
  pre @0 :Bool;
  granted @1 :Bool;
}

struct Append {
  prevIndex @0 :UInt64;
  prevTerm @1 :UInt64;
  commit @2 :UInt64;
  entries @3 :List(Entry);  # the first has the index prevIndex + 1, the others follow it
}

struct Entry {
  term @0 :UInt64;
  kind @1 :UInt8;
  data @2 :Data;
}

struct AppendResponse {
  rejected @0 :Bool;
  index @1 :UInt64;
  rejectedIndex @2 :UInt64;
  hintIndex @3 :UInt64;
  hintTerm @4 :UInt64;
  needsSnapshot @5 :Bool;
}

struct Heartbeat {
  round @0 :UInt64;
  commit @1 :UInt64;
}

struct HeartbeatResponse {
  round @0 :UInt64;
  index @1 :UInt64;
}

struct ReadResponse {
  id @0 :UInt64;
  index @1 :UInt64;
}

struct MembershipAnswer {
  replica @0 :UInt64;
  descriptor @1 :Data;  # kv/range/descriptor.h
  term @2 :UInt64;
  confirmed @3 :Bool;
}

struct SnapshotChunk {
  from @0 :UInt64;
  to @1 :UInt64;
  term @2 :UInt64;
  id @3 :UInt64;
  number @4 :UInt64;
  part @5 :UInt8;
  last @6 :Bool;
  head @7 :Data;
  items @8 :List(KeyValue);
  checksum @9 :UInt32;
}

struct KeyValue {
  key @0 :Data;
  value @1 :Data;
}

struct SnapshotAck {
  from @0 :UInt64;
  to @1 :UInt64;
  id @2 :UInt64;
  next @3 :UInt64;
  status @4 :UInt8;
}

struct VisibleReport {
  replica @0 :UInt64;
  term @1 :UInt64;
  number @2 :UInt64;
  visible @3 :UInt64;
}

struct LeaseGrant {
  replica @0 :UInt64;
  term @1 :UInt64;
  number @2 :UInt64;
  durationUs @3 :UInt64;
}

struct Request {
  range @0 :UInt64;
  id @1 :UInt64;
  union {
    data @2 :DataRequest;
    read @3 :ReadRequest;
    manage @4 :ManageRequest;
  }
}

struct CommandChannel @0xab72ea6a4e93aca8 {
  node @0 :UInt64;
  livenessEpoch @1 :UInt64;
  number @2 :UInt32;
}

struct DataRequest {
  boundaryVer @0 :UInt64;
  channel @1 :CommandChannel;
  seq @2 :UInt64;
  bytes @3 :Data;
  level @4 :UInt32;
  senders @5 :UInt32;
}

struct ReadRequest {
  boundaryVer @0 :UInt64;
  channel @1 :CommandChannel;
}

struct ManageRequest {
  confVer @0 :UInt64;
  boundaryVer @1 :UInt64;
  union {
    changeReplicas @2 :ChangeReplicas;
    splitAt @3 :SplitAt;
    transferTo @4 :UInt64;  # a store
    setLevel @5 :UInt32;
    endEpoch @6 :EndEpoch;
    unused @7 :UInt64;  # no release has sent it
  }
}

struct ChangeReplicas {
  voters @0 :List(UInt64);  # store ids
  learners @1 :List(UInt64);
}

struct SplitAt {
  hint @0 :Data;
  child @1 :UInt64;
}

struct EndEpoch @0xefaf2239af293dda {
  node @0 :UInt64;
  livenessEpoch @1 :UInt64;
  bytes @2 :Data;
}

struct Reply {
  id @0 :UInt64;
  outcome @1 :UInt8;
  bytes @2 :Data;
  nextSeq @3 :UInt64;
  leader @4 :UInt64;
  descriptors @5 :List(Data);
}
