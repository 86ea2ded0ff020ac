// The transport layer for MQTT over WebSocket, which carries the MQTT byte stream in binary frames
// (RFC 6455, [MQTT-6.0.0-1] to 6.0.0-4).
//
// The frames' payloads form one stream, so a frame boundary may fall anywhere in an MQTT packet.
// wslay parses the frames; its 4 KB context is kept only while a frame is incomplete.
#pragma once

#include <wslay/wslay.h>

#include <string>
#include <string_view>

#include "actors/net/transport.h"
#include "mqtt/protocol/websocket/handshake.h"

namespace skald::actors::net {

class WebSocketLayer final : public Layer {
 public:
  /// `rules` outlives the connection.
  WebSocketLayer(Transport below, const websocket::Rules& rules);
  ~WebSocketLayer() override;
  WebSocketLayer(const WebSocketLayer&) = delete;
  WebSocketLayer& operator=(const WebSocketLayer&) = delete;

  Io read(char* at, std::size_t size) override;
  Io write(const iovec* pieces, std::size_t count) override;
  bool has_input() const override { return end_ != Io::Status::done || below_.has_input(); }
  bool has_output() const override { return !unsent_.empty() || below_.has_output(); }
  void say_goodbye() override;
  void introduce(Introduction& client) const override;
  const char* failure() const override { return *failure_ == '\0' ? below_.failure() : failure_; }

 private:
  enum class Phase : std::uint8_t { request, open, closed };

  static ssize_t take_received(std::uint8_t* at, std::size_t size, int flags, void* self);

  void take_request();
  std::size_t unwrap(char* at);
  bool begin_frame(const wslay_frame_iocb& frame);
  void take_control(std::uint8_t opcode);
  void close(std::uint16_t code, const char* why);

  Transport below_;
  const websocket::Rules& rules_;
  wslay_frame_context_ptr context_ = nullptr;
  std::string_view input_;        // input not yet given to wslay; valid only within read()
  std::uint64_t frame_left_ = 0;  // payload bytes of the current frame that are still to come
  std::size_t undecoded_ = 0;     // bytes that wslay has buffered but not yet decoded
  Phase phase_ = Phase::request;
  bool relayed_ = false;       // the request came through an HTTP proxy
  bool foreign_page_ = false;  // see websocket::Answer::foreign_page
  bool in_message_ = false;    // the last data frame was not the final one of its message
  // `done` while the connection is open. Once it is `ended` or `failed`, every read() returns it.
  Io::Status end_ = Io::Status::done;
  // The bytes received so far of the HTTP request, or of a control frame's payload.
  std::string partial_;
  std::string unsent_;         // frames that the transport below did not take
  std::string forwarded_for_;  // the client's address, as reported by an HTTP proxy
  const char* failure_ = "";
};

}  // namespace skald::actors::net
