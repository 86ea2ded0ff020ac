// The client's side of MQTT over WebSocket (RFC 6455, [MQTT-6.0.0-1] to 6.0.0-4), for bridges.
//
// wslay does the framing, masks, pongs and closing. WebSocketLayer, the server's side, uses less of
// it, because that needs 8 KB for each connection.
#pragma once

#include <wslay/wslay.h>

#include <string>
#include <string_view>

#include "actors/net/transport.h"

namespace skald::actors::net {

class WebSocketClient final : public Layer {
 public:
  /// Sends the request, so `below` must be ready for writes. `host` is the value of that header.
  WebSocketClient(Transport below, std::string_view host, std::string_view path);
  ~WebSocketClient() override { wslay_event_context_free(context_); }
  WebSocketClient(const WebSocketClient&) = delete;
  WebSocketClient& operator=(const WebSocketClient&) = delete;

  /// True once read() has got the server's consent. Write no bytes before that.
  bool is_ready() const { return is_ready_; }

  Io read(char* at, std::size_t size) override;
  Io write(const iovec* pieces, std::size_t count) override;
  bool has_input() const override {
    return !payload_.empty() || end_ != Io::Status::done || below_.has_input();
  }
  bool has_output() const override { return !unsent_.empty() || below_.has_output(); }
  void say_goodbye() override;
  void introduce(Introduction&) const override {}
  const char* failure() const override {
    return failure_.empty() ? below_.failure() : failure_.c_str();
  }

 private:
  static const wslay_event_callbacks kCallbacks;

  void take_response();
  void take_frames();
  Io::Status send_frames();
  void fail(std::string why);

  Transport below_;
  std::string key_;
  wslay_event_context_ptr context_ = nullptr;
  bool is_ready_ = false;
  bool in_data_frame_ = false;
  Io::Status end_ = Io::Status::done;  // what read() returns after the last payload
  std::string response_;               // as far as it has come
  std::string_view input_;             // not yet given to wslay; valid only within read()
  std::string payload_;                // of one read below, not yet given to the caller
  std::string frames_;
  std::string unsent_;
  std::string failure_;
};

}  // namespace skald::actors::net
