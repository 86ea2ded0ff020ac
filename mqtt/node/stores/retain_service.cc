#include "mqtt/node/stores/retain_service.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/node/stores/charges.h"
#include "mqtt/state/retain/record.h"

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

/// Where the record of a topic is.
struct RecordPlace {
  range::Range& range;
  store::Space space;
};

std::optional<RecordPlace> place_of(host::Store& store, std::string_view key) {
  for (const auto& [id, replica] : store.replicas()) {
    if (!replica->has_machine() || replica->is_replaying() || replica->range().is_installing())
      continue;
    if (const auto space = store::find_space(replica->range().applier().record().extents, key))
      return RecordPlace{replica->range(), *space};
  }
  return std::nullopt;
}

/// Reads the whole messages in one batch. It leaves null wherever that fails, whatever the reason.
std::vector<mqtt::PublicationRef> read_batch(host::Store& store,
                                             const std::vector<retain::Entry>& entries) {
  std::vector<std::pair<store::Space, std::string>> keys;
  keys.reserve(entries.size());
  for (const retain::Entry& entry : entries) entry.prefetch();
  for (const retain::Entry& entry : entries) {
    std::string key = retain::record_key(entry->tenant(), entry->topic());
    const std::optional<RecordPlace> place = place_of(store, key);
    if (!place) break;
    keys.emplace_back(place->space, std::move(key));
  }
  std::vector<mqtt::PublicationRef> messages(entries.size());
  store.data().get_each(keys, [&](std::size_t i, std::string_view value) {
    messages[i] = retain::whole_message(entries[i], value);
  });
  return messages;
}

}  // namespace

/// This thread also applies commands, so the machine and the records agree.
Result<mqtt::PublicationRef> read_retained(host::Store& store, const retain::Entry& entry) {
  if (!entry.is_on_disk()) return mqtt::PublicationRef(entry);
  const std::string key = retain::record_key(entry->tenant(), entry->topic());
  if (const std::optional<RecordPlace> place = place_of(store, key)) {
    const retain::Entry* now =
        retained_of(place->range).messages()->tries().find(entry->tenant(), entry->topic());
    if (now == nullptr || &**now != &*entry) return mqtt::PublicationRef();
    const auto value = store.data().get(place->space, key);
    if (!value) store.has_read(value.error());
    // A node alone serves the other messages. In a cluster, the reader moves to a sound node.
    if (!value && value.error().is_damage && store.options().alone) return mqtt::PublicationRef();
    if (!value) return Error{value.error().message + "; see `skald ctl problems`"};
    if (*value) return retain::decode_record(key, **value);
  }
  return Error{"the retained messages are not here now"};
}

void RetainService::read(broker::RetainedRead wanted) {
  wanted.messages = read_batch(store(), wanted.entries);
  for (std::size_t i = 0; i < wanted.messages.size(); ++i) {
    if (wanted.messages[i]) continue;
    if (Result<mqtt::PublicationRef> message = read_retained(store(), wanted.entries[i])) {
      wanted.messages[i] = std::move(*message);
    } else {
      wanted.messages.resize(i);
    }
  }
  ready().retained.push_back(std::move(wanted));
}

std::shared_ptr<host::Replica> RetainService::make_replica(std::shared_ptr<range::Range> range) {
  return std::make_shared<RetainReplica>(std::move(range), *this);
}

}  // namespace skald::stores
