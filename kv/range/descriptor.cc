#include "kv/range/descriptor.h"

#include <algorithm>

#include "config/base/assert.h"
#include "config/base/fields.h"

namespace skald::range {
namespace {

constexpr Format kDescriptorFormat{1, "range descriptor"};

bool has(const std::vector<ReplicaId>& sorted, ReplicaId id) {
  return std::binary_search(sorted.begin(), sorted.end(), id);
}

}  // namespace

const Replica* Descriptor::find(ReplicaId replica) const {
  const auto found = std::find_if(replicas.begin(), replicas.end(),
                                  [replica](const Replica& r) { return r.id == replica; });
  return found == replicas.end() ? nullptr : &*found;
}

const Replica* Descriptor::on(StoreId store) const {
  const auto found = std::find_if(replicas.begin(), replicas.end(),
                                  [store](const Replica& r) { return r.store == store; });
  return found == replicas.end() ? nullptr : &*found;
}

raft::Config config_of(const Descriptor& descriptor) {
  using Role = Replica::Role;
  raft::Config config;
  bool joint = false;
  for (const Replica& replica : descriptor.replicas) {
    joint = joint || (replica.role != Role::kVoter && replica.role != Role::kLearner);
  }
  for (const Replica& replica : descriptor.replicas) {
    const Role role = replica.role;
    if (role == Role::kVoter || role == Role::kIncoming) config.voters.push_back(replica.id);
    const bool old = role == Role::kVoter || role == Role::kOutgoing || role == Role::kDemoting;
    if (joint && old) config.outgoing.push_back(replica.id);
    if (role == Role::kLearner || role == Role::kDemoting) config.learners.push_back(replica.id);
  }
  return config;
}

std::vector<Replica> replicas_of(const raft::Config& config,
                                 const std::map<ReplicaId, StoreId>& stores) {
  using Role = Replica::Role;
  std::vector<Replica> replicas;
  for (const ReplicaId id : config.members()) {
    const auto store = stores.find(id);
    SKALD_ASSERT(store != stores.end());
    const bool voter = has(config.voters, id);
    const bool old = has(config.outgoing, id);
    const bool learner = has(config.learners, id);
    const Role role = learner                  ? (old ? Role::kDemoting : Role::kLearner)
                      : !voter                 ? Role::kOutgoing
                      : config.joint() && !old ? Role::kIncoming
                                               : Role::kVoter;
    replicas.push_back({store->second, id, role});
  }
  return replicas;
}

bool overlap(const Boundary& a, const Boundary& b) {
  return (!a.end || b.start < *a.end) && (!b.end || a.start < *b.end);
}

bool valid(const Boundary& boundary) { return !boundary.end || boundary.start < *boundary.end; }

std::string encode(const Descriptor& descriptor) {
  return kDescriptorFormat.encode(descriptor.level, descriptor);
}
Result<Descriptor> decode_descriptor(std::string_view bytes) {
  return kDescriptorFormat.decode<Descriptor>(bytes);
}

std::string describe(const Descriptor& d) {
  static constexpr const char* kRoles = "VLIOD";
  std::string out = "r" + std::to_string(d.id.value) + " [" + d.boundary.start + "," +
                    d.boundary.end.value_or("~") + ") c" + std::to_string(d.epoch.conf_ver) + " b" +
                    std::to_string(d.epoch.boundary_ver);
  for (const Replica& replica : d.replicas) {
    out += " ";
    out += kRoles[static_cast<int>(replica.role)];
    out += std::to_string(replica.id.value) + "@" + std::to_string(replica.store.value);
  }
  return out;
}

}  // namespace skald::range
