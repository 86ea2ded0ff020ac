#include "mqtt/stores/retain_service.h"

#include <optional>

namespace skald::stores {

namespace {

class RetainReplica final : public host::Replica {
 public:
  explicit RetainReplica(Service& service) : service_(service) {}

 private:
  void applied(range::Range& range) override {
    service_.node().publish_retained(retained_of(range).messages());
  }
  std::optional<std::uint64_t> next_due_ms(range::Range& range) override {
    return retained_of(range).next_expiry_ms();
  }
  void tick(range::Range& range) override {
    if (is_expiring_ || !range.leads_up_to_date()) return;
    const auto due = next_due_ms(range);
    if (!due || *due > service_.store().wall_ms()) return;
    is_expiring_ = true;
    service_.store().propose(range.key().range, retain::encode_command(retain::Expire{}));
  }
  void proposed(const range::Reply&) override { is_expiring_ = false; }

  Service& service_;
  bool is_expiring_ = false;
};

}  // namespace

std::unique_ptr<host::Replica> RetainService::make_replica(RangeId) {
  return std::make_unique<RetainReplica>(*this);
}

}  // namespace skald::stores
