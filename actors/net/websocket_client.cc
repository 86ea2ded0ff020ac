#include "actors/net/websocket_client.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <utility>

#include "actors/net/encoded.h"
#include "config/base/assert.h"
#include "mqtt/protocol/websocket/handshake.h"

namespace skald::actors::net {
namespace {

constexpr std::size_t kMessageMax = 64 * 1024;

std::string random_key() {
  unsigned char bytes[16], text[25];
  SKALD_ASSERT(RAND_bytes(bytes, sizeof bytes) == 1);
  const int size = EVP_EncodeBlock(text, bytes, sizeof bytes);
  return {text, text + size};
}

WebSocketClient& client_of(void* self) { return *static_cast<WebSocketClient*>(self); }

}  // namespace

const wslay_event_callbacks WebSocketClient::kCallbacks{
    .recv_callback = [](wslay_event_context_ptr context, std::uint8_t* at, std::size_t size, int,
                        void* self) -> ssize_t {
      std::string_view& input = client_of(self).input_;
      const std::size_t taken = input.copy(reinterpret_cast<char*>(at), size);
      input.remove_prefix(taken);
      if (taken > 0) return static_cast<ssize_t>(taken);
      wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK);
      return -1;
    },
    .send_callback =
        [](wslay_event_context_ptr, const std::uint8_t* at, std::size_t size, int, void* self) {
          client_of(self).frames_.append(reinterpret_cast<const char*>(at), size);
          return static_cast<ssize_t>(size);
        },
    .genmask_callback = [](wslay_event_context_ptr, std::uint8_t* at, std::size_t size,
                           void*) { return RAND_bytes(at, static_cast<int>(size)) == 1 ? 0 : -1; },
    .on_frame_recv_start_callback =
        [](wslay_event_context_ptr, const wslay_event_on_frame_recv_start_arg* frame, void* self) {
          WebSocketClient& client = client_of(self);
          if (frame->opcode == WSLAY_TEXT_FRAME) client.fail("sends a WebSocket text frame");
          client.in_data_frame_ = !wslay_is_ctrl_frame(frame->opcode) && client.failure_.empty();
        },
    .on_frame_recv_chunk_callback =
        [](wslay_event_context_ptr, const wslay_event_on_frame_recv_chunk_arg* piece, void* self) {
          if (WebSocketClient& client = client_of(self); client.in_data_frame_)
            client.payload_.append(reinterpret_cast<const char*>(piece->data), piece->data_length);
        },
    .on_frame_recv_end_callback = nullptr,
    .on_msg_recv_callback = nullptr};

WebSocketClient::WebSocketClient(Transport below, std::string_view host, std::string_view path)
    : below_(std::move(below)),
      key_(random_key()),
      frames_(websocket::client_request(host, path, key_)) {
  SKALD_ASSERT(wslay_event_context_client_init(&context_, &kCallbacks, this) == 0);
  wslay_event_config_set_no_buffering(context_, 1);
  send_frames();
}

Io WebSocketClient::read(char* at, std::size_t size) {
  if (payload_.empty() && end_ == Io::Status::done) {
    char received[16 * 1024];
    const Io io = below_.read(received, sizeof received);
    if (io.size == 0) return io;
    input_ = {received, io.size};
    if (!is_ready_) take_response();
    if (is_ready_) take_frames();
    input_ = {};
  }
  const std::size_t given = payload_.copy(at, size);
  payload_.erase(0, given);
  if (given > 0) return {Io::Status::done, given};
  return {end_ == Io::Status::done ? Io::Status::waiting : end_, 0};
}

void WebSocketClient::take_response() {
  constexpr std::string_view kHeadEnd = "\r\n\r\n";
  const std::size_t before = response_.size();
  const std::size_t end = response_.append(input_).find(kHeadEnd);
  if (end == std::string::npos) {
    if (response_.size() > websocket::kRequestMax) fail("does not speak HTTP");
    return;
  }
  std::string fault =
      websocket::fault_of_response(std::exchange(response_, {}).substr(0, end), key_);
  if (!fault.empty()) return fail(std::move(fault));
  input_.remove_prefix(end + kHeadEnd.size() - before);
  is_ready_ = true;
}

void WebSocketClient::take_frames() {
  const bool goes_on = wslay_event_recv(context_) == 0 && wslay_event_want_read(context_) != 0;
  send_frames();
  if (wslay_event_get_close_received(context_) != 0) {
    end_ = Io::Status::ended;
  } else if (!goes_on) {
    fail("sends a malformed WebSocket frame");
  } else if (unsent_.size() > kUnsentMax) {
    fail("sends WebSocket pings, and does not read the answers");
  }
}

Io WebSocketClient::write(const iovec* pieces, std::size_t count) {
  if (has_output()) {
    if (const Io::Status status = send_frames(); status != Io::Status::done) return {status, 0};
  }
  if (count == 0) return {};
  const wslay_event_msg message{WSLAY_BINARY_FRAME,
                                static_cast<const std::uint8_t*>(pieces->iov_base),
                                std::min(pieces->iov_len, kMessageMax)};
  if (wslay_event_queue_msg(context_, &message) != 0) return {Io::Status::failed, 0};
  return {send_frames(), message.msg_length};
}

Io::Status WebSocketClient::send_frames() {
  if (wslay_event_send(context_) != 0) return Io::Status::failed;
  return send_encoded(below_, frames_, unsent_);
}

void WebSocketClient::say_goodbye() {
  if (wslay_event_queue_close(context_, WSLAY_CODE_NORMAL_CLOSURE, nullptr, 0) == 0) send_frames();
  below_.say_goodbye();
}

void WebSocketClient::fail(std::string why) {
  end_ = Io::Status::failed;
  failure_ = std::move(why);
}

}  // namespace skald::actors::net
