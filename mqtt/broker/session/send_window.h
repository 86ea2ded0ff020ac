// The QoS 1 and 2 publishes in flight to one client [MQTT-4.4, 4.9].
//
// Packet ids are assigned in sequence, so the window is a ring indexed by id, and an ack's entry is
// found without a search. An id is skipped if an older message still occupies its slot. The ring is
// allocated on first use, and freed when the session has been idle.
#pragma once

#include <cstdint>
#include <memory>

#include "mqtt/broker/session/delivery.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::session {

class SendWindow {
 public:
  enum class Stage : std::uint8_t { free, awaits_puback, awaits_pubrec, awaits_pubcomp };

  /// Sets how many publishes may be in flight at once, at least 1.
  void set_size(std::uint16_t size) { size_ = size; }
  std::uint16_t size() const { return size_; }
  std::uint16_t open() const { return open_; }
  std::size_t free() const { return is_shut() ? 0 : size_ - open_; }
  bool is_shut() const { return open_ >= size_; }
  /// The packet id of the last publish; 0: none yet.
  std::uint16_t last_id() const { return last_id_; }

  /// Makes the ids go on after `id`.
  void skip_to(std::uint16_t id) { last_id_ = id; }
  /// A packet id for a new publish, or 0 if the window is full. `qos` is 1 or 2.
  std::uint16_t take(codec::QoS qos);
  /// Records that the publish with this id came from another source, so that its ack can
  /// settle `claim`.
  void keep(std::uint16_t packet_id, Claim claim);
  /// The publish's claim; empty if it has none. Requires: stage is not free.
  Claim claim_of(std::uint16_t packet_id) const {
    return claims_ == 0 ? Claim{} : ring_->kept[packet_id & ring_->mask];
  }
  std::uint16_t claims() const { return claims_; }

  Stage stage(std::uint16_t packet_id) const;
  /// Records a PUBREC, after which the id awaits PUBCOMP. Requires: its stage is awaits_pubrec.
  void received(std::uint16_t packet_id);
  /// Ends the flow and frees its packet id. Returns the source of the publish. Requires: stage is
  /// not free.
  Source release(std::uint16_t packet_id);

  /// Frees the ring if no publish is in flight.
  void shrink() {
    if (open_ == 0) ring_.reset();
  }

 private:
  struct Ring {
    explicit Ring(std::uint32_t capacity);
    std::uint32_t mask;
    std::unique_ptr<Stage[]> stages;
    std::unique_ptr<std::uint16_t[]> ids;
    std::unique_ptr<Claim[]> kept;  // the claim of each slot; allocated by the first keep()
  };

  void enlarge();

  std::unique_ptr<Ring> ring_;
  std::uint16_t size_ = 1;
  std::uint16_t open_ = 0;
  std::uint16_t last_id_ = 0;
  std::uint16_t claims_ = 0;
};

}  // namespace skald::session
