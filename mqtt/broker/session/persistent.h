// The additional state of a session that has an inbox. Internal to mqtt/broker/session.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "mqtt/broker/session/accepted_publishes.h"
#include "mqtt/broker/session/sent_mark.h"
#include "mqtt/broker/session/stored_flow.h"

namespace skald::session {

struct Persistent {
  StoredFlow out;
  std::optional<SentMark> mark;  // absent if the connection has attached below level 5
  AcceptedPublishes in;
  // Progress that is still to be committed to the inbox, oldest first.
  std::vector<inbox::Seq> finished;
  std::vector<inbox::Unacknowledged> unacknowledged;  // some of `finished`
  std::vector<inbox::Seq> received;
  std::vector<std::uint16_t> releases;
  inbox::Seq last_direct = 0;     // the last direct message that was sent
  inbox::Seq retained_up_to = 0;  // further retained messages wait until this one is sent
  std::uint32_t granted_expiry_s = 0;
  bool accepted_before = false;    // see Session::accepted_before()
  bool has_urgent_finish = false;  // see Session::has_urgent_finish()
};

}  // namespace skald::session
