#include "mqtt/retain/record.h"

#include "config/base/coding.h"
#include "config/base/finished.h"
#include "mqtt/topic/topic.h"

namespace skald::retain {

namespace {

constexpr std::uint8_t kRecordVersion = 1;
constexpr std::size_t kMaxTenantBytes = 65535;  // longest tenant name that a Publication can hold

}  // namespace

std::string record_key(std::string_view tenant, std::string_view topic) {
  std::string key;
  key.reserve(tenant.size() + topic.size() + 4);  // enough unless NULs need escaping
  put_ordered(key, tenant);
  put_ordered(key, topic);
  return key;
}

std::string record_value(const mqtt::Publication& publication) {
  const mqtt::PublicationInfo& info = publication.info();
  std::string value;
  constexpr std::size_t kNumbers = 64;  // rough size of the numeric fields
  value.reserve(kNumbers + publication.properties().size() + publication.payload().size());
  put_u8(value, kRecordVersion);
  put_varint(value, info.stamp_ms);
  put_varint(value, info.expiry_ms);
  put_u8(value, static_cast<std::uint8_t>(info.qos));
  put_be64(value, info.publisher.epoch.node.value);
  put_be64(value, info.publisher.epoch.number.value);
  put_be64(value, info.publisher.session);
  put_varint(value, info.sequence);
  put_bytes(value, publication.properties());
  put_bytes(value, publication.payload());
  return value;
}

Result<mqtt::PublicationRef> decode_record(std::string_view key, std::string_view value) {
  Reader keys(key);
  const std::string tenant = keys.ordered();
  const std::string topic = keys.ordered();
  Reader reader(value);
  if (reader.version(kRecordVersion) != kRecordVersion && reader.newer_version() != 0) {
    return Error{"retained record of a newer version"};
  }
  mqtt::PublicationInfo info;
  info.retain = true;
  info.stamp_ms = reader.varint();
  info.expiry_ms = reader.varint();
  const std::uint8_t qos = reader.u8();
  info.publisher.epoch.node.value = reader.be64();
  info.publisher.epoch.number.value = reader.be64();
  info.publisher.session = reader.be64();
  info.sequence = reader.varint();
  const std::string_view properties = reader.bytes();
  const std::string_view payload = reader.bytes();
  // Treat the record as corrupt if no command could have written it. For example, empty payloads
  // and invalid topics are never stored.
  const bool impossible = qos > 2 || payload.empty() || tenant.size() > kMaxTenantBytes ||
                          topic::check_name(topic) != topic::Refusal::none;
  if (!keys.done() || !reader.done() || impossible) return Error{"retained record is damaged"};
  info.qos = static_cast<codec::QoS>(qos);
  return mqtt::Publication::make(info, tenant, topic, properties, payload);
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

std::string number_value(std::uint64_t number) {
  std::string value;
  put_u8(value, kRecordVersion);
  put_varint(value, number);
  return value;
}

Result<std::uint64_t> decode_number(std::string_view value) {
  Reader reader(value);
  reader.version(kRecordVersion);
  const std::uint64_t number = reader.varint();
  return finished(reader, number, "number of retained publishes");
}

}  // namespace skald::retain
