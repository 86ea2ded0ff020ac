// Shows the packets that the clients of a script receive, and reads the properties that they send.
#pragma once

#include <string>

#include "tests/mqtt/broker/session/peer.h"
#include "tests/scripts/runner/words.h"

namespace skald::script {

struct Shown {
  bool packet_ids = false;
  bool limits = false;  ///< those of the broker, in its CONNACK
};

/// Such as `PUBLISH a/b "hello" qos=1 retain`. Default values are left out.
std::string packet_text(const session::testing::Received& packet, Shown shown);

/// Takes the options about the properties of a message. Each begins with `prefix`, such as "--" or
/// "--will-". Returns the encoded properties.
std::string take_properties(Words& words, const std::string& prefix);
/// Takes each `option` NAME=VALUE.
codec::UserProperties take_user_properties(Words& words, const std::string& option);

}  // namespace skald::script
