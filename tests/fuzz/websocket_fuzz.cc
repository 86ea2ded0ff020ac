// Fuzzes the bytes that a WebSocket client sends. The first input byte decides how the stream is
// split into reads. It can also prepend a valid upgrade request, so that the fuzzer gets as far as
// the frame parser.
//
// Oracles:
// * The MQTT bytes and the final status do not depend on how the stream is split.
// * No read returns more bytes than were asked for.
// * The size of the layer's output is bounded by the size of its input.
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "actors/net/websocket_layer.h"
#include "tests/fuzz/fault.h"

namespace skald::actors::net {
namespace {

constexpr std::string_view kRequest =
    "GET /mqtt HTTP/1.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n"
    "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"
    "Sec-WebSocket-Protocol: mqtt\r\n\r\n";

struct Outcome {
  std::string payload;
  std::string failure;
  Io::Status end = Io::Status::waiting;

  bool operator==(const Outcome&) const = default;
};

/// Reads and discards the WebSocket layer's output, so that the socket never fills. Returns the
/// number of bytes read.
std::size_t drain(int client) {
  char buffer[16 * 1024];
  std::size_t total = 0;
  for (ssize_t n = 0; (n = read(client, buffer, sizeof buffer)) > 0;) {
    total += static_cast<std::size_t>(n);
  }
  return total;
}

/// True if the event loop would report the socket as readable.
bool is_readable(int socket) {
  char byte;
  return recv(socket, &byte, 1, MSG_PEEK) > 0;
}

Outcome serve(std::string_view stream, std::size_t chunk, std::size_t at_once) {
  int both[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, both) != 0) fuzz::fault("no sockets");
  const websocket::Rules rules;
  Transport transport(both[0], std::make_unique<WebSocketLayer>(Transport(both[0]), rules));
  Outcome outcome;
  std::size_t answered = 0;
  // The buffer has exactly the requested size, so that the sanitizer catches an overrun.
  std::vector<char> buffer(at_once);
  for (std::size_t at = 0; at < stream.size() && outcome.end == Io::Status::waiting; at += chunk) {
    const std::string_view piece = stream.substr(at, chunk);
    if (write(both[1], piece.data(), piece.size()) != std::ssize(piece)) break;
    while (is_readable(both[0]) || transport.has_input()) {
      const Io io = transport.read(buffer.data(), buffer.size());
      if (io.size > buffer.size()) fuzz::fault("more than was asked for");
      outcome.payload.append(buffer.data(), io.size);
      if (io.is_over()) outcome.end = io.status;
      if (io.is_over()) break;
    }
    if (transport.has_output()) transport.write(nullptr, 0);
    answered += drain(both[1]);
  }
  outcome.failure = transport.failure();
  if (answered > 1000 + 2 * stream.size()) fuzz::fault("answers more than it gets");
  if (outcome.payload.size() > stream.size()) fuzz::fault("payload from nowhere");
  transport.close();
  close(both[1]);
  return outcome;
}

}  // namespace
}  // namespace skald::actors::net

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skald::actors::net;
  if (size == 0 || size > 60'000) return 0;
  std::string stream((data[0] & 1U) != 0 ? kRequest : std::string_view{});
  stream.append(reinterpret_cast<const char*>(data) + 1, size - 1);
  const Outcome whole = serve(stream, stream.size() + 1, 64 * 1024);
  const std::size_t chunk = 1 + (data[0] >> 1);
  if (serve(stream, chunk, 64 * 1024) != whole) skald::fuzz::fault("chunks differ");
  if (serve(stream, stream.size() + 1, chunk) != whole) skald::fuzz::fault("short reads differ");
  return 0;
}
