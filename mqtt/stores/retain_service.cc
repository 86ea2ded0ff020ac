#include "mqtt/stores/retain_service.h"

#include <optional>
#include <utility>

#include "mqtt/retain/record.h"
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
    charges_.follow(retained_of(range()).ledger());
  }
  void gone() override { charges_.take_back(); }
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
  Charges charges_{service_};
  bool is_expiring_ = false;
};

}  // namespace

/// This thread also applies commands, so the machine and the records agree.
Result<mqtt::PublicationRef> read_retained(host::Store& store, const retain::Entry& entry) {
  if (!entry.is_on_disk()) return mqtt::PublicationRef(entry);
  const std::string key = retain::record_key(entry->tenant(), entry->topic());
  for (const auto& [id, replica] : store.replicas()) {
    if (!replica->has_machine() || replica->is_replaying() || replica->range().is_installing())
      continue;
    const auto space = store::find_space(replica->range().applier().record().extents, key);
    if (!space) continue;
    const retain::Entry* now =
        retained_of(replica->range()).messages()->tries().find(entry->tenant(), entry->topic());
    if (now == nullptr || &**now != &*entry) return mqtt::PublicationRef();
    const auto value = store.data().get(*space, key);
    if (!value) store.has_read(value.error());
    // A node alone serves the other messages. In a cluster, the reader moves to a sound node.
    if (!value && value.error().is_damage && store.options().alone) return mqtt::PublicationRef();
    if (!value) return Error{value.error().message + "; see `skald ctl problems`"};
    if (*value) return retain::decode_record(key, **value);
  }
  return Error{"the retained messages are not here now"};
}

void RetainService::read(const broker::RetainedRead& wanted) {
  broker::RetainedRead& answer = ready().retained.emplace_back(wanted);
  for (const retain::Entry& entry : wanted.entries) {
    Result<mqtt::PublicationRef> message = read_retained(store(), entry);
    if (!message) return;
    answer.messages.push_back(std::move(*message));
  }
}

std::shared_ptr<host::Replica> RetainService::make_replica(std::shared_ptr<range::Range> range) {
  return std::make_shared<RetainReplica>(std::move(range), *this);
}

}  // namespace skald::stores
