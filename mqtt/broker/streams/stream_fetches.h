// Sends the fetches of this loop's scans of streams, and hands them the answers.
//
// A part of the loop's broker. The inbox store answers each question, if only with a failure.
//
// Bound: scans, their open questions and their messages count in LoopState::transit_memory. While a
// tenant has no room there, its fetches are postponed. They never take all of that room, so
// publishes go on (tenant::Pool).
#pragma once

#include <absl/container/flat_hash_map.h>

#include <functional>
#include <memory>
#include <string>

#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/state/stream/scan.h"

namespace skald::broker {

class StreamFetches {
 public:
  /// A scan of one tenant's stream. It must not outlive the StreamFetches.
  class Source {
   public:
    /// `heard` is called after each answer. It may destroy this object.
    Source(StreamFetches& fetches, std::string tenant, std::string name,
           const stream::Layout& layout, stream::Scan::Options options,
           std::function<void()> heard);
    ~Source();
    Source(const Source&) = delete;
    Source& operator=(const Source&) = delete;

    stream::Scan scan;

   private:
    friend class StreamFetches;

    const std::string tenant_;
    const std::string name_;
    const std::function<void()> heard_;
    StreamFetches& fetches_;
    tenant::Pool::Holder& scans_;
    tenant::Pool::Holder& buffers_;
    const std::size_t own_bytes_;   // charged to scans_
    std::size_t buffer_bytes_ = 0;  // charged to buffers_
  };
  using SourceRef = std::shared_ptr<Source>;

  explicit StreamFetches(LoopState& loop) : loop_(loop) {}

  /// True if the tenant may begin another scan.
  bool has_room(std::string_view tenant) { return scans_.of(tenant).room() > 0; }
  /// Sends what the scan wants; for `retries`, see Scan::wanted_by().
  void ask(const SourceRef& source, bool retries);
  /// Call this after messages have left the scan. ask() does it, too.
  void recount(Source& source);
  void hear(const inbox::StreamAnswer& answer);

  std::size_t size() const { return open_.size(); }
  std::size_t buffer_bytes() const { return buffer_bytes_; }

 private:
  struct Open {
    std::weak_ptr<Source> source;
    std::size_t cursor = 0;
    tenant::Pool::Holder* holder = nullptr;
    std::size_t reserved = 0;
  };

  LoopState& loop_;
  tenant::Pool scans_{loop_.transit_memory};    // the scans themselves
  tenant::Pool waiting_{loop_.transit_memory};  // questions that wait at the end of a partition
  tenant::Pool buffers_{loop_.transit_memory};  // messages, and the room for those asked for
  absl::flat_hash_map<std::uint64_t, Open> open_;
  std::uint64_t last_number_ = 0;
  std::size_t buffer_bytes_ = 0;
};

}  // namespace skald::broker
