// One piece of the answer to TryOnTraffic, which a loop or a store computes in one call.
//
// The caller walks from position() while has_room(), and passes the place where it has stopped to
// finish(). The walk of one loop or store ends after kWalkUs, so that its findings arrive before
// the asked node gives up on it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "kv/timing.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/trial.h"
#include "mqtt/operations/admin/trial/rights_change.h"

namespace skald::admin {

class TrialPart {
 public:
  /// The clients, subscriptions and messages of one piece. A client is never left halfway.
  static constexpr std::size_t kAtOnce = 200;
  static constexpr std::uint64_t kWalkUs = timing::kGatherUs * 2 / 3;

  /// `node` must outlive this object. `resume` is that of the previous Part.
  TrialPart(const TryOnTraffic& question, const Node& node, const std::string& resume);

  /// Empty at the beginning of the walk.
  const std::string& position() const { return position_; }
  bool has_room() const { return work_ < kAtOnce; }
  void spend(std::size_t work = 1) { work_ += work; }
  /// `position` is empty at the end of the walk.
  Part finish(const std::string& position);

  /// `is_welcome`: its listener always admits anonymous clients, or it is not connected.
  RightsChange change_of(const auth::Identity& identity, std::string_view client_id,
                         bool is_welcome = true);
  /// An absent session knows only its user. If default roles apply to it, this returns the change
  /// for each listener and login method that it may use. It leaves out those that do not matter.
  std::vector<RightsChange> changes_of_absent(const ClientName& name, std::string_view user);

  /// Records the loss, if there is one, and then returns true. `count` and `client` are added to
  /// those of the Finding.
  bool add(const char* kind, const std::optional<RightsChange::Loss>& loss, std::uint64_t count,
           const ClientName* client = nullptr);

 private:
  const Node& node_;
  auth::DirectoryRef before_, after_;
  std::uint64_t until_us_;
  std::string position_;
  std::size_t work_ = 0;
  std::map<std::pair<std::string, std::string_view>, Finding> findings_;  // by subject and kind
};

}  // namespace skald::admin
