// A list of networks, as an operator writes them: "10.0.0.0/8 192.168.1.7 ::1".
//
// Pure. An IPv4 network also matches its addresses in IPv4-mapped IPv6 form, because that is how a
// listener on `::` sees IPv4 clients.
#pragma once

#include <array>
#include <string_view>
#include <vector>

#include "config/base/result.h"

namespace skald::config {

class Networks {
 public:
  /// Parses a list of networks separated by spaces or commas. An error names the invalid entry.
  static Result<Networks> parse(std::string_view text);

  /// True if `address` is a numeric IPv4 or IPv6 address that lies in one of the networks.
  bool contains(std::string_view address) const;

  using Bits = std::array<unsigned char, 16>;  // an IPv6 address
  struct Network {
    Bits first{};
    unsigned prefix = 0;
  };
  const std::vector<Network>& all() const { return networks_; }

 private:
  std::vector<Network> networks_;
};

}  // namespace skald::config
