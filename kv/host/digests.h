// The part of a scrub that lets replicas be compared: a hash of each one's records at one log
// index.
//
// A store that lacks the digest of a range proposes a *mark* (range::UserCommand::mark()). Each
// replica hashes its state at the first mark of that scrub. So a digest also proves that the range
// has committed an entry since the order, and that this copy can be read to its end.
//
// A part of a store (store.h). It reads one slice at a time, and proposes one mark at a time,
// because a snapshot keeps garbage on the disk.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "kv/host/disk_health.h"
#include "kv/host/replica.h"

namespace skald::host {

class Digests {
 public:
  using Replicas = std::map<RangeId, std::shared_ptr<Replica>>;

  /// Orders from before `wall_ms` count as done.
  explicit Digests(std::uint64_t wall_ms = 0) : done_ms_(wall_ms) {}

  /// Call it when the replica's applied entries are in `data`.
  Status applied(const Replica& replica, store::DataStore& data);
  /// Returns the range that needs a mark now, if any.
  const range::Range* next_mark(const Replicas& replicas, const ScrubOrder& order,
                                std::uint64_t now_ms);
  bool is_reading() const { return !reading_.empty(); }
  /// Hashes one slice. Requires: is_reading().
  Status read(const Replicas& replicas);
  void add_to(landscape::StoreAnnouncement& says, const Replicas& replicas) const;

 private:
  struct Reading {
    landscape::Digest digest;
    std::shared_ptr<store::DataSnapshot> snapshot;
    std::string from{};
  };

  bool has(const range::Range& range, std::uint64_t scrub_ms) const;

  std::uint64_t done_ms_;
  std::uint64_t mark_again_ms_ = 0;
  std::map<RangeId, Reading> reading_;
  std::map<RangeId, std::pair<ReplicaId, landscape::Digest>> taken_;
};

}  // namespace skald::host
