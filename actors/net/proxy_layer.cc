#include "actors/net/proxy_layer.h"

#include <cstring>
#include <utility>

namespace skald::actors::net {

Io ProxyLayer::read(char* at, std::size_t size) {
  if (*failure_ != '\0') return {Io::Status::failed, 0};
  const Io io = below_.read(at, size);
  if (read_ || io.size == 0) return io;
  head_.append(at, io.size);
  const ProxyHeader header = read_proxy_header(head_);
  if (header.status == ProxyHeader::Status::invalid) {
    failure_ = header.why;
    return {Io::Status::failed, 0};
  }
  if (header.status == ProxyHeader::Status::incomplete) return {Io::Status::waiting, 0};
  read_ = true;
  client_ = header.peer;
  const std::string received = std::exchange(head_, {});
  const std::size_t left = received.size() - header.size;
  std::memcpy(at, received.data() + header.size, left);
  return {left > 0 ? Io::Status::done : Io::Status::waiting, left};
}

void ProxyLayer::introduce(Introduction& client) const {
  client.peer = client_behind(client.peer, client_);
}

}  // namespace skald::actors::net
