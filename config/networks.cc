#include "config/networks.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>
#include <cstring>
#include <optional>
#include <string>

namespace skald::config {
namespace {

constexpr unsigned kMappedPrefix = 96;  // ::ffff:0:0/96 holds the IPv4 addresses
constexpr unsigned kBits = 128;

/// Parses an IP address into `bits`, using the IPv4-mapped form for IPv4. Sets `is_ipv4` if `text`
/// is in IPv4 notation. Returns false if `text` is not an address.
bool read_address(std::string_view text, std::array<unsigned char, 16>& bits, bool& is_ipv4) {
  const std::string address(text);
  bits = {};
  is_ipv4 = inet_pton(AF_INET, address.c_str(), bits.data() + 12) == 1;
  if (is_ipv4) bits[10] = bits[11] = 0xff;
  return is_ipv4 || inet_pton(AF_INET6, address.c_str(), bits.data()) == 1;
}

bool same_prefix(const std::array<unsigned char, 16>& a, const std::array<unsigned char, 16>& b,
                 unsigned bits) {
  const std::size_t bytes = bits / 8;
  if (!std::equal(a.begin(), a.begin() + static_cast<std::ptrdiff_t>(bytes), b.begin())) {
    return false;
  }
  const unsigned rest = bits % 8;
  return rest == 0 || ((a[bytes] ^ b[bytes]) >> (8 - rest)) == 0;
}

}  // namespace

Result<Networks> Networks::parse(std::string_view text) {
  Networks networks;
  while (true) {
    text.remove_prefix(std::min(text.find_first_not_of(" ,"), text.size()));
    if (text.empty()) return networks;
    const std::string_view word = text.substr(0, text.find_first_of(" ,"));
    text.remove_prefix(word.size());
    const std::size_t slash = std::min(word.find('/'), word.size());
    Network network;
    bool is_ipv4 = false;
    bool sound = read_address(word.substr(0, slash), network.first, is_ipv4);
    const unsigned base = is_ipv4 ? kMappedPrefix : 0;
    network.prefix = kBits;
    if (slash < word.size()) {
      unsigned given = 0;
      const char* const end = word.data() + word.size();
      const auto [rest, error] = std::from_chars(word.data() + slash + 1, end, given);
      sound = sound && error == std::errc() && rest == end && given <= kBits - base;
      network.prefix = base + given;
    }
    if (!sound) return Error{"not a network: " + std::string(word)};
    networks.networks_.push_back(network);
  }
}

bool Networks::contains(std::string_view address) const {
  Bits bits{};
  bool is_ipv4 = false;
  if (!read_address(address, bits, is_ipv4)) return false;
  return std::any_of(networks_.begin(), networks_.end(), [&bits](const Network& network) {
    return same_prefix(bits, network.first, network.prefix);
  });
}

}  // namespace skald::config
