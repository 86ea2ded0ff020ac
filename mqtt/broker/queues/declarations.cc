#include "mqtt/broker/queues/declarations.h"

namespace skald::broker {

bool Declarations::admit(Told& told) {
  if (!loop_.node.shared.leases().may_act()) {
    told(Error{"this node does not reach its cluster; `status` tells why"});
    return false;
  }
  if (commands_ == kCommandsMax) {
    told(Error{"too many commands wait for their " + noun_ +
               "s; `status` names ranges without a leader"});
    return false;
  }
  ++commands_;
  told = [this, requester = std::move(told)](Result<std::string> result) {
    --commands_;
    requester(std::move(result));
  };
  return true;
}

}  // namespace skald::broker
