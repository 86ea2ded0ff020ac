#include "mqtt/retain/stored_publishes.h"

#include "config/base/coding.h"

namespace skald::retain {

namespace {

constexpr std::uint8_t kVersion = 1;

std::string key_of(const mqtt::Publication& publication) {
  const mqtt::Publisher& publisher = publication.info().publisher;
  std::string key;
  put_ordered(key, publication.tenant());
  put_ordered(key, "");
  put_ordered(key, publication.topic());
  put_be64(key, publisher.epoch.node.value);
  put_be64(key, publisher.session);
  return key;
}

/// With another connection: QoS 2, of a persistent session.
bool may_come_again(const mqtt::Publication& publication) {
  const mqtt::PublicationInfo& info = publication.info();
  return info.qos == codec::QoS::exactly_once && info.publisher.epoch.number.value == 0;
}

}  // namespace

bool StoredPublishes::has(const mqtt::Publication& publication) const {
  if (!may_come_again(publication)) return false;
  const auto found = highest_.find(key_of(publication));
  return found != highest_.end() && publication.info().sequence <= found->second;
}

void StoredPublishes::add(const mqtt::Publication& publication, const range::Boundary& boundary) {
  if (!may_come_again(publication) || has(publication)) return;
  const std::string key = key_of(publication);
  if (!boundary.contains(key)) return;  // after a split of the range
  set(key, publication.info().sequence);
  changed_.insert(key);
  if (highest_.size() > kMax) {
    const std::string oldest = by_sequence_.begin()->second;
    forget(oldest);
    changed_.insert(oldest);
  }
}

void StoredPublishes::take_writes(std::vector<range::Write>& writes) {
  for (const std::string& key : std::exchange(changed_, {})) {
    const auto found = highest_.find(key);
    if (found == highest_.end()) {
      writes.push_back({range::Write::Kind::erase, key, {}});
      continue;
    }
    std::string value;
    put_u8(value, kVersion);
    put_varint(value, found->second);
    writes.push_back({range::Write::Kind::put, key, std::move(value)});
  }
}

void StoredPublishes::set(const std::string& key, std::uint64_t sequence) {
  forget(key);
  highest_.emplace(key, sequence);
  by_sequence_.emplace(sequence, key);
}

void StoredPublishes::forget(const std::string& key) {
  const auto found = highest_.find(key);
  if (found == highest_.end()) return;
  by_sequence_.erase({found->second, key});
  highest_.erase(found);
}

void StoredPublishes::boundary_changed(const range::Boundary& boundary) {
  for (const auto& [key, sequence] : std::map(highest_)) {
    if (!boundary.contains(key)) forget(key);
  }
}

Status StoredPublishes::load(const range::Record& record) {
  Reader reader(record.value);
  if (reader.version(kVersion) != kVersion && reader.newer_version() != 0) {
    return Error{"record of a stored publish of a newer version"};
  }
  const std::uint64_t sequence = reader.varint();
  if (!reader.done()) return Error{"record of a stored publish is damaged"};
  set(std::string(record.key), sequence);
  return {};
}

}  // namespace skald::retain
