// Fuzzes the bytes that a WebSocket server sends to a bridge. The first input byte decides how the
// stream is split into reads. It can also prepend a valid response, so that the fuzzer gets as far
// as the frames.
//
// Oracles:
// * No read returns more bytes than were asked for, and all together no more than were sent.
// * The MQTT bytes do not depend on how the stream is split.
#include <sys/socket.h>
#include <unistd.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "actors/net/websocket_client.h"
#include "mqtt/protocol/websocket/handshake.h"
#include "tests/fuzz/fault.h"

namespace skald::actors::net {
namespace {

std::string all_from(int socket) {
  std::string all;
  char buffer[4096];
  for (ssize_t n = 0; (n = read(socket, buffer, sizeof buffer)) > 0;)
    all.append(buffer, buffer + n);
  return all;
}

std::string receive(bool is_accepted, std::string stream, std::size_t chunk) {
  int both[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, both) != 0) fuzz::fault("no sockets");
  Transport transport(both[0], std::make_unique<WebSocketClient>(Transport(both[0]), "h", "/mqtt"));
  const std::string request = all_from(both[1]);
  if (is_accepted) stream.insert(0, websocket::answer_request(request, {}).text);
  std::string payload;
  std::vector<char> buffer(chunk);  // of exactly this size, so that the sanitizer sees an overrun
  bool is_over = false;
  for (std::size_t at = 0; at < stream.size() && !is_over; at += chunk) {
    const std::string_view piece = std::string_view(stream).substr(at, chunk);
    if (write(both[1], piece.data(), piece.size()) != std::ssize(piece)) fuzz::fault("no room");
    for (char byte; !is_over && (recv(both[0], &byte, 1, MSG_PEEK) > 0 || transport.has_input());) {
      const Io io = transport.read(buffer.data(), buffer.size());
      if (io.size > buffer.size()) fuzz::fault("more than was asked for");
      payload.append(buffer.data(), io.size);
      is_over = io.is_over();
    }
    all_from(both[1]);
  }
  if (payload.size() > stream.size()) fuzz::fault("payload from nowhere");
  transport.close();
  close(both[1]);
  return payload;
}

}  // namespace
}  // namespace skald::actors::net

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using skald::actors::net::receive;
  if (size == 0 || size > 60'000) return 0;
  const std::string stream(data + 1, data + size);
  const bool is_accepted = (data[0] & 1U) != 0;
  if (receive(is_accepted, stream, 64 * 1024) != receive(is_accepted, stream, 1 + (data[0] >> 1)))
    skald::fuzz::fault("chunks differ");
  return 0;
}
