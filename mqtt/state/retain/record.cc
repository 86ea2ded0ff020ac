#include "mqtt/state/retain/record.h"

#include "config/base/fields.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::retain {

namespace {

constexpr Format kRecord{1, "retained record"};
constexpr Format kNumber{1, "number of retained publishes"};
constexpr std::size_t kMaxTenantBytes = 65535;  // longest tenant name that a Publication can hold

struct StoredMessage {
  mqtt::PublicationInfo info;
  std::string_view properties;
  std::string_view payload;

  void fields(auto& f) {
    f(info.stamp_ms, info.expiry_ms, info.qos);
    info.publisher.epoch.fixed_fields(f);
    f.fixed(info.publisher.session);
    f(info.sequence, properties, payload);
  }
};

}  // namespace

std::string record_key(std::string_view tenant, std::string_view topic) {
  std::string key;
  key.reserve(tenant.size() + topic.size() + 4);  // enough unless NULs need escaping
  put_ordered(key, tenant);
  put_ordered(key, topic);
  return key;
}

std::string record_value(const mqtt::Publication& publication, std::uint32_t level) {
  std::string value;
  constexpr std::size_t kNumbers = 64;  // rough size of the numeric fields
  value.reserve(kNumbers + publication.properties().size() + publication.payload().size());
  kRecord.append(
      value, level,
      StoredMessage{publication.info(), publication.properties(), publication.payload()});
  return value;
}

Result<mqtt::PublicationRef> decode_record(std::string_view key, std::string_view value) {
  Reader keys(key);
  const std::string tenant = keys.ordered();
  const std::string topic = keys.ordered();
  StoredMessage stored;
  SKALD_RETURN_IF_ERROR(kRecord.read(value, stored));
  stored.info.retain = true;
  // Treat the record as corrupt if no command could have written it. For example, empty payloads
  // and invalid topics are never stored.
  const bool impossible = stored.payload.empty() || tenant.size() > kMaxTenantBytes ||
                          topic::check_name(topic) != topic::Refusal::none;
  if (!keys.done() || impossible) return Error{"retained record is damaged"};
  return mqtt::Publication::make(stored.info, tenant, topic, stored.properties, stored.payload);
}

mqtt::PublicationRef whole_message(const Entry& entry, std::string_view value) {
  StoredMessage stored;
  if (!kRecord.read(value, stored)) return {};
  const mqtt::PublicationInfo& info = entry->info();
  if (stored.info.publisher != info.publisher || stored.info.sequence != info.sequence ||
      stored.info.stamp_ms != info.stamp_ms || stored.payload.size() != entry.payload_bytes())
    return {};
  stored.info.retain = true;
  return mqtt::Publication::make(stored.info, entry->tenant(), entry->topic(), stored.properties,
                                 stored.payload);
}

std::string tombstone_key(const mqtt::Publication& publication, std::uint64_t session) {
  std::string key = record_key(publication.tenant(), "");
  put_ordered(key, publication.topic());
  put_be64(key, publication.info().publisher.epoch.node.value);
  put_be64(key, session);
  return key;
}

bool is_message_key(std::string_view key) {
  Reader reader(key);
  reader.ordered();
  return !reader.ordered().empty() || !reader.ok();
}

std::string number_value(std::uint64_t number) { return kNumber.encode(kNoLevel, number); }
Result<std::uint64_t> decode_number(std::string_view value) {
  return kNumber.decode<std::uint64_t>(value);
}

}  // namespace skald::retain
