#include "mqtt/state/retain/snapshot.h"

namespace skald::retain {

std::vector<mqtt::PublicationRef> RetainSnapshot::match(std::string_view tenant,
                                                        std::string_view filter) const {
  std::vector<mqtt::PublicationRef> found;
  if (const auto* trie = tries_.find(tenant)) {
    trie->match_names(filter, [&found](const mqtt::PublicationRef& one) { found.push_back(one); });
  }
  return found;
}

const Entry* RetainSnapshot::find(std::string_view tenant, std::string_view topic) const {
  return tries_.find(tenant, topic);
}

RetainWalk::RetainWalk(std::shared_ptr<const RetainSnapshot> in, std::string_view tenant,
                       std::string_view filter, const std::optional<Position>& from)
    : in_(std::move(in)) {
  if (const auto* trie = in_->tries_.find(tenant)) walk_.emplace(*trie, filter);
  if (walk_ && from) walk_->resume(*from);
}

}  // namespace skald::retain
