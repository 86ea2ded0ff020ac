// Whether persistent sessions may have a topic, connected or not.
//
// The dispatch core asks when it matches a topic, so that a message that a session may not read
// takes no place in its queue.
// Asked again at delivery: rights may go meanwhile. Implemented by broker::LoopRights.
#pragma once

#include <string_view>

namespace skald::dispatch {

class InboxRights {
 public:
  virtual ~InboxRights() = default;
  /// `user`: the owner of the session; empty: anonymous. False only if that is certain.
  virtual bool may_receive(std::string_view tenant, std::string_view user,
                           std::string_view client_id, std::string_view topic) = 0;
};

}  // namespace skald::dispatch
