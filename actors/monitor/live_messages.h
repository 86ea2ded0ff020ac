// Streams of the HTTP API: messages on topics, while they are published.
//
// Each is an admin::Follower, whose connection the acceptor serves like a bridge's. Used on the
// control loop. Bounds: kStreamsMax streams; what a reader does not take is left out and counted.
#pragma once

#include <event2/bufferevent.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "actors/admin/follower.h"
#include "actors/api/desk.h"
#include "actors/http/server.h"

namespace skald::actors {

class LiveMessages {
 public:
  static constexpr std::size_t kStreamsMax = 8;

  LiveMessages(event_base* base, http::Server& server);
  ~LiveMessages();
  LiveMessages(const LiveMessages&) = delete;
  LiveMessages& operator=(const LiveMessages&) = delete;

  bool has_room() const { return streams_.size() < kStreamsMax; }
  /// Answers the request `number` until its peer goes. Takes over `fd`, whose other end the
  /// acceptor serves.
  void begin(std::uint64_t number, int fd, const admin::FollowTopic& question,
             const config::ApiToken& token);
  /// Ends the streams whose tokens are gone, or have lost the role for them.
  void end_revoked(const api::Desk& desk);
  /// Call this once a second: a reader hears something at least every 10 s.
  void tick();

 private:
  struct Stream;

  static void on_read(bufferevent* events, void* self) noexcept;
  static void on_end(bufferevent* events, short what, void* self) noexcept;

  event_base* const base_;
  http::Server& server_;
  std::map<std::uint64_t, std::unique_ptr<Stream>> streams_;  // by number of the request
  std::uint64_t ticks_ = 0;
};

}  // namespace skald::actors
