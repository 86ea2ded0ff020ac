// The last sampled message of each client on each topic, for one tenant on one loop.
//
// Owned by Traffic. Memory is bounded by trim(), which forgets the oldest values.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/publication.h"

namespace skald::broker {

class LastValues {
 public:
  static constexpr std::size_t kPayloadMax = 1024;  ///< longer ones are cut

  struct Value {
    std::string topic;
    std::string client_id;
    std::string payload;
    std::size_t bytes = 0;  ///< of the whole payload
    mqtt::TimeMs at_ms = 0;
  };
  struct Query {
    std::string_view filter = "#";
    std::string_view contains{};   ///< a part of the topic
    std::string_view client_id{};  ///< empty: any
  };

  LastValues() = default;
  LastValues(LastValues&&) = default;

  /// Ignores topics that begin with `$`, which may be commands, and names beyond Sampler::kTextMax.
  void keep(std::string_view client_id, std::string_view topic, std::string_view payload,
            mqtt::TimeMs now_ms);
  /// Forgets the values that are older than Sampler::kAgeMaxMs, and the oldest beyond `bytes_max`.
  void trim(std::size_t bytes_max, mqtt::TimeMs now_ms);

  /// One value for each topic, the newest first. They are valid until the next change.
  std::vector<const Value*> find(const Query& query, std::size_t limit) const;
  std::size_t bytes() const { return bytes_; }

 private:
  using Place = std::list<Value>::iterator;
  void erase(Place place);

  std::list<Value> values_;                                                // the newest first
  std::map<std::pair<std::string_view, std::string_view>, Place> places_;  // by topic and client
  std::size_t bytes_ = 0;
};

}  // namespace skald::broker
