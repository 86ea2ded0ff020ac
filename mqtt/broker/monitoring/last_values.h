// The last sampled message of each client on each topic, for one tenant on one loop.
//
// Owned by Traffic. It has only publishes that were allowed, so plans are tried on them
// (mqtt/admin/operations/trial.h). Memory is bounded by trim(), which forgets the oldest values.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/auth/identity.h"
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
    std::uint64_t count = 1;  ///< with the samples that it has replaced
    /// Null if its login has brought rules of its own, which can be large.
    auth::IdentityRef publisher{};
  };
  struct Query {
    std::string_view filter = "#";
    std::string_view contains{};   ///< a part of the topic
    std::string_view client_id{};  ///< empty: any
  };

  LastValues() = default;
  LastValues(LastValues&&) = default;

  /// Ignores names beyond Sampler::kTextMax. A topic that begins with `$` may be a command, so its
  /// payload is not kept, and find() leaves it out.
  void keep(std::string_view client_id, std::string_view topic, std::string_view payload,
            mqtt::TimeMs now_ms, const auth::IdentityRef& publisher = nullptr);
  /// Forgets the values that are older than Sampler::kAgeMaxMs, and the oldest beyond `bytes_max`.
  void trim(std::size_t bytes_max, mqtt::TimeMs now_ms);

  /// One value for each topic, the newest first. They are valid until the next change.
  std::vector<const Value*> find(const Query& query, std::size_t limit) const;
  /// Visits the values by topic and client, from these on, while `visitor` returns true.
  void visit(std::string_view topic, std::string_view client_id,
             absl::FunctionRef<bool(const Value&)> visitor) const;
  std::size_t bytes() const { return bytes_; }

 private:
  using Place = std::list<Value>::iterator;
  void erase(Place place);

  std::list<Value> values_;                                                // the newest first
  std::map<std::pair<std::string_view, std::string_view>, Place> places_;  // by topic and client
  std::size_t bytes_ = 0;
};

}  // namespace skald::broker
