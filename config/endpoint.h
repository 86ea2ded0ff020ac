// The one parser of IP addresses, and of "host:port".
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skald::config {

struct Endpoint {
  std::string host;  // an address or a DNS name; IPv6 without brackets
  std::uint16_t port = 0;

  bool operator==(const Endpoint&) const = default;
};

/// A numeric IPv4 or IPv6 address.
struct Address {
  std::array<unsigned char, 16> bits{};  ///< IPv4 in its mapped form, ::ffff:10.0.0.7
  bool is_dotted = false;                ///< it was written as IPv4

  /// The four bytes of an IPv4 address in either form; null for any other.
  const unsigned char* ipv4() const;
  bool is_loopback() const;
};
std::optional<Address> parse_address(std::string_view text);
inline bool is_address(std::string_view text) { return parse_address(text).has_value(); }
/// True for an IP address, or for text with only the characters of a DNS name.
bool is_host(const std::string& text);

enum class ZeroPort : bool { refused, allowed };
/// Parses "node1:8900", "10.0.0.7:8900" or "[fd00::7]:8900". A missing port means `default_port`.
/// Returns nullopt for malformed text.
std::optional<Endpoint> parse_endpoint(std::string_view text, std::uint16_t default_port,
                                       ZeroPort zero = ZeroPort::refused);

/// The inverse of parse_endpoint().
std::string to_string(const Endpoint& endpoint);

}  // namespace skald::config
