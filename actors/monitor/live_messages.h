// Streams of the HTTP API: messages on topics, while they are published.
//
// Each is an OperatorClient that follows a filter. Used on the
// control loop. Bounds: kStreamsMax streams; what a reader does not take is left out and counted.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "actors/api/desk.h"
#include "actors/client/operator_client.h"
#include "actors/http/server.h"

namespace skald::actors {

class LiveMessages {
 public:
  static constexpr std::size_t kStreamsMax = 8;

  LiveMessages(event_base* base, http::Server& server) : base_(base), server_(server) {}
  LiveMessages(const LiveMessages&) = delete;
  LiveMessages& operator=(const LiveMessages&) = delete;

  bool has_room() const { return streams_.size() < kStreamsMax; }
  /// Answers the request `number` until its peer goes.
  void begin(std::uint64_t number, const caf::actor& acceptor, const admin::FollowTopic& question,
             const config::ApiToken& token);
  /// Ends the streams whose tokens are gone, or have lost the role for them.
  void end_revoked(const api::Desk& desk);
  /// Call this once a second: a reader hears something at least every 10 s.
  void tick();

 private:
  struct Stream {
    std::unique_ptr<OperatorClient> client;
    std::string token_hash;
    std::uint64_t left_out = 0;  // because the reader was too slow
  };

  void tell(std::uint64_t number, const std::string& head, const std::string& data);

  event_base* const base_;
  http::Server& server_;
  std::map<std::uint64_t, Stream> streams_;  // by number of the request
  std::uint64_t ticks_ = 0;
};

}  // namespace skald::actors
