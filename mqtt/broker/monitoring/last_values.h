// The last sampled message of each client on each topic, on one loop.
//
// Owned by Traffic. It has only publishes that were allowed, so plans are tried on them
// (mqtt/operations/admin/operations/trial.h). The owners in the pool are tenant and client.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/auth/identity.h"
#include "mqtt/access/tenant/fair_pool.h"
#include "mqtt/protocol/publication.h"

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
    std::uint64_t number = 0;  ///< greater for a later one
  };
  struct Query {
    std::string_view filter = "#";
    std::string_view contains{};   ///< a part of the topic
    std::string_view client_id{};  ///< empty: any
  };

  explicit LastValues(std::size_t bytes_max) : pool_(tenant::GivesWay::oldest, bytes_max, 4096) {}

  /// Ignores names beyond Sampler::kTextMax. A topic that begins with `$` may be a command, so its
  /// payload is not kept, and find() leaves it out.
  void keep(std::string_view tenant, std::string_view client_id, std::string_view topic,
            std::string_view payload, mqtt::TimeMs now_ms,
            const auth::IdentityRef& publisher = nullptr);
  /// Forgets the values that are older than Sampler::kAgeMaxMs, and sets the limit.
  void trim(std::size_t bytes_max, mqtt::TimeMs now_ms);
  void forget(absl::FunctionRef<bool(std::string_view tenant)> is_gone) {
    pool_.erase_owners(is_gone);
  }

  /// One value for each topic, the newest first. They are valid until the next change.
  std::vector<const Value*> find(std::string_view tenant, const Query& query,
                                 std::size_t limit) const;
  /// Visits its values by topic and client, from these on, while `visitor` returns true.
  void visit(std::string_view tenant, std::string_view topic, std::string_view client_id,
             absl::FunctionRef<bool(const Value&)> visitor) const;
  std::size_t bytes() const { return pool_.held(); }

 private:
  tenant::FairPool<std::string, Value> pool_;  // by tenant, topic and client
  std::uint64_t last_number_ = 0;
  mqtt::TimeMs swept_ms_ = 0;
};

}  // namespace skald::broker
