// A publication: one message on its way from a publisher to its receivers.
//
// PublicationView points into the input buffer and copies nothing. Publication owns a copy in a
// single allocation, and is immutable and reference counted. share() creates that copy on demand:
// when the message is queued, passed to another loop, or has a large payload that is written by
// reference.
#pragma once

#include <atomic>
#include <cstdint>
#include <string_view>
#include <utility>

#include "config/base/ids.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::mqtt {

/// Node time in milliseconds (design.md section 4): the wall clock at startup, plus the time
/// elapsed since then on CLOCK_BOOTTIME.
using TimeMs = std::uint64_t;

/// The publisher of a publication. Receivers deduplicate by (publisher, sequence).
struct Publisher {
  LivenessEpoch epoch;
  std::uint64_t session = 0;  // for a client: the incarnation with which its session began

  bool operator==(const Publisher&) const = default;
  void fields(auto& f) { f(epoch, session); }
};

/// Returns an id for a publishing client that is the same on every node. Despite the name,
/// transient sessions use it, too.
///
/// The id is packed into a LivenessEpoch: `node` is a nonzero hash of tenant and client id, and
/// `number` is 0, which no real epoch uses. It is stored and sent, so the hash must never change.
/// persistent_publisher() adds `birth` to distinguish the client's successive sessions.
LivenessEpoch persistent_epoch(std::string_view tenant, std::string_view client_id);
inline Publisher persistent_publisher(std::string_view tenant, std::string_view client_id,
                                      std::uint64_t birth) {
  return {persistent_epoch(tenant, client_id), birth};
}

/// Presence messages have no real publisher, so they use synthetic publisher ids with this epoch.
/// Clients are hashed into 256 buckets. Each bucket has one publisher for events and one for
/// retained states. Each publisher's messages are sent in order and without gaps, so a receiver can
/// deduplicate by remembering only the last sequence number.
inline constexpr LivenessEpoch kPresenceEpoch{NodeId{~std::uint64_t{0}}, EpochNumber{0}};
inline constexpr std::size_t kPresencePublishers = 512;
constexpr Publisher presence_publisher(std::uint8_t hash_byte, bool of_states) {
  return {kPresenceEpoch, hash_byte + (of_states ? 256U : 0U)};
}
inline bool is_presence(const Publisher& publisher) { return publisher.epoch == kPresenceEpoch; }

/// The metadata of a publication.
struct PublicationInfo {
  Publisher publisher;
  std::uint64_t sequence = 0;  // sequence number within the publisher's session
  // The position of this publish in the order of all retained publishes
  // (retain::Reply::first_number); 0 if it was not retained.
  std::uint64_t retain_number = 0;
  TimeMs stamp_ms = 0;   // the time at which the broker received it
  TimeMs expiry_ms = 0;  // the time at which the message expires; 0: never
  codec::QoS qos = codec::QoS::at_most_once;
  bool retain = false;
  /// The RETAIN flag of a delayed message, on the way to its queue. It is not encoded.
  bool retains_later = false;
  /// Only in a queue: how many of the last properties the broker has added (queue/dead_letter.h).
  std::uint8_t marks = 0;
};

class Publication;

/// Reference-counted handle to an immutable Publication. Any thread may copy and release it.
class PublicationRef {
 public:
  PublicationRef() = default;
  PublicationRef(const PublicationRef& other);
  PublicationRef(PublicationRef&& other) noexcept : to_(std::exchange(other.to_, nullptr)) {}
  PublicationRef& operator=(PublicationRef other) noexcept {
    std::swap(to_, other.to_);
    return *this;
  }
  ~PublicationRef() {
    if (to_ != nullptr) give_up();
  }

  explicit operator bool() const { return to_ != nullptr; }
  const Publication& operator*() const { return *to_; }
  const Publication* operator->() const { return to_; }

 private:
  friend class Publication;
  explicit PublicationRef(const Publication* to) : to_(to) {}  // takes over one reference
  void give_up() const;

  const Publication* to_ = nullptr;
};

class Publication {
 public:
  static PublicationRef make(const PublicationInfo& info, std::string_view tenant,
                             std::string_view topic, std::string_view properties,
                             std::string_view payload);
  Publication(const Publication&) = delete;
  Publication& operator=(const Publication&) = delete;

  const PublicationInfo& info() const { return info_; }
  std::string_view tenant() const { return {bytes(), tenant_size_}; }
  std::string_view topic() const { return {bytes() + tenant_size_, topic_size_}; }
  std::string_view properties() const {
    return {bytes() + tenant_size_ + topic_size_, properties_size_};
  }
  std::string_view payload() const {
    return {bytes() + tenant_size_ + topic_size_ + properties_size_, payload_size_};
  }
  /// Returns the size of this publication in memory, including the object itself.
  std::size_t size_bytes() const {
    return sizeof(Publication) + tenant_size_ + topic_size_ + properties_size_ + payload_size_;
  }

 private:
  friend class PublicationRef;
  explicit Publication(const PublicationInfo& info) : info_(info) {}
  ~Publication() = default;

  const char* bytes() const { return reinterpret_cast<const char*>(this + 1); }
  void release() const;

  mutable std::atomic<std::uint32_t> references_{1};
  std::uint32_t payload_size_ = 0;
  std::uint32_t properties_size_ = 0;
  std::uint16_t topic_size_ = 0;
  std::uint16_t tenant_size_ = 0;
  PublicationInfo info_;
};

/// A non-owning view of a publication, valid for the duration of one call.
struct PublicationView {
  PublicationInfo info;
  std::string_view tenant;
  std::string_view topic;
  std::string_view properties;  // the encoded properties to forward unaltered (codec::PublishView)
  std::string_view payload;
  /// The original PUBLISH packet, if it can be forwarded by changing only its first byte and packet
  /// id. Otherwise empty.
  std::string_view frame;
  // Offset of the packet id in `frame`; 0 for QoS 0, which has none.
  std::uint32_t frame_packet_id_offset = 0;
  bool frame_is_v5 = false;
  PublicationRef shared;  // set by the first call of share()

  /// The owning copy; created by the first call.
  const PublicationRef& share() {
    if (!shared) shared = Publication::make(info, tenant, topic, properties, payload);
    return shared;
  }
  std::size_t size_bytes() const {
    return sizeof(Publication) + tenant.size() + topic.size() + properties.size() + payload.size();
  }
  static PublicationView of(const PublicationRef& publication);
};

inline PublicationRef::PublicationRef(const PublicationRef& other) : to_(other.to_) {
  if (to_ != nullptr) to_->references_.fetch_add(1, std::memory_order_relaxed);
}

inline void PublicationRef::give_up() const {
  if (to_->references_.fetch_sub(1, std::memory_order_acq_rel) == 1) to_->release();
}

}  // namespace skald::mqtt
