#include "mqtt/broker/monitoring/last_values.h"

#include <algorithm>
#include <set>

#include "config/base/utf8.h"
#include "mqtt/broker/monitoring/sampler.h"
#include "mqtt/topic/topic.h"

namespace skald::broker {

namespace {

std::size_t memory_of(const LastValues::Value& one) {
  constexpr std::size_t kNodesBytes = 88;  // of the list and the map
  const auth::Identity* who = one.publisher.get();
  return kNodesBytes + sizeof one + one.topic.size() + one.client_id.size() + one.payload.size() +
         (who == nullptr ? 0 : sizeof *who + who->user.size() + who->bare_name.size());
}

}  // namespace

void LastValues::keep(std::string_view client_id, std::string_view topic, std::string_view payload,
                      mqtt::TimeMs now_ms, const auth::IdentityRef& publisher) {
  if (std::max(topic.size(), client_id.size()) > Sampler::kTextMax) return;
  if (topic.starts_with('$')) payload = {};
  std::uint64_t count = 1;
  if (const auto known = places_.find({topic, client_id}); known != places_.end()) {
    count += known->second->count;
    erase(known->second);
  }
  values_.push_front(
      {std::string(topic), std::string(client_id),
       std::string(payload.size() > kPayloadMax ? whole_characters(payload, kPayloadMax) : payload),
       payload.size(), now_ms, count, publisher && !publisher->given ? publisher : nullptr});
  const Value& added = values_.front();
  places_[{added.topic, added.client_id}] = values_.begin();
  bytes_ += memory_of(added);
}

void LastValues::erase(Place place) {
  bytes_ -= memory_of(*place);
  places_.erase({place->topic, place->client_id});
  values_.erase(place);
}

void LastValues::trim(std::size_t bytes_max, mqtt::TimeMs now_ms) {
  while (!values_.empty() &&
         (bytes_ > bytes_max || values_.back().at_ms + Sampler::kAgeMaxMs < now_ms))
    erase(std::prev(values_.end()));
}

std::vector<const LastValues::Value*> LastValues::find(const Query& query,
                                                       std::size_t limit) const {
  std::vector<const Value*> found;
  std::set<std::string_view> topics;
  for (const Value& one : values_) {
    if (found.size() == limit) break;
    if ((query.client_id.empty() || one.client_id == query.client_id) &&
        !one.topic.starts_with('$') && one.topic.find(query.contains) != std::string::npos &&
        topic::matches(query.filter, one.topic) && topics.insert(one.topic).second)
      found.push_back(&one);
  }
  return found;
}

void LastValues::visit(std::string_view topic, std::string_view client_id,
                       absl::FunctionRef<bool(const Value&)> visitor) const {
  auto at = places_.lower_bound({topic, client_id});
  while (at != places_.end() && visitor(*at->second)) ++at;
}

}  // namespace skald::broker
