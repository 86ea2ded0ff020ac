// The Unix socket in a node's data directory, to which `skald ctl` connects.
//
// Only the node's own user can connect: the socket has mode 0600, its directory 0700. A connection
// carries one question and its answer, each with a four-byte big-endian length prefix. Then the
// node closes the connection or passes it on (hand_over).
//
// Runs on the control loop, which serves no MQTT clients. These limits keep a peer from holding up
// the node:
// * A question has at most kQuestionMax bytes.
// * Beyond kConnectionsMax connections the oldest is closed, so there is always room for a new one.
// * A connection times out kTimeout after it was accepted.
#pragma once

#include <event2/event.h>
#include <sys/un.h>

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "config/base/result.h"
#include "config/toml_scan.h"

namespace skald::admin {

/// The socket's address, for bind and connect. Fails if the path is too long for a socket (107
/// bytes).
Result<sockaddr_un> address_in(const std::string& data_dir);

/// Prefixes the bytes with their length.
std::string framed(const std::string& bytes);

struct SocketCounters {
  std::atomic<std::uint64_t> questions{0};
  std::atomic<std::uint64_t> displaced{0};  ///< connections evicted, refused or timed out
};

class Socket {
 public:
  static constexpr std::size_t kConnectionsMax = 16;
  static constexpr std::size_t kQuestionMax = config::kMaxSetUpBytes + (1 << 20);
  static constexpr timeval kTimeout{60, 0};

  /// Called with each question. The owner replies by calling answer(), now or later.
  using Asked = std::function<void(std::uint64_t requester, const std::string& question)>;

  /// Opens the listening socket. Requires: no other process uses the directory.
  static Result<int> listen_in(const std::string& data_dir);

  /// Takes ownership of `fd`. `counters` must outlive this object.
  Socket(event_base* base, int fd, SocketCounters& counters, Asked asked);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  /// Resumes accepting after file descriptors have run out. Call it once a second.
  void tick();
  /// Sends the answer. Does nothing if the requester has disconnected.
  void answer(std::uint64_t requester, const std::string& bytes);
  /// Sends the answer, and returns the connection's descriptor for the caller to own. Returns -1 if
  /// the requester has gone or descriptors have run out.
  int hand_over(std::uint64_t requester, const std::string& bytes);
  std::size_t connections() const { return connections_.size(); }

 private:
  struct Connection;

  static void on_accept(evutil_socket_t fd, short what, void* self) noexcept;
  void add(int fd);
  void read(Connection& connection);
  void close(std::uint64_t requester);

  event_base* const base_;
  const int fd_;
  SocketCounters& counters_;
  const Asked asked_;
  event* accept_event_ = nullptr;
  std::uint64_t last_ = 0;
  std::map<std::uint64_t, Connection> connections_;  // the oldest first
};

}  // namespace skald::admin
