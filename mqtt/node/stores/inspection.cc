#include "mqtt/node/stores/inspection.h"

#include "kv/host/store_id.h"
#include "kv/range/read_stores.h"

namespace skald::stores {
namespace {

class Inspector {
 public:
  explicit Inspector(store::DataDirectory& view) : view_(view) {}

  Result<Inspection> run() {
    found_.node = view_.node();
    found_.has_peers = view_.may_have_peers();
    found_.lacks_log = !passes(view_.soundness());
    if (!view_.in_use()) return found_;
    store::DiskLogOptions options{.path = {}, .mode = {.only_looks = true, .verifies = true}};
    if (!found_.has_peers) options.on_lost_end = [](const Error&) {};
    const auto log = view_.open_log(options);
    found_.lacks_log |= !passes(log);
    for (const StoreKind kind : kStoreKinds) {
      if (failure_ && !opens(kind, log ? log->get() : nullptr)) found_.lost_stores.insert(kind);
    }
    SKALD_RETURN_IF_ERROR(failure_);
    return found_;
  }

 private:
  bool passes(const auto& result) {
    if (result) return true;
    Status& first = result.error().is_damage ? found_.soundness : failure_;
    if (first) first = result.error();
    return false;
  }

  bool opens(StoreKind kind, store::LogStore* log) {
    const auto open = [&](bool verifies) {
      return view_.open_store(store_name(kind), {.path = {}, .mode = {true, verifies}});
    };
    auto data = open(true);
    if (!passes(data) && !passes(data = open(false))) return false;
    if (!passes(check_levels(**data))) return false;
    if (!found_.node) find_node(**data);
    if (log == nullptr) return true;
    const auto logs = range::read_log(*log, static_cast<store::StoreNumber>(kind),
                                      range::applied_indexes(**data));
    found_.lacks_log |= !passes(logs);
    return !logs || passes(range::check_logs(*logs, **data, store_name(kind)));
  }

  /// The flushed descriptors decide. A raise that is only in the log does not count, because the
  /// entries before it would have to be applied under the older level.
  Status check_levels(const store::DataStore& data) const {
    for (const store::ReplicaRecord& record : data.replicas()) {
      const auto descriptor = range::decode_descriptor(record.config);
      if (!descriptor || descriptor->level >= kOldestLevel) continue;
      return Error{view_.path() + ": was left as it is. It has data of level " +
                   std::to_string(descriptor->level) + ", but " + kOldLevelAdvice};
    }
    return {};
  }

  /// Each replica knows on which node it is.
  void find_node(const store::DataStore& data) {
    for (const store::ReplicaRecord& record : data.replicas()) {
      const auto descriptor = range::decode_descriptor(record.config);
      const range::Replica* const own = descriptor ? descriptor->find(record.replica) : nullptr;
      if (own != nullptr) found_.node = node_of(own->store);
    }
  }

  store::DataDirectory& view_;
  Inspection found_;
  Status failure_;
};

}  // namespace

Result<Inspection> inspect(store::DataDirectory& view) { return Inspector(view).run(); }

}  // namespace skald::stores
