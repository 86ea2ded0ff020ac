// A retained message as memory holds it. A large payload is left out, and stays in the message's
// record on disk (record.h). An immutable value.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "mqtt/protocol/publication.h"

namespace skald::retain {

/// Refers to the publication, whose payload is empty if is_on_disk().
class Entry : public mqtt::PublicationRef {
 public:
  Entry() = default;
  /// Leaves out a payload of at least `on_disk_bytes`.
  Entry(const PublicationRef& whole, std::uint64_t number, std::size_t on_disk_bytes = SIZE_MAX)
      : PublicationRef(whole), number_(number), expires_(whole->info().expiry_ms != 0) {
    if (whole->payload().size() < on_disk_bytes) return;
    PublicationRef::operator=(mqtt::Publication::make(whole->info(), whole->tenant(),
                                                      whole->topic(), whole->properties(), {}));
    left_out_bytes_ = whole->payload().size() & INT32_MAX;  // no MQTT packet is larger
    left_out_hash_ = hash_of(whole->payload());
  }

  /// That of the publish which has stored it (Reply::first_number).
  std::uint64_t number() const { return number_; }
  /// The number since which its topic has had a message without a break; 0 if that is unknown.
  std::uint64_t since() const { return since_; }
  /// `old` is null for a new topic.
  void succeed(const Entry& old) { since_ = old ? old.since_ : number_; }
  bool is_on_disk() const { return left_out_bytes_ > 0; }
  /// True if the message has an expiry. The publication is not loaded for that.
  bool expires() const { return expires_; }
  /// Starts to load the publication and its topic, which are rarely in the processor's cache.
  void prefetch() const {
    __builtin_prefetch(&**this);
    __builtin_prefetch(&**this + 1);
  }
  std::size_t payload_bytes() const {
    return is_on_disk() ? left_out_bytes_ : (*this)->payload().size();
  }
  /// Publication::size_bytes() of the whole message.
  std::size_t whole_bytes() const { return (*this)->size_bytes() + left_out_bytes_; }
  /// A payload on disk is compared by its size and a hash.
  bool has_payload(std::string_view payload) const {
    if (!is_on_disk()) return (*this)->payload() == payload;
    return payload.size() == payload_bytes() && hash_of(payload) == left_out_hash_;
  }

 private:
  static std::uint32_t hash_of(std::string_view payload) {
    return static_cast<std::uint32_t>(std::hash<std::string_view>{}(payload));
  }

  std::uint64_t number_ = 0;
  std::uint64_t since_ = 0;
  bool expires_ : 1 = false;
  std::uint32_t left_out_bytes_ : 31 = 0;
  std::uint32_t left_out_hash_ = 0;
};

}  // namespace skald::retain
