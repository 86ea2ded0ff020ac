// The transport layer that reads the PROXY header at the start of a connection. All later bytes
// pass through unchanged.
#pragma once

#include <string>

#include "actors/net/proxy_header.h"
#include "actors/net/transport.h"

namespace skald::actors::net {

class ProxyLayer final : public Layer {
 public:
  explicit ProxyLayer(Transport below) : below_(std::move(below)) {}

  Io read(char* at, std::size_t size) override;
  Io write(const iovec* pieces, std::size_t count) override { return below_.write(pieces, count); }
  bool has_input() const override { return *failure_ != '\0'; }
  bool has_output() const override { return false; }
  void say_goodbye() override {}
  void introduce(Introduction& client) const override;
  const char* failure() const override { return failure_; }

 private:
  Transport below_;
  std::string head_;  // bytes of an incomplete header
  std::optional<Peer> client_;
  bool read_ = false;  // the header has been read
  const char* failure_ = "";
};

}  // namespace skald::actors::net
