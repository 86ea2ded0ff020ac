#include "actors/rpc/connection.h"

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

Connection::Connection(kj::Own<Socket> socket)
    : socket_(kj::mv(socket)),
      network_(*socket_, capnp::rpc::twoparty::Side::CLIENT),
      rpc_(capnp::makeRpcClient(network_)) {}

Connection::Connection(kj::Own<Socket> socket, schema::Handshake::Client handshake)
    : socket_(kj::mv(socket)),
      network_(*socket_, capnp::rpc::twoparty::Side::SERVER),
      rpc_(capnp::makeRpcServer(network_, kj::mv(handshake))) {}

schema::Handshake::Client Connection::handshake() {
  return rpc_.bootstrap(network_.getPeerVatId()).castAs<schema::Handshake>();
}

}  // namespace skald::actors
