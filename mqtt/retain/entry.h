// A retained message as memory holds it. A large payload is left out, and stays in the message's
// record on disk (record.h). An immutable value.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "mqtt/publication.h"

namespace skald::retain {

/// Refers to the publication, whose payload is empty if is_on_disk().
class Entry : public mqtt::PublicationRef {
 public:
  Entry() = default;
  /// Leaves out a payload of at least `on_disk_bytes`.
  Entry(const PublicationRef& whole, std::uint64_t number, std::size_t on_disk_bytes = SIZE_MAX)
      : PublicationRef(whole), number_(number) {
    if (whole->payload().size() < on_disk_bytes) return;
    PublicationRef::operator=(mqtt::Publication::make(whole->info(), whole->tenant(),
                                                      whole->topic(), whole->properties(), {}));
    left_out_bytes_ = static_cast<std::uint32_t>(whole->payload().size());
    left_out_hash_ = hash_of(whole->payload());
  }

  /// That of the publish which has stored it (Reply::first_number).
  std::uint64_t number() const { return number_; }
  /// The number since which its topic has had a message without a break; 0 if that is unknown.
  std::uint64_t since() const { return since_; }
  /// `old` is null for a new topic.
  void succeed(const Entry& old) { since_ = old ? old.since_ : number_; }
  bool is_on_disk() const { return left_out_bytes_ > 0; }
  std::size_t payload_bytes() const { return (*this)->payload().size() + left_out_bytes_; }
  /// Publication::size_bytes() of the whole message.
  std::size_t whole_bytes() const { return (*this)->size_bytes() + left_out_bytes_; }
  /// A payload on disk is compared by its size and a hash.
  bool has_payload(std::string_view payload) const {
    if (!is_on_disk()) return (*this)->payload() == payload;
    return payload.size() == left_out_bytes_ && hash_of(payload) == left_out_hash_;
  }

 private:
  static std::uint32_t hash_of(std::string_view payload) {
    return static_cast<std::uint32_t>(std::hash<std::string_view>{}(payload));
  }

  std::uint64_t number_ = 0;
  std::uint64_t since_ = 0;
  std::uint32_t left_out_bytes_ = 0;
  std::uint32_t left_out_hash_ = 0;
};

}  // namespace skald::retain
