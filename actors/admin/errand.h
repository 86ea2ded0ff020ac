// An operator's command that the node carries out as an MQTT client of its own: to publish a
// message, or to end a session. So it means exactly what it would mean if a client did it.
//
// A pure value: bytes in and out, and a result at the end. The admin actor connects it to the node
// by a socket pair, as bridges are (errand_run.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "actors/admin/questions.h"
#include "mqtt/codec/decoder.h"
#include "mqtt/codec/packets.h"

namespace skald::admin {

class Errand {
 public:
  /// `number`: goes into its client id, which no client of any node may have.
  Errand(const Publish& command, std::uint64_t number);
  explicit Errand(const EndSession& command);

  /// Bytes for the node.
  std::string take_output() { return std::exchange(out_, {}); }
  void received(std::string_view bytes);
  /// The node has closed the connection.
  void ended();
  /// Absent: not yet.
  const std::optional<Answer>& result() const { return result_; }

 private:
  void take(const codec::Frame& frame);
  void take(const codec::Connack& packet);
  void take(const codec::Ack& packet);
  template <class Packet>
  void take(const Packet&) {}
  void finish(Answer answer);

  const std::optional<Publish> publish_;
  const std::string client_;
  std::string in_;
  std::string out_;
  std::optional<Answer> result_;
};

}  // namespace skald::admin
