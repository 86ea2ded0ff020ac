// Parses and formats the "host:port" addresses in the configuration.
#pragma once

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

/// True if `text` is a numeric IPv4 or IPv6 address.
bool is_address(const std::string& text);
/// True for an IP address, or for text with only the characters of a DNS name.
bool is_host(const std::string& text);

/// Parses "node1:8900", "10.0.0.7:8900" or "[fd00::7]:8900". A missing port means `default_port`.
/// Returns nullopt for malformed text or port 0.
std::optional<Endpoint> parse_endpoint(std::string_view text, std::uint16_t default_port);

/// The inverse of parse_endpoint().
std::string to_string(const Endpoint& endpoint);

}  // namespace skald::config
