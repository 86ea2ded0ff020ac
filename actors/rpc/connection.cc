#include "actors/rpc/connection.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>

#include "actors/rpc/buffered_stream.h"

namespace skald::actors {
namespace {

/// Returns the limits for reading incoming RPC messages. They must never change, because a receiver
/// with a smaller limit than the sender's would close the connection. Our calls stay far below them
/// (Peer::kCallBytes).
capnp::ReaderOptions reader_options() {
  capnp::ReaderOptions options;
  options.traversalLimitInWords = (64 << 20) / sizeof(capnp::word);
  return options;
}

Stream buffered(Stream stream) {
  stream.bytes = kj::heap<BufferedStream>(kj::mv(stream.bytes));
  return stream;
}

}  // namespace

std::string brief(const kj::Exception& exception) {
  // Shorten descriptions such as "OpenSSL error; message = error:0A000086:..." to their first
  // clause and their last value.
  std::string text = exception.getDescription().cStr();
  std::replace(text.begin(), text.end(), '\n', ' ');
  const std::size_t end = text.find(';');
  if (end == std::string::npos) return text;
  const std::size_t last = text.rfind(" = ");
  std::string reason = last == std::string::npos ? std::string() : text.substr(last + 3);
  reason.erase(0, reason.find_first_not_of(' '));
  return text.substr(0, end) + (reason.empty() ? "" : ": " + reason);
}

std::string remote_address(kj::AsyncIoStream& stream) {
  sockaddr_storage address = {};
  kj::uint length = sizeof address;
  char host[NI_MAXHOST];
  char port[NI_MAXSERV];
  const auto failed = kj::runCatchingExceptions(
      [&] { stream.getpeername(reinterpret_cast<sockaddr*>(&address), &length); });
  if (failed != nullptr ||
      getnameinfo(reinterpret_cast<const sockaddr*>(&address), length, host, sizeof host, port,
                  sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return "unknown";
  }
  return std::string(host) + ":" + port;
}

Connection::Connection(Stream stream)
    : stream_(buffered(kj::mv(stream))),
      network_(*stream_.bytes, capnp::rpc::twoparty::Side::CLIENT, reader_options()),
      rpc_(capnp::makeRpcClient(network_)) {}

Connection::Connection(Stream stream, schema::Handshake::Client handshake)
    : stream_(buffered(kj::mv(stream))),
      network_(*stream_.bytes, capnp::rpc::twoparty::Side::SERVER, reader_options()),
      rpc_(capnp::makeRpcServer(network_, kj::mv(handshake))) {}

schema::Handshake::Client Connection::handshake() {
  capnp::MallocMessageBuilder message(4);
  auto vat = message.initRoot<capnp::rpc::twoparty::VatId>();
  vat.setSide(capnp::rpc::twoparty::Side::SERVER);
  return rpc_.bootstrap(vat).castAs<schema::Handshake>();
}

}  // namespace skald::actors
