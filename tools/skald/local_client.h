// An MQTT client with blocking I/O for `skald import`, built on client::Client. It connects through
// the admin socket in a local node's data directory, and so needs no login (admin::OpenClient).
//
// After its first failure it does nothing, and finish() returns that failure. It waits up to a
// minute for each answer. It does not acknowledge messages from the node.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "config/base/result.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/protocol/client/client.h"

namespace skald::tools {

class LocalClient {
 public:
  /// Connects to the node, sends `packet`, and waits for the CONNACK. A failure is reported by
  /// status().
  LocalClient(const std::string& data_dir, const admin::OpenClient& as,
              const codec::Connect& packet);
  ~LocalClient();
  LocalClient(const LocalClient&) = delete;
  LocalClient& operator=(const LocalClient&) = delete;

  const Status& status() const { return status_; }
  client::Client& mqtt() { return client_; }
  /// Sends the client's output, and waits for a packet of this kind.
  client::Event await(client::Event::Kind kind);
  /// Waits until no more than `open` requests are unanswered.
  void await_room(std::size_t open);
  /// Waits for all answers, disconnects, and waits until the node has closed the connection.
  Status finish(std::uint32_t session_expiry_s);
  /// The number of requests that the node has answered with an error.
  std::size_t refused() const { return refused_; }

 private:
  Status ask_for_mqtt(const admin::OpenClient& as);
  Status send(const std::string& bytes);
  Status receive();

  int fd_ = -1;
  Status status_;
  client::Client client_;
  std::string in_;
  std::size_t taken_ = 0;  // bytes at the head of `in_` that the client has read
  std::size_t refused_ = 0;
};

}  // namespace skald::tools
