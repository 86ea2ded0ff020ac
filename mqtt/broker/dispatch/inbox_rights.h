// Decides whether a persistent session, connected or not, may receive a topic.
//
// The dispatch core asks when it matches a topic, so that a forbidden message takes no room in the
// session's queue. Rights are checked again at delivery, because they may be revoked meanwhile.
// Implemented by broker::LoopRights.
#pragma once

#include <string_view>

namespace skald::dispatch {

class InboxRights {
 public:
  virtual ~InboxRights() = default;
  /// Returns false only if access is definitely denied. `user` is the session's owner, or empty for
  /// an anonymous session.
  virtual bool may_receive(std::string_view tenant, std::string_view user,
                           std::string_view client_id, std::string_view topic) = 0;
};

}  // namespace skald::dispatch
