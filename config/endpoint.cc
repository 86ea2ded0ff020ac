#include "config/endpoint.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

namespace skald::config {
namespace {

constexpr std::size_t kMaxHostBytes = 253;  // RFC 1035 2.3.4, without the dot at the end

bool is_host_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
         c == '-' || c == '_';
}

}  // namespace

constexpr Address kMapped{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff}, true};

const unsigned char* Address::ipv4() const {
  return std::equal(&bits[0], &bits[12], kMapped.bits.data()) ? &bits[12] : nullptr;
}

bool Address::is_loopback() const {
  return ipv4() != nullptr ? *ipv4() == 127 : std::ranges::equal(bits, in6addr_loopback.s6_addr);
}

std::optional<Address> parse_address(std::string_view text) {
  if (text.contains('\0')) return std::nullopt;
  const std::string whole(text);
  if (Address four = kMapped; inet_pton(AF_INET, whole.c_str(), &four.bits[12]) == 1) return four;
  if (Address six; inet_pton(AF_INET6, whole.c_str(), six.bits.data()) == 1) return six;
  return std::nullopt;
}

bool is_host(const std::string& text) {
  if (is_address(text)) return true;
  return !text.empty() && text.size() <= kMaxHostBytes && text.front() != '.' &&
         std::all_of(text.begin(), text.end(), is_host_character);
}

std::optional<Endpoint> parse_endpoint(std::string_view text, std::uint16_t default_port,
                                       ZeroPort zero) {
  Endpoint endpoint{std::string(text), default_port};
  std::string_view port;
  const std::size_t colon = text.rfind(':');
  if (text.starts_with('[')) {
    const std::size_t end = text.find(']');
    if (end == std::string_view::npos) return std::nullopt;
    endpoint.host = text.substr(1, end - 1);
    if (end + 1 < text.size()) {
      if (text[end + 1] != ':') return std::nullopt;
      port = text.substr(end + 1);
    }
  } else if (colon != std::string_view::npos && text.find(':') == colon) {
    endpoint.host = text.substr(0, colon);
    port = text.substr(colon);
  }
  if (!port.empty()) {
    port.remove_prefix(1);
    const auto [rest, error] =
        std::from_chars(port.data(), port.data() + port.size(), endpoint.port);
    if (error != std::errc() || rest != port.data() + port.size()) return std::nullopt;
  }
  if ((endpoint.port == 0 && zero == ZeroPort::refused) || !is_host(endpoint.host))
    return std::nullopt;
  return endpoint;
}

std::string to_string(const Endpoint& endpoint) {
  const bool six = endpoint.host.contains(':');
  return (six ? "[" + endpoint.host + "]" : endpoint.host) + ":" + std::to_string(endpoint.port);
}

}  // namespace skald::config
