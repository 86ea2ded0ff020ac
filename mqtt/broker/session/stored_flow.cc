#include "mqtt/broker/session/stored_flow.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "config/base/random.h"

namespace skald::session {

using inbox::Seq;

void StoredFlow::resume(const Resume& resume, std::uint16_t size) {
  SKALD_ASSERT(size > 0);
  size_ = size;
  // Packet ids for messages of shared groups start at a random value. Otherwise a late ack for such
  // a message of the previous connection could match a new one.
  borrow_at_ = static_cast<std::uint16_t>(Random(resume.first_sequence).next());
  for (const Seq seq : resume.received) open_.emplace(seq, Stage::awaits_pubcomp);
  skip_to(resume.head);
  heard_of(resume.last);
  unsure_ = resume.unsure;
  dup_up_to_ = resume.sent_up_to;
  sent_up_to_ = resume.sent_up_to;
  if (resume.suspect != 0) {
    careful_up_to_ = std::min(resume.sent_up_to, resume.suspect + size - 1);
  }
}

bool StoredFlow::has_room(Seq seq) const {
  if (open() >= size() || borrowed_.contains(packet_id(seq))) return false;
  if (open_.empty() || seq - open_.begin()->first < kIds) return true;
  return !find(packet_id(seq));
}

bool StoredFlow::worth_reading(mqtt::TimeMs now_ms) const {
  if (!has_room(next_)) return false;
  return open_.size() <= size() / 2U || now_ms >= last_sent_ms_ + kTimeoutMs;
}

std::uint32_t StoredFlow::start_reading() {
  constexpr Seq kMaxExtra = 2000;
  reading_ = true;
  cut_ = false;
  const Seq arrived = known_ - std::exchange(known_at_read_, known_);
  const Seq extra = std::exchange(has_dropped_, false) ? std::min(2 * arrived, kMaxExtra) : 0;
  return free() + static_cast<std::uint32_t>(extra);
}

void StoredFlow::sent(Seq seq, codec::QoS qos, mqtt::TimeMs now_ms) {
  const bool added = open_
                         .emplace(seq, qos == codec::QoS::at_least_once ? Stage::awaits_puback
                                                                        : Stage::awaits_pubrec)
                         .second;
  SKALD_ASSERT(added && seq >= next_);
  next_ = seq + 1;
  sent_up_to_ = std::max(sent_up_to_, seq);
  last_sent_ms_ = now_ms;
}

std::uint16_t StoredFlow::borrow(Claim claim) {
  constexpr std::uint64_t kSpan = 32'768;
  if (free() == 0 || open() >= kSpan) return 0;
  for (;;) {
    const std::uint16_t id = packet_id(next_ + kSpan / 2 + borrow_at_++ % kSpan);
    if (!find(id) && borrowed_.try_emplace(id, claim).second) return id;
  }
}

Claim StoredFlow::give_back(std::uint16_t id) {
  const auto found = borrowed_.find(id);
  if (found == borrowed_.end()) return {};
  const Claim claim = found->second;
  borrowed_.erase(found);
  return claim;
}

Seq StoredFlow::first_unacknowledged() const {
  for (const auto& [seq, stage] : open_) {
    if (stage == Stage::awaits_puback || stage == Stage::awaits_pubrec) return seq;
  }
  return 0;
}

/// Seqs that map to the same packet id are kIds apart, so only every kIds-th seq needs checking.
std::optional<StoredFlow::Open> StoredFlow::find(std::uint16_t id) const {
  if (open_.empty() || id == 0) return std::nullopt;
  const Seq first = open_.begin()->first;
  const Seq last = open_.rbegin()->first;
  for (Seq seq = first + (id + kIds - packet_id(first)) % kIds; seq <= last; seq += kIds) {
    const auto found = open_.find(seq);
    if (found != open_.end()) return Open{seq, found->second};
  }
  return std::nullopt;
}

std::optional<StoredFlow::Stage> StoredFlow::stage(Seq seq) const {
  const auto found = open_.find(seq);
  if (found == open_.end()) return std::nullopt;
  return found->second;
}

void StoredFlow::set_stage(Seq seq, Stage stage) {
  const auto found = open_.find(seq);
  SKALD_ASSERT(found != open_.end());
  found->second = stage;
}

}  // namespace skald::session
