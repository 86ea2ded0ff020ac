#include "config/networks.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <optional>
#include <string>

#include "config/endpoint.h"

namespace skald::config {
namespace {

constexpr unsigned kMappedPrefix = 96;  // ::ffff:0:0/96 holds the IPv4 addresses
constexpr unsigned kBits = 128;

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
    const std::optional<Address> first = parse_address(word.substr(0, slash));
    bool sound = first.has_value();
    const unsigned base = sound && first->is_dotted ? kMappedPrefix : 0;
    Network network{first.value_or(Address{}).bits, kBits};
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
  const std::optional<Address> parsed = parse_address(address);
  return parsed && std::ranges::any_of(networks_, [&parsed](const Network& network) {
           return same_prefix(parsed->bits, network.first, network.prefix);
         });
}

}  // namespace skald::config
