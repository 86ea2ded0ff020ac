// Buffers one consumer's claims between the queue's leader and the client. It yields each claim
// once and in order, even if batches (Claims) are lost or repeated.
//
// The consumer's loop owns the buffer, and is responsible for limiting its size (bytes()).
#pragma once

#include <algorithm>
#include <list>

#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/queue/types.h"

namespace skald::queue {

class ClaimBuffer {
 public:
  /// Takes note of the batch's `last` and `lowest` claim numbers, without buffering its messages.
  void hear(const Claims& claims) {
    last_ = std::max(last_, claims.last);
    lowest_ = std::max(lowest_, claims.lowest);
  }
  /// True if this batch contains the next claim that the buffer expects.
  bool wants(const Claims& claims) const { return claims.from <= wanted_ && claims.to > wanted_; }
  /// Requires: wants(claims).
  void add(const Claims& claims) {
    wanted_ = claims.to;
    bytes_ += claims.messages.size();
    chunks_.push_back(claims);
  }

  /// Calls take(number, mqtt::PublicationView&) for each claim. If take returns false, stops and
  /// keeps that claim buffered.
  template <class Take>
  void take_while(Take&& take) {
    for (; !chunks_.empty(); chunks_.pop_front()) {
      const Claims& chunk = chunks_.front();
      Reader reader(std::string_view(chunk.messages).substr(at_));
      for (; index_ < chunk.numbers.size(); ++index_) {
        const std::uint64_t number = chunk.numbers[index_];
        mqtt::PublicationView publication;
        if (mqtt::read_publication(reader, publication) && number > taken_) {
          if (!take(number, publication)) return;
          taken_ = number;
        }
        at_ = chunk.messages.size() - reader.rest().size();
      }
      bytes_ -= chunk.messages.size();
      index_ = at_ = 0;
    }
  }
  void clear() {
    chunks_.clear();
    bytes_ = index_ = at_ = 0;
  }

  bool empty() const { return chunks_.empty(); }
  std::size_t bytes() const { return bytes_; }
  /// True if the leader has announced claims that have not arrived yet. The first is wanted().
  bool has_gap() const { return wanted_ <= last_; }
  std::uint64_t wanted() const { return wanted_; }
  std::uint64_t taken_up_to() const { return taken_; }
  /// All claims below this number are settled and committed.
  std::uint64_t lowest() const { return lowest_; }

 private:
  std::list<Claims> chunks_;
  // Index of the next claim within the first chunk. at_ is the byte offset of its message.
  std::size_t index_ = 0;
  std::size_t at_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t wanted_ = 1;
  std::uint64_t taken_ = 0;
  std::uint64_t last_ = 0;
  std::uint64_t lowest_ = 0;
};

}  // namespace skald::queue
