// Short aliases for the types and constants that most session tests use.
#pragma once

#include "mqtt/broker/session/session.h"
#include "tests/mqtt/broker/session/peer.h"

namespace skald::session {

using codec::PacketType;
using codec::QoS;
using codec::ReasonCode;
using codec::Version;
using testing::ack_of;
using testing::bytes_of;
using testing::connect_of;
using testing::Lines;
using testing::Message;
using testing::Peer;
using testing::Publish;
using testing::subscribe_of;

inline constexpr Version kVersions[] = {Version::v31, Version::v311, Version::v5};
inline constexpr QoS kQoS0 = QoS::at_most_once;
inline constexpr QoS kQoS1 = QoS::at_least_once;
inline constexpr QoS kQoS2 = QoS::exactly_once;

}  // namespace skald::session
