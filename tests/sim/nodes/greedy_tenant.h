// The second workload of the world `room`. The default tenant fills the nodes, with messages for
// absent sessions and groups, a declared queue and retained messages. All other workloads belong to
// a modest tenant. No limit is set for sessions or groups, so they must refuse publishes at their
// shares, and later deliver every acknowledged message.
//
// The history checker judges what clients see (I15, I16). This class checks the nodes, and reports
// to the operator, whose methods block and run the scheduler.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "tests/sim/nodes/operator.h"

namespace skald::sim {

inline constexpr std::string_view kModestTenant = "modest";

class GreedyTenant {
 public:
  /// Gives one node the capacity `least` and the others more, and starts the clients. Requires: all
  /// nodes serve. The references must outlive this object.
  GreedyTenant(MqttCluster& cluster, MqttStage& stage, Operator& by, tenant::Amount least);
  GreedyTenant(const GreedyTenant&) = delete;
  GreedyTenant& operator=(const GreedyTenant&) = delete;

  /// Waits until the tenant is full. Then deletes and consumes, and expects full service again.
  /// Call it after the last fault.
  void make_room();
  /// Expects that a restart changes no charge, and that none is left when both tenants have deleted
  /// everything. Call it when the scripts are stopping.
  Violation clean_up();
  /// True if a session or group has refused a publish before the whole tenant was full.
  bool has_filled_a_share() const { return has_filled_a_share_; }

 private:
  struct Flood {
    std::string prefix;  // of its topics
    bool retains = false;
    std::uint32_t session_expiry_s = 0;
    codec::Version version = codec::Version::v5;
  };

  Script flood(Flood kind);
  Script stay(MqttSession& session, std::string filter);
  Script watch_disks();

  MqttSession& new_session(std::uint32_t expiry_s, std::string_view tenant = auth::kDefaultTenant);
  MqttConnection& connect(MqttSession& session);
  void expect(const char* otherwise, const std::function<bool()>& is_done);
  MqttSession& abandon(const std::string& filter);
  void manage_queue(const queue::Operation& operation);
  void clear_retained(std::string_view tenant);
  void expect_full_service();
  std::string charges() const;
  bool has_room_for_all(const MqttNode& node) const;

  MqttCluster& cluster_;
  MqttStage& stage_;
  Operator& by_;
  std::vector<MqttSession*> absent_;
  std::size_t clients_ = 0;
  std::size_t floods_ = 0;  // that are still running
  bool is_greedy_ = true;
  bool was_full_ = false;          // a new retained topic was refused
  bool is_hoard_refused_ = false;  // a publish for the absent receivers was refused
  bool has_filled_a_share_ = false;
};

}  // namespace skald::sim
