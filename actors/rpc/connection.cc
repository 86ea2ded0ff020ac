#include "actors/rpc/connection.h"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>

namespace skald::actors {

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
    : stream_(kj::mv(stream)),
      network_(*stream_.bytes, capnp::rpc::twoparty::Side::CLIENT),
      rpc_(capnp::makeRpcClient(network_)) {}

Connection::Connection(Stream stream, schema::Handshake::Client handshake)
    : stream_(kj::mv(stream)),
      network_(*stream_.bytes, capnp::rpc::twoparty::Side::SERVER),
      rpc_(capnp::makeRpcServer(network_, kj::mv(handshake))) {}

bool Connection::is_retransmitting() {
  tcp_info info = {};
  kj::uint length = sizeof info;
  stream_.bytes->getsockopt(IPPROTO_TCP, TCP_INFO, &info, &length);
  return info.tcpi_retransmits > 0 || info.tcpi_probes > 0;
}

schema::Handshake::Client Connection::handshake() {
  return rpc_.bootstrap(network_.getPeerVatId()).castAs<schema::Handshake>();
}

}  // namespace skald::actors
