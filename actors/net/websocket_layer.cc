#include "actors/net/websocket_layer.h"

#include <algorithm>
#include <cstring>
#include <memory>
#include <utility>

#include "actors/net/encoded.h"
#include "config/base/assert.h"

namespace skald::actors::net {

namespace {

/// The maximum payload of an outgoing frame. It limits how much of a large message one write()
/// copies.
constexpr std::size_t kFrameMax = 64 * 1024;
constexpr std::uint8_t kFinal = 0x80;

/// Scratch buffers that all connections of a loop share. They keep no data between calls.
struct FrameSpace {
  char received[64 * 1024];
  std::string frames;  // encoded frames to be sent
};

FrameSpace& frame_space() {
  thread_local const auto kept = std::make_unique<FrameSpace>();
  return *kept;
}

/// Appends a frame header. Frames from a server are never masked [RFC 6455, 5.1].
void append_head(std::string& frames, std::uint8_t opcode, std::size_t size) {
  frames += static_cast<char>(kFinal | opcode);
  if (size < 126) {
    frames += static_cast<char>(size);
    return;
  }
  const bool is_short = size <= 0xFFFF;
  frames += static_cast<char>(is_short ? 126 : 127);
  for (int shift = is_short ? 8 : 56; shift >= 0; shift -= 8) {
    frames += static_cast<char>(size >> shift & 0xFF);
  }
}

void append_close(std::string& frames, std::uint16_t code) {
  append_head(frames, WSLAY_CONNECTION_CLOSE, sizeof code);
  frames += static_cast<char>(code >> 8);
  frames += static_cast<char>(code & 0xFF);
}

}  // namespace

WebSocketLayer::WebSocketLayer(Transport below, const websocket::Rules& rules)
    : below_(std::move(below)), rules_(rules) {}

WebSocketLayer::~WebSocketLayer() {
  if (context_ != nullptr) wslay_frame_context_free(context_);
}

ssize_t WebSocketLayer::take_received(std::uint8_t* at, std::size_t size, int, void* self) {
  auto* layer = static_cast<WebSocketLayer*>(self);
  std::string_view& input = layer->input_;
  const std::size_t taken = std::min(size, input.size());
  std::memcpy(at, input.data(), taken);
  input.remove_prefix(taken);
  layer->undecoded_ += taken;
  return static_cast<ssize_t>(taken);
}

Io WebSocketLayer::read(char* at, std::size_t size) {
  if (end_ != Io::Status::done) return {end_, 0};
  FrameSpace& space = frame_space();
  // Read at most `size` raw bytes. Removing the frame headers only shrinks them, so the payload
  // fits into the caller's buffer.
  const Io io = below_.read(space.received, std::min(size, sizeof space.received));
  if (io.size == 0) return io;
  input_ = {space.received, io.size};
  if (phase_ == Phase::request) take_request();
  const std::size_t given = phase_ == Phase::open ? unwrap(at) : 0;
  input_ = {};
  const Io::Status sent = send_encoded(below_, space.frames, unsent_);
  if (sent == Io::Status::failed) end_ = Io::Status::failed;
  if (given > 0) return {Io::Status::done, given};
  if (end_ != Io::Status::done) return {end_, 0};
  below_.acknowledge();
  return {Io::Status::waiting, 0};
}

void WebSocketLayer::take_request() {
  const std::size_t before = partial_.size();
  partial_ += input_;
  const websocket::Answer answer = websocket::answer_request(partial_, rules_);
  if (answer.status == websocket::Answer::Status::incomplete) return;
  frame_space().frames += answer.text;
  if (answer.status == websocket::Answer::Status::refused) {
    phase_ = Phase::closed;
    end_ = Io::Status::failed;
    if (!answer.plain_http) failure_ = answer.why;
    return;
  }
  phase_ = Phase::open;
  input_.remove_prefix(answer.size - before);
  partial_ = {};
  if (rules_.forwarded_for) forwarded_for_ = answer.forwarded_for;
  relayed_ = answer.relayed;
  foreign_page_ = answer.foreign_page;
}

/// Decodes the frames in the received bytes; the payload of data frames goes to `at`.
std::size_t WebSocketLayer::unwrap(char* at) {
  if (context_ == nullptr) {
    const wslay_frame_callbacks callbacks{nullptr, &WebSocketLayer::take_received, nullptr};
    SKALD_ASSERT(wslay_frame_context_init(&context_, &callbacks, this) == 0);
  }
  std::size_t given = 0;
  while (phase_ == Phase::open) {
    wslay_frame_iocb piece{};
    const ssize_t n = wslay_frame_recv(context_, &piece);
    if (n == WSLAY_ERR_WANT_READ) break;
    if (n < 0) {
      close(WSLAY_CODE_PROTOCOL_ERROR, "malformed WebSocket frame");
      break;
    }
    if (frame_left_ == 0 && !begin_frame(piece)) break;
    frame_left_ -= piece.data_length;
    undecoded_ -= piece.data_length;
    if (wslay_is_ctrl_frame(piece.opcode)) {
      partial_.append(reinterpret_cast<const char*>(piece.data), piece.data_length);
      if (frame_left_ == 0) take_control(piece.opcode);
    } else {
      std::memcpy(at + given, piece.data, piece.data_length);
      given += piece.data_length;
    }
  }
  if (frame_left_ == 0 && undecoded_ == 0) {
    wslay_frame_context_free(std::exchange(context_, nullptr));
  }
  return given;
}

/// Validates a frame header against the protocol rules that wslay does not check. Returns false if
/// the connection has ended.
bool WebSocketLayer::begin_frame(const wslay_frame_iocb& frame) {
  constexpr std::size_t kMaskSize = 4;
  const std::size_t length_size = frame.payload_length < 126       ? 1
                                  : frame.payload_length <= 0xFFFF ? 3
                                                                   : 9;
  undecoded_ -= 1 + length_size + kMaskSize;
  frame_left_ = frame.payload_length;
  if (frame.mask == 0) {  // [RFC 6455, 5.1]
    close(WSLAY_CODE_PROTOCOL_ERROR, "unmasked WebSocket frame");
  } else if (frame.rsv != WSLAY_RSV_NONE) {
    close(WSLAY_CODE_PROTOCOL_ERROR, "WebSocket frame of an unknown extension");
  } else if (frame.opcode == WSLAY_TEXT_FRAME) {  // [MQTT-6.0.0-1]
    close(WSLAY_CODE_UNSUPPORTED_DATA, "WebSocket text frame");
  } else if (wslay_is_ctrl_frame(frame.opcode)) {
    if (frame.opcode > WSLAY_PONG) close(WSLAY_CODE_PROTOCOL_ERROR, "unknown WebSocket frame");
  } else if (frame.opcode != (in_message_ ? WSLAY_CONTINUATION_FRAME : WSLAY_BINARY_FRAME)) {
    close(WSLAY_CODE_PROTOCOL_ERROR, "WebSocket frame out of order");
  } else {
    in_message_ = frame.fin == 0;
  }
  return phase_ == Phase::open;
}

/// Handles a control frame. Its payload, at most 125 bytes, is in `partial_`.
void WebSocketLayer::take_control(std::uint8_t opcode) {
  const std::string payload = std::exchange(partial_, {});
  std::string& frames = frame_space().frames;
  if (opcode == WSLAY_PING && unsent_.size() < kUnsentMax) {
    append_head(frames, WSLAY_PONG, payload.size());
    frames += payload;
  } else if (opcode == WSLAY_CONNECTION_CLOSE) {
    append_head(frames, WSLAY_CONNECTION_CLOSE, payload.size());
    frames += payload;
    phase_ = Phase::closed;
    end_ = Io::Status::ended;
  }
}

void WebSocketLayer::close(std::uint16_t code, const char* why) {
  append_close(frame_space().frames, code);
  phase_ = Phase::closed;
  end_ = Io::Status::failed;
  failure_ = why;
}

Io WebSocketLayer::write(const iovec* pieces, std::size_t count) {
  std::string& frames = frame_space().frames;
  if (has_output()) {
    const Io::Status status = send_encoded(below_, frames, unsent_);
    if (status != Io::Status::done) return {status, 0};
  }
  std::size_t total = 0;
  for (std::size_t i = 0; i < count; ++i) total += pieces[i].iov_len;
  if (phase_ != Phase::open) return {Io::Status::done, total};  // closed: discard the output
  total = std::min(total, kFrameMax);
  if (total == 0) return {};
  append_head(frames, WSLAY_BINARY_FRAME, total);
  for (std::size_t left = total; left > 0; ++pieces) {
    const std::size_t n = std::min(left, pieces->iov_len);
    frames.append(static_cast<const char*>(pieces->iov_base), n);
    left -= n;
  }
  return {send_encoded(below_, frames, unsent_), total};
}

void WebSocketLayer::say_goodbye() {
  if (phase_ == Phase::open) {
    append_close(frame_space().frames, WSLAY_CODE_NORMAL_CLOSURE);
    phase_ = Phase::closed;
    send_encoded(below_, frame_space().frames, unsent_);
  }
  below_.say_goodbye();
}

void WebSocketLayer::introduce(Introduction& client) const {
  below_.introduce(client);
  if (rules_.forwarded_for && client.from_proxy) {
    client.peer = client_behind(client.peer, peer_of_text(forwarded_for_));
  } else if (relayed_) {
    client.peer.loopback = false;
  }
  if (foreign_page_) client.peer.loopback = false;
}

}  // namespace skald::actors::net
