#include "mqtt/stores/retain_service.h"

#include <optional>
#include <utility>

#include "mqtt/stores/charges.h"

namespace skald::stores {

namespace {

class RetainReplica final : public host::Replica {
 public:
  RetainReplica(std::shared_ptr<range::Range> range, Service& service)
      : Replica(std::move(range)), service_(service) {}

 private:
  void applied() override {
    service_.node().publish_retained(retained_of(range()).messages());
    charges_.set(retained_of(range()).ledger());
  }
  void gone() override { charges_.set({}); }
  std::optional<std::uint64_t> next_due_ms() override {
    return retained_of(range()).next_expiry_ms();
  }
  void tick() override {
    if (is_expiring_ || !range().leads_up_to_date()) return;
    const auto due = next_due_ms();
    if (!due || *due > service_.store().wall_ms()) return;
    is_expiring_ = true;
    service_.store().propose(id(),
                             retain::encode_command(retain::Expire{}, range().descriptor().level));
  }
  void proposed(const range::Reply&) override { is_expiring_ = false; }

  Service& service_;
  Charges charges_{service_.node().budgets()};
  bool is_expiring_ = false;
};

}  // namespace

std::shared_ptr<host::Replica> RetainService::make_replica(std::shared_ptr<range::Range> range) {
  return std::make_shared<RetainReplica>(std::move(range), *this);
}

}  // namespace skald::stores
