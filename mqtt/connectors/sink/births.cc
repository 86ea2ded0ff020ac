#include "mqtt/connectors/sink/births.h"

#include "config/base/fields.h"
#include "config/base/release.h"
#include "mqtt/access/tenant/share.h"
#include "mqtt/connectors/sink/metric_reader.h"

namespace skald::sink {
namespace {

constexpr Format kBirthFormat{1, "birth"};
/// The time of a message can be later than that of a certificate that has followed it
/// (queue::Stamps): a little in a burst, and longer if it has waited behind an earlier birth.
constexpr std::uint64_t kBurstShiftUs = 10'000;
constexpr std::uint64_t kWaitShiftUs = 1'000'000 + kBurstShiftUs;

}  // namespace

/// A birth that cannot be read has no names, and still ends the previous one.
Births::Birth Births::read_birth(const Row& message) {
  MetricReader reader(message.payload);
  const Moment moment{message.time_us(), reader.time_ms()};
  return {reader.names(), moment, moment};
}

std::size_t Births::size_of(const ByKey::value_type& entry) {
  return 2 * sizeof entry + entry.first.size() + entry.second.names.bytes();
}

void Births::add_certificate(const Row& birth) {
  const std::optional<SparkplugTopic> topic = SparkplugTopic::parse(birth.topic);
  if (!topic || topic->kind != SparkplugTopic::Kind::birth || certificate_bytes_ >= max_bytes_)
    return;
  const auto [at, is_new] = certificates_.emplace(topic->key(), read_birth(birth));
  if (is_new) certificate_bytes_ += size_of(*at);
}

void Births::load(const queue::PutState& entry) {
  if (Birth birth; kBirthFormat.read(entry.value, birth) && !births_.contains(entry.key))
    insert(entry.key, std::move(birth));
}

const MetricNames* Births::take(const SparkplugTopic& topic, const Row& message, Changes& changes) {
  const std::string key = topic.key();
  if (topic.kind == SparkplugTopic::Kind::birth) {
    replace(key, read_birth(message), changes);
    return nullptr;
  }
  adopt_certificate(key, message, changes);
  const auto found = births_.find(key);
  if (found == births_.end()) return nullptr;
  const Birth& birth = found->second;
  by_use_.splice(by_use_.end(), by_use_, birth.use);
  if (message.time_us() < birth.first.received_us) return nullptr;
  // The birth of an edge node ends those of its devices.
  const auto node = births_.find(topic.node_key());
  const bool has_ended = node != births_.end() && birth.last.is_before(node->second.last);
  return has_ended ? nullptr : &birth.names;
}

/// A certificate stands in for a birth that has come before `data`, but not through the queue.
void Births::adopt_certificate(const std::string& key, const Row& data, Changes& changes) {
  const auto found = certificates_.find(key);
  if (found == certificates_.end()) return;
  const std::uint64_t shift_us = births_.contains(key) ? kWaitShiftUs : kBurstShiftUs;
  if (data.time_us() <= found->second.last.received_us + shift_us) return;
  certificate_bytes_ -= size_of(*found);
  replace(key, std::move(certificates_.extract(found).mapped()), changes);
}

void Births::drop_stale_certificate(const std::string& key, const Birth& birth) {
  const auto found = certificates_.find(key);
  if (found == certificates_.end() ||
      found->second.last.received_us > birth.last.received_us + kWaitShiftUs)
    return;
  certificate_bytes_ -= size_of(*found);
  certificates_.erase(found);
}

void Births::replace(const std::string& key, Birth birth, Changes& changes) {
  // At its share it only stops growing. So a rebirth of the same size displaces nothing.
  const std::uint64_t most =
      tenant::may_grow(bytes_, room_)
          ? max_bytes_
          : std::min(max_bytes_, std::max<std::uint64_t>(bytes_, kLeastShare));
  if (const auto old = births_.find(key); old != births_.end()) {
    if (birth.last.is_before(old->second.last)) {
      // It is a dead letter that returns, or the node's clock was set back. Unless the sender's
      // clock confirms the first, nobody knows which names hold until the next birth.
      if (birth.last.sent_ms != 0 && birth.last.sent_ms <= old->second.last.sent_ms) return;
      if (birth.names != old->second.names) birth.names = {};
    }
    if (birth.names == old->second.names && old->second.first.is_before(birth.first))
      birth.first = old->second.first;
    forget(old);
  }
  changes.push_back({key, kBirthFormat.encode(kOldestLevel, birth)});
  insert(key, std::move(birth));
  while (bytes_ > most && births_.size() > 1) {
    changes.push_back({*by_use_.front()});
    forget(births_.find(changes.back().key));
  }
}

void Births::insert(const std::string& key, Birth birth) {
  drop_stale_certificate(key, birth);
  const auto at = births_.emplace(key, std::move(birth)).first;
  at->second.use = by_use_.insert(by_use_.end(), &at->first);
  bytes_ += size_of(*at);
}

void Births::forget(ByKey::iterator at) {
  bytes_ -= size_of(*at);
  by_use_.erase(at->second.use);
  births_.erase(at);
}

}  // namespace skald::sink
