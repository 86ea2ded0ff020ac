// Answers the questions that operators and the monitor have for one store: about its replicas, the
// sessions, queues and streams of the ranges that it leads, its pending requests, and its stats.
//
// Owned by the store actor. One call scans a bounded number of records, and says where to resume.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "mqtt/node/stores/service.h"
#include "mqtt/operations/admin/messages.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/stats.h"
#include "mqtt/operations/admin/store/retained_lists.h"
#include "mqtt/operations/admin/store/store_backup.h"

namespace skald::admin {

class StoreQueries {
 public:
  /// Both must outlive this object.
  StoreQueries(const Node& node, stores::Service& service) : node_(node), service_(service) {}

  /// Finds the offline session whose subscription the command changes, in the ranges that this node
  /// leads. If there is one, the first loop answers in place of the store (PartWanted::away).
  std::optional<broker::AwaySession> find_away(const Question& command);
  /// Calls `done` at most once. A question that reads messages waits for its turn, and gets no
  /// answer if that takes too long.
  void answer(const PartWanted& wanted, std::function<void(Part)> done);
  /// The store actor adds its own stats afterwards.
  StoreReport report(ReportWanted wanted);
  /// Call it with each tick of the store.
  void tick();
  /// The copies of ranges that are open for backups.
  std::size_t copies() const { return backups_.size(); }

 private:
  Part answer(const PartWanted& wanted);

  /// The metrics' list of streams visits each partition. So it is used for a millisecond for each,
  /// up to this number.
  static constexpr std::uint64_t kPartitionsMax = 15'000;

  const Node& node_;
  stores::Service& service_;
  host::Store& store_ = service_.store();
  StoreBackups backups_{node_, store_};
  RetainedLists retained_lists_{node_, store_};
  std::shared_ptr<const std::vector<StreamInfo>> streams_;
  std::uint64_t streams_until_ms_ = 0;
};

}  // namespace skald::admin
