#include "mqtt/state/inbox/detach_sequencer.h"

#include <utility>

namespace skald::inbox {

DetachSequencer::Next DetachSequencer::release(std::uint64_t session) {
  const auto held = held_.find(session);
  if (held == held_.end() || --held->second > 0) return {};
  held_.erase(held);
  const auto leaving = leaving_.find(session);
  if (leaving == leaving_.end() || leaving->second.sent) return {};
  return go(leaving->second);
}

DetachSequencer::Next DetachSequencer::go(Leaving& leaving) {
  leaving.sent = true;
  return {.detach = std::move(leaving.detach)};
}

DetachSequencer::Next DetachSequencer::leave(std::uint64_t session, std::optional<Detach> detach) {
  if (!detach) return {.gone_for = take_successors(session)};
  Leaving& leaving = leaving_[session];
  leaving = {.detach = std::move(*detach)};
  return held_.contains(session) ? Next{} : go(leaving);
}

DetachSequencer::Next DetachSequencer::detached(std::uint64_t session) {
  leaving_.erase(session);
  return {.gone_for = take_successors(session)};
}

DetachSequencer::Next DetachSequencer::evict(std::uint64_t session, const Owner& owner,
                                             bool connected) {
  if (!connected && !leaving_.contains(session)) return {.gone_for = {owner}};
  successors_[session].push_back(owner);
  return {};
}

std::vector<Owner> DetachSequencer::take_successors(std::uint64_t session) {
  const auto found = successors_.find(session);
  if (found == successors_.end()) return {};
  std::vector<Owner> successors = std::move(found->second);
  successors_.erase(found);
  return successors;
}

const Detach* DetachSequencer::waiting(std::uint64_t session) const {
  const auto leaving = leaving_.find(session);
  return leaving == leaving_.end() || leaving->second.sent ? nullptr : &leaving->second.detach;
}

}  // namespace skald::inbox
