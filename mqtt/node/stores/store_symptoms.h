// Finds the symptoms of one store: halted replicas, and trouble of the queues and streams that it
// leads.
//
// Owned by the store's shell. To name who fills a queue, a look reads a sample of at most one
// queue.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "config/options.h"
#include "config/problems/symptoms.h"
#include "mqtt/access/tenant/totals.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/node/stores/service.h"

namespace skald::stores {

class StoreSymptoms {
 public:
  explicit StoreSymptoms(Service& service) : service_(service) {}

  /// Call it once a second. `options` are those in force.
  std::vector<problem::Symptom> look(const config::Options& options, tenant::Totals& totals);

 private:
  struct Sample {
    std::uint64_t at_ms = 0;
    std::string words;
  };

  void look_at(InboxReplica& replica, const config::Options& options);
  void add_sizes(tenant::Totals& totals);
  void add_losses(const queue::LossesByQueue& all);
  void add_age(const std::string& tenant, const queue::Queue& queue,
               const config::Options& options);
  void add_fill(InboxReplica& replica, const std::string& tenant, const queue::Queue& queue);

  Service& service_;
  problem::Symptoms symptoms_;
  std::map<std::string, Sample> samples_;  // by the queue's prefix and its count of erasures
  // The max_bytes of the streams that begin here, by tenant; only during a look.
  std::map<std::string_view, std::uint64_t> sizes_;
  bool has_sampled_ = false;  // in this look
};

}  // namespace skald::stores
