# Messages between the loops of two nodes: publications for the clients of the other node.
#
# loop_codec.cc converts them to the plain structs of delivery_channel.h.
@0x9be3f1d4a7c60852;

using Cxx = import "/capnp/c++.capnp";
$Cxx.namespace("skald::wire::schema");

struct LoopFrame {
  union {
    batch @0 :DeliveryBatch;
    ack @1 :DeliveryAck;
    held @2 :HeldList;
  }
}

struct DeliveryChannelId @0xf92b6e6292cc3caf {
  fromNode @0 :UInt64;
  fromEpoch @1 :UInt64;
  toNode @2 :UInt64;
  toEpoch @3 :UInt64;
  channel @4 :UInt16;
}

struct DeliveryBatch @0xb0921259b0117e18 {
  id @0 :DeliveryChannelId;
  first @1 :UInt64;
  items @2 :Data;  # concatenated items (delivery_item.h); a struct per item would cost double
  count @3 :UInt32;
}

struct HeldList {
  id @0 :DeliveryChannelId;
  loop @1 :UInt16;
  sessions @2 :List(UInt64);
  forQos0 @3 :List(UInt64);
}

struct DeliveryAck @0x892de9252e4842c8 {
  id @0 :DeliveryChannelId;
  through @1 :UInt64;
  gap @2 :Bool;
  readsShortItems @3 :Bool;  # always true, and not read
}
