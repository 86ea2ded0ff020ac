#include "mqtt/broker/definitions/declared_states.h"

#include <algorithm>

namespace skald::broker {

std::uint64_t DeclaredStates::route_of(const setup::Id& id) {
  const dist::QueueReceiver* const route = id.kind == setup::Kind::queue
                                               ? loop_.dispatch.declared(id.tenant, id.name)
                                               : loop_.dispatch.stream(id.tenant, id.name);
  return route == nullptr ? 0 : route->incarnation;
}

const setup::State* DeclaredStates::find(const setup::Id& id) {
  Known& known = known_[id];
  if (known.is_busy || loop_.now_ms < known.retry_ms) return nullptr;
  const std::uint64_t route = route_of(id);
  if (route == 0) known = {.is_read = true};
  if (known.is_read && known.route == route) return &known.state;
  known = {.route = route, .is_busy = true};
  const auto described = [this, id, &known](config::Options found, std::uint64_t version) {
    known.is_busy = false;
    known.is_read = version != 0;
    known.version = version;
    known.state = config::definitions_of(std::move(found))[id];
    if (version == 0) known.retry_ms = loop_.now_ms + kRetryMs;  // its route is about to go
    answered_();
  };
  id.kind == setup::Kind::queue ? queues_.describe(id.tenant, id.name, described)
                                : streams_.describe(id.tenant, id.name, described);
  return nullptr;
}

void DeclaredStates::write(const setup::Id& id, const config::Options& wanted,
                           std::function<void()> on_success) {
  Known& known = known_.at(id);
  known.is_busy = true;
  const auto told = [this, id, &known,
                     on_success = std::move(on_success)](const Result<std::string>& result) {
    if (result) on_success();
    if (result) loop_.ready.notices.push_back({Notice::Level::info, *result});
    known = {.retry_ms = route_of(id) == known.route ? loop_.now_ms + kRetryMs : 0};
    const bool is_refused = !result && known.retry_ms != 0;
    is_refused ? void(refusals_[id] = result.error().message) : void(refusals_.erase(id));
    answered_();
  };
  id.kind == setup::Kind::queue ? queues_.replace(wanted.queues.front(), known.version, told)
                                : streams_.replace(wanted.streams.front(), known.version, told);
}

bool DeclaredStates::has_news() {
  return std::ranges::any_of(known_, [this](const auto& one) {
    return one.second.is_read && one.second.route != route_of(one.first);
  });
}

std::string DeclaredStates::refusal_of(const setup::Id& id) const {
  const auto found = refusals_.find(id);
  return found == refusals_.end() ? std::string() : found->second;
}

void DeclaredStates::forget() {
  refusals_.clear();
  std::erase_if(known_, [](const auto& one) { return !one.second.is_busy; });
}

}  // namespace skald::broker
