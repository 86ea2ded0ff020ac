// Streams live MQTT messages to clients of the HTTP API.
//
// Each stream is an OperatorClient that subscribes to a filter. Used on the control loop. There are
// at most kStreamsMax streams. If a reader is too slow, its messages are dropped and counted.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "actors/client/own_streams.h"
#include "actors/http/server.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/api/api_handler.h"
#include "mqtt/protocol/client/operator_client.h"

namespace skald::actors {

class LiveMessages {
 public:
  static constexpr std::size_t kStreamsMax = 8;

  LiveMessages(event_base* base, const caf::actor& acceptor, http::Server& server)
      : own_streams_(base, acceptor, [] {}), server_(server) {}
  LiveMessages(const LiveMessages&) = delete;
  LiveMessages& operator=(const LiveMessages&) = delete;

  bool has_room(const config::ApiToken& token) const;
  /// Streams messages in response to request `number` until its peer disconnects.
  void begin(std::uint64_t number, const admin::FollowTopic& question,
             const config::ApiToken& token);
  /// Ends the streams whose token has been revoked or may no longer watch their tenant.
  void end_revoked(const api::ApiHandler& handler);
  /// Sends each reader a keep-alive every 10 s, and closes the streams whose MQTT client has ended.
  /// Call it once a second.
  void tick();

 private:
  struct Stream {
    std::unique_ptr<client::OperatorClient> client;
    std::string token_hash;
    std::string tenant;          // the tenant to which the token is confined, if any
    std::uint64_t left_out = 0;  // messages dropped for a slow reader and not yet reported to it
  };

  void tell(std::uint64_t number, const std::string& head, const std::string& data);

  OwnStreams own_streams_;
  http::Server& server_;
  std::map<std::uint64_t, Stream> streams_;  // by request number
  std::uint64_t ticks_ = 0;
};

}  // namespace skald::actors
