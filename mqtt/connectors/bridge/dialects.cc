#include "mqtt/connectors/bridge/dialects.h"

#include <utility>

namespace skald::bridge {

Dialects::Dialects(config::BridgeProtocol protocol) {
  if (protocol != config::BridgeProtocol::v311) all_.push_back({codec::Version::v5, false});
  if (protocol == config::BridgeProtocol::v5) return;
  all_.push_back({codec::Version::v311, true});
  all_.push_back({codec::Version::v311, false});
}

bool Dialects::failed(bool ruled_out) {
  if (at_ + 1 == all_.size()) {
    if (ruled_out) first_ = 0;  // start over: the broker may have been replaced
    return false;
  }
  if (ruled_out && at_ == first_) ++first_;
  ++at_;
  return true;
}

bool Dialects::accepted() {
  const std::optional<std::size_t> before = std::exchange(last_accepted_, at_);
  return at_ == first_ || (before && *before >= at_);
}

void Dialects::forget() {
  first_ = at_ = 0;
  last_accepted_.reset();
}

}  // namespace skald::bridge
